// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.state;

import io.github.guststream.internal.provider.CheckpointStore;
import java.util.Iterator;
import java.util.Map;

/** The provider's {@link CheckpointStore} on the supervisor's state server. */
final class ServerStore implements CheckpointStore {
    private final TaskState state;
    private final Definition definition;
    private long version;

    ServerStore(TaskState state, Definition definition) {
        this.state = state;
        this.definition = definition;
    }

    @Override
    public byte[] get(byte[] key) {
        return state.get(key);
    }

    @Override
    public void put(byte[] key, byte[] value) {
        version++;
        state.put(key, value);
    }

    @Override
    public void delete(byte[] key) {
        version++;
        state.delete(key);
    }

    @Override
    public Iterator<Map.Entry<byte[], byte[]>> entries() {
        return new InternalStore(state).entries();
    }

    @Override
    public long version() {
        return version;
    }

    @Override
    public boolean expires() {
        return state.expires();
    }

    @Override
    public byte[] readRecord(byte[] key) {
        return state.readRecord(key);
    }

    @Override
    public void writeRecord(byte[] key, byte[] value) {
        state.writeRecord(key, value);
    }

    @Override
    public void clear() {
        state.clear();
    }

    @Override
    public void prepare(long txid) {
        state.prepare(txid);
    }

    @Override
    public void commit(long txid) {
        state.commit(txid);
    }

    @Override
    public void commit() {
        state.commitNow();
    }

    @Override
    public void rollback() {
        version++;
        state.rollback();
    }

    @Override
    public String toString() {
        return definition.toString();
    }
}
