// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.trident;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.guststream.internal.codec.Codec;
import io.github.guststream.internal.store.MemoryStore;
import io.github.guststream.internal.store.Store;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.storm.topology.FailedException;
import org.apache.storm.trident.state.ValueUpdater;
import org.apache.storm.trident.testing.MemoryMapState;
import org.apache.storm.tuple.Values;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares the state with Storm's, and checks what it keeps through crashes, replays and restarted txids. */
@SuppressWarnings({"rawtypes", "unchecked"})
class StoredMapStateTest {
    private static final String NAME = "b-0/trident-state1";
    private static final List<List<Object>> A = List.of(List.of("a"));
    private static final ValueUpdater<Object> INCREMENT = old -> old == null ? 1L : (Long) old + 1;

    private final List<String> warnings = new ArrayList<>();
    private boolean accepted = true;
    private MemoryStore store = new MemoryStore();
    private Table.Settings settings = new Table.Settings(false, Long.MAX_VALUE);
    private long coordinator = 1;
    private StoredMapState state;

    /** Equal users can have different bytes. */
    record User(int id, int visit) {
        @Override
        public boolean equals(Object other) {
            return other instanceof User user && user.id == id;
        }

        @Override
        public int hashCode() {
            return id;
        }

        @Override
        public String toString() {
            return "user " + id;
        }
    }

    StoredMapStateTest() {
        crash();
    }

    private void crash() {
        store = store.reopen();
        TaskStates.Environment environment = new TaskStates.Environment(NAME, null, null, null, e -> warnings.add(e.getMessage()), (cause, text) -> {
            warnings.add(text);
            return () -> accepted;
        });
        state = new StoredMapState(NAME, store, new Position(NAME, store, () -> coordinator, environment), settings);
    }

    @Test
    void waitsForAnAcceptanceIfItsTxidsGoBackOrSkip() {
        batch(1, () -> { });
        batch(2, () -> { });
        coordinator = 1;
        accepted = false;
        assertThrows(FailedException.class, () -> state.advance(1));
        assertThrows(FailedException.class, () -> state.advance(9));
        accepted = true;
        batch(9, () -> { });
        assertMentions(warnings, "went back from 2 to 1", "lacks the batches 3 to 8");
    }

    private void batch(long txid, Runnable work) {
        state.beginCommit(txid);
        work.run();
        state.commit(txid);
    }

    private Object count(long txid) {
        batch(txid, () -> state.update(INCREMENT));
        return state.get();
    }

    static void assertMentions(Object message, String... parts) {
        Arrays.stream(parts).forEach(part -> assertTrue(message.toString().contains(part), message + " lacks " + part));
    }

    private static List<String> tuples(MemoryMapState<Object> map) {
        List<String> all = new ArrayList<>();
        map.getTuples().forEachRemaining(tuple -> all.add(tuple.toString()));
        Collections.sort(all);
        return all;
    }

    private static List<Object> key(Random random) {
        int n = random.nextInt(3);
        return List.of(new Values("w" + n), new Values(n), new Values((long) n), new Values("é", n, null), new Values(),
                new Values(new User(n, random.nextInt())), new Values(n, new Values(n))).get(random.nextInt(7));
    }

    /** Runs a generated batch up to its commit, and returns all that it saw. */
    private static List<String> attempt(MemoryMapState<Object> map, Long txid, long seed, boolean inPlace) {
        Random random = new Random(seed);
        ValueUpdater<Object> updater = !inPlace ? INCREMENT : old -> {
            List<Integer> list = old == null ? new ArrayList<>() : (List<Integer>) old;
            list.add(random.nextInt(100));
            return list;
        };
        List<String> seen = new ArrayList<>();
        map.beginCommit(txid);
        for (int steps = random.nextInt(8); steps > 0; steps--) {
            List<List<Object>> keys = IntStream.range(0, random.nextInt(5)).mapToObj(i -> key(random)).toList();
            switch (random.nextInt(9)) {
                case 0 -> seen.add(map.multiGet(keys) + " " + map.get());
                case 1 -> map.multiPut(keys, keys.stream().map(key -> random.nextInt(4) == 0 ? null : updater.update(null)).toList());
                case 2 -> map.multiRemove(keys);
                case 3 -> seen.add(map.update(updater).toString());
                case 4 -> map.set(updater.update(null));
                case 5 -> seen.add("scan " + tuples(map));
                case 6 -> map.multiGet(keys).forEach(updater::update);
                default -> seen.add(map.multiUpdate(keys, Collections.nCopies(keys.size(), updater)).toString());
            }
        }
        return seen;
    }

    private MemoryMapState<Object> startBoth(int seed) {
        store = new MemoryStore();
        settings = new Table.Settings(false, seed % 50 == 0 ? 4000 : Long.MAX_VALUE);
        crash();
        return new MemoryMapState<>(UUID.randomUUID().toString());
    }

