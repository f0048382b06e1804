// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import io.github.guststream.internal.codec.Codec;
import io.github.guststream.internal.codec.CodecException;
import io.github.guststream.internal.codec.Originals;
import io.github.guststream.internal.store.Keys;
import io.github.guststream.internal.store.Store;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The entries of one map: all of them in the store, and some on the heap as {@link Slot}s.
 *
 * <p>Immutable values pass through a bounded write-back cache, which makes a compact map. A mutable value stays on the heap once it has been
 * used, because the bolt may keep a reference to it, and a commit writes those that were handed out. That makes a tracked map.
 *
 * <p>Even a read changes the cache, and metrics are read by other threads, so every access takes the lock.
 */
final class MapTable {
    private static final long CACHE_BYTES = 8 << 20;
    /** The heap that a slot, its node in the HashMap, a string without characters and a boxed number take. */
    private static final int SLOT_BYTES = 136;
    private static final int MAX_KEY_CHARS = Store.MAX_KEY_BYTES / 3 - 8;
    /** A value that has changed after it was handed out will probably do so again, and writing an unchanged one does no harm. */
    private static final byte BLIND_WRITES = 15;
    private static final Object NO_KEY = new Object();

    final Cost cost = new Cost();
    private final String path;
    private final int number;
    private final Store store;
    private final Codec codec;
    private final SharedValues shared;
    private final Thread executor = Thread.currentThread();
    private final Map<Object, Slot> resident = new HashMap<>();
    private final List<Slot> dirty = new ArrayList<>();
    /** The pinned slots, in the order in which they are compared with their stored bytes. It may hold removed ones. */
    private final Deque<Slot> pinned = new ArrayDeque<>();
    private int size;
    private int storedSize = -1;
    private long cachedBytes;
    /** The key of the last miss, which is usually put next. */
    private Object absent = NO_KEY;
    /** The key and the slot of the last hit, which is usually put next too. */
    private Object foundKey = NO_KEY;
    private Slot found;
    private Slot encoding;
    private int modifications;
    private int flushes;
    private boolean detached;
    private volatile String obstacle;
    private volatile String otherWriter;

    /** Opens the map with a number. Unless it exists, the store must have no entries under that number. */
    MapTable(String path, int number, boolean exists, Store store, Originals originals, SharedValues shared) {
        this.path = path;
        this.number = number;
        this.store = store;
        this.shared = shared;
        codec = new Codec(store.get(Keys.classes(number)), originals, mutable -> {
            if (shared.isShared(mutable, encoding)) {
                needsSnapshots(SharedValues.REASON);
            }
        });
        codec.checkClasses();
        byte[] count = store.get(Keys.size(number));
        if (count != null) {
            size = (Integer) codec.decode(count);
            storedSize = size;
        } else if (exists) {
            store.entries().forEachRemaining(entry -> size += isOf(number, entry.getKey()) ? 1 : 0);
        }
    }

    private static boolean isOf(int number, byte[] key) {
        return key.length > 0 && key[0] == (byte) number;
    }

    /** Deletes all that a store has of a map. */
    static void erase(Store store, int number) {
        deleteEntries(store, number);
        store.delete(Keys.classes(number));
        store.delete(Keys.size(number));
    }

    private static void deleteEntries(Store store, int number) {
        store.entries().forEachRemaining(entry -> {
            if (isOf(number, entry.getKey())) {
                store.delete(entry.getKey());
            }
        });
    }

    private static boolean isStorable(Object key) {
        return key instanceof String text ? text.length() <= MAX_KEY_CHARS : Codec.isPlain(key);
    }

    int number() {
        return number;
    }

    /** Returns why the map must become part of the snapshot, or null. */
    String obstacle() {
        return obstacle;
    }

    void needsSnapshots(String reason) {
        obstacle = reason;
    }

    /** Returns the name of a thread other than the executor's that has changed the map, or null. */
    String otherWriter() {
        return otherWriter;
    }

    synchronized int size() {
        return size;
    }

    synchronized int modifications() {
        return modifications;
    }

    synchronized int pinnedSlots() {
        return pinned.size();
    }

    /** Returns some of the mutable values on the heap, without counting them as handed out. */
    synchronized List<Object> mutableValues(int limit) {
        return pinned.stream().filter(slot -> !slot.removed).limit(limit).map(slot -> slot.value).toList();
    }

