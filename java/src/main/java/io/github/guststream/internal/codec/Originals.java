// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;

/**
 * The objects that a bolt has right after {@code prepare}, each named by the path on which it was found.
 *
 * <p>The next worker's {@code prepare} creates objects on the same paths. A snapshot that still holds an original is restored into its
 * counterpart, so aliases and views of it stay valid. Other objects are created afresh, so a field that began with a shared default never
 * overwrites it. The bolt itself, lambdas and loggers are marks: only their names are stored.
 */
public final class Originals {
    private static final int MAX_ALIAS_DEPTH = 6;
    private static final Set<String> FILLING_METHODS = Set.of("put", "add", "addAll", "addLast", "offer", "clear");

    private final Object bolt;
    private final boolean internsStrings;
    private final Map<Object, Long> names = new IdentityHashMap<>();
    private final Map<Long, Object> objects = new HashMap<>();
    private final Map<Object, Object> replaced = new IdentityHashMap<>();
    private final Map<Object, Field> sentinels = new IdentityHashMap<>();
    private final Fixtures fixtures;
    private final LargeFixtures largeFixtures;
    private final WriteMethods writeMethods;
    private boolean storesStandIns;

    public Originals(Object bolt) {
        this(bolt, false);
    }

    /** Begins with the bolt and the marks that its own fields hold. The bolt may be null. Its string constants count too if it compares them with ==. */
    public Originals(Object bolt, boolean internsStrings) {
        this.bolt = bolt;
        this.internsStrings = internsStrings;
        fixtures = new Fixtures(bolt);
        largeFixtures = new LargeFixtures(this);
        writeMethods = new WriteMethods(bolt);
        if (bolt != null) {
            add(bolt, 0);
            findSentinels();
            for (Field field : Layout.of(bolt.getClass()).fields) {
                Object value = Layout.get(field, bolt);
                if (value != null && isMark(value)) {
                    add(value, ClassTable.hash(field.getName()));
                }
            }
        }
    }

    public Fixtures fixtures() {
        return fixtures;
    }

    public LargeFixtures largeFixtures() {
        return largeFixtures;
    }

    public WriteMethods writeMethods() {
        return writeMethods;
    }

    /** Lets views, lambdas and other objects be stored in forms that the workers of releases up to 0.5.0 cannot read. */
    public void allowStandIns() {
        storesStandIns = true;
    }

    boolean storesStandIns() {
        return storesStandIns;
    }

    private void findSentinels() {
        for (Class<?> c = bolt.getClass(); !Layout.isJdk(c); c = c.getSuperclass()) {
            for (Field field : c.getDeclaredFields()) {
                boolean constant = Modifier.isStatic(field.getModifiers()) && Modifier.isFinal(field.getModifiers());
                Object value = constant && field.trySetAccessible() ? Layout.get(field, null) : null;
                if (value != null && value.getClass() == Object.class) {
                    sentinels.put(value, field);
                }
            }
        }
    }

    /** Returns the bolt's constant that holds a plain Object, which has nothing but its identity, or null. */
    Field sentinel(Object object) {
        return object.getClass() == Object.class ? sentinels.get(object) : null;
    }

    /** Returns what the bolt gets for a decoded scalar. */
    Object scalar(Object decoded) {
        return internsStrings && decoded instanceof String text ? text.intern() : decoded;
    }

    boolean hasBolt() {
        return bolt != null;
    }

    boolean isMark(Object object) {
        try {
            return object == bolt || Layout.of(object.getClass()).form == Layout.Form.MARKED;
        } catch (LinkageError e) {
            return false; // Its class refers to an optional dependency that the JAR lacks.
        }
    }

    boolean isBolt(Object object) {
        return object == bolt;
    }

    void add(Object object, long name) {
        if (!names.containsKey(object) && objects.putIfAbsent(name, object) == null) {
            names.put(object, name);
        }
    }

    Long nameOf(Object object) {
        return names.get(object);
    }

    Object named(long name) {
        Object original = objects.get(name);
        return original == null ? fixtures.named(name) : original;
    }

    /** Gives an original the content of a decoded object. It returns the one of the two that the bolt has from now on. */
    Object restore(Object original, Object decoded) {
        if (original == null || original == decoded || decoded == null || original.getClass() != decoded.getClass()) {
            return decoded;
        }
        if (isUnchangedFixture(original, decoded) || copy(decoded, original)) {
            return original;
        }
        Long name = names.remove(original);
        if (name != null) {
            objects.remove(name);
            add(decoded, name);
        }
        replaced.put(original, decoded);
        return decoded;
    }

