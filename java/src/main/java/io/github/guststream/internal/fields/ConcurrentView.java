// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import java.io.Serializable;
import java.util.AbstractCollection;
import java.util.AbstractMap;
import java.util.Collection;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.BiFunction;
import java.util.function.Function;

/** Presents a {@link MapTable} as a ConcurrentHashMap would: it refuses null, its compound operations are atomic, and its iterators never fail. */
final class ConcurrentView extends MapView implements ConcurrentMap<Object, Object>, Replacement, Serializable {
    private final transient MapView plain;

    ConcurrentView(MapTable table) {
        super(table);
        plain = new MapView(table);
    }

    @Override
    public MapTable table() {
        return table;
    }

    @Override
    public boolean containsKey(Object key) {
        return super.containsKey(Objects.requireNonNull(key));
    }

    @Override
    public boolean containsValue(Object value) {
        return super.containsValue(Objects.requireNonNull(value));
    }

    @Override
    public Object get(Object key) {
        return super.get(Objects.requireNonNull(key));
    }

    @Override
    public Object put(Object key, Object value) {
        return super.put(Objects.requireNonNull(key), Objects.requireNonNull(value));
    }

    @Override
    public Object remove(Object key) {
        return super.remove(Objects.requireNonNull(key));
    }

    @Override
    public boolean remove(Object key, Object value) {
        Objects.requireNonNull(key);
        synchronized (table) {
            return plain.remove(key, value);
        }
    }

    @Override
    public Object putIfAbsent(Object key, Object value) {
        Objects.requireNonNull(key);
        Objects.requireNonNull(value);
        synchronized (table) {
            return plain.putIfAbsent(key, value);
        }
    }

    @Override
    public Object replace(Object key, Object value) {
        Objects.requireNonNull(key);
        Objects.requireNonNull(value);
        synchronized (table) {
            return plain.replace(key, value);
        }
    }

    @Override
    public boolean replace(Object key, Object expected, Object value) {
        Objects.requireNonNull(key);
        Objects.requireNonNull(expected);
        Objects.requireNonNull(value);
        synchronized (table) {
            return plain.replace(key, expected, value);
        }
    }

    @Override
    public Object computeIfAbsent(Object key, Function<? super Object, ?> function) {
        Objects.requireNonNull(key);
        synchronized (table) {
            return plain.computeIfAbsent(key, function);
        }
    }

    @Override
    public Object computeIfPresent(Object key, BiFunction<? super Object, ? super Object, ?> function) {
        Objects.requireNonNull(key);
        synchronized (table) {
            return plain.computeIfPresent(key, function);
        }
    }

    @Override
    public Object compute(Object key, BiFunction<? super Object, ? super Object, ?> function) {
        Objects.requireNonNull(key);
        synchronized (table) {
            return plain.compute(key, function);
        }
    }

    @Override
    public Object merge(Object key, Object value, BiFunction<? super Object, ? super Object, ?> function) {
        Objects.requireNonNull(key);
        synchronized (table) {
            return plain.merge(key, value, function);
        }
    }

    @Override
    public Set<Object> keySet() {
        return new Keys();
    }

    @Override
    public Set<Map.Entry<Object, Object>> entrySet() {
        return new WeakMembers<>(this::entry, this::findEntry) {
            @Override
            public boolean add(Map.Entry<Object, Object> entry) {
                return put(entry.getKey(), entry.getValue()) == null;
            }
        };
    }

    private Map.Entry<Object, Object> entry(Slot slot) {
        return new AbstractMap.SimpleEntry<>(slot.key, table.valueOf(slot)) {
            @Override
            public Object setValue(Object value) {
                put(getKey(), value);
                return super.setValue(value);
            }
        };
    }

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
                return new WeakIterator<>(table::valueOf);
            }

            @Override
            public Spliterator<Object> spliterator() {
                return Spliterators.spliteratorUnknownSize(iterator(), Spliterator.CONCURRENT);
            }
        };
    }

    /** Returns what takes the place of the result of {@code ConcurrentHashMap.newKeySet}. */
    Replacement asSet() {
        return new GrowingKeys();
    }

    private Object writeReplace() {
        return new ConcurrentHashMap<>(this);
    }

    private class WeakMembers<T> extends Members<T> {
        WeakMembers(Function<Slot, T> member, Function<Object, Slot> lookup) {
            super(member, lookup);
        }

        @Override
        public Iterator<T> iterator() {
            return new WeakIterator<>(member);
        }

        @Override
        public Spliterator<T> spliterator() {
            return Spliterators.spliteratorUnknownSize(iterator(), Spliterator.CONCURRENT | Spliterator.DISTINCT);
        }
    }

    private class Keys extends WeakMembers<Object> {
        Keys() {
            super(slot -> slot.key, key -> table.find(Objects.requireNonNull(key)));
        }
    }

    private final class GrowingKeys extends Keys implements Replacement, Serializable {
        @Override
        public MapTable table() {
            return table;
        }

        @Override
        public boolean add(Object key) {
            return table.add(Objects.requireNonNull(key));
        }

        private Object writeReplace() {
            Set<Object> copy = ConcurrentHashMap.newKeySet();
            copy.addAll(this);
            return copy;
        }
    }

    private final class WeakIterator<T> implements Iterator<T> {
        private final Function<Slot, T> member;
        private final Iterator<Slot> slots = table.scan();

        WeakIterator(Function<Slot, T> member) {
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
                return member.apply(slots.next());
            }
        }

        @Override
        public void remove() {
            synchronized (table) {
                slots.remove();
            }
        }
    }
}
