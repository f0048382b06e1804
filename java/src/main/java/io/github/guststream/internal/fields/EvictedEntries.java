// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.HashMap;
import java.util.Map;

/**
 * The evicted slots of one map for which the bolt may still have a Map.Entry, as in a sorted copy of the entries. Such an entry must show later
 * changes of its key, and keep its last value once the key is removed. The table's lock guards it.
 */
final class EvictedEntries {
    private final Map<Object, WeakSlot> slots = new HashMap<>();
    private final ReferenceQueue<Slot> unreachable = new ReferenceQueue<>();

    private static final class WeakSlot extends WeakReference<Slot> {
        final Object key;

        WeakSlot(Slot slot, ReferenceQueue<Slot> queue) {
            super(slot, queue);
            key = slot.key;
        }
    }

    void add(Slot evicted) {
        prune();
        slots.put(evicted.key, new WeakSlot(evicted, unreachable));
    }

    /** Forgets the slots that the garbage collector has freed. */
    void prune() {
        for (Reference<?> gone = unreachable.poll(); gone != null; gone = unreachable.poll()) {
            slots.remove(((WeakSlot) gone).key, gone);
        }
    }

    /** Makes a new slot the successor of the evicted one with its key. */
    void succeed(Slot next) {
        WeakSlot weak = slots.isEmpty() ? null : slots.remove(next.key);
        Slot evicted = weak == null ? null : weak.get();
        if (evicted != null) {
            evicted.successor = next;
            next.hasEntry = true;
        }
    }

    /** Records that the map was cleared. */
    void removeAll() {
        for (WeakSlot weak : slots.values()) {
            Slot evicted = weak.get();
            if (evicted != null) {
                evicted.removed = true;
            }
        }
        slots.clear();
    }
}
