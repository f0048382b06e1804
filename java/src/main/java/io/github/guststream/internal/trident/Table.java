// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.trident;

import io.github.guststream.internal.codec.Codec;
import io.github.guststream.internal.provider.FollowedValues;
import io.github.guststream.internal.provider.StateFormat;
import io.github.guststream.internal.store.Keys;
import io.github.guststream.internal.store.Store;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Spliterators;
import java.util.stream.StreamSupport;

/** The entries of one state, as objects. An updater may change a value in place, with or without putting it back, so the values are followed. */
final class Table {
    /**
     * How a table treats mutable values.
     *
     * @param copyValues whether only a put stores a value, and each get returns a new copy
     * @param maxFollowedBytes the estimated heap of the followed values at which they are released at the latest
     */
    record Settings(boolean copyValues, long maxFollowedBytes) {}

    private final Store store;
    private final VersionedStore entries;
    private final StateFormat format;
    private final FollowedValues followed;
    private final KeyCodec keys;
    private final boolean copying;
    private Batch last;
    /** These are intervals of the followed values. One is the last that has been written, and one the last before the batch began. */
    private int writtenInterval;
    private int intervalBeforeBatch;
    private boolean isDue;
    private boolean hasStoredClasses;

    Table(String name, Store store, Settings settings) {
        this.store = store;
        copying = settings.copyValues;
        last = Position.lastBatch(name, store);
        entries = new VersionedStore(name, store);
        format = StateFormat.ofData(entries, store.get(Keys.classes(0)));
        followed = new FollowedValues(entries, format, settings.maxFollowedBytes);
        keys = new KeyCodec(entries, format, copying);
    }

    boolean isInBatch() {
        return entries.isInBatch();
    }

    /** Makes the next {@link #end} compare all followed values, because a batch may have changed one without asking for it. */
    void noteBatch() {
        isDue = true;
    }

    void begin(Batch batch) {
        for (byte[] deleted : entries.begin(batch)) {
            followed.remove(deleted);
            keys.forget(deleted);
        }
        if (batch.replays(last)) {
            followed.beforeReplay(intervalBeforeBatch);
        } else {
            intervalBeforeBatch = writtenInterval;
        }
        last = batch;
        noteBatch();
    }

    /** Forgets the open batch, after the store has discarded it. */
    void abort() {
        entries.reload();
        keys.reload();
        followed.beforeReplay(writtenInterval);
        if (hasStoredClasses) {
            store.put(Keys.classes(0), format.codec().classes());
        }
    }

    Object get(List<Object> key) {
        return read(keys.find(key, false));
    }

    void put(List<Object> key, Object value) {
        byte[] bytes = keys.find(key, true);
        if (copying) {
            entries.put(bytes, format.encodeValue(value));
        } else {
            followed.put(bytes, value);
        }
    }

    void remove(List<Object> key) {
        byte[] bytes = keys.find(key, isInBatch());
        followed.remove(bytes);
        entries.delete(bytes);
        if (!isInBatch()) {
            keys.forget(bytes);
        }
    }

    /** Returns the keys of all entries, among them those of the open batch, for {@link #tuple}. */
    Iterator<byte[]> scan() {
        return StreamSupport.stream(Spliterators.spliteratorUnknownSize(entries.entries(), 0), false).map(Map.Entry::getKey)
                .filter(key -> !Keys.isRecord(key)).iterator();
    }

    /** Returns the fields of a key, followed by its value. In a replay, a mutable value is the one that {@link #get} returns. */
    List<Object> tuple(byte[] key) {
        Object value = read(key);
        if (isInBatch() && entries.isReplayed(key)) {
            Object latest = format.decodeValue(entries.latest(key));
            value = Codec.hasIdentity(latest) ? value : latest;
        }
        List<Object> tuple = keys.fieldsOf(key);
        tuple.add(value);
        return tuple;
    }

    /** Ends the open batch or query, and puts all its changes into the store. The caller commits them. */
    void end() {
        if (isDue || followed.hasUsedValueChanged()) {
            writtenInterval = followed.checkpoint();
            isDue = false;
        }
        if (isInBatch()) {
            followed.deleteUnusedRecords(); // Outside a batch, that could delete one which a replay needs.
        }
        entries.end();
        if (format.codec().classesChanged()) {
            store.put(Keys.classes(0), format.codec().classes());
            hasStoredClasses = true;
        }
    }

    private Object read(byte[] key) {
        Object value = followed.get(key);
        byte[] bytes = value == null ? entries.get(key) : null;
        if (bytes == null) {
            return value;
        }
        value = format.decodeValue(bytes);
        if (!copying && Codec.hasIdentity(value)) {
            if (isInBatch() && entries.isReplayed(key)) {
                entries.put(key, bytes); // A followed value outlasts the replay, so the store must go back to it too.
            }
            followed.loaded(key, value, bytes);
        }
        return value;
    }
}
