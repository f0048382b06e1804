// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

import java.io.IOException;
import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** Decodes one graph that a {@link GraphWriter} has written. */
final class GraphReader {
    /** Stands for the objects of the fields that are dropped. */
    private static final Object DROPPED = new Object();

    private final Codec codec;
    private final Input in;
    private final boolean restoring;
    private final List<Object> objects = new ArrayList<>();
    /** The numbers of the objects whose content has been read. */
    private final BitSet complete = new BitSet(0);
    private final List<SerialStreams.Reader> streams = new ArrayList<>();
    private final List<Runnable> assignments = new ArrayList<>();
    private final List<Runnable> insertions = new ArrayList<>();
    private Map<Integer, Object> existing = Map.of();
    private Set<String> dropped = Set.of();
    private Function<Enum<?>, Object> enums = constant -> constant;
    private int cycles;
    private int depth;
    private boolean inspecting;

    /** A reference to an object that does not exist until its content has been read. */
    private record Pending(int number) {}

    /** A reader that is restoring fills the bolt's {@link PreparedObjects}. Any other creates new objects. */
    GraphReader(Codec codec, Input in, boolean restoring) {
        this.codec = codec;
        this.in = in;
        this.restoring = restoring;
    }

    Object value() {
        return whole(this::read);
    }

    Object valueAround(Map<Integer, Object> parts) {
        existing = parts;
        return value();
    }

    /** Reads a value with other objects in place of its enums. */
    Object valueWith(Function<Enum<?>, Object> replacement) {
        enums = replacement;
        return value();
    }

    /** Returns the object that has been read under a number, or null if there is none or its field is dropped. */
    Object numbered(int number) {
        Object object = number >= 0 && number < objects.size() ? objects.get(number) : null;
        return object == DROPPED ? null : object;
    }

    /** Leaves some fields of a snapshot out. Their classes need not exist. */
    GraphReader without(Set<String> paths) {
        dropped = paths;
        return this;
    }

    /** Reads a snapshot that the bolt does not have, so that a comparator which consults the bolt may fail. */
    Map<String, Object> inspect() {
        inspecting = true;
        return fields();
    }

    Map<String, Object> fields() {
        return fields((path, value) -> { });
    }

    /** The fields are assigned before the sorted containers get their final order. */
    Map<String, Object> fields(BiConsumer<String, Object> assign) {
        return whole(() -> {
            if (in.next() != Tag.CONTAINER || in.next() != ContainerType.HASH_MAP.ordinal()) {
                throw CodecException.damaged("it is not a snapshot");
            }
            Map<String, Object> values = new LinkedHashMap<>();
            objects.add(values);
            for (int left = in.count(); left > 0; left--) {
                String path = in.string();
                try {
                    if (dropped.contains(path)) {
                        skip();
                    } else {
                        values.put(path, read());
                    }
                } catch (RuntimeException | LinkageError e) {
                    throw unreadable(e).in(path);
                }
            }
            assignments.add(() -> values.forEach(assign));
            return values;
        });
    }

    private <T> T whole(Supplier<T> root) {
        try {
            if (in.peek() == Tag.STREAMS) {
                in.next();
                for (int left = in.count(); left > 0; left--) {
                    streams.add(new SerialStreams.Reader(in.raw(in.count()), codec, this::nested));
                }
            }
            T value = root.get();
            in.expectEnd();
            assignments.forEach(Runnable::run);
            insertions.forEach(Runnable::run);
            return value;
        } catch (IOException | RuntimeException | LinkageError e) {
            throw unreadable(e);
        }
    }

    private static CodecException unreadable(Throwable cause) {
        return cause instanceof CodecException known ? known
                : new CodecException(CodecException.Problem.UNREADABLE, "its value cannot be read back (" + cause + ")", cause);
    }

    private Object read() {
        Object value = readOrPending();
        if (value instanceof Pending) {
            throw CodecException.damaged("an object is needed to create itself");
        }
        return value;
    }

    /** Reads an object that was taken out of a serialization stream. */
    private Object nested() {
        Object value = read();
        if (restoring) {
            codec.prepared.duplicates.noteNested(value);
        }
        return value;
    }

    private Object readOrPending() {
        if (in.atScalar()) {
            return codec.prepared.comparedValues.canonical(in.scalar());
        }
        int tag = in.next();
        return switch (tag) {
            case Tag.ENUM -> enums.apply((Enum<?>) enumConstant(Instances.load(in.string()), in.string()));
            case Tag.CONSTANT -> constant(Instances.load(in.string()), in.string());
            case Tag.MARK -> mark(in.fixed(Long.BYTES));
            case Tag.REFERENCE -> reference(Math.toIntExact(in.unsigned()));
            case Tag.ORIGINAL -> original(in.fixed(Long.BYTES));
            default -> object(tag, null);
        };
    }

