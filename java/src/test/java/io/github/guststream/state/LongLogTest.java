// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.state;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** The {@link Changes} of a commit that takes a large part of the heap. */
class LongLogTest {
    private static final String FILLER = "filler";
    private static final int[] LENGTHS = {0, 4, 63, 64, 127, 128, 5000, 20_000};

    private final Changes changes = new Changes();
    /** A null value is a deletion. */
    private final Map<String, byte[]> expected = new HashMap<>();

    private static byte[] bytes(String key) {
        return key.getBytes(StandardCharsets.UTF_8);
    }

    private static int find(Changes in, String key) {
        return in.find(XxHash64.hash(bytes(key)), bytes(key));
    }

    private void change(String key, byte[] value) {
        expected.put(key, value);
        if (value == null) {
            changes.delete(XxHash64.hash(bytes(key)), bytes(key));
        } else {
            changes.put(XxHash64.hash(bytes(key)), bytes(key), value);
        }
    }

    private void fillLog() {
        change(FILLER, new byte[(int) Changes.LONG_LOG - 50]);
    }

    private void changeAtRandom(int seed) {
        Random random = new Random(seed);
        for (int i = 0; i < 500; i++) {
            byte[] value = new byte[LENGTHS[random.nextInt(LENGTHS.length)]];
            random.nextBytes(value);
            change("k".repeat(1 + 4 * random.nextInt(50)), random.nextInt(5) == 0 ? null : value);
        }
    }

    private void assertAllIn(Changes actual) {
        assertEquals(expected.size(), actual.keys());
        expected.forEach((key, value) -> assertArrayEquals(value, actual.value(find(actual, key)), key));
    }

    private Changes copy() {
        Changes copy = new Changes();
        copy.merge(changes);
        return copy;
    }

    private void assertAllInLogCopyAndBatch() throws IOException {
        assertAllIn(changes);
        assertAllIn(copy());
        ByteArrayOutputStream batch = new ByteArrayOutputStream(changes.batchLength());
        changes.writeBatch(batch::write);
        assertEquals(changes.batchLength(), batch.size());
        assertAllIn(Changes.fromBatch(batch.toByteArray()));
    }

    @Test
    void theBatchHasTheLastChangeOfEachKey() throws IOException {
        fillLog();
        changeAtRandom(1);
        assertAllInLogCopyAndBatch();
        change(FILLER, null); // This packs the log.
        assertAllInLogCopyAndBatch();
        changeAtRandom(2);
        assertAllInLogCopyAndBatch();
    }

    @Test
    void aScanCopiesNoFurtherValue() {
        fillLog();
        change("large", new byte[5000]);
        byte[] value = changes.sharedValue(find(changes, "large"));
        Body lastPage = new Body(new byte[Long.BYTES + Integer.BYTES]);
        assertSame(value, new SortedEntries((cursor, size) -> lastPage, copy(), (byte) 'l').next().getValue());
    }

    @Test
    void aCallerMayChangeTheArraysThatItHasPutOrRead() {
        fillLog();
        byte[] value = new byte[5000];
        change("large", value);
        value[0] = 1;
        changes.value(find(changes, "large"))[1] = 1;
        assertArrayEquals(new byte[5000], changes.value(find(changes, "large")));
    }
}
