// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.trident;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.github.guststream.internal.store.Keys;
import io.github.guststream.internal.store.MemoryStore;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.apache.storm.generated.StormTopology;
import org.apache.storm.testing.TestWordCounter;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.trident.Stream;
import org.apache.storm.trident.TridentTopology;
import org.apache.storm.trident.operation.builtin.Count;
import org.apache.storm.trident.operation.builtin.FilterNull;
import org.apache.storm.trident.operation.builtin.Sum;
import org.apache.storm.trident.state.State;
import org.apache.storm.trident.state.StateFactory;
import org.apache.storm.trident.testing.FixedBatchSpout;
import org.apache.storm.trident.testing.LRUMemoryMapState;
import org.apache.storm.trident.testing.MemoryMapState;
import org.apache.storm.tuple.Fields;
import org.junit.jupiter.api.Test;

/** Builds topologies with Trident, and creates their states as a worker does. */
@SuppressWarnings("unchecked")
class TaskStatesTest {
    private static final Fields WORD = new Fields("word");
    private static final String NAME = "b-0/trident-state1";

    private final Map<String, MemoryStore> stores = new TreeMap<>();
    private final List<String> warnings = new ArrayList<>();
    private final Map<String, Object> conf = new HashMap<>(Map.of(TridentBolt.KEY, true));

    private static Stream words(TridentTopology topology, String name) {
        return topology.newStream(name, new FixedBatchSpout(new Fields("word", "n"), 1));
    }

    private static void count(Stream words, StateFactory factory) {
        words.groupBy(WORD).persistentAggregate(factory, new Count(), new Fields("count"));
    }

    private static void count(Stream words) {
        count(words, new MemoryMapState.Factory());
    }

    private static StormTopology build(Consumer<TridentTopology> program) {
        TridentTopology topology = new TridentTopology();
        program.accept(topology);
        return topology.build();
    }

    /** Creates all states of a new build on the stores of the previous one, and returns the first. */
    private MemoryMapState<Object> submit(Consumer<TridentTopology> program) {
        StormTopology topology = build(program);
        TreeMap<String, State> made = new TreeMap<>();
        for (String id : topology.get_bolts().keySet()) {
            TaskStates states = new TaskStates();
            states.prepare(new TaskStates.Environment(id, () -> new Graph(topology),
                    part -> stores.compute(id + "/" + part, (name, old) -> old == null ? new MemoryStore() : old.reopen()),
                    stream -> 1, e -> warnings.add(e.getMessage()), (cause, text) -> () -> warnings.add(text)));
            states.adopt(topology.get_bolts().get(id).get_bolt_object().get_serialized_java()).nodes().stream().filter(node -> node.stateInfo != null)
                    .forEach(node -> made.put(node.stateInfo.id, node.stateInfo.spec.stateFactory.makeState(conf, null, 0, 1)));
        }
        return (MemoryMapState<Object>) made.firstEntry().getValue();
    }

    private static void fill(MemoryMapState<Object> state) {
        state.beginCommit(1L);
        state.set("kept");
        state.commit(1L);
    }

    private void assertRefused(Consumer<TridentTopology> program, String cause) {
        stores.replaceAll((name, store) -> store.reopen());
        StoredMapStateTest.assertMentions(assertThrows(TridentStateError.class, () -> submit(program)), "/trident-state", cause, "on.change: drop");
        stores.values().forEach(store -> assertEquals(0, store.writes()));
    }

    @Test
    void aNewBuildFindsItsStateAlthoughTheFactoryHasAnotherId() {
        fill(submit(t -> count(words(t, "in"))));
        assertEquals("kept", submit(t -> count(words(t, "in"))).get());
        assertEquals("kept", submit(t -> count(words(t, "in").filter(new FilterNull()))).get());
        assertEquals(Set.of(NAME), stores.keySet());
        assertEquals(List.of(), warnings);
    }

    @Test
    void theStoredFingerprintDoesNotChange() {
        Fingerprint fingerprint = new Graph(build(t -> count(words(t, "a,b")))).fingerprints().get(NAME);
        assertEquals("[count, word] MapCombinerAggStateUpdater(Count [word] [count])", fingerprint.aggregation());
        assertEquals(List.of("a,b"), Fingerprint.parse(fingerprint.line().split("\t")).streams());
    }

