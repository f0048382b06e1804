// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/**
 * Fails a commit if a topology's own {@code writeObject}, {@code writeReplace} or {@code writeExternal} changes the objects that it stores. Storm's
 * state never calls these methods, so the bolt would compute something else.
 *
 * <p>The content of the objects is compared before and after the call. That covers the fields of the topology's classes, arrays, and the JDK's listed
 * collections and values. A change of a field that the serial form omits, such as a remembered size or view, is undone instead.
 */
public final class WriteMethods {
    /** The names of these methods. */
    public static final Set<String> NAMES = Set.of("writeObject", "writeReplace", "writeExternal");

    /** It is empty for a class without one of these methods, and for a lambda. */
    private static final ClassValue<String> METHODS = new ClassValue<>() {
        @Override
        protected String computeValue(Class<?> type) {
            return Layout.of(type).form == Layout.Form.SERIALIZED && !type.isHidden() ? methodOf(type) : "";
        }
    };

    /** The content of one object. It begins with the values of its fields. */
    private record Content(Object object, List<Object> items) {}

    /** What a serialization must leave as it is, and the first of the methods that it may call. */
    static final class Image {
        private final List<Content> contents = new ArrayList<>();
        private final Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        private String method = "";

        boolean has(Object object) {
            return seen.contains(object);
        }
    }

    private final Object bolt;
    /** The fields that are known to come back with the value that they had before the serialization. */
    private final Set<Field> omitted = ConcurrentHashMap.newKeySet();

    /** The bolt may be null. */
    WriteMethods(Object bolt) {
        this.bolt = bolt;
    }

    private static String methodOf(Class<?> type) {
        if (Layout.isJdk(type)) {
            return "";
        }
        return Arrays.stream(type.getDeclaredMethods()).map(Method::getName).filter(NAMES::contains).sorted().findFirst()
                .map(name -> type.getName() + "." + name).orElseGet(() -> methodOf(type.getSuperclass()));
    }

    /** Must precede the serialization of an object. It returns null if that cannot be watched. */
    Image before(Object root) {
        try {
            return imageOf(root);
        } catch (RuntimeException | LinkageError e) {
            return null; // Another thread changes a collection, or a class names an optional dependency that the JAR lacks.
        }
    }

    /** Takes the result of {@link #before} when the serialization has ended. */
    void after(Image image) {
        if (image != null && !image.method.isEmpty() && !image.contents.stream().allMatch(this::restore)) {
            throw new CodecException(CodecException.Problem.CHANGED_BY_WRITING, image.method + " changes the objects that it stores, so the results"
                    + " would differ from those on Storm");
        }
    }

    private Image imageOf(Object root) {
        Image image = new Image();
        Deque<Object> open = new ArrayDeque<>();
        open.add(root);
        while (!open.isEmpty()) {
            Object object = open.remove();
            if (object != bolt && !HeldObjects.isOfGust(object) && image.seen.add(object)) {
                List<Object> items = itemsOf(object);
                image.contents.add(new Content(object, items));
                image.method = image.method.isEmpty() ? METHODS.get(object.getClass()) : image.method;
                Field[] fields = Layout.of(object.getClass()).fields;
                for (int i = 0; i < items.size(); i++) {
                    // What only a transient field of an inner object holds, such as a schema or a client, may be large and in use elsewhere.
                    boolean isAside = object != root && i < fields.length && isTransient(fields[i]) && METHODS.get(object.getClass()).isEmpty();
                    if (!Codec.isPlain(items.get(i)) && !isAside) {
                        open.add(items.get(i));
                    }
                }
            }
        }
        return image;
    }

    private static boolean isTransient(Field field) {
        return Modifier.isTransient(field.getModifiers());
    }

    private static List<Object> itemsOf(Object object) {
        Layout layout = Layout.of(object.getClass());
        List<Object> items = new ArrayList<>();
        Arrays.stream(layout.fields).forEach(field -> items.add(Instances.get(field, object)));
        boolean listed = layout.container != null || PlainData.isHolder(layout.type);
        if (object instanceof Object[] array) {
            items.addAll(Arrays.asList(array));
        } else if (layout.form == Layout.Form.PRIMITIVES) {
            items.add(hashOf(object));
        } else if (layout.value != null) {
            Object simple = layout.value.simplify(object);
            items.add(layout.value == ValueType.OPTIONAL ? simple : hashOf(simple));
        } else if (listed && object instanceof Collection<?> collection) {
            items.addAll(collection);
        } else if (listed && object instanceof Map<?, ?> map) {
            items.addAll(map.keySet());
            items.addAll(map.values());
        }
        return items;
    }

    /** Takes a scalar, or an array of scalars and arrays. */
    private static Object hashOf(Object simple) {
        return Arrays.deepHashCode(new Object[] {simple});
    }

    /** Reports whether an object is as it was, after undoing what may be undone. */
    private boolean restore(Content before) {
        Layout layout = Layout.of(before.object.getClass());
        List<Object> now = itemsOf(before.object);
        if (now.size() != before.items.size()) {
            return false;
        }
        int[] changed = IntStream.range(0, now.size()).filter(i -> !isSame(before.items.get(i), now.get(i))).toArray();
        if (!Arrays.stream(changed).allMatch(i -> i < layout.fields.length && isOmitted(layout.fields[i], before.object, before.items.get(i)))) {
            return false;
        }
        Arrays.stream(changed).forEach(i -> Instances.set(layout.fields[i], before.object, before.items.get(i)));
        return true;
    }

    private boolean isOmitted(Field field, Object owner, Object before) {
        if (isTransient(field) || Layout.of(owner.getClass()).hashCaches.containsKey(field) || omitted.contains(field)) {
            return true;
        }
        try {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            try (ObjectOutputStream out = new ObjectOutputStream(bytes)) {
                out.writeObject(owner);
            }
            Object copy = new ObjectInputStream(new ByteArrayInputStream(bytes.toByteArray())).readObject();
            return owner.getClass().isInstance(copy) && isSame(before, Instances.get(field, copy)) && omitted.add(field);
        } catch (IOException | ClassNotFoundException e) {
            return false;
        }
    }

    private static boolean isSame(Object before, Object now) {
        return Codec.isPlain(before) ? Objects.equals(before, now) : before == now;
    }
}
