// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.store;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;

/** A store for tests. What it has not committed is missing from {@link #reopen}, as after a crash. */
public final class MemoryStore implements Store {
    private final Map<ByteBuffer, byte[]> durable = new HashMap<>();
    /** A null value is a deletion. */
    private final Map<ByteBuffer, byte[]> changes = new HashMap<>();
    private int writes;
    private RuntimeException failure;

    public MemoryStore reopen() {
        MemoryStore next = new MemoryStore();
        next.durable.putAll(durable);
        return next;
    }

    /** Returns the number of commits that changed something. */
    public int writes() {
        return writes;
    }

    public int size() {
        return durable.size();
    }

    public void failCommits(RuntimeException cause) {
        failure = cause;
    }

    @Override
    public byte[] get(byte[] key) {
        return changes.getOrDefault(ByteBuffer.wrap(key), durable.get(ByteBuffer.wrap(key)));
    }

    @Override
    public void put(byte[] key, byte[] value) {
        assertTrue(key.length <= MAX_KEY_BYTES);
        changes.put(ByteBuffer.wrap(key), value);
    }

    @Override
    public void delete(byte[] key) {
        changes.put(ByteBuffer.wrap(key), null);
    }

    @Override
    public Iterator<Map.Entry<byte[], byte[]>> entries() {
        Map<ByteBuffer, byte[]> all = new HashMap<>(durable);
        all.putAll(changes);
        return all.entrySet().stream().filter(e -> e.getValue() != null).map(e -> Map.entry(e.getKey().array(), e.getValue())).iterator();
    }

    @Override
    public void commit() {
        if (failure != null) {
            throw failure;
        }
        writes += changes.isEmpty() ? 0 : 1;
        changes.forEach((key, value) -> durable.compute(key, (same, old) -> value));
        discard();
    }

    @Override
    public void discard() {
        changes.clear();
    }

    @Override
    public void close() {
        discard();
    }
}
