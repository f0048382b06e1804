// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import io.github.guststream.internal.codec.Codec;
import io.github.guststream.internal.codec.CodecException;
import io.github.guststream.internal.codec.WeakValue;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;

/**
 * The entries of one {@link MapTable} that are on the heap. That table's lock guards it.
 *
 * <p>A slot is loose if its value is immutable, or if the bolt has never had it. It may then leave at any time. Any other slot is followed, because
 * the bolt may change its value in place. The analysis has shown that the bolt refers to such a value only during the call that has fetched it, so
 * the slot may leave after the next commit. A call that fetches more values than the heap can hold is served by {@link #releaseUnreachable}.
 *
 * <p>Evicting a value to which anything refers would lose updates. Any doubt therefore pins all followed slots of the map, for good.
 */
final class Cache {
    /** Reading a loose value again is cheap, so a larger cache of them would gain little. */
    private static final long MAX_LOOSE_BYTES = 8 << 20;
    /** The heap that a slot, its node in the HashMap, a key without characters and a boxed number take. */
    private static final int SLOT_BYTES = 144;
    /** What following a value adds. */
    private static final int FOLLOWED_BYTES = 48;
    /** The multiple of the budget at which a call cannot wait for its end. */
    private static final int OVERFLOWING = 4;
    /** A value that has changed after it was handed out will probably do so again, and writing an unchanged one does no harm. */
    private static final byte BLIND_WRITES = 15;

    final Map<Object, Slot> resident = new HashMap<>();
    final EvictedEntries evictedEntries = new EvictedEntries();
    private final MapTable table;
    private final StoredEntries stored;
    private final SharedValues shared;
    private final CacheBudget.Share share;
    private final List<Slot> dirty = new ArrayList<>();
    /** The followed slots, in the order in which they are audited and evicted. It may hold removed ones. */
    private final Deque<Slot> followed = new ArrayDeque<>();
    /** The inner parts of the values that this flush has encoded. Two values can come to share a part only if both were handed out. */
    private Map<Object, Slot> parts = new IdentityHashMap<>();
    private Slot encoding;
    private long looseBytes;
    private long followedBytes;
    /** The weight of the last mutable value that was encoded. It stands in for that of a new one. */
    private int usualWeight = 2 * SLOT_BYTES;
    /** Below this size, a garbage collection would free too little. Before the first commit, the restore holds all values. */
    private long collectAbove = Long.MAX_VALUE;
    private int flushes;
    private volatile String pin;

    Cache(MapTable table, StoredEntries stored, SharedValues shared, CacheBudget budget, String pin) {
        this.table = table;
        this.stored = stored;
        this.shared = shared;
        this.pin = pin;
        share = budget.join();
        stored.codec.footprint().onPart(this::notePart);
    }

    static int weight(Slot slot, long valueBytes) {
        int characters = slot.key instanceof String key ? key.length() : 0;
        return (int) Math.min(SLOT_BYTES + (slot.mutable ? FOLLOWED_BYTES : 0) + characters + valueBytes, Integer.MAX_VALUE);
    }

    /** Returns why the followed slots stay, or null. It needs no lock. */
    String pin() {
        return pin;
    }

    void pin(String reason) {
        if (pin == null) {
            pin = reason;
            resize();
        }
    }

    /** Reports whether only a commit can bring the cache back to its bound, and should not wait. It needs no lock. */
    boolean isCrowded() {
        return pin == null && share.exceeds(2);
    }

    int followedSlots() {
        return followed.size();
    }

    List<Object> followedValues(int limit) {
        return followed.stream().filter(slot -> !slot.removed).limit(limit).map(slot -> slot.value).toList();
    }

    /** Returns the slot whose value is being encoded, or null. */
    Slot encoding() {
        return encoding;
    }

    /** Makes room, and adds a loose slot. */
    Slot admit(Object key, Object value) {
        if (table.isKeptByKey()) {
            makeRoom();
        }
        return add(key, value);
    }

