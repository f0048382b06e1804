// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

import java.lang.reflect.Field;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.ConcurrentModificationException;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;

/**
 * The constants, and the objects from {@code prepare}, to which kept fields may come to refer. Each is stored with a name, and is decoded as the
 * object that has that name in the present worker.
 *
 * <p>A name is a hash of the fields and map keys on the way to the object. A position in a list is no part of it, because the next {@code prepare}
 * may load the list in another order. An element is named by the content that it has after {@code prepare} instead.
 */
public final class Fixtures {
    private static final int MAX_OBJECTS = 200_000;
    private static final int MAX_FINGERPRINT_DEPTH = 4;
    /** The upper bits of each name tell it from those of the {@link Originals}. */
    private static final long PREFIX = 0xF1C7L << 48;
    private static final long PREFIX_MASK = 0xFFFFL << 48;

    /** What may happen to the objects that a field leads to. */
    public enum Change {
        NONE,
        /** The bolt changes them, so their stored content is restored into them. */
        RESTORED,
        /** The bolt changes them, and they are kept with the field itself. Only the immutable ones get names. */
        KEPT,
        /** The field is static and final, and the bolt may change them. Only its own object gets a name, and no task restores what all share. */
        SHARED
    }

    private record Step(Object object, long path) {}

    private final Object bolt;
    private final Map<Object, Long> names = new IdentityHashMap<>();
    private final Map<Long, Object> objects = new HashMap<>();
    private final Set<Object> changing = Collections.newSetFromMap(new IdentityHashMap<>());
    /** These two maps have the copies of the {@link LargeFixtures} that are gone. Any thread that reads an entry may add to them. */
    private final Map<Object, Long> namesOfCopies = Collections.synchronizedMap(new IdentityHashMap<>());
    private final Map<Long, Object> copies = new ConcurrentHashMap<>();
    private volatile String missed;

    Fixtures(Object bolt) {
        this.bolt = bolt;
    }

    /**
     * Names all that a field leads to, without going through the bolt. If a restore fills those objects, it also does not go through the stops, which
     * are the objects of the kept fields. Any other object gets its name even if it is the first value of a kept field.
     */
    public void add(String field, Object value, Change change, Collection<Object> stops) {
        Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        boolean restored = change == Change.RESTORED || change == Change.KEPT;
        seen.addAll(restored ? stops : Collections.singleton(bolt));
        if (change == Change.KEPT) {
            seen.remove(value);
        }
        Deque<Step> open = new ArrayDeque<>(List.of(new Step(value, ClassTable.hash(field))));
        while (!open.isEmpty() && seen.size() < MAX_OBJECTS) {
            Step step = open.remove();
            try {
                if (!Codec.isPlain(step.object) && seen.add(step.object)) {
                    name(step, change);
                    if (change != Change.SHARED) {
                        follow(step, open);
                    }
                }
            } catch (LinkageError | ConcurrentModificationException e) {
                continue; // What has no name stays on the heap if its identity matters.
            }
        }
    }

    private void name(Step step, Change change) {
        Layout layout = Layout.of(step.object.getClass());
        boolean mutable = !layout.immutable && layout.form != Layout.Form.MARKED;
        if (change == Change.KEPT && mutable) {
            return;
        }
        long name = step.path & ~PREFIX_MASK | PREFIX;
        if (objects.putIfAbsent(name, step.object) == null) {
            names.putIfAbsent(step.object, name);
        }
        if (change == Change.RESTORED && mutable) {
            changing.add(step.object);
        }
    }

    private static void follow(Step step, Deque<Step> open) {
        for (Field field : Layout.of(step.object.getClass()).fields) {
            open.add(new Step(Layout.get(field, step.object), GraphWriter.below(step.path, field.getName().hashCode())));
        }
        Map<Long, Integer> occurrences = new HashMap<>();
        for (Object element : elements(step.object)) {
            boolean isMapping = step.object instanceof Map<?, ?>;
            Object named = isMapping ? ((Map.Entry<?, ?>) element).getKey() : element;
            if (!isMapping && Codec.isPlain(element)) {
                continue;
            }
            long content = fingerprint(named, MAX_FINGERPRINT_DEPTH);
            long path = GraphWriter.below(GraphWriter.below(step.path, content), occurrences.merge(content, 1, Integer::sum));
            open.add(new Step(named, path));
            if (isMapping) {
                open.add(new Step(((Map.Entry<?, ?>) element).getValue(), GraphWriter.below(path, 0)));
            }
        }
    }

    /** Returns the elements of an array or of one of the JDK's holders, or the entries of a map. Other classes are seen through their fields. */
    static Collection<?> elements(Object object) {
        if (object instanceof Object[] array) {
            return Arrays.asList(array);
        } else if (!Layout.of(object.getClass()).hasJdkState()) {
            return List.of();
        } else if (object instanceof Map<?, ?> map) {
            return map.entrySet();
        } else if (object instanceof Optional<?> optional) {
            return optional.stream().toList();
        } else if (object instanceof AtomicReference<?> reference) {
            return Collections.singleton(reference.get());
        }
        return object instanceof Collection<?> collection ? collection : List.of();
    }

    /** Hashes an object's content in a way that is the same in every JVM. */
    private static long fingerprint(Object object, int depth) {
        if (object instanceof Enum<?> constant) {
            return ClassTable.hash(constant.name());
        } else if (Codec.isPlain(object) || object instanceof Pattern) {
            return ClassTable.hash(String.valueOf(object));
        }
        Layout layout = Layout.of(object.getClass());
        if (layout.form == Layout.Form.PRIMITIVES) {
            return Arrays.deepHashCode(new Object[] {object});
        }
        long hash = layout.type.isHidden() ? 0 : ClassTable.hash(layout.type.getName());
        if (depth == 0) {
            return hash;
        }
        for (Field field : layout.fields) {
            hash = GraphWriter.below(hash, fingerprint(Layout.get(field, object), depth - 1));
        }
        for (Object element : elements(object)) { // A sum does not depend on the order of a hash set.
            List<?> parts = element instanceof Map.Entry<?, ?> entry ? Arrays.asList(entry.getKey(), entry.getValue()) : Collections.singletonList(element);
            hash += parts.stream().mapToLong(part -> fingerprint(part, depth - 1)).reduce(0, GraphWriter::below);
        }
        return hash;
    }

    /** Reports whether an object has a name, so that decoding gives the object itself. */
    public boolean has(Object object) {
        return nameOf(object) != null;
    }

    /** Returns the class of a decoded object whose name no object of this worker has, or null. That object has become a copy. */
    public String missed() {
        return missed;
    }

    Long nameOf(Object object) {
        Long name = names.isEmpty() ? null : names.get(object);
        return name != null || copies.isEmpty() ? name : namesOfCopies.get(object);
    }

    Object named(long name) {
        Object object = objects.get(name);
        return object == null ? copies.get(name) : object;
    }

    /** Gives a decoded copy the name of an object that this worker does not have. */
    void adopt(long name, Object copy) {
        namesOfCopies.put(copy, name);
        copies.put(name, copy);
    }

    boolean changes(Object object) {
        return changing.contains(object);
    }

    void noteCopy(long name, Object copy) {
        if ((name & PREFIX_MASK) == PREFIX) {
            missed = copy.getClass().getTypeName();
        }
    }
}
