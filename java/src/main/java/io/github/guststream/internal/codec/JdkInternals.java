// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/**
 * Reaches what the JDK has no public way to: the base of a view, the method of a lambda, and the fields of a record without its constructor.
 * A JVM may deny that. Such objects then stay on the heap, and are stored as far as the public methods allow.
 */
public final class JdkInternals {
    private static final MethodHandles.Lookup TRUSTED = trustedLookup();
    private static final Map<List<Object>, MethodHandle> GETTERS = new ConcurrentHashMap<>();

    private interface Search {
        MethodHandle run() throws ReflectiveOperationException;
    }

    private JdkInternals() {}

    static Object unsafe() {
        try {
            Field instance = Class.forName("sun.misc.Unsafe").getDeclaredField("theUnsafe");
            instance.setAccessible(true);
            return instance.get(null);
        } catch (ReflectiveOperationException e) {
            throw denied(e);
        }
    }

    private static MethodHandles.Lookup trustedLookup() {
        try {
            Object unsafe = unsafe();
            Class<?> type = unsafe.getClass();
            MethodHandles.lookup(); // This initializes the class whose field is read.
            Field lookup = MethodHandles.Lookup.class.getDeclaredField("IMPL_LOOKUP");
            Object base = type.getMethod("staticFieldBase", Field.class).invoke(unsafe, lookup);
            Object offset = type.getMethod("staticFieldOffset", Field.class).invoke(unsafe, lookup);
            return (MethodHandles.Lookup) type.getMethod("getObject", Object.class, long.class).invoke(unsafe, base, offset);
        } catch (ReflectiveOperationException | RuntimeException e) {
            return null;
        }
    }

    /** Reports whether this JVM allows the other methods. */
    public static boolean areOpen() {
        return TRUSTED != null;
    }

    static MethodHandles.Lookup lookup() {
        if (TRUSTED == null) {
            throw new CodecException(CodecException.Problem.UNSUPPORTED, "it holds a lambda or a view, and this JVM denies access to sun.misc.Unsafe");
        }
        return TRUSTED;
    }

    private static Stream<Field> fields(Class<?> type) {
        return Layout.lineage(type).flatMap(c -> Arrays.stream(c.getDeclaredFields()));
    }

    private static Field field(Class<?> type, String name) {
        return fields(type).filter(field -> field.getName().equals(name)).findFirst()
                .orElseThrow(() -> denied(new NoSuchFieldException(type.getName() + "." + name)));
    }

    /** Returns the value of any field. */
    public static Object get(Object owner, String name) {
        return call(GETTERS.computeIfAbsent(List.of(owner.getClass(), name), unused -> getter(field(owner.getClass(), name))), owner);
    }

    private static MethodHandle getter(Field field) {
        return reflect(() -> lookup().findGetter(field.getDeclaringClass(), field.getName(), field.getType()));
    }

    /** Returns what assigns a field of a class. It takes the owner and the value. */
    public static BiConsumer<Object, Object> setter(Class<?> type, String name) {
        Field field = field(type, name);
        MethodHandle setter = reflect(() -> lookup().findSetter(field.getDeclaringClass(), name, field.getType()))
                .asType(MethodType.methodType(void.class, Object.class, Object.class));
        return (owner, value) -> {
            try {
                setter.invokeExact(owner, value);
            } catch (Throwable e) {
                throw denied(e);
            }
        };
    }

    /** Copies the instance fields of one object into another of the same class. */
    static void copyFields(Object from, Object to) {
        fields(to.getClass()).filter(field -> !Modifier.isStatic(field.getModifiers()))
                .forEach(field -> setter(field.getDeclaringClass(), field.getName()).accept(to, call(getter(field), from)));
    }

    /** Calls any method of an object. */
    static Object invoke(Object owner, String name, MethodType type, Object... arguments) {
        return call(reflect(() -> lookup().bind(owner, name, type)), arguments);
    }

    /** Returns a method that a class declares. */
    static MethodHandle method(Class<?> type, String name, Class<?>... parameters) {
        return reflect(() -> lookup().unreflect(type.getDeclaredMethod(name, parameters)));
    }

    private static MethodHandle reflect(Search search) {
        try {
            return search.run();
        } catch (ReflectiveOperationException e) {
            throw denied(e);
        }
    }

    static Object call(MethodHandle method, Object... arguments) {
        try {
            return method.invokeWithArguments(arguments);
        } catch (Throwable e) {
            throw denied(e);
        }
    }

    private static CodecException denied(Throwable cause) {
        if (cause instanceof VirtualMachineError error) {
            throw error;
        }
        return new CodecException(CodecException.Problem.UNSUPPORTED, "it holds an object that this JVM does not let gust open (" + cause + ")", cause);
    }
}
