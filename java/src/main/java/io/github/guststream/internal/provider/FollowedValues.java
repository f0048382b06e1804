// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.provider;

import io.github.guststream.internal.codec.Codec;
import io.github.guststream.internal.codec.WeakValue;
import io.github.guststream.internal.store.Keys;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.ConcurrentModificationException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The values that the bolt has put or got, and may change in place or compare by identity. Each checkpoint writes those whose bytes have changed.
 *
 * <p>They are held strongly, because a bolt may change a value and drop it before the next checkpoint. To release them, the state writes them,
 * holds them weakly during one garbage collection, and takes back the survivors. The bolt's thread is in the state meanwhile, so it cannot make
 * a change that would be missed.
 */
public final class FollowedValues {
    /** In the middle of a tuple, this many changed values may still be awaiting their puts. */
    private static final int MAX_AWAITING_PUT = 16;
    private static final int ENTRY_BYTES = 256;
    private static final int HEAP_PER_ENCODED_BYTE = 8;

    private final ByteStore store;
    private final StateFormat format;
    private final SharedObjects shared;
    private final UnusedRecords unused;
    private final AbandonedValues abandoned;
    private final ReleasePace pace;
    private final Thread executor = Thread.currentThread();
    private Map<Key, Followed> values = new HashMap<>();
    /** The records that wait to be rebuilt after a collection, by their ids. */
    private final Map<String, Followed> surviving = new HashMap<>();
    /** The intervals between checkpoints are numbered from 1. */
    private int interval = 1;
    /** The store's version after the last writing of all changes. */
    private long writtenVersion;
    /** The estimated heap of the abandoned values, in bytes. */
    private long abandonedWeight;

    public FollowedValues(ByteStore store, StateFormat format, long maxBytes) {
        this.store = store;
        this.format = format;
        shared = format.shared;
        shared.loadWith(this::loadShared);
        unused = new UnusedRecords(store, format);
        abandoned = new AbandonedValues(store);
        pace = new ReleasePace(store, maxBytes);
    }

    /** Returns the followed value of a key, or null. */
    public Object get(byte[] key) {
        Followed followed = find(key);
        if (followed == null) {
            return null;
        } else if (hasExpired(followed)) {
            remove(key);
            return null;
        }
        use(followed);
        return followed.value;
    }

    /** Follows a value that has just been decoded. */
    public void loaded(byte[] key, Object value, byte[] bytes) {
        if (Codec.hasIdentity(value)) {
            // A decoded set may have another order. Taking that for a change would let a get renew the time to live.
            add(new Followed(key, value), store.expires() ? format.encodeValue(value) : bytes, 0);
            releaseIfDue();
        }
    }

    public void put(byte[] key, Object value) {
        Followed followed = find(key);
        if (followed == null || followed.value != value) {
            byte[] bytes = format.encodeValue(value);
            store.put(key, bytes);
            if (followed != null) {
                remove(key);
            }
            if (Codec.hasIdentity(value)) {
                add(new Followed(key, value), bytes, interval);
                releaseIfDue();
            }
            return;
        }
        use(followed);
        followed.lastPut = interval;
        followed.hasUnwrittenPut = true;
        // Usually the next checkpoint writes it. But a deadline counts from now, and another thread may be changing the value by then.
        if (store.expires() || followed.user != executor) {
            write(followed, format.encodeValue(value));
        }
    }

    public void remove(byte[] key) {
        Followed followed = values.isEmpty() ? null : values.remove(new Key(key));
        if (followed != null) {
            if (followed.ids != null) {
                shared.leave(followed);
            }
            pace.grow(-followed.weight);
            followed.value = null;
            followed.bytes = null;
        }
    }

    /** Writes all changes to the store, and returns the number of the interval that this ends. */
    public int checkpoint() {
        if (pace.isDue()) {
            release(0);
        } else {
            long start = System.nanoTime();
            writeChanges(0);
            long idle = values.values().stream().mapToLong(followed -> followed.lastUse < interval ? followed.weight : 0).sum();
            pace.compared(System.nanoTime() - start, idle + abandonedWeight);
        }
        return interval++;
    }

    /** Now and then, deletes the shared objects that no entry refers to. It must follow a checkpoint. */
    public void deleteUnusedRecords() {
        unused.deleteIfDue(id -> shared.find(id) != null);
    }

    /** Reports whether a value that was used since the last checkpoint has been put or changed. It does not compare the others. */
    public boolean hasUsedValueChanged() {
        return values.values().stream().filter(followed -> followed.lastUse == interval)
                .anyMatch(followed -> followed.lastPut == interval || !isUnchanged(followed));
    }

