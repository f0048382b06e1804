// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import io.github.guststream.internal.analysis.KeyObstacle;
import io.github.guststream.internal.codec.Codec;
import io.github.guststream.internal.codec.CodecException;
import io.github.guststream.internal.codec.HashedKeys;
import io.github.guststream.internal.codec.Instances;
import io.github.guststream.internal.codec.NamedObjects;
import io.github.guststream.internal.store.Keys;
import io.github.guststream.internal.store.Store;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.Spliterators;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** The entries of one map in the store, with their number and their table of classes. The lock of its {@link MapTable} guards it. */
final class StoredEntries {
    /** The stored value of a numbered entry, and of one that records its key. The names of this class and of its components are stored. */
    record Entry(Object key, Object value) {}

    /** An entry that has been read, with the bytes of its stored value. */
    record Decoded(Object key, Object value, byte[] bytes) {}

    /** About so many of the last values make up {@link #usualLength}. */
    private static final int SAMPLES = 64;

    final CommitCost cost = new CommitCost();
    final Codec codec;
    final KeyForms forms;
    private final String path;
    private final int number;
    private final Store store;
    private final NamedObjects namedObjects;
    /** The topology's classes in the keys that are stored by their bytes. Those bytes change with the fields of the classes. */
    private final Set<Class<?>> keyClasses = new HashSet<>();
    /** Why entries have got numbers since the map last had no numbered entry. */
    private final Set<KeyObstacle> keyObstacles = EnumSet.noneOf(KeyObstacle.class);
    private int numbered;
    private long nextNumber;
    /** The number of numbered entries and that of the classes, as they are recorded. */
    private List<Integer> recorded = List.of(0, 0);
    private int storedSize = -1;
    private long writes;
    private int lastLength;
    private double usualLength;
    private int samples;
    private long writtenSinceFlush;

    StoredEntries(FieldChoice choice, int number, MapTable.Surroundings around, Codec codec) {
        this.number = number;
        this.codec = codec;
        path = choice.path();
        store = around.store();
        namedObjects = around.prepared().namedObjects;
        forms = new KeyForms(choice, around.prepared());
        codec.footprint.requireNames(forms.namedTypes);
        codec.checkClasses();
    }

    /** Deletes all that a store has of a map. */
    static void erase(Store store, int number) {
        entriesOf(store, number).forEach(entry -> store.delete(entry.getKey()));
        Stream.of(Keys.classes(number), Keys.size(number), Keys.keyForms(number)).filter(key -> store.get(key) != null).forEach(store::delete);
    }

    private static Stream<Map.Entry<byte[], byte[]>> entriesOf(Store store, int number) {
        return StreamSupport.stream(Spliterators.spliteratorUnknownSize(store.entries(), 0), false)
                .filter(entry -> entry.getKey().length > 0 && entry.getKey()[0] == (byte) number);
    }

    /** Opens a map that exists, and gives each numbered slot with its value to an action. It returns how many entries the map has. */
    int open(BiConsumer<Slot, Object> action) {
        List<?> record = readKeyForms();
        boolean outdated = false;
        for (int i = 1; i < record.size(); i += 2) {
            Class<?> type = Instances.load((String) record.get(i));
            keyClasses.add(type);
            outdated |= !ValueClasses.contain(type) || !record.get(i + 1).equals(Instances.idOf(type));
        }
        recorded = List.of((Integer) record.get(0), keyClasses.size());
        if (recorded.get(0) > 0) {
            entriesOf(store, number).forEach(entry -> openNumbered(entry, action));
        }
        if (outdated) {
            keyClasses.clear();
            recorded = List.of();
            entriesOf(store, number).forEach(entry -> rekey(entry, action));
        }
        // A rescaled state does not record the size.
        byte[] count = outdated ? null : store.get(Keys.size(number));
        storedSize = count == null ? -1 : (Integer) codec.decode(count);
        return count == null ? (int) entriesOf(store, number).count() : storedSize;
    }

    private List<?> readKeyForms() {
        byte[] bytes = store.get(Keys.keyForms(number));
        Object record = bytes == null ? List.of(0) : decode(bytes, 0);
        if (record instanceof List<?> items && items.size() % 2 == 1 && items.get(0) instanceof Integer
                && IntStream.range(0, items.size() / 2).allMatch(i -> items.get(2 * i + 1) instanceof String)) {
            return items;
        }
        throw damaged();
    }

