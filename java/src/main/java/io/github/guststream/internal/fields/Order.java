// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * The order in which all views of one {@link MapTable} iterate. The first scan after a key has been added or removed chooses it, and it then holds
 * whatever enters or leaves the cache. The table's lock guards it.
 */
final class Order {
    private enum Kind {
        /** No scan has come since the last change. */
        OPEN,
        /** That of the cache, which has all entries. */
        RESIDENT,
        LISTED,
        STORED
    }

    private final MapTable table;
    private final Cache cache;
    private final StoredEntries stored;
    private Kind kind = Kind.OPEN;
    private List<Object> listed;

    Order(MapTable table, Cache cache, StoredEntries stored) {
        this.table = table;
        this.cache = cache;
        this.stored = stored;
    }

    void keysChanged() {
        kind = Kind.OPEN;
        listed = null;
    }

    /** Sets the order to that of all keys in a list. */
    void fix(List<Object> keys) {
        kind = Kind.LISTED;
        listed = keys;
    }

    void beforeEviction() {
        if (kind == Kind.RESIDENT) {
            fix(cache.resident.toList().stream().map(slot -> slot.key).toList());
        }
    }

    /** Begins a scan. One that is robust goes on whatever happens to the map meanwhile. */
    Scan scan(boolean robust) {
        if (kind == Kind.OPEN) {
            kind = cache.resident.size() == table.size() ? Kind.RESIDENT : Kind.STORED;
        }
        if (kind == Kind.LISTED) {
            return scanOf(listed);
        } else if (kind == Kind.RESIDENT) {
            // Only a new entry or the end of the bolt's call could evict anything.
            return scanOf(robust ? cache.resident.toList() : cache.resident);
        }
        List<Slot> numbered = new ArrayList<>();
        List<Slot> unstored = new ArrayList<>();
        for (Slot slot : cache.resident) {
            if (slot instanceof Slot.Numbered) {
                numbered.add(slot);
            } else if (!slot.inStore) {
                unstored.add(slot);
            }
        }
        numbered.sort(Comparator.comparingLong(slot -> ((Slot.Numbered) slot).number));
        return new Scan(table, cache, stored, numbered.iterator(), stored.sorted(unstored));
    }

    /** Begins a scan of some keys or slots. */
    Scan scanOf(Iterable<?> items) {
        return new Scan(table, cache, stored, items.iterator(), Collections.emptyIterator());
    }
}
