// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.provider;

/** A state in bytes that takes part in Storm's checkpoints. */
public interface CheckpointStore extends ByteStore {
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
