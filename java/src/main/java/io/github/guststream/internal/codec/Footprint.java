// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

import java.lang.reflect.Array;
import java.util.function.Consumer;

/** What the encoding of the last value has shown of it: about how much heap it takes, and whether a decoded copy could take its place. */
public final class Footprint {
    /** These are on the high side, in bytes. An element is a boxed number or a short string, with its node in a collection. */
    private static final int OBJECT = 48;
    private static final int FIELD = 16;
    private static final int ELEMENT = 56;

    private Consumer<Object> parts = part -> { };
    private long bytes;
    private String loss;

    Footprint() {}

    /** Sets what sees each object that the program can tell from a copy, because it changes or is compared by its identity. */
    public void onPart(Consumer<Object> listener) {
        parts = listener;
    }

    /** Returns the estimated heap, without the characters of strings. */
    public long bytes() {
        return bytes;
    }

    /** Returns what the value holds that a decoded copy may lack, or null. */
    public String loss() {
        return loss;
    }

    void reset() {
        bytes = 0;
        loss = null;
    }

    void object(Object value, Layout layout) {
        bytes += OBJECT + (long) FIELD * layout.fields.length;
        if (layout.form == Layout.Form.PRIMITIVES) {
            bytes += value instanceof byte[] ? 0 : (long) Long.BYTES * Array.getLength(value);
        }
        if (layout.value == ValueType.BYTE_BUFFER) {
            lose("a ByteBuffer, which may share its array");
        }
        if (layout.hasIdentity) {
            parts.accept(value);
        }
    }

    void elements(long count) {
        bytes += ELEMENT * count;
    }

    void lose(String what) {
        loss = what;
    }
}
