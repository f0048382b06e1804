// SPDX-License-Identifier: Apache-2.0

import java.util.Map;
import org.apache.storm.daemon.drpc.DRPC;
import org.apache.storm.daemon.drpc.DRPCThrift;
import org.apache.storm.generated.DistributedRPC;
import org.apache.storm.generated.DistributedRPCInvocations;
import org.apache.storm.metric.StormMetricsRegistry;
import org.apache.storm.security.auth.ThriftConnectionType;
import org.apache.storm.security.auth.ThriftServer;
import org.apache.storm.utils.ConfigUtils;

/**
 * Serves Storm's own DRPC classes on the two Thrift ports of storm.yaml. It stands in for Storm's DRPC daemon, which
 * is not published to Maven, and has no HTTP port. The tests and the benchmark run this file from its source.
 */
public final class StockDrpc {
    private StockDrpc() {
    }

    public static void main(String[] args) {
        Map<String, Object> conf = ConfigUtils.readStormConfig();
        DRPCThrift service = new DRPCThrift(new DRPC(new StormMetricsRegistry(), conf));
        ThriftServer invocations = new ThriftServer(conf, new DistributedRPCInvocations.Processor<>(service),
            ThriftConnectionType.DRPC_INVOCATIONS);
        new Thread(invocations::serve).start();
        new ThriftServer(conf, new DistributedRPC.Processor<>(service), ThriftConnectionType.DRPC).serve();
    }
}
