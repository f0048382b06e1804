// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What a cache holds when the bolt rarely fetches a value again. */
class BypassTest {
    private static final int KEYS = 100_000;
    private static final int PER_COMMIT = 500;
    /** The cache has room for about so many values. */
    private static final int CAPACITY = 4000;

    static class Counter extends Task.Bolt {
        Map<Integer, long[]> totals = new HashMap<>();

        void add(int key) {
            totals.computeIfAbsent(key, unused -> new long[1])[0]++;
        }

        int onHeap() {
            return ((Replacement) totals).table().followedSlots();
        }
    }

    private final Task task = new Task("totals");
    private final Random random = new Random(1);
    private final long[] expected = new long[KEYS];
    private Counter bolt;

    @BeforeEach
    void start() {
        task.conf = Map.of(FieldSettings.VERSION, FieldSettings.KEYS_VERSION);
        task.cacheBytes = 240L * CAPACITY;
        bolt = task.start(new Counter());
    }

    private void addRandom(int keys) {
        for (int i = 0; i < PER_COMMIT; i++) {
            int key = random.nextInt(keys);
            bolt.add(key);
            expected[key]++;
        }
    }

    private void commitRandom(int keys, int updates) {
        for (int done = 0; done < updates; done += PER_COMMIT) {
            task.commit(() -> addRandom(keys));
        }
    }

    private void assertRestoresExpected() {
        Counter next = task.start(new Counter());
        for (int key = 0; key < KEYS; key++) {
            assertEquals(expected[key], next.totals.getOrDefault(key, new long[1])[0], "the total of key " + key);
        }
    }

    @Test
    void valuesThatAreRarelyFetchedAgainLeaveWithTheirCommit() {
        commitRandom(KEYS, 6 * CAPACITY);
        assertEquals(0, bolt.onHeap());
        assertRestoresExpected();
    }

    @Test
    void aFullCacheThatIsOftenHitStaysFull() {
        commitRandom(2 * CAPACITY, 20 * CAPACITY);
        assertTrue(bolt.onHeap() > CAPACITY / 2, bolt.onHeap() + " values are on the heap");
    }

    @Test
    void theCacheFillsAgainWhenTheBoltTurnsToFewKeys() {
        commitRandom(KEYS, 6 * CAPACITY);
        commitRandom(CAPACITY / 2, 120 * CAPACITY);
        int reads = task.store.reads();
        commitRandom(CAPACITY / 2, CAPACITY);
        assertEquals(CAPACITY / 2, bolt.onHeap());
        assertTrue(task.store.reads() - reads < CAPACITY / 4, task.store.reads() - reads + " reads of the store");
    }
}
