// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.state;

import io.github.guststream.internal.provider.CheckpointStore;
import io.github.guststream.internal.provider.ObjectState;
import io.github.guststream.internal.provider.ProviderSettings;
import io.github.guststream.internal.provider.StateFormat;
import org.apache.storm.spout.CheckPointState;

/** A task's state as Storm's bolts see it. It reports the steps of checkpoints to the worker's {@link Rejoin}. */
final class TableState<K, V> extends ObjectState<K, V> {
    private final Rejoin rejoin;

    TableState(CheckpointStore store, StateFormat format, ProviderSettings settings, Rejoin rejoin) {
        super(store, format, settings);
        this.rejoin = rejoin;
    }

    @Override
    public void put(K key, V value) {
        super.put(key, value);
        if (value instanceof CheckPointState checkpoint) {
            rejoin.saved(checkpoint);
        }
    }

    @Override
    public void prepareCommit(long txid) {
        rejoin.preparing(txid);
        super.prepareCommit(txid);
    }

    @Override
    public void commit(long txid) {
        super.commit(txid);
        rejoin.stepped();
    }

    @Override
    public void rollback() {
        super.rollback();
        rejoin.stepped();
    }
}
