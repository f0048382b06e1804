// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.ObjIntConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Encodes and decodes the values of one state. It is not safe for concurrent use, and all its failures are {@link CodecException}s.
 *
 * <p>Values refer to a table of classes. Whoever stores a value must store {@link #classes()} in the same write if {@link #classesChanged()}.
 */
public final class Codec {
    /** The limit of a state's values. */
    public static final int MAX_BYTES = 64 << 20;

    /** Linked structures are encoded recursively. Only the pages that they use of this stack take memory. */
    private static final long DEEP_STACK = 1L << 30;

    final ClassTable classTable;
    final PreparedObjects prepared;
    final Consumer<Object> visitor;
    /** The classes of which an object has been decoded after it was written. */
    final Set<Layout> verified = new HashSet<>();
    /** The classes of the objects that are never left in a serialization stream, because one has turned out to be elsewhere in its graph too. */
    final Set<Class<?>> takenBack = new HashSet<>();
    /** Whether a graph has had a list after one of its sublists, so that sublists are no longer copied. */
    boolean storesBasesOfSublists;
    /** The classes to whose objects a graph has referred a second time, and that has been decoded. */
    final Set<Layout> verifiedReferences = new HashSet<>();
    HashedKeys hashedKeys = new HashedKeys();
    final AccessOrders orders = new AccessOrders();
    /** The transient fields that have held something which cannot be stored. */
    final Set<Field> skipped = new HashSet<>();
    /** Describes the value that {@link #encode(Object)} has encoded last. Of a snapshot, it has only the loss. */
    public final Footprint footprint = new Footprint();
    /** How many bytes each field has taken in its last snapshot. An object that fields share counts for the first of them. */
    public final Map<String, Integer> fieldBytes = new HashMap<>();
    private final Output out = new Output();
    private final Output snapshotOut = new Output();
    private Numbering snapshotObjects = new Numbering();
    private Layout lastLayout = Layout.of(Object.class);
    private Substitution substitution;
    private Predicate<Object> claimed = object -> false;

    /** Creates a codec for values that stand alone. The table of classes is null for a new state. */
    public Codec(byte[] classes) {
        this(classes, new PreparedObjects(null, false, false, true), object -> { });
    }

    /** Creates a codec for values that stand alone, some of whose objects are stored as others. */
    public Codec(byte[] classes, Substitution substitution) {
        this(classes);
        this.substitution = substitution;
    }

    /** Creates a codec for some of a bolt's objects, others of which are stored as substitutes. */
    Codec(PreparedObjects prepared, Substitution substitution) {
        this(null, prepared, object -> { });
        this.substitution = substitution;
    }

    /** Creates a codec for a bolt's fields. The visitor sees each mutable object before it is encoded, and in a snapshot all of the user's objects. */
    public Codec(byte[] classes, PreparedObjects prepared, Consumer<Object> visitor) {
        this.classTable = new ClassTable(classes);
        this.prepared = prepared;
        this.visitor = visitor;
    }

    /** Reports whether a value is immutable and equals exactly those values that have the same bytes. Only such a key can be found by its bytes. */
    public static boolean isPlain(Object value) {
        if (value instanceof String || value instanceof Integer || value instanceof Long || value == null || value instanceof Enum<?>) {
            return true;
        }
        return PlainData.isKey(value.getClass());
    }

    /** Reports whether a value's class shows that it can never change. */
    public static boolean isImmutable(Object value) {
        return value instanceof Long || value instanceof String || value instanceof Integer || value == null || Layout.of(value.getClass()).immutable;
    }

    /** Reports whether a program can tell a value from a copy of it. */
    public static boolean hasIdentity(Object value) {
        boolean isCommon = value instanceof Long || value instanceof String || value instanceof Integer || value == null;
        return !isCommon && Layout.of(value.getClass()).hasIdentity;
    }

    /** Reports whether an object can change, apart from the objects that it holds. One that is stored as another does not count. */
    public boolean canChange(Object object) {
        return Layout.of(object.getClass()).canChange() && replace(object) == object;
    }

    /** Returns a codec for the same objects that leaves no traces in this one. */
    Codec apart() {
        Codec apart = new Codec(prepared, substitution);
        apart.hashedKeys = hashedKeys;
        return apart;
    }

    /** Encodes a value, and reports each mutable object in it with its number. */
    public byte[] encodeParts(Object value, ObjIntConsumer<Object> parts) {
        return withEnoughStack(() -> write(GraphWriter.Mode.VALUE, writer -> {
            writer.root(value, 0);
            writer.mutableObjects(parts);
        }, GraphReader::value));
    }

    /** Decodes the result of {@link #encodeParts} around those of its objects that still exist, which are given by their numbers. */
    public Object decodeAround(byte[] bytes, Map<Integer, Object> parts) {
        return withEnoughStack(() -> new GraphReader(this, new Input(bytes, 0), false).valueAround(parts));
    }

    /**
     * Encodes a value. The first value of each class, and the first that shares an object of it, are also decoded, so that
     * a fault shows now and not during a recovery.
     */
    public byte[] encode(Object value) {
        out.clear();
        footprint.reset();
        if (prepared.comparedValues.writeScalar(value, out)) {
            return out.take();
        }
        byte[] bytes = withEnoughStack(() -> write(GraphWriter.Mode.VALUE, writer -> writer.root(value, 0), GraphReader::value));
        prepared.largeObjects.storeReferred();
        return bytes;
    }

    /** Encodes the content of one of the {@link LargeNamedObjects}. */
    byte[] encodeNamedObject(Object namedObject) {
        return withEnoughStack(() -> write(GraphWriter.Mode.VALUE, writer -> writer.namedObject(namedObject), GraphReader::value));
    }

    /** Encodes a value whose bytes are only compared, so it does not check that they can be decoded. */
    byte[] encodeForComparison(Object value) {
        out.clear();
        attempt(GraphWriter.Mode.VALUE, out, new Numbering(), writer -> writer.root(value, 0));
        return out.take();
    }

    /** Reports whether a mutable value is one object of plain data that can refer to no other mutable one. */
    public boolean isFlat(Object value) {
        return layoutOf(value.getClass()).flat;
    }

    /** Is like {@link #encode(Object)} for a value that {@link #isFlat}, but shows it to no visitor. */
    public byte[] encodeFlat(Object value) {
        Layout layout = layoutOf(value.getClass());
        out.clear();
        footprint.reset();
        footprint.weigh(value, layout);
        FlatValues.write(value, layout, classTable, prepared.comparedValues, out);
        return out.take();
    }

    /** Sets what recognizes the objects that the visitor must see even inside an object that Java serializes. */
    public void onClaim(Predicate<Object> isClaimed) {
        claimed = isClaimed;
    }

    /** Encodes a key after a byte that says what it belongs to. */
    public byte[] encode(int prefix, Object key) {
        out.clear();
        KeyWriter.write(key, this, out.put(prefix));
        return out.take();
    }

    public Object decode(byte[] bytes) {
        return decode(bytes, 0);
    }

    /** Decodes the value that takes all bytes from an offset on. */
    public Object decode(byte[] bytes, int offset) {
        Input in = new Input(bytes, offset);
        if (!in.atScalar()) {
            Object flat = FlatValues.read(in, classTable, prepared.comparedValues);
            return flat != null ? flat : withEnoughStack(() -> new GraphReader(this, new Input(bytes, offset), false).value());
        }
        Object value = prepared.comparedValues.canonical(in.scalar());
        in.expectEnd();
        return value;
    }

    /** Enters all that a field holds into the {@link PreparedObjects}, and fails if it could not be stored. */
    public void survey(String path, Object value) {
        withEnoughStack(() -> write(GraphWriter.Mode.SURVEY, writer -> writer.fields(Collections.singletonMap(path, value)), GraphReader::fields));
    }

    /** Encodes fields as one graph, so that the objects which they share stay shared. */
    public byte[] snapshot(Map<String, Object> fields) {
        ByteBuffer lent = lendSnapshot(fields);
        return Arrays.copyOf(lent.array(), lent.limit());
    }

    /** Is like {@link #snapshot}, but returns the beginning of a buffer that the next snapshot overwrites. */
    public ByteBuffer lendSnapshot(Map<String, Object> fields) {
        return withEnoughStack(() -> {
            // An attempt that fails, as when the stack overflows, may leave the numbering half changed.
            Numbering numbers = snapshotObjects;
            snapshotObjects = new Numbering();
            snapshotOut.rewind();
            footprint.reset();
            GraphWriter writer = attempt(GraphWriter.Mode.SNAPSHOT, snapshotOut, numbers, graph -> graph.fields(fields));
            ByteBuffer lent = snapshotOut.lend();
            verify(writer, () -> Arrays.copyOf(lent.array(), lent.limit()), GraphReader::fields);
            numbers.finish();
            snapshotObjects = numbers;
            return lent;
        });
    }

    /**
     * Decodes a snapshot into the {@link PreparedObjects}, and assigns each field its value, unless it is dropped. It returns the restored objects
     * by their numbers. If it fails, they may be partly restored.
     */
    public IntFunction<Object> restore(byte[] snapshot, Set<String> dropped, BiConsumer<String, Object> assign) {
        GraphReader finished = withEnoughStack(() -> {
            GraphReader reader = new GraphReader(this, new Input(snapshot, 0), true).without(dropped);
            reader.fields(assign);
            return reader;
        });
        prepared.duplicates.redirect();
        snapshotObjects = new Numbering(); // The names of objects have changed.
        return finished::numbered;
    }

    /** Returns the number that an object has in the last snapshot. */
    public int numberInSnapshot(Object object) {
        return snapshotObjects.find(object);
    }

    /** Decodes a snapshot into new objects, and passes over the dropped fields. */
    public Map<String, Object> inspect(byte[] snapshot, Set<String> dropped) {
        return withEnoughStack(() -> new GraphReader(this, new Input(snapshot, 0), false).without(dropped).inspect());
    }

    /** Fails unless all stored classes fit today's. Decoding checks only those that it meets. */
    public void checkClasses() {
        classTable.resolveAll();
    }

    /** Reports whether the table of classes has grown since the last call. */
    public boolean classesChanged() {
        return classTable.takeChanged();
    }

    public byte[] classes() {
        return classTable.toBytes();
    }

    private byte[] write(GraphWriter.Mode mode, Consumer<GraphWriter> root, Consumer<GraphReader> readBack) {
        out.clear();
        GraphWriter writer = attempt(mode, out, new Numbering(), root);
        byte[] bytes = out.take();
        verify(writer, () -> bytes, readBack);
        return bytes;
    }

    /** Writes a graph to an empty output, and begins again whenever the writer has learned that it must write something differently. */
    private GraphWriter attempt(GraphWriter.Mode mode, Output to, Numbering numbers, Consumer<GraphWriter> root) {
        while (true) {
            GraphWriter writer = new GraphWriter(this, to, mode, numbers);
            try {
                root.accept(writer);
                writer.finish();
                return writer;
            } catch (GraphWriter.Retry e) {
                to.rewind();
            }
        }
    }

    private void verify(GraphWriter writer, Supplier<byte[]> bytes, Consumer<GraphReader> readBack) {
        if (!writer.unverified.isEmpty() || !writer.unverifiedReferences.isEmpty()) {
            readBack.accept(new GraphReader(this, new Input(bytes.get(), 0), false));
            verified.addAll(writer.unverified);
            verifiedReferences.addAll(writer.unverifiedReferences);
        }
    }

    private static <T> T withEnoughStack(Supplier<T> work) {
        try {
            return work.get();
        } catch (StackOverflowError overflow) {
            try {
                return CompletableFuture.supplyAsync(work, task -> new Thread(null, task, "gust-deep-graph", DEEP_STACK).start()).join();
            } catch (CompletionException e) {
                throw e.getCause() instanceof CodecException known ? known
                        : new CodecException(CodecException.Problem.UNSUPPORTED, "its objects are nested too deeply (" + e.getCause() + ")");
            }
        }
    }

    Object replace(Object object) {
        return substitution == null ? object : substitution.replace(object);
    }

    /** Reports whether a decoded record exists before its components do, like any other object. One that stands for another object does not. */
    boolean createsFirst(Class<?> recordType) {
        boolean standsIn = recordType == StoredView.class || recordType == StoredLambda.class || recordType == StoredPath.class;
        return !standsIn && prepared.hasBolt() && JdkInternals.areOpen();
    }

    Object resolve(Object decoded) {
        if (decoded instanceof StoredView view) {
            return view.rebuild();
        } else if (decoded instanceof StoredLambda lambda) {
            return prepared.rebuild(lambda);
        } else if (decoded instanceof StoredPath path) {
            return path.rebuild();
        }
        return substitution == null ? decoded : substitution.resolve((Record) decoded);
    }

    /** The objects of a graph come in runs of one class. */
    Layout layoutOf(Class<?> type) {
        if (lastLayout.type != type) {
            lastLayout = Layout.of(type);
        }
        return lastLayout;
    }

    boolean takesBack(Object part) {
        return takenBack.contains(part.getClass()) || prepared.namedObjects.has(part) || claimed.test(part);
    }
}