    synchronized Object get(Object key, Object otherwise) {
        Slot slot = find(key);
        return slot == null ? otherwise : handOut(slot);
    }

    /** Returns a key's slot, which it loads if necessary, or null. */
    synchronized Slot find(Object key) {
        if (key == foundKey && !found.evicted && !found.removed) {
            return found;
        }
        Slot slot = resident.get(key);
        if (slot != null) {
            foundKey = key;
            found = slot;
            slot.used = true;
            return slot;
        }
        if (resident.size() == size || key == absent || !isStorable(key)) {
            return null;
        }
        byte[] stored = store.get(codec.encode(number, key));
        if (stored == null) {
            absent = key;
            return null;
        }
        try {
            return admit(key, codec.decode(stored));
        } catch (CodecException e) {
            throw e.in(path);
        }
    }

    /** Returns the present value of a slot that an iteration has yielded. */
    synchronized Object valueOf(Slot slot) {
        return slot.evicted ? get(slot.key, slot.value) : handOut(slot);
    }

    private Object handOut(Slot slot) {
        if (slot.pinned) {
            touch(slot);
        }
        return slot.value;
    }

    private void touch(Slot slot) {
        if (!slot.dirty) {
            slot.dirty = true;
            dirty.add(slot);
        }
    }

    synchronized Object put(Object key, Object value) {
        noteWriter();
        Slot slot = find(key);
        Object previous = null;
        if (slot == null) {
            slot = admit(key, value);
            absent = NO_KEY;
            size++;
            modifications++;
        } else {
            previous = slot.value;
            if (previous != value) {
                release(slot);
                slot.value = value;
                account(slot);
            }
        }
        touch(slot);
        return previous;
    }

    synchronized Object remove(Object key) {
        Slot slot = find(key);
        if (slot == null) {
            return null;
        }
        resident.remove(key);
        delete(slot);
        return slot.value;
    }

    /** Completes the removal of a slot that is no longer resident. */
    private void delete(Slot slot) {
        noteWriter();
        release(slot);
        slot.removed = true;
        size--;
        modifications++;
        if (!detached && isStorable(slot.key)) {
            store.delete(codec.encode(number, slot.key));
        }
    }

    synchronized void clear() {
        if (resident.size() < size) {
            deleteEntries(store, number);
        }
        resident.values().forEach(this::delete);
        resident.clear();
        size = 0;
        modifications++;
    }

    private void noteWriter() {
        if (Thread.currentThread() != executor) {
            otherWriter = Thread.currentThread().getName();
        }
    }

    private Slot admit(Object key, Object value) {
        if (cachedBytes > CACHE_BYTES && !detached) {
            evict();
        }
        Slot slot = new Slot(key, value);
        if (!isStorable(key)) {
            slot.pinned = true;
            needsSnapshots(key instanceof String ? "it has a very long key" : "equal keys of " + key.getClass().getName() + " may have different bytes");
        }
        account(slot);
        resident.put(key, slot);
        return slot;
    }

    private void account(Slot slot) {
        if (!Codec.isPlain(slot.value)) {
            shared.claim(this, slot);
            if (!slot.pinned) {
                slot.pinned = true;
                pinned.add(slot);
            }
        } else if (!slot.pinned) {
            cachedBytes += weight(slot);
        }
    }

    private void release(Slot slot) {
        if (slot.pinned) {
            shared.release(slot);
            slot.retained = false;
        } else {
            cachedBytes -= weight(slot);
        }
    }

    private static long weight(Slot slot) {
        return SLOT_BYTES + (slot.key instanceof String key ? key.length() : 0) + (slot.value instanceof String value ? (long) value.length() : 0);
    }

    /** Evicts what was not used again since the last time, and then more if the cache is still nearly full. */
    private void evict() {
        for (int pass = 0; cachedBytes > CACHE_BYTES * 3 / 4; pass++) {
            for (Iterator<Slot> slots = resident.values().iterator(); slots.hasNext() && (pass == 0 || cachedBytes > CACHE_BYTES * 3 / 4);) {
                Slot slot = slots.next();
                if (!slot.pinned && !slot.used) {
                    if (slot.dirty) {
                        write(slot, false);
                    }
                    slot.evicted = true;
                    release(slot);
                    slots.remove();
                }
                slot.used = false;
            }
        }
        dirty.removeIf(slot -> slot.evicted);
    }

