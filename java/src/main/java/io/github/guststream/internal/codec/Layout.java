// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

import java.io.Externalizable;
import java.io.Serializable;
import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.objenesis.ObjenesisStd;
import org.objenesis.instantiator.ObjectInstantiator;

/** How the instances of one class are stored. It is decided once for each class, from the class alone. */
final class Layout {
    /** The ways to store an object. A MARKED one has no content that could be stored, so it must exist again when the bolt starts. */
    enum Form { ENUM, VALUE, PRIMITIVES, ARRAY, CONTAINER, FIELDS, SERIALIZED, MARKED, REFUSED }

    private static final Set<Class<?>> SCALARS = Set.of(String.class, Boolean.class, Byte.class, Short.class, Character.class, Integer.class,
            Long.class, Float.class, Double.class);
    private static final Set<String> SERIAL_METHODS = Set.of("writeObject", "readObject", "writeReplace", "readResolve");
    private static final ClassValue<Layout> LAYOUTS = new ClassValue<>() {
        @Override
        protected Layout computeValue(Class<?> type) {
            return new Layout(type);
        }
    };

    final Class<?> type;
    final Form form;
    final ValueType value;
    final ContainerType container;
    /** The instance fields that classes outside the JDK declare, in the order in which they are stored. */
    final Field[] fields;
    /** The fields that only remember a hash code, which may differ in the next JVM. They are stored with these first values. */
    final Map<Field, Object> hashCaches;
    /** Whether all that an instance holds is fixed at its construction. */
    final boolean immutable;
    /** Whether a program can tell an instance from a copy of it. */
    final boolean hasIdentity;
    /** Whether the class is on the list of {@link PlainData}. */
    final boolean plain;
    /** Whether {@link FlatValues} can encode an instance. */
    final boolean flat;
    /** The static final fields that may hold an instance, which programs then compare by identity. */
    final List<Field> constants;
    /** The names of a record's components, in the order of its constructor. */
    final List<String> components;

    private volatile ObjectInstantiator<?> instantiator;
    private volatile Constructor<?> constructor;
    private volatile List<BiConsumer<Object, Object>> setters;

    private Layout(Class<?> type) {
        this.type = type;
        value = ValueType.of(type);
        container = ContainerType.of(type);
        form = chooseForm();
        fields = form == Form.FIELDS || form == Form.SERIALIZED ? instanceFields(type) : new Field[0];
        boolean mayCache = Arrays.stream(fields).filter(f -> !Modifier.isFinal(f.getModifiers()))
                .anyMatch(f -> f.getType() == int.class || f.getType() == Integer.class);
        hashCaches = mayCache ? HashMethod.of(type).caches() : Map.of();
        immutable = form == Form.ENUM || value != null && value.isImmutable() || SCALARS.contains(type) || type == Class.class
                || type.getName().startsWith("java.time.") || type.getName().startsWith("java.util.Collections$Empty")
                || (form == Form.FIELDS || Comparator.class.isAssignableFrom(type))
                && Arrays.stream(fields).allMatch(f -> Modifier.isFinal(f.getModifiers()) && isScalar(f.getType()));
        hasIdentity = !immutable || comparesByIdentity();
        constants = form == Form.MARKED || form == Form.FIELDS && immutable ? constantFields() : List.of();
        components = type.isRecord() ? Arrays.stream(type.getRecordComponents()).map(RecordComponent::getName).toList() : List.of();
        plain = PlainData.lists(type, form, value);
        flat = FlatValues.isFlat(this);
    }

    static Layout of(Class<?> type) {
        return LAYOUTS.get(type);
    }

    static boolean isScalar(Class<?> type) {
        return type.isPrimitive() || type.isEnum() || SCALARS.contains(type);
    }

    /** Reports whether a class belongs to a module, whose fields reflection may not read. Topologies are on the class path. */
    static boolean isJdk(Class<?> type) {
        return type.getModule().isNamed();
    }

    /** Returns a class and its superclasses. */
    static Stream<Class<?>> lineage(Class<?> type) {
        return Stream.iterate(type, Objects::nonNull, Class::getSuperclass);
    }

    /** Returns the fields that a class and its superclasses declare outside the JDK, including the static ones. */
    static Stream<Field> ownFields(Class<?> type) {
        return lineage(type).takeWhile(c -> !isJdk(c)).flatMap(c -> Arrays.stream(c.getDeclaredFields()));
    }

    /** Returns the methods that a class and its superclasses declare outside the JDK. */
    static Stream<Method> ownMethods(Class<?> type) {
        return lineage(type).takeWhile(c -> !isJdk(c)).flatMap(c -> Arrays.stream(c.getDeclaredMethods()));
    }

