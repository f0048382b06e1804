// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.provider;

import io.github.guststream.internal.codec.Codec;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Map;

/**
 * Finds the bytes under which a key, or one that equals it, is stored.
 *
 * <p>Equal lists, sets and objects of the topology's classes can have different bytes. The first such key that is not found by its bytes has all
 * stored ones indexed by their hash codes. The index cannot be stored, because hash codes may differ in the next JVM.
 */
final class EqualKeys {
    private static final ClassValue<Boolean> DEFINES_EQUALS = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
            try {
                return type.getMethod("equals", Object.class).getDeclaringClass() != Object.class;
            } catch (NoSuchMethodException e) {
                throw new AssertionError(e);
            }
        }
    };

    private final CheckpointStore store;
    private final StateFormat format;
    private final boolean byBytes;
    private final boolean byContent;
    private final IdentityKeys identities;
    /** It may also hold keys that have been deleted or have expired. */
    private KeyIndex index;
    private boolean deleted;

    /** With byBytes, only the bytes decide which keys are equal. With byContent, they decide for the keys that equal no copy of themselves. */
    EqualKeys(CheckpointStore store, StateFormat format, boolean byBytes, boolean byContent) {
        this.store = store;
        this.format = format;
        this.byBytes = byBytes;
        this.byContent = byContent;
        identities = new IdentityKeys(store);
    }

    /** Returns the bytes of the stored key that equals this one, or else its own. If adding is set, the caller puts it next. */
    byte[] resolve(Object key, boolean adding) {
        byte[] bytes = findEqual(key, adding);
        return byBytes || byContent || Codec.isPlain(key) ? bytes : identities.resolve(key, bytes, adding, () -> key.equals(readable(bytes)));
    }

    Object decode(byte[] key) {
        return identities.original(key, format.decodeKey(key));
    }

    private byte[] findEqual(Object key, boolean adding) {
        byte[] bytes = format.encodeKey(key);
        if (!needsIndex(key) || exists(bytes)) {
            return bytes;
        }
        if (index == null) {
            index = scan();
        }
        int hash = key.hashCode();
        byte[] equal = index.find(hash, other -> key.equals(readable(other)) && exists(other));
        if (equal != null) {
            return equal;
        }
        if (adding && index.find(hash, other -> Arrays.equals(other, bytes)) == null) {
            if (!index.hasRoom(bytes)) {
                index = index.rebuild(other -> !deleted && !store.expires() || exists(other), bytes);
            }
            index.add(hash, bytes);
        }
        return bytes;
    }

    void afterDelete() {
        deleted = true;
    }

    /** A rollback brings back deleted keys, which the index may lack. */
    void afterRollback() {
        index = null;
    }

    private boolean needsIndex(Object key) {
        return !byBytes && !Codec.isPlain(key) && DEFINES_EQUALS.get(key.getClass());
    }

    private boolean exists(byte[] key) {
        return store.get(key) != null;
    }

    private KeyIndex scan() {
        KeyIndex all = new KeyIndex(1024);
        for (Iterator<Map.Entry<byte[], byte[]>> entries = store.entries(); entries.hasNext();) {
            byte[] bytes = entries.next().getKey();
            Object key = readable(bytes);
            if (needsIndex(key)) {
                all = all.hasRoom(bytes) ? all : all.rebuild(other -> true, bytes);
                all.add(key.hashCode(), bytes);
            }
        }
        return all;
    }

    // Kryo writes some keys that it cannot read, such as unmodifiable lists. Their bytes still find them.
    private Object readable(byte[] bytes) {
        try {
            return format.isRecord(bytes) ? null : format.decodeKey(bytes);
        } catch (RuntimeException e) {
            return null;
        }
    }
}
