// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.provider;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * The keys that this JVM has added and that equal no copy of themselves, such as arrays. On Storm, only the same object finds such an entry.
 * A state has room for one entry for each content, so a second key with that content is refused. After a restart, the content alone decides.
 */
public final class IdentityKeys {
    private static final int MIN_PRUNED = 1024;

    private final ByteStore store;
    private final Map<Object, byte[]> bytesByKey = new HashMap<>();
    private final Map<Key, Object> keysByBytes = new HashMap<>();
    private int pruneAt = MIN_PRUNED;

    public IdentityKeys(ByteStore store) {
        this.store = store;
    }

    /** Returns the bytes under which a key with some content is stored. If adding is set, the caller puts it next. */
    public byte[] resolve(Object key, byte[] content, boolean adding, BooleanSupplier equalsItsCopy) {
        if (!keysByBytes.isEmpty()) {
            byte[] known = bytesByKey.get(key);
            if (known != null && exists(known)) {
                return known;
            } else if (keysByBytes.containsKey(new Key(content)) && exists(content)) {
                throw refusal(key);
            }
            bytesByKey.remove(keysByBytes.remove(new Key(content)));
        }
        if (adding && !exists(content) && !equalsItsCopy.getAsBoolean()) {
            add(key, content);
        }
        return content;
    }

    /** Returns the key that was added with these bytes, or else their copy. */
    public Object original(byte[] bytes, Object copy) {
        return keysByBytes.isEmpty() ? copy : keysByBytes.getOrDefault(new Key(bytes), copy);
    }

    private void add(Object key, byte[] content) {
        if (keysByBytes.size() >= pruneAt) {
            keysByBytes.keySet().removeIf(stored -> !exists(stored.bytes()));
            bytesByKey.values().removeIf(stored -> !exists(stored));
            pruneAt = MIN_PRUNED + 2 * keysByBytes.size();
        }
        byte[] former = bytesByKey.put(key, content);
        if (former != null) {
            keysByBytes.remove(new Key(former));
        }
        keysByBytes.put(new Key(content), key);
    }

    private boolean exists(byte[] key) {
        return store.get(key) != null;
    }

    private IllegalArgumentException refusal(Object key) {
        Collection<?> parts = key instanceof Collection<?> all ? all : List.of(key);
        String classes = parts.stream().filter(Objects::nonNull).map(part -> part.getClass().getTypeName()).distinct().collect(Collectors.joining(", "));
        return new IllegalArgumentException("The " + store + " cannot keep two keys apart that have the same content but are not equal (" + classes
                + "). Use keys with an equals method, or set copyValues in " + ProviderSettings.KEY + " to compare keys by their content.");
    }
}