    private void writeChanges(int awaitingPut) {
        abandoned.check();
        findSharing();
        List<Followed> all = new ArrayList<>(values.values());
        List<Followed> changed = all.stream().filter(this::writeIfChanged).toList();
        if (changed.size() > awaitingPut) {
            changed.forEach(followed -> followed.changedWithoutPut = true);
        }
        if (store.expires() && store.version() != writtenVersion) { // A record must outlast the entries that refer to it.
            for (Followed group : all.stream().filter(followed -> followed.ids != null).toList()) {
                group.storedIds = 0;
                write(group, group.bytes);
            }
        }
        writtenVersion = store.version();
    }

    private void findSharing() {
        while (true) {
            SharingSearch search = new SharingSearch(format, values.size(), group -> {
                unused.noteCreation();
                add(group, new byte[0], interval);
            });
            if (search.run(new ArrayList<>(values.values()))) {
                List<List<Followed>> cycles = search.cycles();
                if (cycles.isEmpty()) {
                    return;
                }
                cycles.forEach(this::merge);
            }
        }
    }

    private void merge(List<Followed> cycle) {
        Followed largest = cycle.stream().max(Comparator.comparingInt(group -> group.ids.size())).orElseThrow();
        for (Followed other : cycle) {
            if (other != largest) {
                largest.ids.addAll(other.ids);
                SharedObjects.groupOf(largest).objects().addAll(SharedObjects.groupOf(other).objects());
                remove(other.key);
            }
        }
        shared.enter(largest);
    }

    /** Brings a shared object onto the heap, in the middle of the decoding of a value. */
    private Object loadShared(String id) {
        if (surviving.containsKey(id)) {
            rebuild(surviving.get(id));
            return shared.find(id);
        }
        byte[] key = Keys.shared(id);
        byte[] bytes = store.get(key);
        if (bytes == null) {
            throw new IllegalStateException("the object " + id + ", which several entries share, is missing");
        } else if (format.isForward(bytes)) {
            loadShared((String) format.decodeValue(bytes));
            return shared.find(id);
        }
        Followed group = new Followed(key, format.decodeValue(bytes));
        group.ids = SharedObjects.groupOf(group).ids();
        group.storedIds = group.ids.size();
        shared.enter(group);
        add(group, bytes, 0);
        return shared.find(id);
    }

    /**
     * Forgets what has changed since the committed interval, after the store has done so. A value that the bolt changes in place and still refers
     * to stays as it is, as in Storm's state. The bolt does not get it again, so all its later changes would otherwise be lost.
     */
    void afterRollback(int committed) {
        boolean hadRecords = values.values().stream().anyMatch(followed -> followed.ids != null);
        returnToStore(followed -> {
            boolean wasPutAgain = followed.lastPut > committed && !followed.changedWithoutPut;
            return wasPutAgain || followed.firstPut > committed;
        }, followed -> remove(followed.key));
        List<Followed> changed = changedValues();
        if (!changed.isEmpty()) {
            // An unchanged value would keep alive the changes of the shared objects that it holds.
            (hadRecords ? values.values() : changed).forEach(this::weaken);
            dropUnreachable();
        }
    }

    /** Abandons each value that a failed attempt has used or changed, because the replay repeats all of its changes. */
    public void beforeReplay(int committed) {
        returnToStore(followed -> followed.lastUse > committed, this::abandon);
        // A value differs from its bytes once a shared object that it holds has been abandoned.
        for (List<Followed> changed = changedValues(); !changed.isEmpty(); changed = changedValues()) {
            changed.forEach(this::abandon);
        }
        watchAbandoned();
    }

    private void abandon(Followed followed) {
        abandoned.add(followed.value);
        remove(followed.key);
    }

    private void watchAbandoned() {
        long weight = abandoned.watch(values.values(), bytes -> ENTRY_BYTES + bytes * HEAP_PER_ENCODED_BYTE);
        pace.grow(weight - abandonedWeight);
        abandonedWeight = weight;
    }

    /** Gives each value the bytes that the store has now, or else passes it to drop. */
    private void returnToStore(Predicate<Followed> isUndone, Consumer<Followed> drop) {
        for (Followed followed : List.copyOf(values.values())) {
            byte[] stored = store.get(followed.key);
            if (stored == null || isUndone.test(followed)) {
                drop.accept(followed);
            } else {
                followed.storedIds = 0;
                setBytes(followed, stored);
            }
        }
    }

    private List<Followed> changedValues() {
        return values.values().stream().filter(followed -> !isUnchanged(followed)).toList();
    }

    private boolean isUnchanged(Followed followed) {
        try {
            return Arrays.equals(followed.bytes, encode(followed));
        } catch (RuntimeException e) {
            return false; // The failure to encode it may be the reason for the rollback.
        }
    }

    private Followed find(byte[] key) {
        return values.isEmpty() ? null : values.get(new Key(key));
    }

    private boolean hasExpired(Followed followed) {
        return store.expires() && followed.ids == null && store.get(followed.key) == null;
    }

