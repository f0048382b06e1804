// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.trident;

import io.github.guststream.internal.codec.Codec;
import io.github.guststream.internal.codec.HashedKeys;
import io.github.guststream.internal.provider.ByteStore;
import io.github.guststream.internal.provider.IdentityKeys;
import io.github.guststream.internal.provider.StateFormat;
import io.github.guststream.internal.store.Keys;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Finds the stored bytes of Trident's keys, which are lists of fields. */
final class KeyCodec {
    private static final byte LIST = 0x7F;

    private final ByteStore store;
    private final StateFormat format;
    private final boolean byContent;
    private final IdentityKeys identities;
    /** The keys that may equal a key with other bytes, such as those of the topology's own classes. It is null until the first is used. */
    private Map<List<Object>, byte[]> index;

    /** With byContent, the bytes decide for the keys that equal no copy of themselves, such as those with an array. */
    KeyCodec(ByteStore store, StateFormat format, boolean byContent) {
        this.store = store;
        this.format = format;
        this.byContent = byContent;
        identities = new IdentityKeys(store);
    }

    /** Returns the bytes under which an equal key is stored, or else the key's own. */
    byte[] find(List<Object> key, boolean forWrite) {
        if (isPlain(key)) {
            return encode(key);
        }
        byte[] known = index().get(key);
        if (known != null) {
            return known;
        }
        byte[] bytes = encode(key);
        if (forWrite) {
            key.forEach(HashedKeys::check);
            List<Object> copy = decode(bytes);
            if (copy.equals(key)) {
                index.put(copy, bytes);
            }
        }
        return byContent ? bytes : identities.resolve(new ArrayList<>(key), bytes, forWrite, () -> index.containsKey(key));
    }

    /** Forgets the index, after the store has discarded changes. */
    void reload() {
        index = null;
    }

    void forget(byte[] key) {
        if (index != null && !Keys.isRecord(key)) {
            index.remove(decode(key));
        }
    }

    /** Returns a new list, which the caller may change. */
    List<Object> fieldsOf(byte[] bytes) {
        return new ArrayList<>((List<?>) identities.original(bytes, decode(bytes)));
    }

    private List<Object> decode(byte[] bytes) {
        List<Object> key = new ArrayList<>(2);
        ByteBuffer in = ByteBuffer.wrap(bytes);
        if (!in.hasRemaining() || in.get() != LIST) {
            key.add(format.decodeValue(bytes));
            return key;
        }
        while (in.hasRemaining()) {
            key.add(format.decodeValue(Framing.bytes(in, Framing.number(in))));
        }
        return key;
    }

    private byte[] encode(List<Object> key) {
        if (key.size() == 1) {
            return format.encodeAlone(key.get(0));
        }
        byte[][] fields = new byte[key.size()][];
        int room = 1;
        for (int i = 0; i < fields.length; i++) {
            fields[i] = format.encodeAlone(key.get(i));
            room += Framing.MAX_NUMBER_BYTES + fields[i].length;
        }
        ByteBuffer out = ByteBuffer.allocate(room).put(LIST);
        for (byte[] field : fields) {
            Framing.putNumber(out, field.length).put(field);
        }
        return Framing.written(out);
    }

    private static boolean isPlain(List<Object> key) {
        for (int i = 0; i < key.size(); i++) {
            if (!Codec.isPlain(key.get(i))) {
                return false;
            }
        }
        return true;
    }

    private Map<List<Object>, byte[]> index() {
        if (index == null) {
            Map<List<Object>, byte[]> found = new HashMap<>();
            store.entries().forEachRemaining(entry -> {
                List<Object> key = Keys.isRecord(entry.getKey()) ? List.of() : decode(entry.getKey());
                if (!isPlain(key)) {
                    found.put(key, entry.getKey());
                }
            });
            index = found;
        }
        return index;
    }
}
