// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.ConcurrentModificationException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.ObjIntConsumer;

/** Encodes one graph of objects. Each object is written once, and later occurrences refer to it by its number. */
final class GraphWriter {
    /** What a writer does with {@link PreparedObjects}. */
    enum Mode { VALUE, SNAPSHOT, SURVEY }

    /** Ends an attempt after the codec has noted what the next one must do differently. */
    static final class Retry extends RuntimeException {}

    private static final int[] NO_NUMBERS = {};

    /** The classes that were written and have never been read back. */
    final List<Layout> unverified = new ArrayList<>();
    final List<Layout> unverifiedReferences = new ArrayList<>(0);
    final Mode mode;
    final Numbering numbers;
    private final Codec codec;
    private final Output out;
    private final ComparedValues compared;
    /** The ascending numbers of the objects that are being written, and that a reader can create only from their whole content. */
    private int[] unfinished = NO_NUMBERS;
    private int unfinishedCount;
    /** It is null until the graph has an object that Java serializes. */
    private SerialWriter serial;
    /** It is null until the graph has a view or a lambda. */
    private ViewAndLambdaRecords records;
    private final List<Object> openLists = new ArrayList<>();
    /** Whether the content of one of the {@link NamedObjects} is being written. It is decoded only if that object is gone, so it is no part of the value. */
    private boolean inNamedObject;
    /** The one of the {@link LargeNamedObjects} whose content this graph is, or null. */
    private Object namedRoot;
    /** The path of the snapshot's field that is being written. */
    private String fieldPath = "";

    GraphWriter(Codec codec, Output out, Mode mode, Numbering numbers) {
        this.codec = codec;
        this.out = out;
        this.mode = mode;
        this.numbers = numbers;
        compared = codec.prepared.comparedValues;
        numbers.restart();
    }

    void mutableObjects(ObjIntConsumer<Object> each) {
        numbers.forEach((object, number) -> {
            if (Layout.of(object.getClass()).hasIdentity) {
                each.accept(object, number);
            }
        });
    }

    /** Leaves the whole value in the output. */
    void finish() {
        if (serial != null) {
            serial.prependStreams(out);
        }
    }

    /** Writes a bolt's fields as a map from their paths. */
    void fields(Map<String, Object> values) {
        numbers.skip();
        out.put(Tag.CONTAINER).put(ContainerType.HASH_MAP.ordinal()).unsigned(values.size());
        values.forEach((path, value) -> {
            try {
                int start = out.size();
                out.string(path);
                fieldPath = path;
                root(value, ClassTable.hash(path));
                Output.checkLimit(out.size());
                codec.fieldBytes.put(path, out.size() - start);
            } catch (CodecException e) {
                throw e.in(path);
            }
        });
    }

