// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.trident;

import io.github.guststream.internal.codec.Codec;
import io.github.guststream.internal.provider.ByteStore;
import io.github.guststream.internal.store.Keys;
import io.github.guststream.internal.store.Store;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.Spliterators;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** Stores each entry with its {@link Versions}, so that the replay of a batch reads the values from before that batch. */
final class VersionedStore implements ByteStore {
    private record Removal(Batch batch, byte[] key) {}

    private final String name;
    private final Store store;
    /** The keys that the open batch has written in this attempt. */
    private final Set<ByteBuffer> written = new HashSet<>();
    private final List<Removal> removals = new ArrayList<>();
    private boolean removalsChanged;
    private boolean sharingChanged;
    private long version;
    /** It is null between batches, when only queries run. */
    private Batch open;

    VersionedStore(String name, Store store) {
        this.name = name;
        this.store = store;
        reload();
    }

    /** Forgets the open batch. The store must have discarded its changes. */
    void reload() {
        removals.clear();
        removals.addAll(Metadata.REMOVALS.read(name, store, parts -> new Removal(Batch.parse(parts), Base64.getDecoder().decode(parts[2]))));
        close();
    }

    boolean isInBatch() {
        return open != null;
    }

    /** Opens a batch, and deletes and returns the keys that earlier ones have removed. A replay decides again what it removes. */
    List<byte[]> begin(Batch batch) {
        List<byte[]> deleted = removals.stream().filter(removal -> !batch.replays(removal.batch)).map(Removal::key).toList();
        deleted.forEach(this::delete);
        removalsChanged |= !removals.isEmpty();
        removals.clear();
        open = batch;
        if (Metadata.LAST_SHARING.read(name, store, Batch::parse).stream().anyMatch(batch::replays)) {
            undoFailedAttempt();
        }
        return deleted;
    }

    /** Puts the batch's records into the store. The caller commits them. */
    void end() {
        if (removalsChanged) {
            Metadata.REMOVALS.write(store, removals.stream().map(r -> r.batch.line() + "\t" + Base64.getEncoder().encodeToString(r.key)).toList());
        }
        if (sharingChanged) {
            Metadata.LAST_SHARING.write(store, List.of(open.line()));
        }
        close();
    }

    private void close() {
        open = null;
        written.clear();
        removalsChanged = false;
        sharingChanged = false;
        version++;
    }

    /** Reports whether reads of a key give another value than its latest, which is that of the failed attempt. */
    boolean isReplayed(byte[] key) {
        return isReplayed(key, versions(key));
    }

    private boolean isReplayed(byte[] key, Versions stored) {
        return open != null && open.replays(stored.batch()) && !written.contains(ByteBuffer.wrap(key));
    }

    @Override
    public byte[] get(byte[] key) {
        Versions stored = versions(key);
        if (stored == Versions.ABSENT) {
            return null;
        }
        return isReplayed(key, stored) ? stored.previous() : stored.current();
    }

    /** Is like {@link #get}, but gives a replay the value of the failed attempt, as Storm's scan does. */
    byte[] latest(byte[] key) {
        return versions(key).current();
    }

    @Override
    public void put(byte[] key, byte[] value) {
        checkSize("a key", key, Store.MAX_KEY_BYTES);
        byte[] bytes = versions(key).update(open == null ? Batch.NONE : open, value).toBytes();
        checkSize("a value with its previous version", bytes, Codec.MAX_BYTES);
        store.put(key, bytes);
        version++;
        if (open != null) {
            written.add(ByteBuffer.wrap(key));
            sharingChanged |= Keys.isRecord(key);
        }
    }

    /** A batch only sets the value to null, because its replay needs the previous one. */
    @Override
    public void delete(byte[] key) {
        if (open != null) {
            put(key, Versions.ABSENT.current());
            removals.add(new Removal(open, key));
            removalsChanged = true;
        } else if (key.length <= Store.MAX_KEY_BYTES) {
            store.delete(key);
            version++;
        }
    }

    /** Yields the latest values. */
    @Override
    public Iterator<Map.Entry<byte[], byte[]>> entries() {
        return all().map(entry -> Map.entry(entry.getKey(), entry.getValue().current())).iterator();
    }

    @Override
    public long version() {
        return version;
    }

    @Override
    public boolean expires() {
        return false;
    }

    @Override
    public String toString() {
        return "Trident state " + name;
    }

    /**
     * An entry must fit the shared objects that it refers to, so none may keep the value of an attempt that has changed these. The objects that
     * the attempt has added stay, because a query may have stored a reference to one.
     */
    private void undoFailedAttempt() {
        all().filter(entry -> open.replays(entry.getValue().batch())).forEach(entry -> {
            if (entry.getValue().hasPrevious()) {
                put(entry.getKey(), entry.getValue().previous());
            } else if (Keys.isRecord(entry.getKey())) {
                written.add(ByteBuffer.wrap(entry.getKey()));
            } else {
                store.delete(entry.getKey());
            }
        });
    }

    /** Returns the entries and the shared objects. */
    private Stream<Map.Entry<byte[], Versions>> all() {
        return StreamSupport.stream(Spliterators.spliteratorUnknownSize(store.entries(), 0), false)
                .filter(entry -> !Keys.isRecord(entry.getKey()) || Keys.sharedId(entry.getKey()) != null)
                .map(entry -> Map.entry(entry.getKey(), Versions.parse(entry.getValue())));
    }

    private Versions versions(byte[] key) {
        return Versions.parse(key.length > Store.MAX_KEY_BYTES ? null : store.get(key));
    }

    private void checkSize(String what, byte[] bytes, int limit) {
        if (bytes.length > limit) {
            throw new TridentStateError(name, what + " takes " + bytes.length + " of at most " + limit + " bytes", TridentStateError.SHRINK);
        }
    }
}
