// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import java.util.IdentityHashMap;
import java.util.Map;

/** Notices when a mutable value of a map is also stored elsewhere. A recovery would make two objects of it, unless both are in the snapshot. */
final class SharedValues {
    static final String REASON = "it shares objects with other entries or fields";

    private record Owner(MapTable table, Slot slot) {}

    private final Map<Object, Owner> owners = new IdentityHashMap<>();
    private volatile boolean used;

    /** Records that a slot has its value. */
    synchronized void claim(MapTable table, Slot slot) {
        Owner owner = owners.get(slot.value);
        if (owner == null) {
            owners.put(slot.value, new Owner(table, slot));
            slot.owner = true;
            used = true;
        }
    }

    synchronized void release(Slot slot) {
        Owner owner = owners.get(slot.value);
        if (owner != null && owner.slot == slot) {
            owners.remove(slot.value);
        }
        slot.owner = false;
    }

    /** Checks an object that is being encoded for a slot, or for the snapshot if that is null. It reports whether another slot has it. */
    boolean isShared(Object mutable, Slot encoded) {
        boolean own = encoded != null && encoded.owner && encoded.value == mutable;
        return used && !own && hasOtherOwner(mutable, encoded);
    }

    /** Returns the slot of a table that has an object as its value, or null. */
    synchronized Slot slotOf(Object object, MapTable table) {
        Owner owner = owners.get(object);
        return owner != null && owner.table == table ? owner.slot : null;
    }

    /** Is like {@link #isShared}, but has no effect. */
    synchronized boolean isValueOfOther(Object object, Slot encoded) {
        Owner owner = owners.get(object);
        return owner != null && owner.slot != encoded;
    }

    private synchronized boolean hasOtherOwner(Object mutable, Slot encoded) {
        Owner owner = owners.get(mutable);
        if (owner == null || owner.slot == encoded) {
            return false;
        }
        owner.table.needsSnapshots(REASON);
        return true;
    }
}
