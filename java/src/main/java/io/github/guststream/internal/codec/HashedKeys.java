// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

import java.lang.reflect.Field;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;

/** Refuses the keys and the collections that would be restored with the hash codes of this JVM, so that no equal key could find them. */
public final class HashedKeys {
    private static final int MAX_DEPTH = 6;
    /** A collection may find its keys by chance, so those of each class are tried so often. */
    private static final int TRIALS = 48;
    private static final int TRIALS_AT_ONCE = 4;

    private final Map<Class<?>, Integer> trials = new HashMap<>();
    private boolean trying;

    /** Refuses a key that has been given its hash code for good, if that derives from an enum. */
    public static void check(Object key) {
        holdsEnum(key, MAX_DEPTH);
    }

    private static boolean holdsEnum(Object value, int depth) {
        if (Codec.isPlain(value) || depth == 0) {
            return value instanceof Enum<?>;
        } else if (value instanceof Optional<?> optional) {
            return holdsEnum(optional.orElse(null), depth - 1);
        }
        Layout layout = Layout.of(value.getClass());
        boolean holds = false;
        boolean isListed = layout.container != null || PlainData.isHolder(layout.type);
        if (value instanceof Collection<?> elements && isListed) {
            for (Object element : elements) {
                holds |= holdsEnum(element, depth - 1);
            }
        } else if (layout.form == Layout.Form.FIELDS && !HashMethod.of(layout.type).byIdentity()) {
            for (Field field : layout.fields) {
                holds |= !field.getType().isPrimitive() && holdsEnum(Instances.get(field, value), depth - 1);
            }
            if (holds && HashMethod.of(layout.type).isFixed()) {
                throw new CodecException(CodecException.Problem.UNSUPPORTED, "its key of the class " + layout.type.getName()
                        + " computes its hash code from that of an enum when it is created, so no key would find it after a restart; compute it in hashCode");
            }
        }
        return holds;
    }

    private static Set<?> keysOf(Object collection) {
        return collection instanceof Map<?, ?> map ? map.keySet() : (Set<?>) collection;
    }

    /** Takes a map or a set that is stored by its fields. It decodes a copy whose keys have other hash codes, and looks for them there. */
    void checkCollection(Object collection, Codec codec) {
        Class<?> type = collection.getClass();
        if (trying || trials.getOrDefault(type, 0) >= TRIALS || keysOf(collection).stream().noneMatch(HashedKeys::mayHashByIdentity)) {
            return;
        }
        trying = true;
        try {
            Codec apart = codec.apart();
            byte[] bytes = apart.encodeForComparison(collection);
            for (int i = 0; i < TRIALS_AT_ONCE; i++) {
                if (!findsItsKeys(apart, bytes)) {
                    throw new CodecException(CodecException.Problem.UNSUPPORTED, "it holds an instance of " + type.getName()
                            + " whose keys have other hash codes after a restart, as enums do, and gust cannot rebuild that class for them");
                }
            }
            trials.merge(type, TRIALS_AT_ONCE, Integer::sum);
        } finally {
            trying = false;
        }
    }

    private static boolean mayHashByIdentity(Object key) {
        boolean hasOnlyIdentity = key != null && HashMethod.of(key.getClass()).byIdentity();
        return hasOnlyIdentity || holdsEnum(key, MAX_DEPTH);
    }

    private static boolean findsItsKeys(Codec codec, byte[] bytes) {
        Map<Enum<?>, Object> twins = new HashMap<>();
        Object copy = new GraphReader(codec, new Input(bytes, 0), false).valueWith(constant ->
                twins.computeIfAbsent(constant, unused -> EnumTwins.withHash(constant, ThreadLocalRandom.current().nextInt(1, Integer.MAX_VALUE))));
        Set<?> keys = keysOf(copy);
        return keys.stream().allMatch(key -> copy instanceof Map<?, ?> map ? map.containsKey(key) : keys.contains(key));
    }
}
