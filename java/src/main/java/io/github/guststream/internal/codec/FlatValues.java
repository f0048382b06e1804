// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

import java.lang.reflect.Field;
import java.util.Arrays;

/** Encodes and decodes the commonest values without the bookkeeping of a graph. They are single objects that refer to nothing but strings and boxes. */
final class FlatValues {
    private FlatValues() {}

    static boolean isFlat(Layout layout) {
        if (layout.form != Layout.Form.FIELDS) {
            return layout.form == Layout.Form.PRIMITIVES || layout.value == ValueType.ATOMIC_LONG || layout.value == ValueType.ATOMIC_INTEGER;
        }
        return layout.plain && !layout.immutable && layout.hashCaches.isEmpty()
                && Arrays.stream(layout.fields).map(Field::getType).allMatch(type -> Layout.isScalar(type) && !type.isEnum());
    }

    static void write(Object value, Layout layout, ClassTable classes, ComparedValues values, Output out) {
        if (layout.form == Layout.Form.PRIMITIVES) {
            out.primitives(value);
        } else if (layout.form == Layout.Form.VALUE) {
            out.put(Tag.VALUE).put(layout.value.ordinal()).scalar(layout.value.simplify(value));
        } else {
            out.put(Tag.OBJECT).fixed(classes.idOf(layout), Long.BYTES);
            for (Field field : layout.fields) {
                values.writeScalar(Instances.get(field, value), out);
            }
        }
    }

    /** Returns null unless the input has an array of primitives, or an object of one of the topology's flat classes. */
    static Object read(Input in, ClassTable classes, ComparedValues values) {
        int tag = in.next();
        if (tag == Tag.PRIMITIVES) {
            Object array = in.primitives();
            in.expectEnd();
            return array;
        } else if (tag != Tag.OBJECT) {
            return null;
        }
        ClassTable.Stored stored = classes.resolve(in.fixed(Long.BYTES));
        if (!stored.layout().flat) {
            return null;
        }
        Object object = stored.layout().allocate();
        for (Field field : stored.fields()) {
            Instances.set(field, object, values.readScalar(in));
        }
        in.expectEnd();
        return object;
    }
}
