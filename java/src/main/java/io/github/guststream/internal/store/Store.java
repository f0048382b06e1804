// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.store;

import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** One state of a task, in bytes. Reads see the changes that have not been committed yet. */
public interface Store extends AutoCloseable {
    int MAX_KEY_BYTES = 32 << 10;

    /** Returns null if there is no such key. */
    byte[] get(byte[] key);

    void put(byte[] key, byte[] value);

    void delete(byte[] key);

    /** Yields each key that exists now once. Changes during the iteration may or may not show in the values. */
    Iterator<Map.Entry<byte[], byte[]>> entries();

    /**
     * Is like {@link #entries}, but yields only the keys that begin with a byte, in an order that depends on the keys alone. Some further keys take
     * their places in that order, with empty values. The caller must not change the arrays.
     */
    Iterator<Map.Entry<byte[], byte[]>> sortedEntries(byte first, List<byte[]> further);

    /** Makes all changes durable in one write, on every replica. It does nothing if there are none. */
    void commit();

    /**
     * Is like {@link #commit}, but returns at once. Reads and further changes go on meanwhile, and the latter belong to the next commit. That may
     * begin only when this one has succeeded.
     */
    CompletableFuture<Void> commitInBackground();

    /** Has a gap recorded. It must precede the deletion of stored content that the task cannot restore. */
    default void emptying() {}

    /** Has a gap recorded from now on. It must precede the first ack that no commit covers. */
    default void abandoning() {}

    /** Drops the changes since the last commit. */
    void discard();

    @Override
    void close();
}