    void namedObject(Object namedObject) {
        namedRoot = namedObject;
        root(namedObject, 0);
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

    static long below(long path, long step) {
        return Long.rotateLeft(path * 0x9E3779B97F4A7C15L, 29) + step + 1;
    }

    void write(Object value, long path) {
        if (!compared.writeScalar(value, out)) {
            object(value, path, false);
        }
    }

    /** Writes anything but a scalar. Only a field is assignable, that is, can get its value after the rest has been read. */
    private void object(Object given, long path, boolean assignable) {
        Object value = records == null ? given : records.representative(given);
        if (serial != null && serial.hasLeftInStream(value) && !codec.takesBack(value)) {
            codec.takenBack.add(value.getClass());
            throw new Retry();
        }
        Object stored = codec.replace(value);
        Layout layout = codec.layoutOf(stored.getClass());
        if (byName(value, layout, path)) {
            return;
        }
        StoredPath storedPath = layout.form == Layout.Form.REFUSED && codec.prepared.storesRecords ? StoredPath.of(value) : null;
        if (storedPath != null) {
            // The text of a path may omit bytes that are not valid in the encoding of file names.
            unlistIf(true, PlainData.describe(Path.class.getName()));
            stored = storedPath;
            layout = Layout.of(StoredPath.class);
        } else if (mode != Mode.SURVEY && needsRecord(value, layout)) {
            stored = recordOrCopy(value, layout);
            layout = Layout.of(stored.getClass());
        }
        int number = numbers.count();
        // Equal keys must have equal bytes whether or not their parts are shared.
        boolean rebuilt = layout.value != null || stored != value;
        if (rebuilt && layout.immutable && !compared.includes(value)) {
            numbers.skip();
        } else if (reference(numbers.add(value), layout, assignable)) {
            return;
        }
        boolean outer = inNamedObject;
        announce(value, stored, layout, path);
        boolean createdLast = layout.form == Layout.Form.VALUE || layout.form == Layout.Form.SERIALIZED || needsConstructor(stored);
        if (createdLast) {
            unfinished = unfinishedCount < unfinished.length ? unfinished : Arrays.copyOf(unfinished, 2 * unfinishedCount + 2);
            unfinished[unfinishedCount++] = number;
        }
        content(stored, layout, path);
        if (createdLast) {
            unfinishedCount--;
        }
        inNamedObject = outer;
    }

    /** The workers of releases up to 0.5.0 create every record with its constructor, so a cycle through one would be unreadable for them. */
    private boolean needsConstructor(Object stored) {
        if (!(stored instanceof Record)) {
            return false;
        }
        return !codec.prepared.storesRecords || !codec.createsFirst(stored.getClass());
    }

    private boolean needsRecord(Object value, Layout layout) {
        if (!codec.prepared.hasBolt()) {
            boolean isLambda = layout.type.isHidden() ? layout.form == Layout.Form.MARKED : StoredLambda.isRebuilt(value);
            return isLambda && codec.prepared.storesLambdaCode;
        } else if (layout.container == ContainerType.TREE_SET) {
            return StoredView.isRange((TreeSet<?>) value);
        }
        return layout.form == Layout.Form.REFUSED || layout.form == Layout.Form.MARKED || StoredLambda.isRebuilt(value);
    }

    /** Returns what is stored for a view or a lambda. Without a record, a view is stored as a copy. */
    private Object recordOrCopy(Object value, Layout layout) {
        Record stored = null;
        boolean mayUseRecords = codec.prepared.storesRecords && JdkInternals.areOpen();
        if (StoredLambda.isRebuilt(value) || mayUseRecords || !codec.prepared.hasBolt()) {
            records = records == null ? new ViewAndLambdaRecords(codec, numbers) : records;
            stored = records.of(value, openLists);
        }
        if (stored instanceof StoredLambda lambda) {
            unlistIf(lambda.captured().length > 0, "a lambda that has captured a value");
            return codec.prepared.storesLambdaCode ? listed(lambda.withCode()) : lambda;
        } else if (stored != null) {
            unlistIf(true, "a view of a collection");
            return stored;
        }
        codec.footprint.lose("a view of a collection, which is stored as a copy");
        return layout.form == Layout.Form.REFUSED ? WorkerResources.copyOfView(value) : value;
    }

    /** Enters a lambda into the table of classes, and returns it. */
    StoredLambda listed(StoredLambda lambda) {
        codec.classTable.add(lambda, fieldPath);
        return lambda;
    }

    void unlistIf(boolean condition, String what) {
        if (condition && !inNamedObject) {
            codec.footprint.unlist(what);
        }
    }

    /** Shows an object to the codec's listeners, and writes its name if it has one. */
    private void announce(Object value, Object stored, Layout layout, long path) {
        boolean mayBeOriginal = !layout.immutable || layout.type == Object.class;
        boolean standsIn = stored instanceof StoredView || stored instanceof StoredLambda;
        boolean isOriginal = mode != Mode.VALUE && mayBeOriginal && !standsIn && original(value, path);
        Long name = isOriginal || mode == Mode.SURVEY ? null : codec.prepared.namedObjects.nameOf(value);
        if (name != null && !standsIn) {
            out.put(Tag.ORIGINAL).fixed(name, Long.BYTES);
            inNamedObject |= !codec.prepared.namedObjects.changes(value);
        }
        if (inNamedObject || stored instanceof StoredLambda) {
            return;
        }
        boolean mayBeLinked = mode == Mode.SNAPSHOT && stored == value && layout.form == Layout.Form.FIELDS;
        if (!layout.immutable || mayBeLinked) {
            codec.visitor.accept(value);
        }
        if (mode == Mode.VALUE) {
            codec.footprint.object(value, layout);
            unlistIf(stored instanceof Record && codec.prepared.hasBolt() && !JdkInternals.areOpen(), "a record, whose constructor a copy would run");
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
        if (!codec.verifiedReferences.contains(layout) && !unverifiedReferences.contains(layout)) {
            unverifiedReferences.add(layout);
        }
        out.put(Tag.REFERENCE).unsigned(known);
        return true;
    }

    private boolean original(Object value, long path) {
        if (mode == Mode.SURVEY) {
            codec.prepared.add(value, path);
        }
        return writeName(Tag.ORIGINAL, numbers.nameOfLast(codec.prepared));
    }

    /** Writes an enum, a constant, a mark or one of the {@link LargeNamedObjects}, and reports whether the value was one. */
    private boolean byName(Object value, Layout layout, long path) {
        if (value instanceof Enum<?> constant) {
            out.enumConstant(constant);
            return true;
        }
        Field sentinel = codec.prepared.sentinel(value);
        for (Field constant : sentinel == null ? layout.constants : List.of(sentinel)) {
            if (Instances.get(constant, null) == value) {
                out.put(Tag.CONSTANT).string(constant.getDeclaringClass().getName()).string(constant.getName());
                return true;
            }
        }
        if (layout.form == Layout.Form.MARKED || value == codec.prepared.bolt) {
            return mark(value, path);
        }
        return mode == Mode.VALUE && value != namedRoot && writeName(Tag.MARK, codec.prepared.largeObjects.refer(value));
    }

    private boolean mark(Object value, long path) {
        if (mode == Mode.SURVEY) {
            codec.prepared.add(value, path);
        }
        if (codec.prepared.storesLambdaCode) {
            writeName(Tag.ORIGINAL, codec.prepared.namedObjects.identityOfLambda(value));
        }
        Long original = codec.prepared.nameOf(value);
        return writeName(Tag.MARK, original == null ? codec.prepared.namedObjects.nameOf(value) : original);
    }

    /** Writes a name unless it is null, and reports whether it did. */
    private boolean writeName(int tag, Long name) {
        if (name != null) {
            out.put(tag).fixed(name, Long.BYTES);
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
                elements(Arrays.asList((Object[]) value), path);
            }
            case CONTAINER -> container(value, layout.container, path);
            case FIELDS -> byFields(value, layout, path);
            case SERIALIZED -> serialized(value, layout, path);
            default -> throw WorkerResources.refuse(layout.type);
        }
    }

    private void byFields(Object value, Layout layout, long path) {
        if (value instanceof Map<?, ?> || value instanceof Set<?>) {
            codec.hashedKeys.checkCollection(value, codec);
        }
        out.put(Tag.OBJECT).fixed(idOf(layout), Long.BYTES);
        Map<Field, Object> caches = layout.hashCaches;
        for (Field field : layout.fields) {
            Object content = !caches.isEmpty() && caches.containsKey(field) ? caches.get(field) : Instances.get(field, value);
            field(field, content, below(path, field.getName().hashCode()), !needsConstructor(value));
        }
    }

    long idOf(Layout layout) {
        needsReadBack(layout);
        if (layout.form == Layout.Form.SERIALIZED && !inNamedObject) {
            codec.footprint.lose("an instance of " + layout.type.getName() + ", whose serial form may omit some of its state");
        }
        return codec.classTable.idOf(layout);
    }

    private void needsReadBack(Layout layout) {
        if (!codec.verified.contains(layout) && !unverified.contains(layout)) {
            unverified.add(layout);
        }
    }

    private void field(Field field, Object value, long path, boolean assignable) {
        if (compared.writeScalar(value, out)) {
            return;
        }
        boolean optional = Modifier.isTransient(field.getModifiers());
        if (optional && codec.skipped.contains(field)) {
            out.put(Tag.SKIPPED);
            codec.footprint.lose("the transient field " + field.getName() + ", which cannot be stored");
            return;
        }
        try {
            object(value, path, assignable);
        } catch (CodecException e) {
            if (!optional || e.problem() != CodecException.Problem.UNSUPPORTED) {
                throw e;
            }
            codec.skipped.add(field);
            throw new Retry();
        }
    }

    private void container(Object value, ContainerType type, long path) {
        out.put(Tag.CONTAINER).put(type.ordinal());
        if (type.hasOrder()) {
            write(codec.orders.of(type, value), below(path, -2));
        }
        if (type == ContainerType.ARRAY_LIST) {
            openLists.add(value);
            elements((Collection<?>) value, path);
            openLists.remove(openLists.size() - 1);
            return;
        } else if (value instanceof Collection<?> collection) {
            if (value instanceof HashSet<?>) {
                collection.forEach(HashedKeys::check);
            }
            elements(type == ContainerType.CONCURRENT_LINKED_QUEUE ? new ArrayList<>(collection) : collection, path);
            return;
        }
        Set<? extends Map.Entry<?, ?>> live = ((Map<?, ?>) value).entrySet();
        Collection<? extends Map.Entry<?, ?>> entries = type == ContainerType.CONCURRENT_HASH_MAP ? new ArrayList<>(live) : live;
        int left = entries.size();
        out.unsigned(left);
        codec.footprint.elements(2L * left);
        for (Map.Entry<?, ?> entry : entries) {
            Object key = entry.getKey();
            if (type != ContainerType.TREE_MAP) {
                HashedKeys.check(key);
            }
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
        codec.footprint.elements(size);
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
        serial = serial == null ? new SerialWriter(this, codec) : serial;
        serial.write(value, path);
    }
}
