// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.provider;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import org.apache.storm.state.KeyValueState;
import org.junit.jupiter.api.Test;

/** Tests the objects that several entries hold. */
class SharedObjectsTest {
    private final MemoryCheckpoints store = new MemoryCheckpoints();
    private KeyValueState<Integer, Node> state = store.open();

    static final class Node {
        long count;
        Node next;
    }

    private static Node before(Node next) {
        Node node = new Node();
        node.next = next;
        return node;
    }

    private void restart() {
        state.commit();
        state = store.open();
    }

    private int stored() {
        List<Object> all = new ArrayList<>();
        store.entries().forEachRemaining(all::add);
        return all.size();
    }

    @Test
    void pairsStaySharedOffTheHeapAndAfterARestart() {
        Node common = new Node();
        for (int i = 0; i < 6000; i += 2) {
            state.put(i, before(common));
            state.put(i + 1, state.get(i));
        }
        WeakReference<Node> first = new WeakReference<>(state.get(0));
        for (int round = 1; round <= 2; round++) {
            for (int i = 0; i < 6000; i += 2) {
                state.get(i).count++;
                state.get(i).next.count++;
            }
            for (int i = 0; i < 6000; i += 2) {
                assertEquals(List.of((long) round, 3000L * round), List.of(state.get(i + 1).count, state.get(i + 1).next.count));
            }
            assertNull(first.get());
            restart();
        }
    }

    @Test
    void aRingOfEntriesComesBack() {
        state = store.open("", Long.MAX_VALUE);
        int size = 300;
        for (int i = 0; i < size; i++) {
            state.put(i, new Node());
        }
        for (int i = 0; i < size; i++) {
            state.get(i).next = state.get((i + 1) % size);
        }
        restart();
        for (int i = size - 1; i >= 0; i--) {
            assertSame(state.get((i + 1) % size), state.get(i).next);
        }
    }

    @Test
    void aRollbackUndoesChangesAndSharing() {
        state.put(0, before(new Node()));
        state.put(1, before(state.get(0).next));
        state.put(2, before(new Node()));
        state.commit();
        state.get(0).next.count++;
        state.get(2).next = state.get(1);
        state.prepareCommit(1);
        state.rollback();
        for (int life = 0; life < 2; life++) {
            assertEquals(0, state.get(1).next.count);
            assertSame(state.get(0).next, state.get(1).next);
            assertNull(state.get(2).next.next);
            restart();
        }
    }

    @Test
    void theRecordsOfDeletedEntriesGoAway() {
        state.put(-1, new Node());
        state.put(-2, state.get(-1));
        for (int i = 0; i < 20_000; i++) {
            state.put(i % 100, new Node());
            state.put(100 + i % 100, state.get(i % 100));
            if (i % 100 == 99) {
                state.prepareCommit(i);
            }
        }
        restart();
        assertTrue(stored() < 8000, stored() + " entries are stored");
        assertSame(state.get(-1), state.get(-2));
    }

    @Test
    void aRecordIsRenewedWithEachEntryThatRefersToIt() {
        store.expires = true;
        state.put(0, before(new Node()));
        state.put(1, before(state.get(0).next));
        restart();
        Node part = state.get(0).next;
        store.clear();
        state.put(2, before(part));
        state.commit();
        assertEquals(2, stored() - store.records.size());
    }

    @Test
    void kryoRefusesSharingBeforeItsCommit() {
        state = store.open("{\"kryo\": true}", 1 << 20);
        state.put(0, before(new Node()));
        state.put(1, before(state.get(0).next));
        String message = assertThrows(IllegalArgumentException.class, () -> state.prepareCommit(1)).getMessage();
        assertTrue(message.contains("the same instance of " + Node.class.getName()), message);
    }
}