    /** One of the {@link NamedObjects} takes the place of its decoded copy, unless it changes and so is restored like the other originals. */
    private Object original(long name) {
        if (in.atScalar()) {
            return codec.prepared.comparedValues.named(name, in.scalar());
        }
        NamedObjects namedObjects = codec.prepared.namedObjects;
        if (in.peek() == Tag.MARK) { // The first name is the identity of a lambda from prepare. One that was edited is found by the second.
            in.next();
            long place = in.fixed(Long.BYTES);
            return Objects.requireNonNullElseGet(namedObjects.lambda(name, codec.prepared.named(place)), () -> mark(place));
        }
        Object namedObject = namedObjects.named(name);
        if (namedObject == null || namedObjects.changes(namedObject)) {
            Object value = object(in.next(), restoring ? codec.prepared.named(name) : null);
            if (namedObject == null) {
                namedObjects.noteCopy(name, value);
            }
            return value;
        }
        int number = objects.size();
        int tag = in.next();
        Object copy = object(tag, null);
        if (copy.getClass() != namedObject.getClass()) {
            namedObjects.noteCopy(name, copy);
            return copy;
        }
        settle(number, tag, copy, namedObject);
        return namedObject;
    }

    /** Lets the later references to a decoded object, including those inside its serialization stream, mean the object that takes its place. */
    private void settle(int number, int tag, Object decoded, Object value) {
        objects.set(number, value);
        if (tag == Tag.SERIALIZED && value != decoded) {
            streams.get(depth).supersede(decoded, value);
        }
    }

    /** Passes over a value. What only Java's serialization can take apart is read in full. */
    private void skip() {
        if (in.atScalar()) {
            in.scalar();
            return;
        }
        int tag = in.next();
        switch (tag) {
            case Tag.SKIPPED -> { }
            case Tag.ENUM, Tag.CONSTANT -> {
                in.string();
                in.string();
            }
            case Tag.MARK -> in.fixed(Long.BYTES);
            case Tag.REFERENCE -> in.unsigned();
            case Tag.ORIGINAL -> {
                in.fixed(Long.BYTES);
                skip();
            }
            case Tag.VALUE, Tag.ARRAY, Tag.CONTAINER, Tag.OBJECT -> {
                objects.add(DROPPED);
                for (long left = countParts(tag); left > 0; left--) {
                    skip();
                }
            }
            default -> object(tag, null);
        }
    }

    /** Reads the header of an object that is skipped, and returns how many values follow. */
    private long countParts(int tag) {
        if (tag == Tag.OBJECT) {
            return codec.classTable.countFields(in.fixed(Long.BYTES));
        } else if (tag == Tag.ARRAY) {
            in.string();
            return in.count();
        } else if (tag == Tag.VALUE) {
            in.next();
            return 1;
        }
        ContainerType type = ContainerType.ALL.get(in.next());
        if (type.hasOrder()) {
            skip();
        }
        return in.count() * (Map.class.isAssignableFrom(type.type) ? 2L : 1L);
    }

    private static Object enumConstant(Class<?> type, String name) {
        return Arrays.stream(type.getEnumConstants()).filter(c -> ((Enum<?>) c).name().equals(name)).findAny().orElseThrow(() -> gone(type, name));
    }

    private static Object constant(Class<?> type, String name) {
        Field field = Arrays.stream(type.getDeclaredFields()).filter(f -> f.getName().equals(name)).findAny().orElseThrow(() -> gone(type, name));
        field.setAccessible(true);
        return Instances.get(field, null);
    }

    private static CodecException gone(Class<?> type, String name) {
        return new CodecException(CodecException.Problem.CHANGED_CLASS, "the class " + type.getName() + " has changed: its constant " + name + " is gone");
    }

    private Object mark(long name) {
        PreparedObjects prepared = codec.prepared;
        Object found = prepared.named(name);
        if (found == null) {
            found = prepared.largeObjects.copyOf(name);
        } else if (!prepared.isMark(found)) {
            found = prepared.namedObjects.named(name);
        }
        if (found == null) {
            throw new CodecException(CodecException.Problem.CHANGED_CLASS,
                    "it refers to a lambda, logger, formatter or other object that the bolt no longer creates");
        }
        return found;
    }

    private Object reference(int number) {
        if (objects.get(number) == DROPPED) {
            throw new CodecException(CodecException.Problem.CHANGED_CLASS, "it shares an object with a field that is dropped");
        }
        if (!complete.get(number)) {
            cycles++;
        }
        return Objects.requireNonNullElseGet(objects.get(number), () -> new Pending(number));
    }

