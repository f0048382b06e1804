// SPDX-License-Identifier: Apache-2.0

import java.util.Map;
import org.apache.storm.security.auth.ThriftClient;
import org.apache.storm.security.auth.ThriftConnectionType;
import org.apache.storm.utils.Utils;

/** Connects to Nimbus's TLS port under two names with gust's transport. The arguments are the port, the two stores and their password. */
public final class Connect {
    public static void main(String[] args) {
        Map<String, Object> conf = Utils.readDefaultConfig();
        conf.put("nimbus.thrift.tls.transport", "io.github.guststream.security.TlsTransportPlugin");
        conf.put("nimbus.thrift.tls.client.keystore.path", args[1]);
        conf.put("nimbus.thrift.tls.client.truststore.path", args[2]);
        conf.put("nimbus.thrift.tls.client.keystore.password", args[3]);
        conf.put("nimbus.thrift.tls.client.truststore.password", args[3]);
        conf.put("storm.nimbus.retry.times", 0);
        int port = Integer.parseInt(args[0]);
        System.out.println("own name: " + connect(conf, "localhost", port));
        System.out.println("other name: " + connect(conf, "other.example", port));
        conf.put("gust.nimbus.tls.hostname.verification", false);
        System.out.println("unchecked: " + connect(conf, "other.example", port));
    }

    private static String connect(Map<String, Object> conf, String host, int port) {
        try {
            new ThriftClient(conf, ThriftConnectionType.NIMBUS_TLS, host, port, 60_000, null).close();
            return "accepted";
        } catch (RuntimeException e) {
            Throwable cause = e;
            while (cause.getCause() != null) {
                cause = cause.getCause();
            }
            return cause.getMessage();
        }
    }
}
