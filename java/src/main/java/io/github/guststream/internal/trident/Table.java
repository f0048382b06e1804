// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.trident;

import io.github.guststream.internal.codec.Codec;
import io.github.guststream.internal.store.Keys;
import io.github.guststream.internal.store.Store;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Spliterators;
import java.util.stream.StreamSupport;

/**
 * The entries of one state, behind a bounded cache. Those that the open batch has used stay on the heap until it ends.
 *
 * <p>An updater may change a value in place, with or without putting it back. So each mutable value that was handed out is compared with its
 * stored bytes, and the value from before a batch is only ever kept as bytes.
 */
final class Table {
    /** Estimates of the heap that a cached entry takes by itself, and for each encoded byte of its value. */
    private static final int ENTRY_BYTES = 280;
    private static final int EXPANSION = 8;

    /** A key that is in the cache, whether it is stored or not. */
    static final class Entry {
        private final byte[] key;
        private Versions stored;
        private Object value;
        /** The copy of the previous value that a replay has been given. */
        private Object replayed;
        private boolean used;
        private boolean written;
        private boolean deleted;

        private Entry(byte[] key) {
            this.key = key;
        }

        private long weight() {
            return ENTRY_BYTES + key.length + (long) EXPANSION * stored.current().length + stored.previous().length;
        }
    }

    private record Removal(Batch batch, byte[] key) {}

    private final String name;
    private final Store store;
    private final Codec codec;
    private final KeyCodec keys;
    private final long cacheBytes;
    private final Map<ByteBuffer, Entry> cache = new LinkedHashMap<>(16, 0.75f, true);
    private final List<Entry> used = new ArrayList<>();
    private final List<Removal> removals;
    private boolean removalsChanged;
    private long weight;
    /** It is null between batches, when only queries run. */
    private Batch open;

    Table(String name, Store store, long cacheBytes) {
        this.name = name;
        this.store = store;
        this.cacheBytes = cacheBytes;
        codec = new Codec(store.get(Keys.classes(0)));
        keys = new KeyCodec(store, codec);
        removals = new ArrayList<>(Metadata.REMOVALS.read(name, store, parts -> new Removal(Batch.parse(parts), Base64.getDecoder().decode(parts[2]))));
    }

    boolean isInBatch() {
        return open != null;
    }

    /** Opens a batch, and deletes the keys that earlier ones have removed. A replay decides again what it removes. */
    void begin(Batch batch) {
        open = batch;
        removals.stream().filter(removal -> !batch.replays(removal.batch)).forEach(removal -> delete(removal.key));
        removalsChanged |= !removals.isEmpty();
        removals.clear();
    }

    Entry find(List<Object> key, boolean forWrite) {
        byte[] bytes = keys.find(key, forWrite);
        if (forWrite) {
            checkSize("a key", bytes, Store.MAX_KEY_BYTES);
        }
        return use(bytes);
    }

    Object get(Entry entry) {
        if (entry.written || open == null || !open.replays(entry.stored.batch())) {
            return entry.value;
        }
        if (entry.replayed == null) {
            entry.replayed = codec.decode(entry.stored.previous());
        }
        return entry.replayed;
    }

    void put(Entry entry, Object value) {
        entry.value = value;
        entry.written = true;
        entry.deleted = false;
    }

    /** A batch only sets the value to null, because its replay needs the previous one. */
    void remove(Entry entry) {
        put(entry, null);
        if (open == null) {
            entry.deleted = true;
        } else {
            removals.add(new Removal(open, entry.key));
            removalsChanged = true;
        }
    }

    /** Returns all entries, among them those of the open batch, for {@link #tuple}. */
    Iterator<Map.Entry<byte[], byte[]>> scan() {
        used.forEach(this::stage);
        return StreamSupport.stream(Spliterators.spliteratorUnknownSize(store.entries(), 0), false).filter(e -> !Keys.isRecord(e.getKey())).iterator();
    }

    /** Returns the fields of a key, followed by its value. A query's scan leaves nothing on the heap. */
    List<Object> tuple(Map.Entry<byte[], byte[]> scanned) {
        Entry cached = cache.get(ByteBuffer.wrap(scanned.getKey()));
        Object value = cached != null && cached.used ? cached.value : codec.decode(Versions.parse(scanned.getValue()).current());
        List<Object> tuple = keys.decode(scanned.getKey());
        tuple.add(open == null || Codec.isPlain(value) ? value : use(scanned.getKey()).value);
        return tuple;
    }

    /** Ends the open batch or query, and puts all its changes into the store. The caller commits them. */
    void end() {
        for (Entry entry : used) {
            stage(entry);
            if (entry.deleted) {
                delete(entry.key);
            }
            entry.used = false;
            entry.written = false;
            entry.replayed = null;
        }
        used.clear();
        open = null;
        if (removalsChanged) {
            Metadata.REMOVALS.write(store, removals.stream().map(r -> r.batch.line() + "\t" + Base64.getEncoder().encodeToString(r.key)).toList());
            removalsChanged = false;
        }
        if (codec.classesChanged()) {
            store.put(Keys.classes(0), codec.classes());
        }
        for (Iterator<Entry> eldest = cache.values().iterator(); weight > cacheBytes; eldest.remove()) {
            weight -= eldest.next().weight();
        }
    }

    private Entry use(byte[] key) {
        ByteBuffer wrapped = ByteBuffer.wrap(key);
        Entry entry = cache.get(wrapped);
        if (entry == null) {
            entry = new Entry(key);
            entry.stored = Versions.parse(key.length > Store.MAX_KEY_BYTES ? null : store.get(key));
            entry.value = codec.decode(entry.stored.current());
            cache.put(wrapped, entry);
            weight += entry.weight();
        }
        if (!entry.used) {
            entry.used = true;
            used.add(entry);
        }
        return entry;
    }

    private void stage(Entry entry) {
        if (!entry.written && differs(entry.replayed, entry.stored.previous())) {
            put(entry, entry.replayed);
        }
        if (entry.written || differs(entry.value, entry.stored.current())) {
            Versions next = entry.stored.update(open == null ? Batch.NONE : open, codec.encode(entry.value));
            byte[] bytes = next.toBytes();
            checkSize("a value with its previous version", bytes, Codec.MAX_BYTES);
            store.put(entry.key, bytes);
            // A decoded value can encode differently without a change. That must not make a replay start from the failed attempt's value.
            entry.written |= !next.batch().equals(entry.stored.batch());
            weight -= entry.weight();
            entry.stored = next;
            weight += entry.weight();
        }
    }

    private boolean differs(Object value, byte[] stored) {
        return !Codec.isPlain(value) && !Arrays.equals(codec.encode(value), stored);
    }

    private void delete(byte[] key) {
        store.delete(key);
        keys.forget(key);
        Entry cached = cache.remove(ByteBuffer.wrap(key));
        if (cached != null) {
            weight -= cached.weight();
        }
    }

    private void checkSize(String what, byte[] bytes, int limit) {
        if (bytes.length > limit) {
            throw new TridentStateError(name, what + " takes " + bytes.length + " of at most " + limit + " bytes", TridentStateError.SHRINK);
        }
    }
}
