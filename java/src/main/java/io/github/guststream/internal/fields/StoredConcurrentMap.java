// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import java.util.Collection;
import java.util.Collections;
import java.util.Enumeration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Takes the place of a ConcurrentHashMap in a field of that very type. The analysis has shown that the bolt calls none of the bulk operations, which
 * are not overridden, and does not change the key set.
 */
final class StoredConcurrentMap extends ConcurrentHashMap<Object, Object> implements Replacement {
    private final transient ConcurrentView view;

    StoredConcurrentMap(MapTable table) {
        view = new ConcurrentView(table);
    }

    @Override
    public MapTable table() {
        return view.table;
    }

    /** Only the JDK can make this class of result, so all keys are on the heap from the first call on. */
    @Override
    @SuppressWarnings("unchecked")
    public KeySetView<Object, Object> keySet() {
        return (KeySetView<Object, Object>) (Set<Object>) view.table.mirroredKeys();
    }

    @Override
    public Enumeration<Object> keys() {
        return Collections.enumeration(view.keySet());
    }

    @Override
    public Enumeration<Object> elements() {
        return Collections.enumeration(view.values());
    }

    @Override
    public long mappingCount() {
        return view.size();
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
    public boolean containsKey(Object key) {
        return view.containsKey(key);
    }

    @Override
    public boolean containsValue(Object value) {
        return view.containsValue(value);
    }

    @Override
    public Object get(Object key) {
        return view.get(key);
    }

    @Override
    public Object getOrDefault(Object key, Object otherwise) {
        return view.getOrDefault(key, otherwise);
    }

    @Override
    public Object put(Object key, Object value) {
        return view.put(key, value);
    }

    @Override
    public void putAll(Map<?, ?> other) {
        view.putAll(other);
    }

    @Override
    public Object putIfAbsent(Object key, Object value) {
        return view.putIfAbsent(key, value);
    }

    @Override
    public Object remove(Object key) {
        return view.remove(key);
    }

    @Override
    public boolean remove(Object key, Object value) {
        return view.remove(key, value);
    }

    @Override
    public Object replace(Object key, Object value) {
        return view.replace(key, value);
    }

    @Override
    public boolean replace(Object key, Object expected, Object value) {
        return view.replace(key, expected, value);
    }

    @Override
    public Object computeIfAbsent(Object key, Function<? super Object, ?> function) {
        return view.computeIfAbsent(key, function);
    }

    @Override
    public Object computeIfPresent(Object key, BiFunction<? super Object, ? super Object, ?> function) {
        return view.computeIfPresent(key, function);
    }

    @Override
    public Object compute(Object key, BiFunction<? super Object, ? super Object, ?> function) {
        return view.compute(key, function);
    }

    @Override
    public Object merge(Object key, Object value, BiFunction<? super Object, ? super Object, ?> function) {
        return view.merge(key, value, function);
    }

    @Override
    public void forEach(BiConsumer<? super Object, ? super Object> action) {
        view.forEach(action);
    }

    @Override
    public void replaceAll(BiFunction<? super Object, ? super Object, ?> function) {
        view.replaceAll(function);
    }

    @Override
    public void clear() {
        view.clear();
    }

    @Override
    public Collection<Object> values() {
        return view.values();
    }

    @Override
    public Set<Map.Entry<Object, Object>> entrySet() {
        return view.entrySet();
    }

    @Override
    public boolean equals(Object other) {
        return view.equals(other);
    }

    @Override
    public int hashCode() {
        return view.hashCode();
    }

    @Override
    public String toString() {
        return view.toString();
    }

    private Object writeReplace() {
        return new ConcurrentHashMap<>(view);
    }
}
