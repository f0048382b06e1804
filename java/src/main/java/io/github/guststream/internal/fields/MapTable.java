// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import io.github.guststream.internal.codec.Codec;
import io.github.guststream.internal.codec.Originals;
import io.github.guststream.internal.store.Keys;
import io.github.guststream.internal.store.Store;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The entries of one map or set: all of them in the store, and some in a {@link Cache}. A commit writes those that were put, and the mutable values
 * that were handed out.
 *
 * <p>Even a read changes the cache, and metrics are read by other threads, so every access takes the lock.
 */
final class MapTable {
    private static final Object NO_KEY = new Object();

    /** What the tables of one task have in common. */
    record Surroundings(Store store, Originals originals, SharedValues shared, CacheBudget budget) {}

    private final int number;
    private final Shape shape;
    /** Earlier releases keep such a map in the snapshot, where its values go on sharing a mutable part after a restart. That must hold. */
    private final boolean keepsSharedParts;
    private final StoredEntries stored;
    private final SharedValues shared;
    private final Cache cache;
    private final Thread executor = Thread.currentThread();
    private int size;
    /** The key of the last miss, which is usually put next. */
    private Object absent = NO_KEY;
    /** The key and the slot of the last hit, which is usually put next too. */
    private Object foundKey = NO_KEY;
    private Slot found;
    /** It is null until {@link #mirroredKeys} is called. */
    private ConcurrentHashMap.KeySetView<Object, Boolean> mirror;
    private int modifications;
    private boolean detached;
    private volatile String obstacle;
    private volatile String otherWriter;

    /** Opens the map with a number. Unless it exists, the store must have no entries under that number. */
    MapTable(FieldChoice choice, Shape shape, int number, boolean exists, Surroundings around) {
        this.number = number;
        this.shape = shape;
        keepsSharedParts = shape == Shape.CONCURRENT_MAP || choice.sharing() != FieldChoice.Sharing.NONE;
        shared = around.shared;
        stored = new StoredEntries(choice.path(), number, around.store, new Codec(around.store.get(Keys.classes(number)), around.originals, this::visit));
        size = exists ? stored.readSize() : 0;
        cache = new Cache(this, stored, shared, around.budget, choice.pin());
    }

    private void visit(Object mutable) {
        if (shared.isShared(mutable, cache.encoding())) {
            needsSnapshots(SharedValues.REASON);
        }
    }

    /** Reports whether {@link #foundSharedPart} could still change anything. */
    boolean watchesParts() {
        return cache.pin() == null || keepsSharedParts;
    }

    void foundSharedPart(Object part) {
        cache.pin("several of them hold the same " + part.getClass().getTypeName());
        if (keepsSharedParts && !Codec.isImmutable(part)) {
            needsSnapshots(SharedValues.REASON);
        }
    }

    int number() {
        return number;
    }

    Shape shape() {
        return shape;
    }

    Cost cost() {
        return stored.cost;
    }

    /** Returns why the map must become part of the snapshot, or null. */
    String obstacle() {
        return obstacle;
    }

    void needsSnapshots(String reason) {
        obstacle = reason;
    }

    boolean isKeptByKey() {
        return obstacle == null && !detached;
    }

    /** Returns why the mutable values that the bolt has used stay on the heap, or null. */
    String pin() {
        return cache.pin();
    }

