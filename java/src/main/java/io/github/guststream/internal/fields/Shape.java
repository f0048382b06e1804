// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The collections that can be kept by key. A set is stored as a map whose values are all {@code true}. */
@SuppressWarnings("unchecked")
enum Shape {
    MAP("map", HashMap.class),
    SET("set", HashSet.class),
    CONCURRENT_MAP("concurrent map", ConcurrentHashMap.class),
    CONCURRENT_SET("concurrent set", ConcurrentHashMap.KeySetView.class);

    /** It begins the description of a field in the catalog. */
    final String word;
    private final Class<?> type;

    Shape(String word, Class<?> type) {
        this.word = word;
        this.type = type;
    }

    /** Returns null for any other object. */
    static Shape of(Object value) {
        if (value instanceof ConcurrentHashMap.KeySetView<?, ?> keys && !Boolean.TRUE.equals(keys.getMappedValue())) {
            return null;
        }
        return value == null ? null : Arrays.stream(values()).filter(shape -> shape.type == value.getClass()).findAny().orElse(null);
    }

    static Shape of(Catalog.Line line) {
        return Arrays.stream(values()).filter(shape -> line.how().startsWith(shape.word)).findAny().orElse(MAP);
    }

    boolean isSet() {
        return this == SET || this == CONCURRENT_SET;
    }

    /** Reports whether an object can take the entries of this shape. */
    boolean fits(Object existing) {
        return isSet() ? existing instanceof Set<?> : existing instanceof Map<?, ?>;
    }

    /** Returns what presents a table in a field. Only the key set of a ConcurrentHashMap has a class that cannot be extended. */
    Replacement present(MapTable table, FieldPath field) {
        return switch (this) {
            case MAP -> new StoredMap(table);
            case SET -> new StoredSet(table);
            case CONCURRENT_SET -> new ConcurrentView(table).asSet();
            case CONCURRENT_MAP -> {
                ConcurrentView view = new ConcurrentView(table);
                yield field.accepts(view) ? view : new StoredConcurrentMap(table);
            }
        };
    }

    /** Returns the JDK's own collection with some entries. */
    Object plain(HashMap<Object, Object> entries) {
        return switch (this) {
            case MAP -> entries;
            case SET -> fill(new HashSet<>(), entries);
            case CONCURRENT_MAP -> fill(new ConcurrentHashMap<>(), entries);
            case CONCURRENT_SET -> fill(ConcurrentHashMap.newKeySet(), entries);
        };
    }

    /** Replaces the content of a map or a set, and returns it. */
    static Object fill(Object existing, Map<Object, Object> entries) {
        if (existing instanceof Map<?, ?> map) {
            map.clear();
            ((Map<Object, Object>) map).putAll(entries);
        } else {
            ((Collection<?>) existing).clear();
            ((Collection<Object>) existing).addAll(entries.keySet());
        }
        return existing;
    }

    /** Moves the content of the JDK's collection into a table, so that the heap need not hold both. */
    void move(Object plain, MapTable table) {
        List<Object> order = Arrays.asList((isSet() ? (Collection<?>) plain : ((Map<?, ?>) plain).keySet()).toArray());
        Iterator<?> members = isSet() ? ((Collection<?>) plain).iterator() : ((Map<?, ?>) plain).entrySet().iterator();
        while (members.hasNext()) {
            Object member = members.next();
            if (isSet()) {
                table.add(member);
            } else {
                table.put(((Map.Entry<?, ?>) member).getKey(), ((Map.Entry<?, ?>) member).getValue());
            }
            members.remove();
        }
        table.fixOrder(order);
    }
}