    private Slot add(Object key, Object value) {
        Slot slot = new Slot(key);
        evictedEntries.succeed(slot);
        assign(slot, value);
        resident.put(key, slot);
        return slot;
    }

    void assign(Slot slot, Object value) {
        boolean keepsWeight = value instanceof Number && !slot.mutable && slot.value != null && value.getClass() == slot.value.getClass();
        if (keepsWeight) { // It is a count that goes up.
            slot.value = value;
            return;
        }
        forget(slot);
        slot.value = value;
        slot.mutable = !Codec.isPlain(value);
        slot.weight = slot.mutable ? usualWeight : weight(slot, value instanceof String text ? text.length() : 0);
        if (slot.followed && slot.mutable) {
            shared.claim(table, slot);
        }
        account(slot, slot.weight);
    }

    /** Stops counting and following a slot's present value. */
    void forget(Slot slot) {
        if (slot.followed) {
            shared.release(slot);
            slot.retained = false;
        }
        account(slot, -slot.weight);
        slot.weight = 0;
    }

    private void account(Slot slot, long more) {
        if (slot.followed) {
            followedBytes += more;
        } else {
            looseBytes += more;
        }
        resize();
    }

    private void resize() {
        share.resize(looseBytes + (pin == null ? followedBytes : 0));
    }

    /** Records that the bolt has put a slot's value, or may change it. */
    void touch(Slot slot) {
        if (slot.mutable && !slot.followed) {
            looseBytes -= slot.weight;
            slot.followed = true;
            account(slot, slot.weight);
            followed.add(slot);
            shared.claim(table, slot);
        }
        if (!slot.dirty) {
            slot.dirty = true;
            dirty.add(slot);
        }
    }

    private void makeRoom() {
        boolean mostlyLoose = pin != null || looseBytes > followedBytes;
        boolean overBudget = mostlyLoose && share.exceeds(1);
        if (overBudget || looseBytes > MAX_LOOSE_BYTES) {
            evictLoose(looseBytes - looseBytes / 4);
        }
        if (pin == null && followedBytes > collectAbove && share.exceeds(OVERFLOWING)) {
            releaseUnreachable();
        }
    }

    /** Evicts what was not used again since the last time, and then more until the loose slots have a size. */
    private void evictLoose(long target) {
        for (int pass = 0; looseBytes > target; pass++) {
            for (Iterator<Slot> slots = resident.values().iterator(); slots.hasNext();) {
                Slot slot = slots.next();
                boolean needed = pass == 0 || looseBytes > target;
                if (needed && !slot.followed && !slot.used) {
                    if (slot.dirty) {
                        stored.write(slot, false);
                    }
                    evicted(slot);
                    slots.remove();
                }
                slot.used &= slot.followed;
            }
        }
        dirty.removeIf(slot -> slot.evicted);
    }

    private void evicted(Slot slot) {
        slot.evicted = true;
        if (slot.hasEntry) {
            evictedEntries.add(slot);
        }
        forget(slot);
    }

    /** Brings the cache back to its bound. It must follow the encoding of all of the task's fields, between two calls of the bolt. */
    void shrink() {
        forgetParts();
        evictedEntries.prune();
        collectAbove = 0;
        if (!share.exceeds(1)) {
            return;
        }
        long target = share.target();
        for (int left = pin == null ? 2 * followed.size() : 0; left > 0 && !followed.isEmpty() && followedBytes > target; left--) {
            Slot slot = followed.remove();
            if (slot.removed) {
                continue;
            }
            if (slot.used || slot.dirty) {
                slot.used = false;
                followed.add(slot);
            } else {
                evicted(slot);
                resident.remove(slot.key);
            }
        }
        evictLoose(Math.max(target - (pin == null ? followedBytes : 0), 0));
    }

