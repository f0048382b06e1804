// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.provider;

import io.github.guststream.internal.codec.Codec;
import io.github.guststream.internal.codec.WeakValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.ConcurrentModificationException;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;

/**
 * The mutable values that the bolt has put or got, and may change in place. Each checkpoint writes those whose bytes have changed.
 *
 * <p>They are held strongly, because a bolt may change a value and drop it before the next checkpoint. To release them, the state writes them,
 * holds them weakly during one garbage collection, and takes back the survivors. The bolt's thread is in the state meanwhile, so it cannot make
 * a change that would be missed. {@link PutPattern} has the one exception.
 */
final class FollowedValues {
    /** An object in more values than this is taken for a constant. It would otherwise keep the whole state on the heap. */
    private static final int MAX_SHARING = 256;
    /** In the middle of a tuple, this many changed values may still be awaiting their puts. */
    private static final int MAX_AWAITING_PUT = 16;
    private static final int ENTRY_BYTES = 256;
    private static final int HEAP_PER_ENCODED_BYTE = 8;

    private final CheckpointStore store;
    private final StateFormat format;
    private final ReleasePace pace;
    private final PutPattern pattern;
    private final Thread executor = Thread.currentThread();
    private Map<Key, Followed> values = new HashMap<>();
    /** The intervals between checkpoints are numbered from 1. */
    private int interval = 1;

    FollowedValues(CheckpointStore store, StateFormat format, boolean followAll, long maxBytes) {
        this.store = store;
        this.format = format;
        pattern = new PutPattern(store, followAll);
        pace = new ReleasePace(store, maxBytes);
    }

