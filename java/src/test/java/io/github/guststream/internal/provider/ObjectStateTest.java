// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.provider;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.esotericsoftware.kryo.DefaultSerializer;
import com.esotericsoftware.kryo.serializers.JavaSerializer;
import io.github.guststream.internal.store.Keys;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Set;
import org.apache.storm.state.KeyValueState;
import org.apache.storm.topology.base.BaseStatefulBolt;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.tuple.Values;
import org.junit.jupiter.api.Test;

/** Tests what Storm's default state cannot be the model for: the heap, rollbacks, expiry, settings and changed classes. */
class ObjectStateTest {
    private final MemoryCheckpoints store = new MemoryCheckpoints();

    private static final class Basket {
        List<Integer> items = new ArrayList<>();
    }

    @DefaultSerializer(JavaSerializer.class)
    private static final class Annotated {}

    private static final class Bolt extends BaseStatefulBolt<KeyValueState<String, Object>> {
        final Thread unstorable = Thread.currentThread();

        final class Inner {
            Bolt outer() {
                return Bolt.this;
            }
        }

        @Override
        public void initState(KeyValueState<String, Object> state) {}

        @Override
        public void execute(Tuple input) {}
    }

    private static void fill(KeyValueState<Integer, Basket> state, int from, int to) {
        for (int i = from; i < to; i++) {
            state.put(i, new Basket());
        }
    }

    private List<Integer> stored(String config, int key) {
        return store.<Integer, Basket>open(config, 1 << 20).get(key).items;
    }

    @Test
    void onlyValuesThatTheBoltRefersToStayOnTheHeap() {
        for (String config : List.of("", "{\"kryo\": true}")) {
            store.clear();
            KeyValueState<Integer, Basket> state = store.open(config, 100_000);
            fill(state, 0, 3);
            List<Object> kept = new ArrayList<>(List.of(state.get(0)));
            List<Integer> part = state.get(1).items;
            state.get(2).items.add(2);
            WeakReference<Basket> dropped = new WeakReference<>(state.get(2));
            fill(state, 3, 1000);
            assertNull(dropped.get());
            state.commit();
            ((Basket) kept.remove(0)).items.add(0);
            part.add(1);
            System.gc();
            state.commit();
            for (int key = 0; key < 3; key++) {
                assertEquals(List.of(key), stored(config, key), config);
            }
        }
    }

    @Test
    void aBoltThatBeginsToKeepItsValuesLosesNoChange() {
        KeyValueState<Integer, Basket> state = store.open("", 4 << 20);
        fill(state, 1, 20_000);
        state.commit();
        Basket kept = new Basket();
        state.put(0, kept);
        fill(state, 1, 5000);
        kept.items.add(1);
        state.commit();
        assertEquals(List.of(1), stored("", 0));
    }

    @Test
    void aBoltThatKeepsAFewOfManyValuesLosesNoChange() {
        KeyValueState<Integer, Basket> state = store.open("", 4 << 20);
        Map<Integer, Basket> kept = new HashMap<>();
        for (int key = 0; key < 25_000; key += 5000) {
            state.put(key, kept.computeIfAbsent(key, absent -> new Basket()));
            fill(state, key + 1, key + 5000);
        }
        kept.forEach((key, basket) -> basket.items.add(key));
        state.commit();
        kept.keySet().forEach(key -> assertEquals(List.of(key), stored("", key)));
    }

    @Test
    void aRollbackUndoesAllButChangesThroughKeptReferences() {
        KeyValueState<Integer, Basket> state = store.open();
        fill(state, 0, 3);
        state.commit();
        state.get(0).items.add(1);
        Basket put = state.get(1);
        put.items.add(1);
        state.put(1, put);
        Basket kept = state.get(2);
        kept.items.add(1);
        state.prepareCommit(1);
        state.rollback();
        put.items.add(2);
        kept.items.add(2);
        state.commit();
        assertEquals(List.of(List.of(), List.of(), List.of(1, 2)), List.of(stored("", 0), stored("", 1), stored("", 2)));
    }

    @Test
    void classesSurviveARollback() {
        KeyValueState<Integer, Basket> state = store.open();
        fill(state, 0, 1);
        state.prepareCommit(1);
        state.rollback();
        fill(state, 0, 1);
        state.commit();
        assertEquals(List.of(), stored("", 0));
    }

    @Test
    void aGetRenewsNothingAndAnExpiredValueStaysAway() {
        store.expires = true;
        KeyValueState<Integer, Set<Integer>> state = store.open();
        state.put(1, new HashSet<>(1024));
        state.get(1).addAll(List.of(2, 17));
        state.commit();
        state = store.open();
        long version = store.version();
        Set<Integer> kept = state.get(1);
        state.commit();
        assertEquals(version, store.version());
        store.clear();
        kept.add(3);
        state.commit();
        assertNull(state.get(1));
    }

    @Test
    void anIteratorSeesLaterChanges() {
        KeyValueState<Integer, Integer> state = store.open();
        state.put(1, 1);
        state.put(2, 2);
        Iterator<Map.Entry<Integer, Integer>> entries = state.iterator();
        state.delete(1);
        state.put(2, 3);
        assertEquals(Map.entry(2, 3), entries.next());
        assertThrows(NoSuchElementException.class, entries::next);
    }

