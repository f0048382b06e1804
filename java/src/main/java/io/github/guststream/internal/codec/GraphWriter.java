// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ObjIntConsumer;

/** Encodes one graph of objects. Each object is written once, and later occurrences refer to it by its number. */
final class GraphWriter {
    /** What a writer does with {@link Originals}. */
    enum Mode { VALUE, SNAPSHOT, SURVEY }

    /** Ends an attempt that has found a transient field to leave out. */
    static final class Retry extends RuntimeException {}

    private static final int[] NO_NUMBERS = {};

    private final Codec codec;
    private final Output out;
    private final Mode mode;
    private final Numbering numbers;
    private final List<SerialStreams.Writer> streams = new ArrayList<>();
    private final List<Layout> unverified = new ArrayList<>();
    /** The ascending numbers of the objects that are being written, and that a reader can create only from their whole content. */
    private int[] unfinished = NO_NUMBERS;
    private int unfinishedCount;
    private int depth;
    private long nestedPath;

    GraphWriter(Codec codec, Output out, Mode mode, Numbering numbers) {
        this.codec = codec;
        this.out = out;
        this.mode = mode;
        this.numbers = numbers;
        numbers.restart();
    }

    void mutableObjects(ObjIntConsumer<Object> each) {
        numbers.forEach((object, number) -> {
            if (!Layout.of(object.getClass()).immutable) {
                each.accept(object, number);
            }
        });
    }

    /** Returns the classes that were written and have never been read back. */
    List<Layout> unverified() {
        return unverified;
    }

    /** Leaves the whole value in the output. */
    void finish() {
        if (streams.isEmpty()) {
            return;
        }
        byte[] main = out.take();
        out.put(Tag.STREAMS).unsigned(streams.size());
        for (SerialStreams.Writer stream : streams) {
            byte[] bytes = stream.toBytes();
            out.unsigned(bytes.length).raw(bytes);
        }
        out.raw(main);
    }

    /** Writes a bolt's fields as a map from their paths. */
    void fields(Map<String, Object> values) {
        numbers.skip();
        out.put(Tag.CONTAINER).put(ContainerType.HASH_MAP.ordinal()).unsigned(values.size());
        values.forEach((path, value) -> {
            try {
                int start = out.size();
                out.string(path);
                root(value, ClassTable.hash(path));
                out.checkSize();
                codec.fieldBytes().put(path, out.size() - start);
            } catch (CodecException e) {
                throw e.in(path);
            }
        });
    }

    void root(Object value, long path) {
        try {
            write(value, path);
        } catch (ConcurrentModificationException e) {
            throw new CodecException(CodecException.Problem.CONCURRENT_CHANGE, "another thread changes it", e);
        } catch (CodecException | Retry e) {
            throw e;
        } catch (RuntimeException | LinkageError e) {
            throw new CodecException(CodecException.Problem.UNSUPPORTED, "it cannot be encoded (" + e + ")", e);
        }
    }

    private static long below(long path, long step) {
        return Long.rotateLeft(path * 0x9E3779B97F4A7C15L, 29) + step + 1;
    }

    private void write(Object value, long path) {
        if (!out.scalar(value)) {
            object(value, path, false);
        }
    }