    /** Returns the followed value of a key, or null. */
    Object get(byte[] key) {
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
    void loaded(byte[] key, Object value, byte[] bytes) {
        if (!Codec.isImmutable(value)) {
            // A decoded set may have another order. Taking that for a change would let a get renew the time to live.
            add(key, value, store.expires() ? format.encodeValue(value) : bytes, 0);
        }
    }

    void put(byte[] key, Object value) {
        Followed followed = find(key);
        if (followed == null || followed.value != value) {
            byte[] bytes = format.encodeValue(value);
            store.put(key, bytes);
            if (followed != null) {
                remove(key);
            }
            if (!Codec.isImmutable(value)) {
                afterPut(add(key, value, bytes, interval));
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
        afterPut(followed);
    }

    private void afterPut(Followed followed) {
        Followed dropped = pattern.put(followed);
        if (dropped != null && writeIfChanged(dropped, null)) {
            noteChange(dropped);
        } else if (dropped != null) {
            remove(dropped.key);
        }
    }

    private void noteChange(Followed followed) {
        followed.changedWithoutPut = true;
        pattern.changedWithoutPut(followed);
    }

    void remove(byte[] key) {
        Followed followed = values.isEmpty() ? null : values.remove(new Key(key));
        if (followed != null) {
            pace.grow(-followed.weight);
            followed.value = null;
            followed.bytes = null;
        }
    }

    /** Writes all changes to the store, and returns the number of the interval that this ends. */
    int checkpoint() {
        if (pace.isDue()) {
            release(0);
            return interval++;
        }
        long start = System.nanoTime();
        long idleBytes = 0;
        for (Followed followed : values.values()) {
            if (writeIfChanged(followed, null)) {
                noteChange(followed);
            }
            idleBytes += followed.lastUse < interval ? followed.weight : 0;
        }
        pace.compared(System.nanoTime() - start, idleBytes);
        return interval++;
    }

    /**
     * Forgets what has changed since the committed interval, after the store has done so. A value that the bolt changes in place and still refers
     * to stays as it is, as in Storm's state. The bolt does not get it again, so all its later changes would otherwise be lost.
     */
    void afterRollback(int committed) {
        boolean changed = false;
        for (Followed followed : List.copyOf(values.values())) {
            byte[] stored = store.get(followed.key);
            boolean undone = stored == null || followed.firstPut > committed || followed.lastPut > committed && !followed.changedWithoutPut;
            if (undone) {
                remove(followed.key);
                continue;
            }
            setBytes(followed, stored);
            if (!isUnchanged(followed)) {
                followed.weak = new WeakValue(followed.value, format.codec());
                changed = true;
            }
        }
        if (changed) {
            dropUnreachable();
        }
    }

    private boolean isUnchanged(Followed followed) {
        try {
            return Arrays.equals(followed.bytes, format.encodeValue(followed.value));
        } catch (RuntimeException e) {
            return false; // The failure to encode it may be the reason for the rollback.
        }
    }

    private Followed find(byte[] key) {
        return values.isEmpty() ? null : values.get(new Key(key));
    }

    private boolean hasExpired(Followed followed) {
        return store.expires() && store.get(followed.key) == null;
    }

    private void use(Followed followed) {
        followed.lastUse = interval;
        followed.lastUseWasPut = false;
        followed.user = Thread.currentThread();
    }

    private Followed add(byte[] key, Object value, byte[] bytes, int put) {
        Followed followed = new Followed();
        followed.key = key;
        followed.value = value;
        followed.firstPut = put;
        followed.lastPut = put;
        use(followed);
        if (pace.isDue()) {
            release(MAX_AWAITING_PUT);
        }
        setBytes(followed, bytes);
        values.put(new Key(key), followed);
        return followed;
    }

    private void setBytes(Followed followed, byte[] bytes) {
        int weight = ENTRY_BYTES + followed.key.length + bytes.length * (followed.value instanceof byte[] ? 2 : HEAP_PER_ENCODED_BYTE);
        pace.grow(weight - followed.weight);
        followed.weight = weight;
        followed.bytes = bytes;
    }

    private void write(Followed followed, byte[] bytes) {
        store.put(followed.key, bytes);
        followed.hasUnwrittenPut = false;
        setBytes(followed, bytes);
    }

    /** Takes the value's present bytes if they are known, and otherwise null. Reports whether the bolt has changed it without a put. */
    private boolean writeIfChanged(Followed followed, byte[] known) {
        byte[] bytes;
        try {
            bytes = known != null ? known : format.encodeValue(followed.value);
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
        boolean withoutPut = !followed.hasUnwrittenPut && (followed.changedWithoutPut || followed.lastPut != 0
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

    private void release(int awaitingPut) {
        List<Followed> changed = new ArrayList<>();
        try {
            for (Followed followed : values.values()) {
                // Another thread keeps running during the collection, so the values that it has used lately stay.
                if (!isWithAnotherThread(followed) || followed.lastUse < interval - 1) {
                    followed.weak = new WeakValue(followed.value, format.codec());
                }
                if (writeIfChanged(followed, followed.weak != null && format.usesCodec() ? followed.weak.bytes() : null)) {
                    changed.add(followed);
                }
            }
        } catch (RuntimeException e) {
            values.values().forEach(followed -> followed.weak = null);
            throw e;
        }
        changed.stream().filter(followed -> changed.size() > awaitingPut || followed.lastUseWasPut).forEach(this::noteChange);
        dropUnreachable();
        pace.released();
    }

    /** Stops following each value that has a weak form, unless something else refers to it or to a part of it. */
    private void dropUnreachable() {
        List<Followed> all = new ArrayList<>(values.values());
        values = new HashMap<>();
        for (Followed followed : all) {
            if (followed.weak == null) {
                values.put(new Key(followed.key), followed);
            } else {
                followed.value = null;
                pace.grow(-followed.weight);
            }
        }
        all.removeIf(followed -> followed.weak == null);
        pace.collectGarbage();
        Map<Followed, Map<Integer, Object>> reachable = new HashMap<>();
        Map<Object, Integer> sharing = new IdentityHashMap<>();
        for (Followed followed : all) {
            Map<Integer, Object> survivors = followed.weak.survivors();
            if (!survivors.isEmpty()) {
                reachable.put(followed, survivors);
                survivors.values().forEach(object -> sharing.merge(object, 1, Integer::sum));
            }
        }
        reachable.forEach((followed, survivors) -> {
            if (survivors.values().stream().anyMatch(object -> sharing.get(object) <= MAX_SHARING)) {
                followed.value = followed.weak.rebuild(survivors, format.codec());
                pace.grow(followed.weight);
                values.put(new Key(followed.key), followed);
            }
        });
        for (Followed followed : all) {
            followed.weak = null;
            followed.bytes = followed.value == null ? null : followed.bytes;
        }
        pattern.collected(all);
    }
}