    private FieldException damaged() {
        return new FieldException(path, "its stored keys are damaged", "Import an export of the topology's state.");
    }

    private void openNumbered(Map.Entry<byte[], byte[]> stored, BiConsumer<Slot, Object> action) {
        if (decodeKey(stored.getKey()) instanceof long[] key) {
            if (key.length != 1 || !(decode(stored.getValue(), 0) instanceof Entry entry)) {
                throw damaged();
            }
            Slot slot = new Slot.Numbered(entry.key, key[0]);
            slot.inStore = true;
            countNumbered(Objects.requireNonNullElse(obstacleOf(entry.key), KeyObstacle.STORED_EARLIER));
            nextNumber = Math.max(nextNumber, key[0] + 1);
            action.accept(slot, entry.value);
        }
    }

    /** Stores an entry under the key that it has with today's classes. */
    private void rekey(Map.Entry<byte[], byte[]> stored, BiConsumer<Slot, Object> action) {
        Object key = decodeKey(stored.getKey());
        if (key instanceof long[] || Codec.isPlain(key)) {
            return;
        }
        Decoded entry = decodeEntry(key, stored.getValue());
        store.delete(stored.getKey());
        Slot slot = newSlot(entry.key);
        slot.value = entry.value;
        write(slot, false);
        if (slot instanceof Slot.Numbered) {
            action.accept(slot, entry.value);
        }
    }

    /** Returns the slot for a key that the map does not have. */
    Slot newSlot(Object key) {
        boolean mayBeLong = key instanceof BigInteger || key instanceof BigDecimal;
        if (KeyForms.isSimple(key) && !mayBeLong) {
            return new Slot(key);
        }
        try {
            HashedKeys.check(key);
        } catch (CodecException e) {
            throw e.in(path);
        }
        KeyObstacle obstacle = obstacleOf(key);
        if (obstacle == null) {
            KeyForms.addClasses(key, keyClasses);
            return new Slot(key);
        }
        countNumbered(obstacle);
        return new Slot.Numbered(key, nextNumber++);
    }

    /** Returns why a key must stay on the heap, or null. */
    private KeyObstacle obstacleOf(Object key) {
        KeyForms.Form form = forms.of(key);
        if (form.obstacle != null) {
            return form.obstacle;
        }
        return codec.encode(number, key).length > Store.MAX_KEY_BYTES ? KeyObstacle.LONG : null;
    }

    private void countNumbered(KeyObstacle obstacle) {
        if (numbered == 0) {
            keyObstacles.clear();
        }
        keyObstacles.add(obstacle);
        numbered++;
    }

    /** Returns why the numbered entries stay on the heap, or null if there are none. */
    String whyNumbered() {
        return numbered == 0 ? null : keyObstacles.stream().map(obstacle -> obstacle.reason).collect(Collectors.joining(", and "));
    }

    int numbered() {
        return numbered;
    }

    /** Reports whether the bolt could change a value, or tell it from a decoded one. */
    boolean isMutable(Object value) {
        return !Codec.isPlain(value) && !namedObjects.has(value);
    }

    /** Reports whether all that is stored for a slot is a value that {@link Codec#encodeFlat} takes. */
    boolean isFlat(Slot slot) {
        boolean flat = slot.mutable && codec.isFlat(slot.value) && !recordsKey(slot);
        return forms.namedTypes.isEmpty() ? flat : flat && !forms.namedTypes.contains(slot.value.getClass().getName());
    }

    private boolean recordsKey(Slot slot) {
        return slot instanceof Slot.Numbered || forms.of(slot.key) != KeyForms.Form.BYTES;
    }

    byte[] keyOf(Slot slot) {
        if (slot instanceof Slot.Numbered entry) {
            byte[] key = codec.encode(new long[] {entry.number});
            return ByteBuffer.allocate(1 + key.length).put((byte) number).put(key).array();
        }
        return codec.encode(number, slot.key);
    }

    /** Returns an array with its number for the key of a numbered entry. */
    Object decodeKey(byte[] key) {
        return decode(key, 1);
    }

    /** Returns the stored keys and values in an order that depends only on the keys, among them the keys of some slots that are not stored yet. */
    Iterator<Map.Entry<byte[], byte[]>> sorted(List<Slot> unstored) {
        return store.sortedEntries((byte) number, unstored.stream().map(this::keyOf).toList());
    }