    /** Writes anything but a scalar. Only a field is assignable, that is, can get its value after the rest has been read. */
    private void object(Object value, long path, boolean assignable) {
        Object stored = codec.replace(value);
        Layout layout = codec.layoutOf(stored.getClass());
        if (byName(value, layout, path)) {
            return;
        }
        if (layout.form == Layout.Form.REFUSED && mode != Mode.SURVEY && codec.originals().hasBolt()) {
            stored = Refusals.copyOfView(value);
            codec.footprint().lose("a view of a collection, which is stored as a copy");
            layout = Layout.of(stored.getClass());
        }
        int number = numbers.count();
        // Equal keys must have equal bytes whether or not their parts are shared.
        if ((layout.value != null || stored != value) && layout.immutable) {
            numbers.skip();
        } else if (reference(numbers.add(value), layout, assignable)) {
            return;
        }
        if (!layout.immutable) {
            codec.visit(value);
        }
        if (mode == Mode.VALUE) {
            codec.footprint().object(value, layout);
        }
        if (mode != Mode.VALUE && (!layout.immutable || layout.type == Object.class)) {
            original(value, path);
        }
        boolean createdLast = layout.form == Layout.Form.VALUE || layout.form == Layout.Form.SERIALIZED || stored instanceof Record;
        if (createdLast) {
            unfinished = unfinishedCount < unfinished.length ? unfinished : Arrays.copyOf(unfinished, 2 * unfinishedCount + 2);
            unfinished[unfinishedCount++] = number;
        }
        content(stored, layout, path);
        if (createdLast) {
            unfinishedCount--;
        }
    }

    /** Refers to an object that has been written, and reports whether this is one. */
    private boolean reference(int known, Layout layout, boolean assignable) {
        if (known == Numbering.NEW) {
            return false;
        }
        if (!assignable && Arrays.binarySearch(unfinished, 0, unfinishedCount, known) >= 0) {
            throw new CodecException(CodecException.Problem.UNSUPPORTED, "it holds a cycle through " + layout.type.getName() + " that cannot be read back");
        }
        out.put(Tag.REFERENCE).unsigned(known);
        return true;
    }

    private void original(Object value, long path) {
        if (mode == Mode.SURVEY) {
            codec.originals().add(value, path);
        }
        Long name = numbers.nameOfLast(codec.originals());
        if (name != null) {
            out.put(Tag.ORIGINAL).fixed(name, Long.BYTES);
        }
    }

    /** Writes an enum, a constant or a mark, and reports whether the value was one. */
    private boolean byName(Object value, Layout layout, long path) {
        if (value instanceof Enum<?> constant) {
            out.put(Tag.ENUM).string(constant.getDeclaringClass().getName()).string(constant.name());
            return true;
        }
        Field sentinel = codec.originals().sentinel(value);
        for (Field constant : sentinel == null ? layout.constants : List.of(sentinel)) {
            if (Layout.get(constant, null) == value) {
                out.put(Tag.CONSTANT).string(constant.getDeclaringClass().getName()).string(constant.getName());
                return true;
            }
        }
        return (layout.form == Layout.Form.MARKED || codec.originals().isBolt(value)) && mark(value, path);
    }

    private boolean mark(Object value, long path) {
        if (mode == Mode.SURVEY) {
            codec.originals().add(value, path);
        }
        Long name = codec.originals().nameOf(value);
        if (name != null) {
            out.put(Tag.MARK).fixed(name, Long.BYTES);
        }
        return name != null;
    }

    private void content(Object value, Layout layout, long path) {
        switch (layout.form) {
            case PRIMITIVES -> out.primitives(value);
            case VALUE -> {
                out.put(Tag.VALUE).put(layout.value.ordinal());
                write(layout.value.simplify(value), below(path, 0));
            }
            case ARRAY -> {
                out.put(Tag.ARRAY).string(layout.type.getName());
                elements((Object[]) value, path);
            }
            case CONTAINER -> container(value, layout.container, path);
            case FIELDS -> {
                out.put(Tag.OBJECT).fixed(idOf(layout), Long.BYTES);
                for (Field field : layout.fields) {
                    field(field, Layout.get(field, value), below(path, field.getName().hashCode()), !(value instanceof Record));
                }
            }
            case SERIALIZED -> serialized(value, layout, path);
            default -> throw Refusals.refuse(layout.type);
        }
    }

    long idOf(Layout layout) {
        needsReadBack(layout);
        if (layout.form == Layout.Form.SERIALIZED) {
            codec.footprint().lose("a " + layout.type.getName() + ", whose serial form may omit some of its state");
        }
        return codec.classTable().idOf(layout);
    }

    private void needsReadBack(Layout layout) {
        if (!codec.isVerified(layout) && !unverified.contains(layout)) {
            unverified.add(layout);
        }
    }

