// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.trident;

import io.github.guststream.internal.drain.Halt;
import io.github.guststream.state.InternalStore;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.storm.ICredentialsListener;
import org.apache.storm.daemon.Acker;
import org.apache.storm.generated.Bolt;
import org.apache.storm.generated.StormTopology;
import org.apache.storm.task.IBolt;
import org.apache.storm.task.OutputCollector;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.trident.testing.MemoryMapState;
import org.apache.storm.trident.topology.MasterBatchCoordinator;
import org.apache.storm.trident.topology.state.TransactionalState;
import org.apache.storm.tuple.Tuple;

/** Runs a bolt of a topology that sets {@code gust.state.trident}, and connects its states to the worker. */
public final class TridentBolt implements IBolt, ICredentialsListener {
    static final String KEY = "gust.state.trident";
    /** A worker runs one topology, so its tasks share one graph. */
    private static Graph graph;

    private final TaskStates states = new TaskStates();
    private final IBolt bolt;
    private Thread executor;
    private boolean sawCommit;

    /** Deserializes a bolt. The operator adds the other extensions that apply to it. */
    public TridentBolt(byte[] serialized, UnaryOperator<IBolt> extend) {
        bolt = extend.apply(states.adopt(serialized).bolt());
    }

    /**
     * Returns the bolts that need this wrapper. A batch waits for every worker, so even one with only an acker must have it replayed. In a
     * topology without such states, one bolt reports that the key has no effect.
     */
    public static List<String> components(Map<String, Object> conf, StormTopology topology) {
        if (!Boolean.TRUE.equals(conf.get(KEY))) {
            return List.of();
        }
        Map<String, Bolt> bolts = topology.get_bolts();
        Stream<String> java = bolts.keySet().stream().filter(id -> bolts.get(id).get_bolt_object().is_set_serialized_java());
        // Trident's own bolts begin with "$", and users do not look for errors there.
        return hasStates(topology) ? Stream.concat(java, Stream.of(Acker.ACKER_COMPONENT_ID)).toList()
                : java.filter(id -> !id.startsWith("$")).sorted().limit(1).toList();
    }

    static boolean hasStates(StormTopology topology) {
        return topology.get_bolts().values().stream().anyMatch(bolt -> Subgraph.mentions(bolt, MemoryMapState.Factory.class));
    }

    @Override
    public void prepare(Map<String, Object> conf, TopologyContext context, OutputCollector collector) {
        executor = Thread.currentThread();
        if (hasStates(context.getRawTopology())) {
            InternalStore.replayEarly(conf, context);
        } else if (context.getThisTaskIndex() == 0) {
            collector.reportError(new TridentStateError(KEY + " has no effect, because the topology has no MemoryMapState.Factory. Remove the key;"
                    + " gust explain lists what a crash would erase."));
        }
        states.prepare(new TaskStates.Environment(context.getThisComponentId(), () -> graph(context),
                part -> InternalStore.open(part, StoredMapState.ENCODER, conf, context), stream -> nextTxid(conf, stream), collector::reportError,
                (cause, text) -> new Halt(context.getThisComponentId(), cause, text, collector)));
        bolt.prepare(conf, context, collector);
    }

    private static synchronized Graph graph(TopologyContext context) {
        if (graph == null) {
            graph = new Graph(context.getRawTopology());
        }
        return graph;
    }

    /** The coordinator writes this znode before it sends that batch's commit. */
    private static long nextTxid(Map<String, Object> conf, String stream) {
        TransactionalState state = TransactionalState.newCoordinatorState(conf, stream);
        try {
            return state.getData("currtx") instanceof Number txid ? txid.longValue() : MasterBatchCoordinator.INIT_TXID;
        } finally {
            state.close();
        }
    }

    @Override
    public void execute(Tuple tuple) {
        // Only a commit shows that a whole batch has passed through all workers again.
        if (!sawCommit && tuple.getSourceStreamId().equals(MasterBatchCoordinator.COMMIT_STREAM_ID)) {
            sawCommit = true;
            InternalStore.inputArrived();
        }
        bolt.execute(tuple);
    }

    @Override
    public void setCredentials(Map<String, String> credentials) {
        if (bolt instanceof ICredentialsListener listener) {
            listener.setCredentials(credentials);
        }
    }

    @Override
    public void cleanup() {
        bolt.cleanup();
        // Storm waits only briefly for the executor's thread, which may still use the states.
        if (executor != null && (executor == Thread.currentThread() || !executor.isAlive())) {
            states.close();
        }
    }
}
