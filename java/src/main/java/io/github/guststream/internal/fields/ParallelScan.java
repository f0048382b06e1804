// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import java.util.Spliterator;
import java.util.function.Consumer;

/** Tells a {@link MapTable} when a stream divides its entries, because other threads may then change the values that the executor has fetched. */
record ParallelScan<T>(MapTable table, Spliterator<T> members) implements Spliterator<T> {
    @Override
    public Spliterator<T> trySplit() {
        table.lendValues();
        return members.trySplit();
    }

    @Override
    public boolean tryAdvance(Consumer<? super T> action) {
        return members.tryAdvance(action);
    }

    @Override
    public void forEachRemaining(Consumer<? super T> action) {
        members.forEachRemaining(action);
    }

    @Override
    public long estimateSize() {
        return members.estimateSize();
    }

    @Override
    public int characteristics() {
        return members.characteristics();
    }
}
