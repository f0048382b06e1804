// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

import java.lang.reflect.Field;

/** Takes apart and builds the objects of the topology's classes, without running any of their code. */
public final class Instances {
    private Instances() {}

    /** Returns the fields by which a class is stored, or null if it is stored in another way or is not plain data. */
    public static Field[] fieldsOf(Class<?> type) {
        Layout layout = Layout.of(type);
        return layout.form == Layout.Form.FIELDS && layout.plain ? layout.fields : null;
    }

    /** Returns the value of one of those fields. */
    public static Object get(Field field, Object owner) {
        return Layout.get(field, owner);
    }

    /** Creates an object with a value for each of those fields. */
    public static Object create(Class<?> type, Object[] values) {
        return Layout.of(type).create(values);
    }

    /** Returns the number by which stored objects refer to today's version of a class. */
    public static long idOf(Class<?> type) {
        return new ClassTable(null).idOf(Layout.of(type));
    }

    /** Loads one of the topology's classes without initializing it. */
    public static Class<?> load(String name) {
        return ClassTable.load(name);
    }
}
