// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

import java.lang.reflect.Field;
import java.util.AbstractMap;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Gives a value a hash code that is the same in every JVM. That is the value's own, unless it derives from the identity of an enum, a class or a
 * singleton.
 *
 * <p>It hashes a copy of the value that holds {@link EnumTwins}. The value's own method therefore still decides which parts count, and one that
 * uses the name or the ordinal of an enum gives its usual result.
 */
public final class StableHash {
    /** Only so many objects of one value are looked at, which also ends a cycle. */
    private static final int MAX_OBJECTS = 500;
    /** Whether a hash code depends on the identity of the object in a field. */
    private static final Map<Field, Boolean> DECIDES = new ConcurrentHashMap<>();

    private int objects;

    private StableHash() {}

    /** Returns a value whose hash code is stable, which usually is the given one. It throws a CodecException if there is none. */
    public static Object standIn(Object value) {
        return value == null ? null : new StableHash().element(value);
    }

    /** Stands in for a value whose hash code certainly counts, at a place that takes any object. */
    private Object element(Object value) {
        if (value instanceof Enum<?> constant) {
            return EnumTwins.hashOf(constant);
        } else if (value instanceof Class<?> type) {
            return type.getName();
        } else if (Codec.isPlain(value) || value.getClass().isArray() || !HashMethod.of(value.getClass()).byIdentity()) {
            return part(value, Object.class);
        }
        Field constant = Layout.of(value.getClass()).constants.stream().filter(field -> Instances.get(field, null) == value).findFirst()
                .orElseThrow(() -> unstable(value, "has no method hashCode"));
        return constant.getDeclaringClass().getName() + "." + constant.getName();
    }

    private Object part(Object value, Class<?> declared) {
        if (value instanceof Enum<?> constant) {
            return EnumTwins.stable(constant);
        } else if (Codec.isPlain(value) || ++objects > MAX_OBJECTS) {
            return value;
        }
        Layout layout = Layout.of(value.getClass());
        if (value instanceof Object[] array) {
            Object[] copy = array.clone();
            Arrays.setAll(copy, i -> part(array[i], layout.type.componentType()));
            return isSame(Arrays.asList(array), Arrays.asList(copy)) ? array : copy;
        }
        boolean hasOnlyOwnFields = layout.fields.length > 0 && !layout.hasJdkState();
        Object byContract = holder(value);
        if (byContract == null) {
            return hasOnlyOwnFields ? object(value, layout) : value;
        } else if (byContract == value || declared.isInstance(byContract)) {
            return byContract;
        } else if (hasOnlyOwnFields) {
            return object(value, layout);
        }
        throw unstable(value, "holds enums, and is in a field that cannot take a copy of it");
    }

    /** Copies a value whose interface specifies its hash code. It returns null for any other value. */
    private Object holder(Object value) {
        if (value instanceof List<?> || value instanceof Set<?>) {
            List<Object> copy = new ArrayList<>((Collection<?>) value);
            copy.replaceAll(this::element);
            return isSame((Collection<?>) value, copy) ? value : value instanceof List<?> ? copy : new HashSet<>(copy);
        } else if (value instanceof Optional<?> optional) {
            return optional.map(this::element);
        } else if (value instanceof Map.Entry<?, ?> entry && Layout.isJdk(value.getClass())) {
            Map.Entry<?, ?> copy = new AbstractMap.SimpleEntry<>(element(entry.getKey()), element(entry.getValue()));
            return copy.getKey() == entry.getKey() && copy.getValue() == entry.getValue() ? value : copy;
        } else if (value instanceof Map<?, ?> map) {
            Map<Object, Object> copy = new HashMap<>();
            map.forEach((key, item) -> copy.put(element(key), element(item)));
            return copy.equals(map) ? value : copy;
        }
        return null;
    }

    private static boolean isSame(Collection<?> originals, List<Object> copies) {
        int i = 0;
        for (Object original : originals) {
            if (original != copies.get(i++)) {
                return false;
            }
        }
        return true;
    }

    private Object object(Object value, Layout layout) {
        HashMethod method = HashMethod.of(layout.type);
        if (method.usesIdentity()) {
            throw unstable(value, "includes the hash code of a class or a constant in its own");
        }
        Object[] values = new Object[layout.fields.length];
        boolean differs = false;
        for (int i = 0; i < values.length; i++) {
            Field field = layout.fields[i];
            Object original = Instances.get(field, value);
            boolean hasOnlyIdentity = !Codec.isPlain(original) && !original.getClass().isArray() && HashMethod.of(original.getClass()).byIdentity();
            if (hasOnlyIdentity && DECIDES.computeIfAbsent(field, unused -> decides(value, layout, field))) {
                throw unstable(value, "includes the identity of its field " + field.getName() + " in its hash code");
            }
            values[i] = hasOnlyIdentity ? original : part(original, field.getType());
            differs |= values[i] != original;
        }
        if (!differs) {
            return value;
        } else if (method.isFixed()) {
            throw unstable(value, "computes its hash code from that of an enum when it is created");
        }
        return copy(layout, values);
    }

    private static Object copy(Layout layout, Object[] values) {
        Object copy = Instances.create(layout.type, values);
        HashMethod.of(layout.type).forget(copy);
        return copy;
    }

    private static Object[] valuesOf(Object object, Layout layout) {
        return Arrays.stream(layout.fields).map(field -> Instances.get(field, object)).toArray();
    }

    /** Finds out whether an object has another hash code with an equivalent object in a field. */
    private static boolean decides(Object owner, Layout layout, Field field) {
        Object part = Instances.get(field, owner);
        Layout ofPart = Layout.of(part.getClass());
        if (part instanceof Class<?> || Layout.isJdk(ofPart.type) || ofPart.form != Layout.Form.FIELDS) {
            return false;
        }
        Object[] values = valuesOf(owner, layout);
        int before = copy(layout, values).hashCode();
        values[Arrays.asList(layout.fields).indexOf(field)] = copy(ofPart, valuesOf(part, ofPart));
        return copy(layout, values).hashCode() != before;
    }

    private static CodecException unstable(Object value, String why) {
        return new CodecException(CodecException.Problem.UNSUPPORTED, value.getClass().getName() + " " + why + ", so its hash code differs in each JVM");
    }
}