    private Form chooseForm() {
        if (Enum.class.isAssignableFrom(type)) {
            return Form.ENUM;
        } else if (value != null) {
            return Form.VALUE;
        } else if (container != null) {
            return Form.CONTAINER;
        } else if (type.isArray()) {
            return type.getComponentType().isPrimitive() ? Form.PRIMITIVES : Form.ARRAY;
        } else if (WorkerResources.describe(type) != null) {
            return Form.REFUSED;
        }
        boolean serializable = Serializable.class.isAssignableFrom(type);
        if (type.isHidden()) {
            return serializable ? Form.SERIALIZED : Form.MARKED;
        } else if (!serializable && WorkerResources.isStateless(type)) {
            return Form.MARKED;
        } else if (hasJdkState()) {
            return serializable ? Form.SERIALIZED : Form.REFUSED;
        }
        // Kotlin's lazy properties compute their values when they are serialized.
        return serializable && hasSerialForm() && !type.getName().matches("kotlin\\.\\w+LazyImpl") ? Form.SERIALIZED : Form.FIELDS;
    }

    private boolean comparesByIdentity() {
        try {
            return form == Form.FIELDS && type.getMethod("equals", Object.class).getDeclaringClass() == Object.class;
        } catch (NoSuchMethodException | LinkageError e) {
            return true; // One of its methods names an optional dependency that the JAR lacks.
        }
    }

    /** Skeletons such as AbstractMap and Number have no state. Their transient fields are only cached views and counters of changes. */
    boolean hasJdkState() {
        return lineage(type).filter(c -> c != Object.class && isJdk(c)).anyMatch(c -> !Modifier.isAbstract(c.getModifiers())
                || Arrays.stream(c.getDeclaredFields()).anyMatch(f -> (f.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0));
    }

    private boolean hasSerialForm() {
        return ownMethods(type).map(Method::getName).anyMatch(SERIAL_METHODS::contains) || Externalizable.class.isAssignableFrom(type);
    }

    // Scalars come first, so that an object in a cycle usually has its hash code before it is met again.
    private static Field[] instanceFields(Class<?> type) {
        Field[] found = Instances.declaredFields(type).toArray(Field[]::new);
        AccessibleObject.setAccessible(found, true);
        Arrays.sort(found, Comparator.comparing((Field f) -> !isScalar(f.getType())).thenComparing(Field::getName));
        return found;
    }

    private List<Field> constantFields() {
        Class<?>[] owners = type.isHidden() ? type.getNestHost().getNestMembers() : new Class<?>[] {type, type.getEnclosingClass()};
        return Arrays.stream(owners).filter(Objects::nonNull).flatMap(c -> Arrays.stream(c.getDeclaredFields()))
                .filter(f -> Modifier.isStatic(f.getModifiers()) && Modifier.isFinal(f.getModifiers()) && f.getType().isAssignableFrom(type))
                .filter(Field::trySetAccessible).toList();
    }

    /** Returns a field's stored name. One that a subclass hides gets the name of its class too. */
    String nameOf(Field field) {
        boolean hidden = Arrays.stream(fields).anyMatch(f -> f != field && f.getName().equals(field.getName())
                && field.getDeclaringClass().isAssignableFrom(f.getDeclaringClass()));
        return hidden ? field.getDeclaringClass().getName() + "." + field.getName() : field.getName();
    }

    void forgetHash(Object object) {
        if (!hashCaches.isEmpty()) {
            HashMethod.of(type).forget(object);
        }
    }

    /** Reports whether an instance can change, apart from the objects that it holds. */
    boolean canChange() {
        if (form == Form.SERIALIZED ? !hasJdkState() : form == Form.FIELDS) {
            return Arrays.stream(fields).anyMatch(f -> !hashCaches.containsKey(f) && (f.getModifiers() & (Modifier.FINAL | Modifier.TRANSIENT)) == 0);
        }
        return !immutable && value != ValueType.OPTIONAL && !type.getName().startsWith("java.util.ImmutableCollections");
    }

    /** Creates an instance without running a constructor. */
    Object allocate() {
        if (instantiator == null) {
            instantiator = new ObjenesisStd(false).getInstantiatorOf(type);
        }
        return instantiator.newInstance();
    }

    /** Gives one of the {@link #fields} of an instance a value, even in a record. */
    void assign(Field field, Object owner, Object given) {
        if (components.isEmpty()) {
            Instances.set(field, owner, given);
            return;
        }
        if (setters == null) {
            setters = Arrays.stream(fields).map(each -> JdkInternals.setter(type, each.getName())).toList();
        }
        setters.get(Arrays.asList(fields).indexOf(field)).accept(owner, given);
    }

    Constructor<?> canonicalConstructor() {
        if (constructor == null) {
            Object[] types = Arrays.stream(type.getRecordComponents()).map(RecordComponent::getType).toArray();
            Constructor<?> found = Arrays.stream(type.getDeclaredConstructors()).filter(c -> Arrays.equals(c.getParameterTypes(), types)).findAny().get();
            found.setAccessible(true);
            constructor = found;
        }
        return constructor;
    }
}