    /** The bolt may compare a constant by identity, so one that cannot be filled, such as a Date, must stay if it has its stored content already. */
    private boolean isUnchangedFixture(Object original, Object decoded) {
        if (!fixtures.has(original)) {
            return false;
        }
        try {
            Codec codec = new Codec(null, new Originals(bolt), mutable -> { });
            return Arrays.equals(codec.encode(original), codec.encode(decoded));
        } catch (CodecException e) {
            return false;
        }
    }

    @SuppressWarnings("unchecked")
    private static boolean copy(Object from, Object to) {
        Layout layout = Layout.of(to.getClass());
        if (layout.hasJdkState() && overridesFilling(layout.type)) {
            Arrays.stream(layout.fields).filter(f -> Modifier.isTransient(f.getModifiers()) && Layout.get(f, from) == null)
                    .forEach(f -> Layout.set(f, from, Layout.get(f, to)));
            return false;
        }
        try {
            if (to instanceof Map<?, ?> map) {
                // Two wrappers may share one map, so its content is taken before it is cleared.
                List<Object[]> entries = ((Map<?, ?>) from).entrySet().stream().map(e -> new Object[] {e.getKey(), e.getValue()}).toList();
                map.clear();
                entries.forEach(e -> ((Map<Object, Object>) map).put(e[0], e[1]));
            } else if (to instanceof Collection<?> collection) {
                List<Object> elements = new ArrayList<>((Collection<?>) from);
                if (to instanceof BlockingQueue<?> queue && elements.size() - queue.size() > queue.remainingCapacity()) {
                    return false;
                }
                collection.clear();
                ((Collection<Object>) collection).addAll(elements);
            } else {
                return copyValue(from, to);
            }
        } catch (UnsupportedOperationException e) {
            return false;
        }
        if (layout.hasJdkState()) { // A subclass of a JDK container may have fields of its own.
            Arrays.stream(layout.fields).filter(f -> !Modifier.isTransient(f.getModifiers())).forEach(f -> Layout.set(f, to, Layout.get(f, from)));
        }
        return true;
    }

    /** A subclass whose {@code put} sums or counts would do so again for what is restored. */
    private static boolean overridesFilling(Class<?> type) {
        return !Layout.isJdk(type)
                && (Arrays.stream(type.getDeclaredMethods()).anyMatch(m -> FILLING_METHODS.contains(m.getName())) || overridesFilling(type.getSuperclass()));
    }

    @SuppressWarnings("unchecked")
    private static boolean copyValue(Object from, Object to) {
        if (to.getClass().isArray() && Array.getLength(from) == Array.getLength(to)) {
            System.arraycopy(from, 0, to, 0, Array.getLength(to));
        } else if (to instanceof AtomicLong number) {
            number.set(((AtomicLong) from).get());
        } else if (to instanceof AtomicInteger number) {
            number.set(((AtomicInteger) from).get());
        } else if (to instanceof AtomicBoolean truth) {
            truth.set(((AtomicBoolean) from).get());
        } else if (to instanceof AtomicReference<?> reference) {
            ((AtomicReference<Object>) reference).set(((AtomicReference<?>) from).get());
        } else if (to instanceof LongAdder adder) {
            adder.add(((LongAdder) from).sum() - adder.sum());
        } else {
            return false;
        }
        return true;
    }

    /** Points the fields of the bolt and of its helpers at the successors of the originals that could not take their stored content. */
    void redirectAliases() {
        Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        List<Object> owners = bolt == null || replaced.isEmpty() ? List.of() : List.of(bolt);
        for (int depth = 0; depth < MAX_ALIAS_DEPTH; depth++) {
            List<Object> next = new ArrayList<>();
            for (Object owner : owners) {
                for (Field field : reachableFields(owner.getClass())) {
                    Object value = Layout.get(field, owner);
                    if (replaced.containsKey(value) && !owner.getClass().isRecord() && !owner.getClass().isHidden()) {
                        Layout.set(field, owner, replaced.get(value));
                    } else if (value != null && seen.add(value)) {
                        next.add(value);
                    }
                }
            }
            owners = next;
        }
        replaced.clear();
    }

    private static Field[] reachableFields(Class<?> type) {
        try {
            return Layout.of(type).fields;
        } catch (LinkageError e) {
            return new Field[0]; // A library's class may refer to optional dependencies that the JAR lacks.
        }
    }
}