    private Object object(int tag, Object original) {
        int number = objects.size();
        objects.add(null);
        Object decoded = switch (tag) {
            case Tag.PRIMITIVES -> in.primitives();
            case Tag.VALUE -> ValueType.ALL.get(in.next()).rebuild(read());
            case Tag.ARRAY -> array(number, original);
            case Tag.CONTAINER -> container(number, original);
            case Tag.OBJECT -> byFields(number, original);
            case Tag.SERIALIZED -> serialized();
            default -> throw CodecException.damaged("unknown tag " + tag);
        };
        Object value = existing.isEmpty() ? codec.prepared.duplicates.restore(original, decoded) : existing.getOrDefault(number, decoded);
        settle(number, tag, decoded, value);
        complete.set(number);
        return value;
    }

    private static boolean isA(Object original, Class<?> type) {
        return original != null && original.getClass() == type;
    }

    private Object array(int number, Object original) {
        Class<?> type = Instances.load(in.string());
        int length = in.count();
        Object[] array = (Object[]) (isA(original, type) && Array.getLength(original) == length ? original : Array.newInstance(type.componentType(), length));
        objects.set(number, array);
        Arrays.setAll(array, i -> read());
        return array;
    }

    private Object container(int number, Object original) {
        ContainerType type = ContainerType.ALL.get(in.next());
        int before = cycles;
        Object order = type.hasOrder() ? read() : null;
        boolean incomplete = cycles != before || order instanceof Comparator<?> && depth == 0;
        Object container = isA(original, type.type) ? original : type.create(order);
        objects.set(number, container);
        int cyclesAtStart = cycles;
        List<Object> content = new ArrayList<>();
        for (int left = in.count(); left > 0; left--) {
            before = cycles;
            content.add(read());
            incomplete |= cycles != before;
            if (container instanceof Map<?, ?>) {
                content.add(read());
            }
        }
        // Keys that are part of a cycle may still lack the fields that order or hash them, and a comparator may consult a field that comes later.
        if (incomplete && type.inspectsElements()) {
            if (!(inspecting && order instanceof Comparator<?>)) {
                insertions.add(() -> ContainerFiller.fill(container, content));
            }
            fillProvisionally(container, content);
        } else {
            ContainerFiller.fill(container, content);
        }
        boolean replaceable = cycles == cyclesAtStart && container != original && codec.prepared.hasBolt();
        return replaceable ? HashOrder.restore(type, container, content) : container;
    }

    // A record's constructor or the hash code of an enclosing key may look at the container before the graph is complete.
    private static void fillProvisionally(Object container, List<Object> content) {
        try {
            ContainerFiller.fill(container, content);
        } catch (RuntimeException expected) {
            // The second attempt reports a failure that lasts.
        }
    }

    private Object byFields(int number, Object original) {
        ClassTable.Stored stored = codec.classTable.resolve(in.fixed(Long.BYTES));
        Layout layout = stored.layout();
        boolean isRecord = Record.class.isAssignableFrom(layout.type);
        if (isRecord && !codec.createsFirst(layout.type)) {
            return codec.resolve(construct(layout, stored.fields(), field -> read()));
        }
        Object object = !isRecord && isA(original, layout.type) ? original : layout.allocate();
        objects.set(number, object);
        int before = cycles;
        for (Field field : stored.fields()) {
            if (in.peek() == Tag.SKIPPED) {
                in.next();
                continue;
            }
            Object value = readOrPending();
            if (value instanceof Pending pending) {
                assignments.add(() -> layout.assign(field, object, objects.get(pending.number)));
            } else {
                layout.assign(field, object, value);
            }
        }
        layout.forgetHash(object); // Earlier releases have stored it.
        // The constructor of a record that has changed may complete it, unless other objects may refer to it already.
        boolean needsConstructor = isRecord && cycles == before && !Arrays.equals(stored.fields(), layout.fields);
        return needsConstructor ? construct(layout, stored.fields(), field -> Instances.get(field, object)) : object;
    }

    /** Runs a record's constructor with the values of its stored fields, which are fetched in their order. */
    private static Object construct(Layout layout, Field[] stored, Function<Field, Object> values) {
        Constructor<?> constructor = layout.canonicalConstructor();
        // An added component gets the default of its type.
        Object[] arguments = Arrays.stream(constructor.getParameterTypes()).map(type -> Array.get(Array.newInstance(type, 1), 0)).toArray();
        for (Field field : stored) {
            arguments[layout.components.indexOf(field.getName())] = values.apply(field);
        }
        try {
            return constructor.newInstance(arguments);
        } catch (ReflectiveOperationException e) {
            throw unreadable(Objects.requireNonNullElse(e.getCause(), e));
        }
    }

    private Object serialized() {
        try {
            return streams.get(depth++).readObject();
        } catch (IOException | ClassNotFoundException e) {
            throw unreadable(e);
        } finally {
            depth--;
        }
    }
}
