// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

import java.lang.invoke.MethodType;
import java.util.Arrays;
import java.util.function.BiConsumer;

/** Copies of enum constants that differ only in their hash codes. They serve to compute a hash code, and never reach a topology's components. */
final class EnumTwins {
    /** Where Java 17 to 20 have an object's hash code in the first word of its header. */
    private static final int HASH_SHIFT = 8;
    private static final int FIRST_JAVA_WITH_A_FIELD = 21;
    private static final ClassValue<Object[]> STABLE = new ClassValue<>() {
        @Override
        protected Object[] computeValue(Class<?> type) {
            return Arrays.stream(type.getEnumConstants()).map(constant -> withHash((Enum<?>) constant, hashOf((Enum<?>) constant))).toArray();
        }
    };

    private EnumTwins() {}

    /** Returns the hash code that a constant has in all JVMs. Like one from an identity, it is positive. Go's package javavalue has the same. */
    static int hashOf(Enum<?> constant) {
        return Math.max(1, constant.name().hashCode() & Integer.MAX_VALUE);
    }

    /** Returns the twin that has {@link #hashOf}. */
    static Object stable(Enum<?> constant) {
        return STABLE.get(constant.getDeclaringClass())[constant.ordinal()];
    }

    static Object withHash(Enum<?> constant, int hash) {
        Object twin = Layout.of(constant.getClass()).allocate();
        JdkInternals.copyFields(constant, twin);
        if (Runtime.version().feature() >= FIRST_JAVA_WITH_A_FIELD) {
            BiConsumer<Object, Object> setter = JdkInternals.setter(Enum.class, "hash");
            setter.accept(twin, hash);
        } else {
            writeHeader(twin, hash);
        }
        if (twin.hashCode() != hash) {
            throw new CodecException(CodecException.Problem.UNSUPPORTED, "this JVM does not let gust fix the hash code of " + constant.getClass().getName());
        }
        return twin;
    }

    /** It writes only if another object shows that the header has the expected layout. */
    private static void writeHeader(Object twin, int hash) {
        Object unsafe = JdkInternals.unsafe();
        MethodType get = MethodType.methodType(long.class, Object.class, long.class);
        MethodType swap = MethodType.methodType(boolean.class, Object.class, long.class, long.class, long.class);
        Object sample = new Object();
        int known = sample.hashCode();
        boolean fits = ((long) JdkInternals.invoke(unsafe, "getLong", get, sample, 0L) >>> HASH_SHIFT & Integer.MAX_VALUE) == known;
        for (boolean written = !fits; !written;) {
            long header = (long) JdkInternals.invoke(unsafe, "getLong", get, twin, 0L);
            written = (boolean) JdkInternals.invoke(unsafe, "compareAndSwapLong", swap, twin, 0L, header, header | (long) hash << HASH_SHIFT);
        }
    }
}