    @Test
    @Tag("long")
    void equalsStormsStateWhenReplaysDiffer() {
        for (int seed = 0; seed < 150; seed++) {
            Random random = new Random(seed);
            MemoryMapState<Object> storm = startBoth(seed);
            for (long next = 1; next < 20; next += random.nextInt(2)) {
                Long txid = seed % 10 == 0 ? null : next;
                long program = random.nextLong();
                assertEquals(attempt(storm, txid, program, false), attempt(state, txid, program, false), "seed " + seed);
                storm.commit(txid);
                state.commit(txid);
                if (random.nextInt(4) == 0) {
                    crash();
                }
                assertEquals(tuples(storm), tuples(state), "seed " + seed);
            }
        }
        assertEquals(List.of(), warnings);
    }

    /** Storm's state runs each batch once, because it would count these replays twice. */
    @Test
    void updatesInPlaceAreExactThroughReplaysAndCrashes() {
        for (int seed = 0; seed < 150; seed++) {
            Random random = new Random(seed);
            MemoryMapState<Object> storm = startBoth(seed);
            for (long txid = 1; txid < 20; txid++) {
                long program = random.nextLong();
                List<String> expected = attempt(storm, txid, program, true);
                storm.commit(txid);
                assertEquals(expected, attempt(state, txid, program, true), "seed " + seed);
                expected.removeIf(line -> line.startsWith("scan")); // As on Storm, a replay's scan sees the failed attempt.
                while (random.nextBoolean()) {
                    if (random.nextBoolean()) {
                        state.commit(txid);
                    }
                    if (random.nextBoolean()) {
                        crash();
                    }
                    assertEquals(expected, attempt(state, txid, program, true).stream().filter(line -> !line.startsWith("scan")).toList(), "seed " + seed);
                }
                state.commit(txid);
                assertEquals(tuples(storm), tuples(state), "seed " + seed);
            }
        }
    }

    @Test
    void commitWritesValuesTxidAndRemovalsAtOnce() {
        batch(1, () -> state.multiPut(A, List.of(7L)));
        batch(2, () -> {
            state.multiRemove(A);
            state.update(INCREMENT);
            assertEquals(1, store.writes());
        });
        assertEquals(2, store.writes());
        crash();
        assertEquals(2L, count(3));
        assertEquals(List.of("[$MEMORY-MAP-STATE-GLOBAL$, 2]"), tuples(state));
        assertEquals(List.of(), warnings);
    }

    @Test
    void storesTheDocumentedBytes() {
        List<List<Object>> key = List.of(List.of("a", true));
        batch(299, () -> state.multiPut(key, List.of(1L)));
        batch(300, () -> state.multiPut(key, List.of(2L)));
        assertEquals("[0, -84, 2, 2, 7, 4, 7, 2]", Arrays.toString(store.get(new byte[] {0x7F, 2, (byte) 0x81, 'a', 1, 2})));
    }

    @Test
    void restartedTxidsAreNotTakenForReplays() {
        count(1);
        count(2);
        crash();
        state.advance(1);
        state.flush();
        crash();
        assertEquals(3L, count(2));
        assertEquals(3L, count(2));
        assertEquals(1, warnings.size());
        assertMentions(warnings, NAME, "from 2 to 1", "gust copy-transactional");
    }

    @Test
    void aLateAttemptIsNotTakenForARestart() {
        count(1);
        count(2);
        coordinator = 2;
        assertThrows(FailedException.class, () -> count(1));
        assertEquals(2L, count(2));
    }

    @Test
    void reportsMissingBatches() {
        count(4);
        crash();
        assertEquals(2L, count(9));
        assertMentions(warnings, "starts empty at batch 4", "lacks the batches 5 to 8");
    }

    @Test
    void queriesWriteOnlyWhatTheyChange() {
        batch(1, () -> state.set(new AtomicLong(1)));
        state.get();
        state.flush();
        assertEquals(1, store.writes());
        ((AtomicLong) state.get()).set(5);
        state.multiPut(A, List.of(1));
        state.flush();
        state.multiRemove(A);
        state.flush();
        crash();
        assertEquals(List.of("[$MEMORY-MAP-STATE-GLOBAL$, 5]"), tuples(state));
        batch(1, () -> assertNull(state.get()));
    }

    @Test
    void onlyTheValuesThatAreStillReferredToStayOnTheHeap() {
        settings = new Table.Settings(false, 1 << 20);
        crash();
        AtomicLong kept = new AtomicLong(3);
        batch(1, () -> state.multiPut(List.of(List.of("a"), List.of("b")), List.of(kept, new AtomicLong(7))));
        WeakReference<Object> dropped = new WeakReference<>(state.multiGet(List.of(List.of("b"))).get(0));
        batch(2, () -> state.set(new byte[1 << 20]));
        assertNull(dropped.get());
        kept.incrementAndGet();
        state.advance(3);
        state.flush();
        crash();
        assertEquals("[4, 7]", state.multiGet(List.of(List.of("a"), List.of("b"))).toString());
    }

