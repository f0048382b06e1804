// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.provider;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.BitSet;
import java.util.function.Predicate;

/**
 * A multimap from hash codes to encoded keys. A large one is in a temporary file, so that it takes no heap.
 *
 * <p>The buffer begins with the offset of each bucket's first record. A record has the offset of the next one, a hash code, a length and a key.
 */
final class KeyIndex {
    private static final int HASH = 4;
    private static final int LENGTH = 8;
    private static final int HEADER = 12;
    private static final int BYTES_PER_BUCKET = 32;
    private static final int MAX_ON_HEAP = 256 << 10;

    private final ByteBuffer buffer;
    private final int buckets;

    KeyIndex(long capacity) {
        if (capacity > Integer.MAX_VALUE) {
            throw new IllegalStateException("The index of a state's keys would exceed 2 GiB. Use strings or numbers as keys, or give the bolt more tasks.");
        }
        buffer = capacity <= MAX_ON_HEAP ? ByteBuffer.allocate((int) capacity) : map(capacity);
        buckets = buffer.capacity() / BYTES_PER_BUCKET;
        buffer.position(buckets * Integer.BYTES);
    }

    private static ByteBuffer map(long capacity) {
        try (FileChannel file = FileChannel.open(Files.createTempFile("gust-keys", null), StandardOpenOption.READ, StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE)) {
            // A full disk must show here. In a sparse file, it would show as a fault at some later access.
            ByteBuffer zeros = ByteBuffer.allocate(MAX_ON_HEAP);
            while (file.position() < capacity) {
                file.write(zeros.clear());
            }
            return file.map(FileChannel.MapMode.READ_WRITE, 0, capacity);
        } catch (IOException e) {
            throw new UncheckedIOException("The index of a state's keys cannot be written to " + System.getProperty("java.io.tmpdir"), e);
        }
    }

    /** Returns a key with the hash code that passes the test, or null. */
    byte[] find(int hash, Predicate<byte[]> test) {
        for (int at = buffer.getInt(bucket(hash)); at != 0; at = buffer.getInt(at)) {
            if (buffer.getInt(at + HASH) == hash && test.test(key(at))) {
                return key(at);
            }
        }
        return null;
    }

    boolean hasRoom(byte[] key) {
        return buffer.remaining() >= HEADER + key.length;
    }

    void add(int hash, byte[] key) {
        int at = buffer.position();
        buffer.putInt(buffer.getInt(bucket(hash))).putInt(hash).putInt(key.length).put(key).putInt(bucket(hash), at);
    }

    /** Returns an index of the keys that pass the test, with room for the given key and about as many again. */
    KeyIndex rebuild(Predicate<byte[]> keep, byte[] next) {
        BitSet kept = new BitSet();
        long bytes = HEADER + next.length;
        for (int at = buckets * Integer.BYTES; at < buffer.position(); at += size(at)) {
            if (keep.test(key(at))) {
                kept.set(at / HEADER);
                bytes += size(at);
            }
        }
        KeyIndex rebuilt = new KeyIndex(2 * bytes + 1024);
        for (int at = buckets * Integer.BYTES; at < buffer.position(); at += size(at)) {
            if (kept.get(at / HEADER)) {
                rebuilt.add(buffer.getInt(at + HASH), key(at));
            }
        }
        return rebuilt;
    }

    private int bucket(int hash) {
        return (int) (Integer.toUnsignedLong(hash * 0x9E3779B9) * buckets >>> 32) * Integer.BYTES;
    }

    private int size(int at) {
        return HEADER + buffer.getInt(at + LENGTH);
    }

    private byte[] key(int at) {
        byte[] key = new byte[buffer.getInt(at + LENGTH)];
        buffer.get(at + HEADER, key);
        return key;
    }
}
