// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.trident;

import io.github.guststream.internal.provider.ProviderSettings;
import io.github.guststream.internal.store.Store;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.apache.storm.task.IMetricsContext;
import org.apache.storm.trident.planner.Node;
import org.apache.storm.trident.planner.ProcessorNode;
import org.apache.storm.trident.planner.processor.StateQueryProcessor;
import org.apache.storm.trident.state.State;
import org.apache.storm.trident.state.StateFactory;
import org.apache.storm.trident.state.StateSpec;
import org.apache.storm.trident.testing.LRUMemoryMapState;
import org.apache.storm.trident.testing.MemoryMapState;

/** Creates the states of one task, in place of the factories in its bolt. */
final class TaskStates {
    private static final String ON_HEAP = "It stays on the heap, and a crash erases it. Give Trident a MemoryMapState.Factory, or a factory that has one"
            + " in a field and calls it.";

    /**
     * What the states need from their worker.
     *
     * @param stores opens a state by the part of its name that follows the component's
     * @param coordinator reads the txid that a stream is to commit next
     * @param halts makes a {@code Halt} from its cause and its text
     */
    record Environment(String component, Supplier<Graph> graph, Function<String, Store> stores, ToLongFunction<String> coordinator,
            Consumer<Throwable> warnings, BiFunction<String, String, BooleanSupplier> halts) {}

    private final List<StoredMapState> all = new ArrayList<>();
    private final List<Store> stores = new ArrayList<>();
    private Environment environment;
    /** The node whose factory is running, and the states that it has created so far. */
    private Node making;
    private List<StoredMapState> made;

    /** Deserializes a bolt whose states this object is to create. */
    Subgraph adopt(byte[] serialized) {
        Subgraph part = Subgraph.read(serialized, Replacement::new);
        for (Node node : part.nodes()) {
            if (node.stateInfo != null) {
                redirect(node);
            } else if (node instanceof ProcessorNode query && query.processor instanceof StateQueryProcessor) {
                query.processor = new Committer(query.processor, all, false);
            }
        }
        return part;
    }

    /** Must precede the bolt's own prepare. */
    void prepare(Environment given) {
        environment = given;
    }

    void close() {
        stores.forEach(Store::close);
    }

    private void redirect(Node node) {
        List<StoredMapState> own = new ArrayList<>();
        StateFactory factory = node.stateInfo.spec.stateFactory;
        node.stateInfo.spec = new StateSpec((conf, metrics, partition, partitions) -> {
            making = node;
            made = own;
            State state = factory.makeState(conf, metrics, partition, partitions);
            making = null;
            own.forEach(StoredMapState::flush);
            if (own.isEmpty() && partition == 0 && (state instanceof MemoryMapState || state instanceof LRUMemoryMapState)) {
                environment.warnings.accept(new TridentStateError(nameOf(node), "it is created by " + factory.getClass().getName() + ", which "
                        + TridentBolt.KEY + " cannot replace", ON_HEAP));
            }
            return state;
        });
        if (node instanceof ProcessorNode persist) {
            persist.processor = new Committer(persist.processor, own, true);
        }
    }

    private String nameOf(Node node) {
        return environment.component + "/" + Graph.part(node);
    }

    private StoredMapState open(Map<String, Object> conf, int partition) {
        String suffix = made.isEmpty() ? "" : "-" + (made.size() + 1);
        String name = nameOf(making) + suffix;
        Graph graph = environment.graph.get();
        if (partition == 0 && !graph.sharingFactoryWith(name).isEmpty()) {
            environment.warnings.accept(new TridentStateError(name, "it has the same factory as " + String.join(", ", graph.sharingFactoryWith(name)),
                    "On Storm they share their entries within a worker, but here they do not. Give each its own factory, and query the TridentState"
                    + " that is updated."));
        }
        Map<String, Fingerprint> fingerprints = graph.fingerprints();
        Fingerprint fingerprint = fingerprints.get(nameOf(making));
        Store store = environment.stores.apply(Graph.part(making) + suffix);
        stores.add(store);
        Position position = new Position(name, store, () -> fingerprint.streams().stream().mapToLong(environment.coordinator).max().orElse(0),
                environment);
        Admission.admit(name, store, position, fingerprint, fingerprints, "drop".equals(conf.get("gust.state.on.change")));
        Table.Settings settings = new Table.Settings(ProviderSettings.of(conf, name).copyValues(), Long.MAX_VALUE);
        StoredMapState state = new StoredMapState(name, store, position, settings);
        made.add(state);
        all.add(state);
        return state;
    }

    /** It extends Storm's factory, so that it fits a field of that type. */
    private final class Replacement extends MemoryMapState.Factory {
        private final MemoryMapState.Factory original;

        Replacement(MemoryMapState.Factory original) {
            this.original = original;
        }

        @Override
        public State makeState(Map<String, Object> conf, IMetricsContext metrics, int partition, int partitions) {
            if (making != null) {
                return open(conf, partition);
            }
            environment.warnings.accept(new TridentStateError("in " + environment.component, "an operation creates it outside Trident's graph", ON_HEAP));
            return original.makeState(conf, metrics, partition, partitions);
        }
    }
}