    @Test
    void manyEqualKeysAreFoundAfterTheirDeletionIsRolledBack() {
        KeyValueState<List<Object>, Integer> state = store.open();
        int count = 20_000;
        for (int i = 0; i < count; i++) {
            state.put(new Values("a", i), i);
        }
        state.commit();
        for (int i = 0; i < count; i++) {
            assertEquals(i, state.delete(List.of("a", i)));
            state.put(List.of("b", i), i);
        }
        state.rollback();
        for (int i = 0; i < count; i++) {
            assertEquals(i, state.get(List.of("a", i)));
        }
    }

    @Test
    void copyingStoresOnlyWhatIsPut() {
        for (String config : List.of("{\"copyValues\": true}", "{\"jedisPoolConfig\": {\"copyValues\": false}}")) {
            KeyValueState<Integer, Basket> state = store.open(config, 0);
            Basket reused = new Basket();
            state.put(0, reused);
            reused.items.add(1);
            state.get(0).items.add(2);
            state.put(null, null);
            state.commit();
            assertEquals(List.of(), stored(config, 0));
        }
        assertThrows(IllegalArgumentException.class, () -> store.open("{\"copyValues\": \"yes\"}", 0));
    }

    @Test
    void onlySerializersChooseKryo() {
        assertFalse(ProviderSettings.of(Map.of("topology.state.kryo.register", List.of("a.B")), "count").kryo());
        assertTrue(ProviderSettings.of(Map.of("topology.state.kryo.register", List.of(Map.of("a.B", "a.C"))), "count").kryo());
        assertTrue(ProviderSettings.of(Map.of(ProviderSettings.KEY, "{\"valueSerializerClass\": \"a.C\"}"), "count").kryo());
        assertTrue(ProviderSettings.of(Map.of("topology.state.kryo.register", List.of(Annotated.class.getName())), "count").kryo());
        Map<String, Object> tuples = Map.of("topology.kryo.register", Map.of("a.B", "a.C"));
        assertFalse(ProviderSettings.of(tuples, "count").kryo());
        assertTrue(ProviderSettings.of(tuples, "count/window").kryo());
    }

    @Test
    void anInnerObjectDoesNotDragItsBoltAlong() {
        KeyValueState<Integer, Bolt.Inner> state = store.open("{\"copyValues\": true}", 0);
        Bolt bolt = new Bolt();
        state.put(1, bolt.new Inner());
        assertSame(bolt, state.get(1).outer());
    }

    @Test
    void aValueThatCannotBeStoredFailsTheCheckpointAndIsRolledBack() {
        KeyValueState<Integer, List<Object>> state = store.open();
        state.put(1, new ArrayList<>());
        state.commit();
        state.get(1).add(Thread.currentThread());
        String message = assertThrows(IllegalArgumentException.class, () -> state.prepareCommit(1)).getMessage();
        assertTrue(message.contains("state of count") && message.contains("a thread"), message);
        state.rollback();
        assertEquals(List.of(), state.get(1));
    }

    @Test
    void aChangedClassIsRefusedWhileAnEntryHasIt() {
        String line = Basket.class.getName() + "\tformer:int";
        store.writeRecord(Keys.classes(0), (line + "\n").getBytes(StandardCharsets.UTF_8));
        assertFalse(store.open().iterator().hasNext());
        long id = line.chars().asLongStream().reduce(0xcbf29ce484222325L, (hash, c) -> (hash ^ c) * 0x100000001b3L);
        byte[] key = {6, 2};
        store.put(key, ByteBuffer.allocate(11).put((byte) 17).putLong(Long.reverseBytes(id)).put(key).array());
        store.commit();
        assertTrue(assertThrows(IllegalStateException.class, store::open).getMessage().contains("former is gone"));
        assertNotNull(store.get(key));
        StateFormat.ofCodec(store, null, true);
        assertNull(store.get(key));
    }

    @Test
    void aKeyWithoutEqualsIsFoundAsOnStormOrRefused() {
        KeyValueState<Object, Long> counts = store.open();
        int[] key = {1};
        counts.put(key, 1L);
        key[0] = 2;
        assertEquals(1L, counts.get(key));
        assertSame(key, counts.iterator().next().getKey());
        counts.put(List.of(new int[] {3}), 3L);
        for (Object other : List.of(new int[] {1}, List.of(new int[] {3}))) {
            String message = assertThrows(IllegalArgumentException.class, () -> counts.get(other)).getMessage();
            assertTrue(message.contains("same content but are not equal (int[])"), message);
        }
        counts.delete(key);
        counts.put(new int[] {1}, 2L);
        counts.commit();
        assertEquals(2L, store.<Object, Long>open().get(new int[] {1}));
    }

    @Test
    void withCopyValuesTheContentOfAKeyDecides() {
        KeyValueState<Object, Long> counts = store.open("{\"copyValues\": true}", 0);
        counts.put(new int[] {1}, 1L);
        assertEquals(1L, counts.get(new int[] {1}));
    }
}