    private void use(Followed followed) {
        followed.lastUse = interval;
        followed.user = Thread.currentThread();
    }

    private void add(Followed followed, byte[] bytes, int put) {
        followed.firstPut = put;
        followed.lastPut = put;
        use(followed);
        setBytes(followed, bytes);
        values.put(new Key(followed.key), followed);
    }

    private void setBytes(Followed followed, byte[] bytes) {
        int weight = ENTRY_BYTES + followed.key.length + bytes.length * (followed.value instanceof byte[] ? 2 : HEAP_PER_ENCODED_BYTE);
        pace.grow(weight - followed.weight);
        followed.weight = weight;
        followed.bytes = bytes;
    }

    private byte[] encode(Followed followed) {
        return shared.within(followed, () -> format.encodeValue(followed.value));
    }

    private void write(Followed followed, byte[] bytes) {
        store.put(followed.key, bytes);
        followed.hasUnwrittenPut = false;
        setBytes(followed, bytes);
        while (followed.ids != null && followed.storedIds < followed.ids.size()) {
            if (followed.storedIds++ > 0) {
                store.put(Keys.shared(followed.ids.get(followed.storedIds - 1)), format.encodeValue(followed.ids.get(0)));
            }
        }
    }

    /** Reports whether the bolt has changed a value without a put. */
    private boolean writeIfChanged(Followed followed) {
        byte[] bytes = format.usesCodec() ? followed.encoded : null;
        followed.encoded = null;
        try {
            bytes = bytes != null ? bytes : encode(followed);
        } catch (RuntimeException e) {
            if (isWithAnotherThread(followed) && isConcurrentChange(e)) {
                return false; // A window's timer thread is changing it. Its put, or the next checkpoint, writes it.
            }
            throw e;
        }
        if (Arrays.equals(bytes, followed.bytes) || hasExpired(followed)) {
            followed.hasUnwrittenPut = false;
            return false;
        }
        // Decoding alone can reorder a set or drop a spare capacity.
        boolean withoutPut = !followed.hasUnwrittenPut && (followed.changedWithoutPut || followed.lastPut != 0 || followed.ids != null
                || !Arrays.equals(bytes, format.encodeValue(format.decodeValue(followed.bytes))));
        write(followed, bytes);
        return withoutPut;
    }

    private static boolean isConcurrentChange(Throwable failure) {
        return failure != null && (failure instanceof ConcurrentModificationException || isConcurrentChange(failure.getCause()));
    }

    private static boolean isWithAnotherThread(Followed followed) {
        return followed.user != Thread.currentThread();
    }

    /** The caller still refers to the value that it has added, so that one survives. */
    private void releaseIfDue() {
        if (pace.isDue()) {
            release(MAX_AWAITING_PUT);
        }
    }

    private void release(int awaitingPut) {
        writeChanges(awaitingPut);
        for (Followed followed : values.values()) {
            // Another thread keeps running during the collection, so the values that it has used lately stay.
            if (!isWithAnotherThread(followed) || followed.lastUse < interval - 1) {
                weaken(followed);
            }
        }
        dropUnreachable();
        watchAbandoned();
        pace.released();
    }

    private void weaken(Followed followed) {
        followed.weak = format.codec().isFlat(followed.value) ? new WeakValue(followed.value)
                : shared.within(followed, () -> new WeakValue(followed.value, format.codec()));
    }

    /** Stops following each value that has a weak form, unless something else refers to it or to a part of it. */
    private void dropUnreachable() {
        List<Followed> all = new ArrayList<>(values.values());
        values = new HashMap<>();
        for (Followed followed : all) {
            if (followed.weak == null) {
                values.put(new Key(followed.key), followed);
                continue;
            } else if (followed.ids != null) {
                shared.leave(followed);
                followed.ids = List.copyOf(followed.ids);
            }
            followed.value = null;
            pace.grow(-followed.weight);
        }
        all.removeIf(followed -> followed.weak == null);
        abandoned.thinOut(pace::collectGarbage);
        all.forEach(followed -> followed.survivors = followed.weak.survivors());
        all.removeIf(followed -> followed.survivors.isEmpty());
        all.stream().filter(followed -> followed.ids != null).forEach(group -> group.ids.forEach(id -> surviving.put(id, group)));
        all.forEach(this::rebuild);
    }

    private void rebuild(Followed followed) {
        if (followed.weak == null) {
            return;
        }
        followed.value = followed.weak.rebuild(followed.survivors, format.codec());
        followed.weak = null;
        followed.survivors = null;
        if (followed.ids != null) {
            followed.ids = SharedObjects.groupOf(followed).ids();
            followed.ids.forEach(surviving::remove);
            shared.enter(followed);
        }
        pace.grow(followed.weight);
        values.put(new Key(followed.key), followed);
    }
}
