// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import java.util.HashSet;
import java.util.Iterator;
import java.util.Set;
import java.util.Spliterator;

/** Takes the place of a bolt's HashSet. It extends that class only to fit fields of its type, and overrides all of its methods. */
final class StoredSet extends HashSet<Object> implements Replacement {
    private final transient MapTable table;
    private final transient Set<Object> view;

    StoredSet(MapTable table) {
        this.table = table;
        view = new MapView(table).keySet();
    }

    @Override
    public MapTable table() {
        return table;
    }

    @Override
    public boolean add(Object element) {
        return table.add(element);
    }

    @Override
    public int size() {
        return view.size();
    }

    @Override
    public boolean isEmpty() {
        return view.isEmpty();
    }

    @Override
    public boolean contains(Object element) {
        return view.contains(element);
    }

    @Override
    public boolean remove(Object element) {
        return view.remove(element);
    }

    @Override
    public void clear() {
        view.clear();
    }

    @Override
    public Iterator<Object> iterator() {
        return view.iterator();
    }

    @Override
    public Spliterator<Object> spliterator() {
        return view.spliterator();
    }

    @Override
    public Object[] toArray() {
        return view.toArray();
    }

    @Override
    public <T> T[] toArray(T[] array) {
        return view.toArray(array);
    }

    @Override
    public Object clone() {
        return new HashSet<>(view);
    }

    private Object writeReplace() {
        return clone();
    }
}