    private void field(Field field, Object value, long path, boolean assignable) {
        if (out.scalar(value)) {
            return;
        }
        boolean optional = Modifier.isTransient(field.getModifiers());
        if (optional && codec.skipped().contains(field)) {
            out.put(Tag.SKIPPED);
            codec.footprint().lose("the transient field " + field.getName() + ", which cannot be stored");
            return;
        }
        try {
            object(value, path, assignable);
        } catch (CodecException e) {
            if (!optional || e.problem() != CodecException.Problem.UNSUPPORTED) {
                throw e;
            }
            codec.skipped().add(field);
            throw new Retry();
        }
    }

    private void elements(Object[] elements, long path) {
        out.unsigned(elements.length);
        codec.footprint().elements(elements.length);
        for (int i = 0; i < elements.length; i++) {
            write(elements[i], below(path, i));
        }
    }

    private void container(Object value, ContainerType type, long path) {
        out.put(Tag.CONTAINER).put(type.ordinal());
        if (type.hasOrder()) {
            write(codec.orders().of(type, value), below(path, -2));
        }
        if (value instanceof Collection<?> collection) {
            elements(type == ContainerType.CONCURRENT_LINKED_QUEUE ? new ArrayList<>(collection) : collection, path);
            return;
        }
        Set<? extends Map.Entry<?, ?>> live = ((Map<?, ?>) value).entrySet();
        Collection<? extends Map.Entry<?, ?>> entries = type == ContainerType.CONCURRENT_HASH_MAP ? new ArrayList<>(live) : live;
        int left = entries.size();
        out.unsigned(left);
        codec.footprint().elements(2L * left);
        for (Map.Entry<?, ?> entry : entries) {
            Object key = entry.getKey();
            long entryPath = mode != Mode.SURVEY ? 0 : below(path, Codec.isPlain(key) ? ClassTable.hash(String.valueOf(key)) : left);
            write(key, below(entryPath, 0));
            write(entry.getValue(), below(entryPath, 1));
            left--;
        }
        if (left != 0) {
            throw new ConcurrentModificationException();
        }
    }

    // Unlike Collection.toArray, an iterator notices a change by another thread.
    private void elements(Collection<?> collection, long path) {
        int size = collection.size();
        out.unsigned(size);
        codec.footprint().elements(size);
        int written = 0;
        for (Object element : collection) {
            write(element, below(path, written++));
        }
        if (written != size) {
            throw new ConcurrentModificationException();
        }
    }

    private void serialized(Object value, Layout layout, long path) {
        needsReadBack(layout);
        out.put(Tag.SERIALIZED);
        long outerPath = nestedPath;
        nestedPath = path;
        try {
            if (depth == streams.size()) {
                streams.add(new SerialStreams.Writer(new ByteArrayOutputStream(), this));
            }
            streams.get(depth++).writeRoot(value);
        } catch (IOException e) {
            throw new CodecException(CodecException.Problem.UNSUPPORTED, "Java cannot serialize its " + layout.type.getName() + " (" + e + ")", e);
        }
        depth--;
        nestedPath = outerPath;
    }

    /**
     * Writes an object that a serialized one holds, unless it is better left in the stream, and reports whether it did. The private parts of a
     * serial form stay there, because they often refer to each other.
     */
    boolean takeBack(Object value) {
        Class<?> type = value.getClass();
        if (Layout.isScalar(type) || value instanceof Enum<?> || value instanceof IOException) {
            return false; // A stream that fails writes its exception.
        }
        Layout layout = Layout.of(type);
        boolean part = type.isArray() || layout.form == Layout.Form.SERIALIZED && !(Layout.isJdk(type) && Modifier.isPublic(type.getModifiers()));
        if (part && !numbers.has(value) && !codec.originals().isBolt(value)) {
            return false;
        }
        nestedPath = below(nestedPath, -3);
        object(value, nestedPath, false);
        return true;
    }
}