    /** Counts the writes and deletions, which make the values of {@link #sorted} stale. */
    long writes() {
        return writes;
    }

    /** Returns null if there is no entry for a key, which must have bytes. */
    Decoded read(Object key) {
        byte[] bytes = codec.encode(number, key);
        byte[] value = bytes.length > Store.MAX_KEY_BYTES ? null : store.get(bytes);
        if (value == null) {
            return null;
        }
        boolean interchangeable = Codec.isPlain(key) && !forms.isCompared(key);
        return decodeEntry(interchangeable ? key : decodeKey(bytes), value); // The bolt may go on to change the object that it has looked for.
    }

    byte[] readValue(byte[] key) {
        return store.get(key);
    }

    Decoded decodeEntry(Object decodedKey, byte[] bytes) {
        lastLength = bytes.length;
        sample(bytes);
        Object value = decode(bytes, 0);
        if (value instanceof Entry entry) {
            return new Decoded(KeyForms.keyOf(entry.key, decodedKey), entry.value, bytes);
        }
        return new Decoded(decodedKey, value, bytes);
    }

    /** Returns the bytes of the value that was decoded last. */
    int lastLength() {
        return lastLength;
    }

    /** Returns the average bytes of the values that were read or written lately. */
    long usualLength() {
        return (long) usualLength;
    }

    private void sample(byte[] value) {
        samples = Math.min(samples + 1, SAMPLES);
        usualLength += (value.length - usualLength) / samples;
    }

    /** Returns the bytes of the entries that have been written ahead of the next commit. The store has them on the heap until then. */
    long writtenSinceFlush() {
        return writtenSinceFlush;
    }

    private Object decode(byte[] bytes, int offset) {
        try {
            return codec.decode(bytes, offset);
        } catch (CodecException e) {
            throw e.in(path);
        }
    }

    byte[] encode(Slot slot) {
        try {
            if (!recordsKey(slot)) {
                return codec.encode(slot.value);
            }
            return codec.encode(new Entry(slot instanceof Slot.Numbered ? slot.key : forms.recordOf(slot.key), slot.value));
        } catch (CodecException e) {
            throw e.in(path);
        }
    }

    boolean write(Slot slot, boolean compare) {
        return write(slot, encode(slot), compare);
    }

    /** Writes an entry, unless it is to be compared and has not changed. It reports whether it did. */
    boolean write(Slot slot, byte[] value, boolean compare) {
        if (compare && Arrays.equals(value, slot.storedValue)) {
            return false;
        }
        byte[] key = keyOf(slot);
        boolean mustLookUp = compare && slot.storedValue == null;
        if (mustLookUp && Arrays.equals(value, store.get(key))) {
            return false;
        }
        slot.storedValue = null;
        store.put(key, value);
        slot.inStore = true;
        writes++;
        cost.bytes += key.length + value.length;
        writtenSinceFlush += key.length + value.length;
        sample(value);
        return true;
    }

    void delete(Slot slot) {
        writes++;
        numbered -= slot instanceof Slot.Numbered ? 1 : 0;
        if (slot.inStore) {
            store.delete(keyOf(slot));
        }
    }

    void deleteAll() {
        writes++;
        entriesOf(store, number).forEach(entry -> store.delete(entry.getKey()));
    }

    /** Writes the records that must be committed together with the entries. It ends a flush. */
    void writeRecords(int size) {
        writtenSinceFlush = 0;
        if (codec.classesChanged()) {
            store.put(Keys.classes(number), codec.classes());
        }
        if (size != storedSize) {
            store.put(Keys.size(number), codec.encode(size));
            storedSize = size;
        }
        List<Integer> counts = List.of(numbered, keyClasses.size());
        if (!counts.equals(recorded)) {
            recorded = counts;
            writeKeyForms();
        }
    }

    private void writeKeyForms() {
        if (numbered == 0 && keyClasses.isEmpty()) {
            store.delete(Keys.keyForms(number));
            return;
        }
        List<Object> items = new ArrayList<>(List.of(numbered));
        keyClasses.forEach(type -> items.addAll(List.of(type.getName(), Instances.idOf(type))));
        store.put(Keys.keyForms(number), codec.encode(items));
    }
}