    /**
     * Evicts, in the middle of a call, the values that the call has finished with. They are written, and held only weakly during one garbage
     * collection. The bolt's thread is here meanwhile, and no other has had a value, so no change can be missed.
     */
    private void releaseUnreachable() {
        try {
            writeDirty();
            if (pin == null && table.isKeptByKey()) {
                Map<Object, WeakValue> weak = weakenFollowed();
                System.gc();
                weak.forEach(this::takeBack);
            }
        } catch (CodecException e) {
            pin("a value could not be encoded in the middle of a call"); // The commit reports it if that lasts.
        }
        collectAbove = 2 * followedBytes;
    }

    private Map<Object, WeakValue> weakenFollowed() {
        Map<Object, WeakValue> weak = new HashMap<>();
        for (Slot slot : followed) {
            if (!slot.removed) {
                if (slot.mutable) {
                    encoding = slot;
                    weak.put(slot.key, new WeakValue(slot.value, stored.codec));
                }
                evicted(slot);
                resident.remove(slot.key);
            }
        }
        encoding = null;
        forgetParts();
        followed.clear();
        dirty.forEach(slot -> slot.dirty = false);
        dirty.clear();
        table.forgetLastHit();
        return weak;
    }

    private void takeBack(Object key, WeakValue value) {
        Map<Integer, Object> survivors = value.survivors();
        if (!survivors.isEmpty()) {
            touch(add(key, value.rebuild(survivors, stored.codec)));
        }
    }

    /** Hands the changes to the store. It also compares some other followed values with their stored bytes. */
    void flush(int comparisons) {
        writeDirty();
        dirty.forEach(slot -> slot.dirty = slot.retained);
        dirty.removeIf(slot -> !slot.dirty);
        if (followed.size() > 2L * resident.size()) {
            followed.removeIf(slot -> slot.removed);
        }
        for (int left = Math.min(comparisons, followed.size()); left > 0; left--) {
            Slot slot = followed.remove();
            if (!slot.removed) {
                followed.add(slot);
                audit(slot);
            }
        }
    }

    private void writeDirty() {
        flushes++;
        forgetParts();
        for (Slot slot : dirty) {
            slot.flush = flushes;
            if (slot.removed) {
                continue;
            }
            if (slot.blindWrites > 0 && !slot.retained) {
                slot.blindWrites--;
                write(slot, false);
            } else {
                boolean written = write(slot, slot.followed);
                slot.blindWrites = written && slot.followed ? BLIND_WRITES : 0;
            }
        }
    }

    /** Returns the slot in whose value the last flush has met an inner part, or null. */
    Slot slotWithPart(Object part) {
        return parts.get(part);
    }

    private void forgetParts() {
        if (!parts.isEmpty()) {
            parts = new IdentityHashMap<>();
        }
    }

    private void audit(Slot slot) {
        boolean changed = slot.flush != flushes && write(slot, true);
        if (changed) {
            pin("one has changed through a reference that the bolt has kept");
            slot.retained = true;
            touch(slot);
        }
    }

    private boolean write(Slot slot, boolean compare) {
        if (!slot.followed) {
            return stored.write(slot, compare);
        }
        if (slot.mutable && !slot.owner) {
            shared.claim(table, slot); // The value may have moved here from a slot that is gone now.
        }
        int before = slot.weight;
        encoding = slot;
        try {
            boolean written = stored.write(slot, compare);
            usualWeight = slot.mutable ? slot.weight : usualWeight;
            if (stored.codec.footprint().loss() != null) {
                pin("one holds " + stored.codec.footprint().loss());
            }
            return written;
        } finally {
            encoding = null;
            account(slot, slot.weight - before);
        }
    }

    private void notePart(Object part) {
        if (encoding == null || !table.watchesParts()) {
            return;
        }
        if (part == encoding.value && encoding.owner) {
            return;
        }
        Slot other = parts.put(part, encoding);
        boolean inOtherValue = other != null && other != encoding;
        if (inOtherValue || shared.isValueOfOther(part, encoding)) {
            table.foundSharedPart(part);
        }
    }

    void close() {
        share.close();
    }
}
