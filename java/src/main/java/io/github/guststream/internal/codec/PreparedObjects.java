// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Map;

/**
 * The objects that a bolt has right after {@code prepare}, each named by the path on which it was found.
 *
 * <p>The next worker's {@code prepare} creates objects on the same paths. A snapshot that still holds an original is restored into its
 * counterpart, so aliases and views of it stay valid. Other objects are created afresh, so a field that began with a shared default never
 * overwrites it. The bolt itself, lambdas and loggers are marks: only their names are stored.
 */
public final class PreparedObjects {
    public final NamedObjects namedObjects;
    public final ComparedValues comparedValues;
    public final LargeNamedObjects largeObjects;
    public final RestoredDuplicates duplicates;
    final WriteMethods writeMethods;
    /** It is null for values that stand alone. */
    final Object bolt;
    /** Whether views, lambdas and other objects may be stored in forms that the workers of releases up to 0.5.0 cannot read. */
    final boolean storesRecords;
    /** Whether lambdas may be stored with the hash of their code, which the workers of releases up to 0.6.0 cannot read. */
    final boolean storesLambdaCode;
    private final Map<Object, Long> names = new IdentityHashMap<>();
    private final Map<Long, Object> objects = new HashMap<>();
    private final Map<Object, Field> sentinels = new IdentityHashMap<>();
    private volatile String ownerOfUncheckedLambda;

    public PreparedObjects(Object bolt) {
        this(bolt, false, false, false);
    }

    /** Begins with the bolt and the marks that its own fields hold. The bolt may be null. Its string constants count too if it compares them with ==. */
    public PreparedObjects(Object bolt, boolean internsStrings, boolean storesRecords, boolean storesLambdaCode) {
        this.bolt = bolt;
        this.storesRecords = storesRecords;
        this.storesLambdaCode = storesLambdaCode;
        namedObjects = new NamedObjects(bolt);
        comparedValues = new ComparedValues(namedObjects, internsStrings);
        largeObjects = new LargeNamedObjects(this);
        duplicates = new RestoredDuplicates(this);
        writeMethods = new WriteMethods(bolt);
        if (bolt != null) {
            add(bolt, 0);
            Layout.ownFields(bolt.getClass()).forEach(this::noteIfSentinel);
            for (Field field : Layout.of(bolt.getClass()).fields) {
                Object value = Instances.get(field, bolt);
                if (value != null && isMark(value)) {
                    add(value, ClassTable.hash(field.getName()));
                }
            }
        }
    }

    /** Returns the class of a lambda that was stored without the hash of its code and has been read since lambdas get one, or null. */
    public String ownerOfUncheckedLambda() {
        return ownerOfUncheckedLambda;
    }

    Object rebuild(StoredLambda lambda) {
        if (storesLambdaCode && lambda.isKnownOnlyByNumber()) {
            ownerOfUncheckedLambda = lambda.owner();
        }
        return lambda.rebuild();
    }

    private void noteIfSentinel(Field field) {
        boolean constant = Modifier.isStatic(field.getModifiers()) && Modifier.isFinal(field.getModifiers());
        Object value = constant && field.trySetAccessible() ? Instances.get(field, null) : null;
        if (value != null && value.getClass() == Object.class) {
            sentinels.put(value, field);
        }
    }

    /** Returns the bolt's constant that holds a plain Object, which has nothing but its identity, or null. */
    Field sentinel(Object object) {
        return object.getClass() == Object.class ? sentinels.get(object) : null;
    }

    boolean hasBolt() {
        return bolt != null;
    }

    boolean isMark(Object object) {
        try {
            return object == bolt || Layout.of(object.getClass()).form == Layout.Form.MARKED;
        } catch (LinkageError e) {
            return false; // Its class refers to an optional dependency that the JAR lacks.
        }
    }

    void add(Object object, long name) {
        if (!names.containsKey(object) && objects.putIfAbsent(name, object) == null) {
            names.put(object, name);
            namedObjects.noteIfLambda(object);
        }
    }

    Long nameOf(Object object) {
        return names.get(object);
    }

    Object named(long name) {
        Object original = objects.get(name);
        return original == null ? namedObjects.named(name) : original;
    }

    /** Returns all originals. */
    Collection<Object> all() {
        return names.keySet();
    }

    /** Gives the name of an original to the decoded object that takes its place. */
    void rename(Object original, Object successor) {
        Long name = names.remove(original);
        if (name != null) {
            objects.remove(name);
            add(successor, name);
        }
        if (namedObjects.changes(original)) {
            namedObjects.rename(original, successor);
        }
    }
}
