// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.state;

import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.storm.Constants;
import org.apache.storm.cluster.ClusterStateContext;
import org.apache.storm.cluster.ClusterUtils;
import org.apache.storm.cluster.DaemonType;
import org.apache.storm.cluster.IStormClusterState;
import org.apache.storm.daemon.StormCommon;
import org.apache.storm.daemon.worker.WorkerState;
import org.apache.storm.generated.Assignment;
import org.apache.storm.generated.NodeInfo;
import org.apache.storm.messaging.IConnection;
import org.apache.storm.messaging.IContext;
import org.apache.storm.messaging.TaskMessage;
import org.apache.storm.messaging.TransportFactory;
import org.apache.storm.serialization.KryoTupleSerializer;
import org.apache.storm.task.GeneralTopologyContext;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.TupleImpl;
import org.apache.storm.tuple.Values;

/**
 * Sends Storm's tick tuple to spouts, over the topology's own transport. A spout's executor measures time-outs in ticks: what is pending at one fails at the
 * next. One thread at a time.
 */
final class Ticks implements AutoCloseable {
    private static final long CONNECT_WITHIN = TimeUnit.SECONDS.toNanos(2);

    private final TopologyContext context;
    private final Assignment assignment;
    private final byte[] tick;
    private final IContext transport;
    private final Map<NodeInfo, IConnection> connections = new HashMap<>();

    Ticks(Map<String, Object> conf, TopologyContext context, Assignment assignment) throws Exception {
        this.context = context;
        this.assignment = assignment;
        // A task's own context does not know the system's streams.
        GeneralTopologyContext system = new GeneralTopologyContext(StormCommon.systemTopology(conf, context.getRawTopology()), conf, context.getTaskToComponent(),
                Map.of(), Map.of(Constants.SYSTEM_COMPONENT_ID, Map.of(Constants.SYSTEM_TICK_STREAM_ID, new Fields("rate_secs"))), context.getStormId());
        tick = new KryoTupleSerializer(conf, system).serialize(
                new TupleImpl(system, new Values(0), Constants.SYSTEM_COMPONENT_ID, (int) Constants.SYSTEM_TASK_ID, Constants.SYSTEM_TICK_STREAM_ID));
        transport = transport(conf);
    }

    private static IContext transport(Map<String, Object> conf) throws ReflectiveOperationException {
        try {
            return TransportFactory.makeContext(conf, null);
        } catch (NoSuchMethodError e) { // Storm 2.2 takes no registry of metrics.
            return (IContext) TransportFactory.class.getMethod("makeContext", Map.class).invoke(null, conf);
        }
    }

    /** Reads where the topology's executors are. */
    static Assignment assignment(Map<String, Object> conf, TopologyContext context) throws Exception {
        IStormClusterState cluster = ClusterUtils.mkStormClusterState(conf, new ClusterStateContext(DaemonType.WORKER, conf));
        try {
            return cluster.remoteAssignmentInfo(context.getStormId(), null);
        } finally {
            cluster.disconnect();
        }
    }

    /** The first and the last task of a task's executor; null if it has no slot. */
    static List<Long> executorOf(Assignment assignment, int task) {
        return assignment.get_executor_node_port().keySet().stream().filter(e -> e.get(0) <= task && task <= e.get(1)).findAny().orElse(null);
    }

    /** Sends so many ticks to each executor of these tasks. Those for a worker that cannot be reached are dropped. */
    void send(List<Integer> tasks, int count) throws InterruptedException {
        long deadline = System.nanoTime() + CONNECT_WITHIN;
        for (int task : tasks) {
            List<Long> executor = executorOf(assignment, task);
            if (executor == null || executor.get(0) != task) {
                continue;
            }
            IConnection connection = connections.computeIfAbsent(assignment.get_executor_node_port().get(executor), this::connect);
            while (!WorkerState.isConnectionReady(connection) && deadline - System.nanoTime() > 0) {
                Thread.sleep(2);
            }
            connection.send(Collections.nCopies(count, new TaskMessage(task, tick)).iterator());
        }
    }

    private IConnection connect(NodeInfo slot) {
        AtomicBoolean[] backPressure = Stream.generate(AtomicBoolean::new).limit(Collections.max(context.getTaskToComponent().keySet()) + 1).toArray(AtomicBoolean[]::new);
        return transport.connect(context.getStormId(), assignment.get_node_host().get(slot.get_node()), slot.get_port().iterator().next().intValue(), backPressure);
    }

    @Override
    public void close() {
        connections.values().forEach(IConnection::close);
        transport.term();
    }
}