    @Test
    void anotherAggregationIsRefusedOrDropped() {
        fill(submit(t -> count(words(t, "in"))));
        Consumer<TridentTopology> sum = t -> words(t, "in").groupBy(WORD)
                .persistentAggregate(new MemoryMapState.Factory(), new Fields("n"), new Sum(), new Fields("count"));
        assertRefused(sum, "Sum");
        conf.put("gust.state.on.change", "drop");
        assertEquals("kept", submit(t -> count(words(t, "in"))).get());
        assertNull(submit(sum).get());
    }

    @Test
    void swappedStreamsAreRefused() {
        submit(t -> List.of("clicks", "views").forEach(name -> count(words(t, name))));
        assertRefused(t -> List.of("views", "clicks").forEach(name -> count(words(t, name))), "belong to");
    }

    @Test
    void swappedBranchesAreRefused() {
        Function<List<String>, Consumer<TridentTopology>> branches = fields -> t -> {
            Stream words = words(t, "in");
            fields.forEach(field -> count(words.filter(new Fields(field), new FilterNull())));
        };
        submit(branches.apply(List.of("word", "n")));
        assertRefused(branches.apply(List.of("n", "word")), "belong to");
    }

    @Test
    void aRenamedStreamReplaysNothing() {
        fill(submit(t -> count(words(t, "old"))));
        MemoryMapState<Object> state = submit(t -> count(words(t, "new")));
        state.beginCommit(1L);
        assertEquals("kept", state.get());
        StoredMapStateTest.assertMentions(warnings, NAME, "[old]", "[new]");
    }

    @Test
    void aChangedClassIsRefusedAndAnInterruptedDropIsFinished() {
        fill(submit(t -> count(words(t, "in"))));
        stores.get(NAME).put(Keys.classes(0), "com.example.Gone\tn:int\n".getBytes(StandardCharsets.UTF_8));
        stores.get(NAME).commit();
        assertRefused(t -> count(words(t, "in")), "com.example.Gone");
        Metadata.FINGERPRINT.write(stores.get(NAME), List.of("dropping"));
        stores.get(NAME).commit();
        assertNull(submit(t -> count(words(t, "in"))).get());
    }

    @Test
    void aFactoryInsideAnotherIsReplaced() {
        MemoryMapState.Factory inner = new MemoryMapState.Factory();
        submit(t -> count(words(t, "in"), (c, metrics, i, n) -> {
            inner.makeState(c, metrics, i, n);
            return inner.makeState(c, metrics, i, n);
        }));
        assertEquals(Set.of(NAME, NAME + "-2"), stores.keySet());
    }

    @Test
    void reportsStatesThatAreNotKeptOrNotShared() {
        submit(t -> count(words(t, "in"), (c, metrics, i, n) -> new MemoryMapState<>("own")));
        StoredMapStateTest.assertMentions(warnings, NAME, "a crash erases it");
        StateFactory shared = new MemoryMapState.Factory();
        submit(t -> {
            count(words(t, "in"), shared);
            t.newStaticState(shared);
        });
        StoredMapStateTest.assertMentions(warnings, "the same factory");
    }

    @Test
    void oneBoltReportsThatTheKeyHasNoEffect() {
        ToLongFunction<StormTopology> reports = topology -> TridentBolt.components(conf, topology).stream()
                .filter(id -> !TridentBolt.hasStates(topology)).count();
        TopologyBuilder plain = new TopologyBuilder();
        plain.setBolt("count", new TestWordCounter());
        assertEquals(1, reports.applyAsLong(plain.createTopology()));
        assertEquals(1, reports.applyAsLong(build(t -> count(words(t, "in"), new LRUMemoryMapState.Factory(9)))));
        assertEquals(0, reports.applyAsLong(build(t -> count(words(t, "in")))));
        assertEquals(List.of(), TridentBolt.components(Map.of(), build(t -> count(words(t, "in")))));
    }
}