    @Test
    void aReplayKeepsFollowingAValueFromAnEarlierBatch() {
        AtomicLong kept = new AtomicLong();
        batch(1, () -> state.multiPut(A, List.of(kept)));
        count(2);
        state.beginCommit(2L);
        state.abort();
        count(2);
        batch(3, kept::incrementAndGet);
        crash();
        assertEquals("[1]", state.multiGet(A).toString());
    }

    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true", "false, false"})
    void aChangeThroughAReferenceFromAFailedAttemptFailsItsBatch(boolean wasCommitted, boolean isReleased) {
        settings = new Table.Settings(false, isReleased ? 1 << 19 : Long.MAX_VALUE);
        crash();
        batch(1, () -> state.multiPut(A, List.of(new ArrayList<>(List.of(new AtomicLong())))));
        Supplier<AtomicLong> get = () -> ((List<AtomicLong>) state.multiGet(A).get(0)).get(0);
        state.beginCommit(2L);
        AtomicLong kept = get.get();
        kept.incrementAndGet();
        if (wasCommitted) {
            state.commit(2L);
        }
        batch(2, () -> get.get().incrementAndGet());
        batch(3, () -> state.set(new byte[1 << 20]));
        Exception refusal = assertThrows(IllegalStateException.class, () -> batch(4, kept::incrementAndGet));
        assertMentions(refusal.getMessage(), NAME, "get the value from the state again");
        crash();
        batch(4, () -> get.get().incrementAndGet());
        crash();
        assertEquals(2, get.get().get());
    }

    @Test
    void aFailedAttemptDoesNotKeepItsValuesOnTheHeap() {
        settings = new Table.Settings(false, 1 << 19);
        crash();
        batch(1, () -> state.multiPut(A, List.of(new AtomicLong())));
        WeakReference<Object> abandoned = new WeakReference<>(state.multiGet(A).get(0));
        batch(1, () -> state.multiPut(A, List.of(new AtomicLong())));
        batch(2, () -> state.set(new byte[1 << 20]));
        assertNull(abandoned.get());
    }

    @Test
    void aReplayAfterACrashDoesNotStartFromWhatAQueryHasRead() {
        batch(1, () -> state.set(new AtomicLong()));
        batch(2, () -> ((AtomicLong) state.get()).incrementAndGet());
        crash();
        assertEquals("1", state.get().toString());
        state.flush();
        batch(2, () -> assertEquals(1, ((AtomicLong) state.get()).incrementAndGet()));
    }

    @Test
    void withCopyValuesOnlyAPutStoresAValue() {
        settings = new Table.Settings(true, Long.MAX_VALUE);
        crash();
        batch(1, () -> state.set(new AtomicLong(1)));
        batch(2, () -> ((AtomicLong) state.get()).incrementAndGet());
        batch(3, () -> state.multiPut(List.of(List.of(new int[] {1})), List.of(5L)));
        assertEquals("1", state.get().toString());
        assertEquals(List.of(5L), state.multiGet(List.of(List.of(new int[] {1}))));
    }

    @Test
    void aKeyWithoutEqualsIsFoundAsOnStormOrRefused() {
        int[] key = {1};
        batch(1, () -> state.multiPut(List.of(List.of(key)), List.of(5L)));
        assertEquals(List.of(5L), state.multiGet(List.of(new Values(key))));
        assertSame(key, state.getTuples().next().get(0));
        assertMentions(assertThrows(IllegalArgumentException.class, () -> state.multiGet(List.of(List.of(new int[] {1})))), NAME, "int[]", "copyValues");
    }

    @Test
    void badEntriesLeaveTheStateUntouched() {
        count(1);
        List<List<Object>> longKey = List.of(List.of("k".repeat(Store.MAX_KEY_BYTES)));
        assertNull(state.multiGet(longKey).get(0));
        Map.<String, Runnable>of("a thread", () -> state.multiPut(A, List.of(new Thread())), "a key takes", () -> state.multiPut(longKey, List.of(1)))
                .forEach((cause, work) -> {
                    assertMentions(assertThrows(TridentStateError.class, () -> batch(2, () -> {
                        state.update(INCREMENT);
                        work.run();
                    })), NAME, cause, "remove gust.state.trident");
                    crash();
                    assertEquals(1L, state.get());
                });
    }

    @Test
    void damagedBytesAreReported() {
        for (byte[] damaged : new byte[][] {{}, {0, -1}, {0, 1, 2, 7}, {0, 1, -1, -1, -1, -1, 7, 0}, {0, 1, 1, 99, 0}}) {
            store.put(new Codec(null).encode("a"), damaged);
            assertMentions(assertThrows(TridentStateError.class, () -> state.multiGet(A)), NAME, "damaged");
        }
        Metadata.LAST_BATCH.write(store, List.of("1"));
        store.commit();
        assertMentions(assertThrows(TridentStateError.class, this::crash), NAME, "damaged", "gust state import");
    }
}
