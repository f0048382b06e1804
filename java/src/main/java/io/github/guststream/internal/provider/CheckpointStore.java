// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.provider;

import java.util.Iterator;
import java.util.Map;

/** A state in bytes that takes part in Storm's checkpoints. Reads see all changes, whether they are committed or not. */
public interface CheckpointStore {
    /** Returns null if there is no such key, or if it has expired. */
    byte[] get(byte[] key);

    void put(byte[] key, byte[] value);

    void delete(byte[] key);

    /** Yields each key that exists now once. Later changes may or may not show. */
    Iterator<Map.Entry<byte[], byte[]>> entries();

    /** Returns a number that changes with each put, delete and rollback. */
    long version();

    /** Reports whether entries have a time to live, which each put renews. */
    boolean expires();

    /** Returns one of the state's own records, or null. */
    byte[] readRecord(byte[] key);

    /** Makes a record durable at once. It never expires, and no rollback affects it. */
    void writeRecord(byte[] key, byte[] value);

    /** Durably deletes all entries of a state that has just been opened. A prepared checkpoint stays, without its changes. */
    void clear();

    void prepare(long txid);

    void commit(long txid);

    /** Commits the changes that have not been prepared. */
    void commit();

    void rollback();
}
