// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.trident;

import io.github.guststream.internal.codec.CodecException;
import io.github.guststream.internal.store.Store;
import io.github.guststream.state.StateException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.function.Supplier;
import org.apache.storm.trident.state.ValueUpdater;
import org.apache.storm.trident.testing.MemoryMapState;

/** A {@link MemoryMapState} in keyed state. It is a subclass so that the casts in updaters and queries work, and overrides every method. */
@SuppressWarnings({"rawtypes", "unchecked"}) // Storm's interfaces use the raw ValueUpdater.
final class StoredMapState extends MemoryMapState<Object> {
    static final String ENCODER = "gust trident 1";
    private static final List<List<Object>> GLOBAL = List.of(List.of("$MEMORY-MAP-STATE-GLOBAL$"));

    private final String name;
    private final Store store;
    private final Position position;
    private final Table table;

    StoredMapState(String name, Store store, Position position, Table.Settings settings) {
        super(ENCODER); // The map that the superclass registers under this id stays empty.
        this.name = name;
        this.store = store;
        this.position = position;
        table = new Table(name, store, settings);
    }

    /** Notes a batch that may have no tuples for this partition. Trident then calls neither beginCommit nor commit. */
    void advance(long txid) {
        run(() -> {
            position.advance(txid);
            table.noteBatch();
        });
    }

    @Override
    public void beginCommit(Long txid) {
        run(() -> {
            abort();
            table.begin(txid == null ? Batch.NONE : position.advance(txid));
        });
    }

    @Override
    public void commit(Long txid) {
        flush();
    }

    /** Makes the values, the txid and the pending removals durable in one write. */
    void flush() {
        run(() -> {
            table.end();
            store.commit();
        });
    }

    /** Forgets a batch that has begun and was not committed, with all that it has changed in place. */
    synchronized void abort() {
        if (table.isInBatch()) {
            store.discard();
            position.reload();
            table.abort();
        }
    }

    @Override
    public List<Object> multiGet(List<List<Object>> keys) {
        return call(() -> {
            List<Object> values = new ArrayList<>(keys.size());
            keys.forEach(key -> values.add(table.get(key)));
            return values;
        });
    }

    /** As on Storm, all reads precede the writes, which matters if a key occurs twice. */
    @Override
    public List<Object> multiUpdate(List<List<Object>> keys, List<ValueUpdater> updaters) {
        return call(() -> {
            List<Object> values = new ArrayList<>(keys.size());
            for (int i = 0; i < keys.size(); i++) {
                values.add(updaters.get(i).update(table.get(keys.get(i))));
            }
            multiPut(keys, values);
            return values;
        });
    }

    @Override
    public void multiPut(List<List<Object>> keys, List<Object> values) {
        run(() -> {
            for (int i = 0; i < keys.size(); i++) {
                table.put(keys.get(i), values.get(i));
            }
        });
    }

    @Override
    public void multiRemove(List<List<Object>> keys) {
        run(() -> keys.forEach(table::remove));
    }

    @Override
    public Object get() {
        return multiGet(GLOBAL).get(0);
    }

    @Override
    public Object update(ValueUpdater updater) {
        return multiUpdate(GLOBAL, List.of(updater)).get(0);
    }

    @Override
    public void set(Object value) {
        multiPut(GLOBAL, Collections.singletonList(value));
    }

    @Override
    public Iterator<List<Object>> getTuples() {
        Iterator<byte[]> entries = call(table::scan);
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return call(entries::hasNext);
            }

            @Override
            public List<Object> next() {
                return call(() -> table.tuple(entries.next()));
            }
        };
    }

    private void run(Runnable action) {
        call(() -> {
            action.run();
            return null;
        });
    }

    private synchronized <T> T call(Supplier<T> action) {
        try {
            return action.get();
        } catch (CodecException e) {
            throw TridentStateError.of(name, e);
        } catch (Framing.Damaged e) {
            throw new TridentStateError(name, "one of its entries is damaged", TridentStateError.DAMAGED);
        } catch (StateException e) {
            // Storm ends an executor with an interrupt, and takes any other cause for a crash.
            throw e.reason() == StateException.Reason.INTERRUPTED ? new IllegalStateException(new InterruptedException(e.getMessage())) : e;
        } catch (IllegalArgumentException | IllegalStateException e) {
            throw e.getCause() instanceof CodecException cause ? TridentStateError.of(name, cause) : e; // The format's own remedies are for bolts.
        }
    }
}
