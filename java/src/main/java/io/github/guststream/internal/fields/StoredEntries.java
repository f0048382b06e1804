// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import io.github.guststream.internal.codec.Codec;
import io.github.guststream.internal.codec.CodecException;
import io.github.guststream.internal.store.Keys;
import io.github.guststream.internal.store.Store;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Spliterators;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** The entries of one map in the store, with their number and their table of classes. The lock of its {@link MapTable} guards it. */
final class StoredEntries {
    private static final int MAX_KEY_CHARS = Store.MAX_KEY_BYTES / 3 - 8;

    final Cost cost = new Cost();
    final Codec codec;
    private final String path;
    private final int number;
    private final Store store;
    private int storedSize = -1;

    StoredEntries(String path, int number, Store store, Codec codec) {
        this.path = path;
        this.number = number;
        this.store = store;
        this.codec = codec;
        codec.checkClasses();
    }

    static boolean isStorable(Object key) {
        return key instanceof String text ? text.length() <= MAX_KEY_CHARS : Codec.isPlain(key);
    }

    /** Deletes all that a store has of a map. */
    static void erase(Store store, int number) {
        keysOf(store, number).forEach(store::delete);
        store.delete(Keys.classes(number));
        store.delete(Keys.size(number));
    }

    private static Stream<byte[]> keysOf(Store store, int number) {
        return StreamSupport.stream(Spliterators.spliteratorUnknownSize(store.entries(), 0), false).map(entry -> entry.getKey())
                .filter(key -> key.length > 0 && key[0] == (byte) number);
    }

    /** Returns how many entries there were at the last commit. A rescaled state does not record that, so they are counted. */
    int readSize() {
        byte[] count = store.get(Keys.size(number));
        if (count == null) {
            return (int) keysOf(store, number).count();
        }
        storedSize = (Integer) codec.decode(count);
        return storedSize;
    }

    Iterator<Object> keys() {
        return keysOf(store, number).map(key -> codec.decode(key, 1)).iterator();
    }

    /** Returns null if there is no such entry. */
    byte[] read(Object key) {
        return store.get(codec.encode(number, key));
    }

    Object decode(byte[] value) {
        try {
            return codec.decode(value);
        } catch (CodecException e) {
            throw e.in(path);
        }
    }

    /** Writes an entry, unless it is to be compared and has not changed. It reports whether it did, and notes the entry's weight in its slot. */
    boolean write(Slot slot, boolean compare) {
        try {
            byte[] key = codec.encode(number, slot.key);
            byte[] value = codec.encode(slot.value);
            if (slot.followed) {
                slot.weight = Cache.weight(slot, codec.footprint().bytes() + value.length);
            }
            if (compare && Arrays.equals(value, store.get(key))) {
                return false;
            }
            store.put(key, value);
            cost.wrote(key.length + value.length);
            return true;
        } catch (CodecException e) {
            throw e.in(path);
        }
    }

    void delete(Object key) {
        store.delete(codec.encode(number, key));
    }

    void deleteAll() {
        keysOf(store, number).forEach(store::delete);
    }

    /** Writes the records that must be committed together with the entries. */
    void writeRecords(int size) {
        if (codec.classesChanged()) {
            store.put(Keys.classes(number), codec.classes());
        }
        if (size != storedSize) {
            store.put(Keys.size(number), codec.encode(size));
            storedSize = size;
        }
    }
}