    boolean isCrowded() {
        return cache.isCrowded();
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

    synchronized int followedSlots() {
        return cache.followedSlots();
    }

    /** Returns some of the mutable values on the heap, without counting them as handed out. */
    synchronized List<Object> mutableValues(int limit) {
        return cache.followedValues(limit);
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
        Slot slot = cache.resident.get(key);
        if (slot != null) {
            foundKey = key;
            found = slot;
            slot.used = true;
            return slot;
        }
        if (cache.resident.size() == size || key == absent || !StoredEntries.isStorable(key)) {
            return null;
        }
        byte[] bytes = stored.read(key);
        if (bytes == null) {
            absent = key;
            return null;
        }
        return cache.admit(key, stored.decode(bytes));
    }

    /** Returns the slot whose value is an object, or has had it as a part at the last flush, or null. */
    synchronized Slot slotWith(Object mutable) {
        Slot slot = shared.slotOf(mutable, this);
        return slot == null ? cache.slotWithPart(mutable) : slot;
    }

    void forgetLastHit() {
        foundKey = NO_KEY;
        found = null;
    }

    /** Returns the present value of a slot that an iteration has yielded. */
    synchronized Object valueOf(Slot yielded) {
        Slot slot = yielded.latest();
        if (slot.removed) {
            return slot.value;
        }
        return slot.evicted ? get(slot.key, slot.value) : handOut(slot);
    }

    private Object handOut(Slot slot) {
        if (slot.mutable) {
            touch(slot);
        }
        return slot.value;
    }

    private void touch(Slot slot) {
        if (slot.mutable && Thread.currentThread() != executor) {
            cache.pin("the thread " + Thread.currentThread().getName() + " uses them");
        }
        cache.touch(slot);
    }

    synchronized Object put(Object key, Object value) {
        noteWriter();
        Slot slot = find(key);
        if (slot == null) {
            touch(insert(key, value));
            return null;
        }
        Object previous = slot.value;
        if (previous != value) {
            cache.assign(slot, value);
        }
        touch(slot);
        return previous;
    }

    /** Adds a key unless it exists, and reports whether it did. */
    synchronized boolean add(Object key) {
        boolean isNew = find(key) == null;
        if (isNew) {
            noteWriter();
            touch(insert(key, Boolean.TRUE));
        }
        return isNew;
    }

    private Slot insert(Object key, Object value) {
        if (!StoredEntries.isStorable(key)) {
            needsSnapshots(key instanceof String ? "it has a very long key" : "equal keys of " + key.getClass().getName() + " may have different bytes");
        }
        Slot slot = cache.admit(key, value);
        absent = NO_KEY;
        size++;
        modifications++;
        if (mirror != null) {
            mirror.add(key);
        }
        return slot;
    }

    synchronized Object remove(Object key) {
        Slot slot = find(key);
        if (slot == null) {
            return null;
        }
        cache.resident.remove(key);
        delete(slot);
        return slot.value;
    }

    /** Completes the removal of a slot that is no longer resident. */
    private void delete(Slot slot) {
        noteWriter();
        cache.forget(slot);
        slot.removed = true;
        size--;
        modifications++;
        if (mirror != null) {
            mirror.remove(slot.key);
        }
        if (!detached && StoredEntries.isStorable(slot.key)) {
            stored.delete(slot.key);
        }
    }

    synchronized void clear() {
        if (cache.resident.size() < size) {
            stored.deleteAll();
        }
        cache.resident.values().forEach(this::delete);
        cache.resident.clear();
        cache.evictedEntries.removeAll();
        if (mirror != null) {
            mirror.clear();
        }
        size = 0;
        modifications++;
    }

    private void noteWriter() {
        if (Thread.currentThread() != executor) {
            otherWriter = Thread.currentThread().getName();
        }
    }

    /** Returns a set on the heap that has all keys from now on. Its caller must not change it. */
    synchronized ConcurrentHashMap.KeySetView<Object, Boolean> mirroredKeys() {
        if (mirror == null) {
            ConcurrentHashMap.KeySetView<Object, Boolean> keys = ConcurrentHashMap.newKeySet();
            scan().forEachRemaining(slot -> keys.add(slot.key));
            mirror = keys;
        }
        return mirror;
    }

    /** Hands the changes to the store. It also compares some other mutable values with their stored bytes. */
    synchronized void flush(int comparisons) {
        if (obstacle == null) {
            cache.flush(comparisons);
            stored.writeRecords(size);
        }
    }

    /** Evicts what exceeds the cache's bound. It must follow the encoding of all of the task's fields, between two calls of the bolt. */
    synchronized void shrink() {
        if (isKeptByKey()) {
            cache.shrink();
        }
    }

    /** Loads all entries, and uses the store no more. It returns them as a plain map. */
    synchronized HashMap<Object, Object> detach() {
        detached = true;
        close();
        HashMap<Object, Object> plain = new HashMap<>();
        slots().forEachRemaining(slot -> {
            plain.put(slot.key, slot.value);
            shared.release(slot);
        });
        return plain;
    }

    /** Gives up the cache's part of the budget. */
    synchronized void close() {
        cache.close();
    }

    /** Iterates over all entries. Its caller holds the lock and checks {@link #modifications}. */
    synchronized Iterator<Slot> slots() {
        if (cache.resident.size() < size || Thread.currentThread() != executor) {
            return scan();
        }
        // Nothing is evicted meanwhile, because only a new entry or the end of the bolt's call could cause that.
        Iterator<Slot> slots = cache.resident.values().iterator();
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

    /** Iterates over all entries, whatever happens to the map meanwhile. Its caller holds the lock for each step. */
    synchronized Iterator<Slot> scan() {
        return new Scan();
    }

    /** Yields the keys that were resident at its start, and then the store's other ones. */
    private final class Scan implements Iterator<Slot> {
        private final Set<Object> wereResident = new HashSet<>(cache.resident.keySet());
        private final Iterator<Object> first = wereResident.iterator();
        private final Iterator<Object> others = wereResident.size() < size ? stored.keys() : Collections.emptyIterator();
        private final int modificationsAtStart = modifications;
        private int left = size;
        private Slot next;
        private Object last = NO_KEY;

        @Override
        public boolean hasNext() {
            boolean complete = left == 0 && modifications == modificationsAtStart;
            while (next == null && first.hasNext()) {
                next = find(first.next());
            }
            while (next == null && !complete && others.hasNext()) {
                Object key = others.next();
                next = wereResident.contains(key) ? null : find(key);
            }
            return next != null;
        }

        @Override
        public Slot next() {
            if (!hasNext()) {
                throw new NoSuchElementException();
            }
            Slot slot = next;
            next = null;
            last = slot.key;
            left--;
            return slot;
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