    /** Hands a slot to the store, unless it is to be compared and has not changed. It reports whether it did. */
    private boolean write(Slot slot, boolean compare) {
        encoding = slot;
        try {
            byte[] key = codec.encode(number, slot.key);
            if (slot.pinned && !slot.owner && !Codec.isPlain(slot.value)) {
                shared.claim(this, slot); // The value may have moved here from a slot that is gone now.
            }
            byte[] value = codec.encode(slot.value);
            if (compare && Arrays.equals(value, store.get(key))) {
                return false;
            }
            store.put(key, value);
            cost.wrote(key.length + value.length);
            return true;
        } catch (CodecException e) {
            throw e.in(path);
        }
    }

    /** Hands the changes to the store. It also compares some other mutable values with their stored bytes. */
    synchronized void flush(int comparisons) {
        if (obstacle != null) {
            return;
        }
        flushes++;
        for (Slot slot : dirty) {
            slot.flush = flushes;
            if (!slot.removed) {
                writeUsed(slot);
            }
        }
        dirty.forEach(slot -> slot.dirty = slot.retained);
        dirty.removeIf(slot -> !slot.dirty);
        if (pinned.size() > 2L * resident.size()) {
            pinned.removeIf(slot -> slot.removed);
        }
        for (int left = Math.min(comparisons, pinned.size()); left > 0; left--) {
            Slot slot = pinned.remove();
            if (!slot.removed) {
                pinned.add(slot);
                audit(slot);
            }
        }
        if (codec.classesChanged()) {
            store.put(Keys.classes(number), codec.classes());
        }
        if (size != storedSize) {
            store.put(Keys.size(number), codec.encode(size));
            storedSize = size;
        }
    }

    private void writeUsed(Slot slot) {
        if (slot.blindWrites > 0 && !slot.retained) {
            slot.blindWrites--;
            write(slot, false);
        } else {
            boolean written = write(slot, slot.pinned);
            slot.blindWrites = written && slot.pinned ? BLIND_WRITES : 0;
        }
    }

    private void audit(Slot slot) {
        boolean changed = slot.flush != flushes && write(slot, true);
        if (changed) {
            slot.retained = true;
            touch(slot);
        }
    }

    /** Loads all entries, and uses the store no more. It returns them as a plain map. */
    synchronized HashMap<Object, Object> detach() {
        detached = true;
        HashMap<Object, Object> plain = new HashMap<>();
        slots().forEachRemaining(slot -> {
            plain.put(slot.key, slot.value);
            shared.release(slot);
        });
        return plain;
    }

    /** Iterates over all entries. Its caller holds the lock and checks {@link #modifications}. */
    synchronized Iterator<Slot> slots() {
        if (resident.size() < size) {
            return new Scan();
        }
        // Nothing is evicted meanwhile, because only a new entry could cause that.
        Iterator<Slot> slots = resident.values().iterator();
        return new Iterator<>() {
            private Slot last;

            @Override
            public boolean hasNext() {
                return slots.hasNext();
            }

            @Override
            public Slot next() {
                last = slots.next();
                return last;
            }

            @Override
            public void remove() {
                slots.remove();
                delete(last);
            }
        };
    }

    /** Yields the keys that were resident at its start, and then the store's other ones. */
    private final class Scan implements Iterator<Slot> {
        private final Set<Object> wereResident = new HashSet<>(resident.keySet());
        private final Iterator<Object> first = wereResident.iterator();
        private final Iterator<Map.Entry<byte[], byte[]>> stored = store.entries();
        private int left = size;
        private Object last = NO_KEY;

        @Override
        public boolean hasNext() {
            return left > 0;
        }

        @Override
        public Slot next() {
            last = first.hasNext() ? first.next() : nextStored();
            left--;
            return find(last);
        }

        private Object nextStored() {
            while (true) {
                byte[] bytes = stored.next().getKey();
                Object key = isOf(number, bytes) ? codec.decode(bytes, 1) : NO_KEY;
                if (key != NO_KEY && !wereResident.contains(key)) {
                    return key;
                }
            }
        }

        @Override
        public void remove() {
            if (last == NO_KEY) {
                throw new IllegalStateException();
            }
            MapTable.this.remove(last);
            last = NO_KEY;
        }
    }
}
