// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import java.util.AbstractCollection;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Collection;
import java.util.ConcurrentModificationException;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;

/** Presents a {@link MapTable} as a Map. The compound operations are the defaults of that interface. */
class MapView extends AbstractMap<Object, Object> {
    final MapTable table;

    MapView(MapTable table) {
        this.table = table;
    }

    @Override
    public int size() {
        return table.size();
    }

    @Override
    public boolean containsKey(Object key) {
        return table.find(key) != null;
    }

    @Override
    public Object get(Object key) {
        return table.get(key, null);
    }

    @Override
    public Object put(Object key, Object value) {
        return table.put(key, value);
    }

    @Override
    public Object remove(Object key) {
        return table.remove(key);
    }

    @Override
    public void clear() {
        table.clear();
    }

    @Override
    public Set<Object> keySet() {
        return new Members<>(slot -> slot.key, table::find);
    }

    /** Unlike the inherited view, it makes no entries, which the cache would have to track. */
    @Override
    public Collection<Object> values() {
        return new AbstractCollection<>() {
            @Override
            public int size() {
                return table.size();
            }

            @Override
            public void clear() {
                table.clear();
            }

            @Override
            public Iterator<Object> iterator() {
                return new FailFast<>(table::valueOf);
            }
        };
    }

    @Override
    public Set<Map.Entry<Object, Object>> entrySet() {
        return new Members<>(SlotEntry::new, this::findEntry);
    }

    /** Returns the slot that equals an entry, or null. */
    final Slot findEntry(Object member) {
        Slot slot = member instanceof Map.Entry<?, ?> entry ? table.find(entry.getKey()) : null;
        return slot != null && new SlotEntry(slot).equals(member) ? slot : null;
    }

    /** The keys or the entries. */
    class Members<T> extends AbstractSet<T> {
        final Function<Slot, T> member;
        private final Function<Object, Slot> lookup;

        Members(Function<Slot, T> member, Function<Object, Slot> lookup) {
            this.member = member;
            this.lookup = lookup;
        }

        @Override
        public int size() {
            return table.size();
        }

        @Override
        public boolean contains(Object candidate) {
            return lookup.apply(candidate) != null;
        }

        @Override
        public boolean remove(Object candidate) {
            synchronized (table) {
                Slot slot = lookup.apply(candidate);
                if (slot != null) {
                    table.remove(slot.key);
                }
                return slot != null;
            }
        }

        @Override
        public void clear() {
            table.clear();
        }

        @Override
        public Iterator<T> iterator() {
            return new FailFast<>(member);
        }
    }

    private final class FailFast<T> implements Iterator<T> {
        private final Function<Slot, T> member;
        private int expected = table.modifications();
        private final Iterator<Slot> slots = table.slots();

        FailFast(Function<Slot, T> member) {
            this.member = member;
        }

        @Override
        public boolean hasNext() {
            synchronized (table) {
                return slots.hasNext();
            }
        }

        @Override
        public T next() {
            synchronized (table) {
                check();
                return member.apply(slots.next());
            }
        }

        @Override
        public void remove() {
            synchronized (table) {
                check();
                slots.remove();
                expected = table.modifications();
            }
        }

        private void check() {
            if (table.modifications() != expected) {
                throw new ConcurrentModificationException();
            }
        }
    }

    private final class SlotEntry implements Map.Entry<Object, Object> {
        private final Slot slot;

        SlotEntry(Slot slot) {
            this.slot = slot;
            slot.hasEntry = true;
        }

        @Override
        public Object getKey() {
            return slot.key;
        }

        @Override
        public Object getValue() {
            return table.valueOf(slot);
        }

        @Override
        public Object setValue(Object value) {
            synchronized (table) {
                Slot latest = slot.latest();
                if (!latest.removed && containsKey(slot.key)) {
                    return table.put(slot.key, value);
                }
                Object previous = latest.value;
                latest.value = value;
                return previous;
            }
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Map.Entry<?, ?> entry && Objects.equals(getKey(), entry.getKey()) && Objects.equals(getValue(), entry.getValue());
        }

        @Override
        public int hashCode() {
            return Objects.hashCode(getKey()) ^ Objects.hashCode(getValue());
        }

        @Override
        public String toString() {
            return getKey() + "=" + getValue();
        }
    }
}
