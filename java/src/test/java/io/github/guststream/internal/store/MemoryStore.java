// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.store;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** A store for tests. What it has not committed is missing from {@link #reopen}, as after a crash. */
public final class MemoryStore implements Store {
    private final Map<ByteBuffer, byte[]> durable = new HashMap<>();
    /** A null value is a deletion. */
    private final Map<ByteBuffer, byte[]> changes = new HashMap<>();
    private final Map<ByteBuffer, byte[]> inFlight = new HashMap<>();
    private CompletableFuture<Void> flight = CompletableFuture.completedFuture(null);
    private boolean slow;
    private int writes;
    private int reads;
    private int puts;
    private long bytesWritten;
    private RuntimeException failure;

    public synchronized MemoryStore reopen() {
        MemoryStore next = new MemoryStore();
        next.durable.putAll(durable);
        return next;
    }

    public synchronized void replaceBy(Iterator<Map.Entry<byte[], byte[]>> committed) {
        durable.clear();
        committed.forEachRemaining(entry -> durable.put(ByteBuffer.wrap(entry.getKey()), entry.getValue()));
    }

    /** Returns the number of commits that changed something. */
    public synchronized int writes() {
        return writes;
    }

    /** Returns how many entries of maps have been looked up or scanned. */
    public synchronized int reads() {
        return reads;
    }

    /** Returns how many entries of maps have been put. */
    public synchronized int puts() {
        return puts;
    }

    public synchronized long bytesWritten() {
        return bytesWritten;
    }

    /** From now on, a commit in the background stays in flight until {@link #endCommit}. */
    public synchronized void slowDown() {
        slow = true;
    }

    public synchronized boolean hasCommitInFlight() {
        return !flight.isDone();
    }

    public synchronized void endCommit() {
        if (failure != null) {
            flight.completeExceptionally(failure);
            return;
        }
        writes += inFlight.isEmpty() ? 0 : 1;
        inFlight.forEach((key, value) -> durable.compute(key, (same, old) -> value));
        inFlight.clear();
        flight.complete(null);
    }

    public synchronized int size() {
        return durable.size();
    }

    public synchronized void failCommits(RuntimeException cause) {
        failure = cause;
    }

    @Override
    public synchronized byte[] get(byte[] key) {
        reads += Keys.isRecord(key) ? 0 : 1;
        ByteBuffer wrapped = ByteBuffer.wrap(key);
        return changes.getOrDefault(wrapped, inFlight.getOrDefault(wrapped, durable.get(wrapped)));
    }

    @Override
    public synchronized void put(byte[] key, byte[] value) {
        assertTrue(key.length <= MAX_KEY_BYTES);
        puts += Keys.isRecord(key) ? 0 : 1;
        bytesWritten += key.length + value.length;
        changes.put(ByteBuffer.wrap(key), value);
    }

    @Override
    public synchronized void delete(byte[] key) {
        changes.put(ByteBuffer.wrap(key), null);
    }

    @Override
    public synchronized Iterator<Map.Entry<byte[], byte[]>> entries() {
        Map<ByteBuffer, byte[]> all = new HashMap<>(durable);
        all.putAll(inFlight);
        all.putAll(changes);
        return all.entrySet().stream().filter(e -> e.getValue() != null).map(e -> Map.entry(e.getKey().array(), e.getValue())).iterator();
    }

    @Override
    public synchronized Iterator<Map.Entry<byte[], byte[]>> sortedEntries(byte first, List<byte[]> further) {
        Map<byte[], byte[]> sorted = new TreeMap<>(Arrays::compare);
        entries().forEachRemaining(entry -> sorted.put(entry.getKey(), entry.getValue()));
        further.forEach(key -> sorted.put(key, new byte[0]));
        sorted.keySet().removeIf(key -> key[0] != first);
        reads += sorted.size();
        return sorted.entrySet().iterator();
    }

    @Override
    public synchronized void commit() {
        if (failure != null) {
            throw failure;
        }
        writes += changes.isEmpty() ? 0 : 1;
        changes.forEach((key, value) -> durable.compute(key, (same, old) -> value));
        discard();
    }

    @Override
    public synchronized CompletableFuture<Void> commitInBackground() {
        assertTrue(flight.isDone() && !flight.isCompletedExceptionally(), "the previous commit has not succeeded");
        flight = new CompletableFuture<>();
        inFlight.putAll(changes);
        discard();
        if (!slow || inFlight.isEmpty()) {
            endCommit();
        }
        return flight;
    }

    @Override
    public synchronized void discard() {
        changes.clear();
    }

    @Override
    public synchronized void close() {
        discard();
    }
}
