// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.guststream.internal.codec.Codec;
import io.github.guststream.internal.store.Keys;
import io.github.guststream.internal.store.MemoryStore;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class LargeSnapshotTest {
    /** The snapshot takes more than 2 MB. */
    private static final int FEW_PIECES = 128 << 10;

    static class Sketch extends Task.Bolt {
        final long[][] cells = new long[20_000][16];
        long[] sparse = new long[1_000_000];
        final TreeMap<Integer, String> sorted = new TreeMap<>();
    }

    private final Task task = new Task("cells", "sparse", "sorted");
    private final Random random = new Random(1);

    private Sketch start(boolean inPieces) {
        task.conf = Map.of(FieldSettings.VERSION, inPieces ? 2 : 1);
        return task.start(new Sketch());
    }

    private void assertWritesLittle(Runnable change) {
        long before = task.store.bytesWritten();
        task.commit(change);
        long written = task.store.bytesWritten() - before;
        assertTrue(written > 0 && written < FEW_PIECES, written + " bytes were written");
    }

    private static void assertSame(Sketch expected, Sketch restored) {
        assertTrue(Arrays.deepEquals(expected.cells, restored.cells));
        assertArrayEquals(expected.sparse, restored.sparse);
        assertEquals(expected.sorted, restored.sorted);
    }

    @Test
    @Tag("long")
    void aCommitWritesWhatHasChanged() {
        Sketch bolt = start(true);
        task.commit(() -> random.ints(50_000).forEach(key -> bolt.sorted.put(key, "value " + key)));
        for (int i = 0; i < 10; i++) {
            assertWritesLittle(() -> bolt.cells[random.nextInt(bolt.cells.length)][3] += 1000);
            assertWritesLittle(() -> bolt.sparse[random.nextInt(bolt.sparse.length)] = random.nextLong());
            assertWritesLittle(() -> bolt.sorted.put(random.nextInt(), "long ".repeat(500)));
            assertWritesLittle(bolt.sorted::pollFirstEntry);
        }
        Sketch next = start(true);
        assertSame(bolt, next);
        assertWritesLittle(() -> next.cells[0][0]++);
    }

    @Test
    void aSnapshotChangesItsFormAndLeavesNoPieceBehind() {
        Sketch whole = start(false);
        task.commit(() -> whole.sparse[7] = 7);
        int entries = task.store.size();
        assertSame(whole, start(true));
        assertTrue(task.store.size() > entries + 10);
        assertSame(whole, start(false));
        assertEquals(entries, task.store.size());
    }

    @Test
    void aMissingPieceIsNoReasonToStartEmpty() {
        start(true);
        task.store.delete(Keys.piece(2));
        task.store.commit();
        task.settings = new FieldSettings(false, List.of(), true);
        Task.assertFatal(() -> start(true), "snapshot is incomplete");
    }

    @Test
    void anyEditsAreReadBack() {
        MemoryStore store = new MemoryStore();
        StoredSnapshot snapshot = new StoredSnapshot(store, true);
        byte[] bytes = new byte[200_000];
        for (int round = 0; round < 300; round++) {
            int from = random.nextInt(bytes.length);
            int to = Math.min(bytes.length, from + random.nextInt(1 << random.nextInt(16)));
            byte[] inserted = new byte[1 + random.nextInt(1 << random.nextInt(16))];
            if (random.nextBoolean()) {
                random.nextBytes(inserted);
            }
            ByteBuffer edited = ByteBuffer.allocate(bytes.length - (to - from) + inserted.length);
            bytes = edited.put(bytes, 0, from).put(inserted).put(bytes, to, bytes.length - to).array();
            snapshot.write(ByteBuffer.wrap(bytes));
            store.commit();
            StoredSnapshot.Version read = new StoredSnapshot(store, true).current();
            assertArrayEquals(bytes, read.bytes());
            assertEquals(1 + read.pieces().stream().mapToLong(Pieces.Piece::id).filter(id -> id > 0).distinct().count(), store.size());
        }
    }

    @Test
    void aSnapshotDoesNotDependOnThoseBeforeIt() {
        List<Object> graph = new ArrayList<>();
        Codec reused = new Codec(null);
        for (int round = 0; round < 3000; round++) {
            int at = random.nextInt(graph.size() + 1);
            switch (graph.size() < 2 ? 0 : random.nextInt(graph.size() < 30 ? 5 : 6)) {
                case 0 -> graph.add(at, new int[] {round});
                case 1 -> graph.add(at, graph.get(random.nextInt(graph.size())));
                case 2 -> graph.add(at, Duration.ofSeconds(round));
                case 3 -> Collections.swap(graph, at % graph.size(), random.nextInt(graph.size()));
                case 4 -> graph.remove(at % graph.size());
                default -> graph.subList(at, graph.size()).clear();
            }
            assertArrayEquals(new Codec(null).snapshot(Map.of("graph", graph)), reused.snapshot(Map.of("graph", graph)));
        }
    }
}
