// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.trident;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.guststream.internal.store.MemoryStore;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs random batches on values that share objects, with failed attempts and crashes. A plain map runs each batch once. */
class SharedObjectsInReplaysTest {
    private static final int KEYS = 8;

    private MemoryStore store;
    private Table table;

    static final class Node {
        long count;
        Node next;
    }

    private static List<Long> run(long seed, Function<Integer, Object> get, BiConsumer<Integer, Object> put) {
        Random random = new Random(seed);
        List<Long> seen = new ArrayList<>();
        for (int steps = random.nextInt(6); steps > 0; steps--) {
            int key = random.nextInt(KEYS);
            Node node = get.apply(key) instanceof Node stored ? stored : new Node();
            Node other = (Node) get.apply(random.nextInt(KEYS));
            switch (random.nextInt(6)) {
                case 0 -> node.next = other;
                case 1 -> node.next = other == null ? new Node() : other.next;
                case 2 -> put.accept(random.nextInt(KEYS), node);
                case 3 -> put.accept(key, null);
                default -> put.accept(key, node);
            }
            for (int depth = 0; depth < 3 && node != null; depth++) {
                seen.add(++node.count);
                node = node.next;
            }
        }
        return seen;
    }

    private void crash() {
        store = store.reopen();
        table = new Table("b-0/trident-state1", store, new Table.Settings(false, Long.MAX_VALUE));
    }

    private List<Long> attempt(long txid, long program, boolean commits) {
        Batch batch = new Batch(0, txid);
        Metadata.LAST_BATCH.write(store, List.of(batch.line()));
        table.begin(batch);
        List<Long> seen = run(program, key -> table.get(List.of(key)), (key, value) -> table.put(List.of(key), value));
        if (commits) {
            table.end();
            store.commit();
        } else {
            store.discard();
            table.abort();
        }
        return seen;
    }

    private void compare(int seed, int batches) {
        Random random = new Random(seed);
        Map<Integer, Object> plain = new HashMap<>();
        store = new MemoryStore();
        crash();
        for (long txid = 1; txid <= batches; txid++) {
            long program = random.nextLong();
            List<Long> expected = run(program, plain::get, plain::put);
            while (random.nextInt(4) == 0) {
                assertEquals(expected, attempt(txid, program, random.nextBoolean()), "seed " + seed + ", batch " + txid);
                if (random.nextBoolean()) {
                    crash();
                }
            }
            assertEquals(expected, attempt(txid, program, true), "seed " + seed + ", batch " + txid);
            if (random.nextInt(8) == 0) {
                crash();
            }
        }
    }

    @Test
    void anUnusedObjectIsDeletedOnlyAfterTheReplayThatNeedsIt() {
        store = new MemoryStore();
        crash();
        int pairs = 1500;
        for (long txid = 1; txid <= 8; txid++) {
            for (int attempt = 0; attempt <= txid % 2; attempt++) {
                table.begin(new Batch(0, txid));
                for (int i = 0; i < pairs; i++) {
                    Node next = new Node();
                    next.count = table.get(List.of(List.of(i))) instanceof Node old ? old.count + 1 : 1;
                    assertEquals(txid, next.count);
                    table.put(List.of(List.of(i)), next);
                    table.put(List.of(i), next);
                }
                table.end();
                store.commit();
            }
            crash();
            table.get(List.of(List.of(-1))); // A key that is not plain makes the table index its keys.
        }
        attempt(9, 0, true);
        List<Object> stored = new ArrayList<>();
        store.entries().forEachRemaining(stored::add);
        assertTrue(stored.size() < 6 * pairs, stored.size() + " entries are stored");
    }

    @ParameterizedTest
    @CsvSource({"true, 0", "true, 1", "false, 0", "false, 1"})
    void aHeldValueThatSharesAnObjectLosesNoChangeAndRepeatsNone(boolean commits, int sharedStep) {
        store = new MemoryStore();
        crash();
        Node held = new Node();
        held.next = new Node();
        Node other = new Node();
        other.next = held.next;
        table.begin(new Batch(0, 1));
        table.put(List.of(0), held);
        table.put(List.of(1), other);
        table.end();
        store.commit();
        for (int attempt = 0; attempt < 2; attempt++) {
            table.begin(new Batch(0, 2));
            ((Node) table.get(List.of(0))).next.count += sharedStep;
            if (commits || attempt > 0) {
                table.end();
                store.commit();
            } else {
                store.discard();
                table.abort();
            }
        }
        assertEquals(sharedStep, ((Node) table.get(List.of(1))).next.count);
        table.begin(new Batch(0, 3));
        held.count++;
        StoredMapStateTest.assertMentions(assertThrows(IllegalStateException.class, table::end), "Node that a failed batch has used");
    }

    @Test
    void eachBatchCountsOnce() {
        compare(0, 100);
    }

    @Test
    @Tag("long")
    void eachBatchCountsOnceInManyPrograms() {
        for (int seed = 1; seed < 20; seed++) {
            compare(seed, 100);
        }
    }
}
