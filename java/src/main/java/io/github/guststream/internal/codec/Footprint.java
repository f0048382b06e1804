// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

import java.lang.reflect.Array;
import java.util.Set;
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
    private String unlisted;
    private Set<String> named = Set.of();

    Footprint() {}

    /** Sets what sees each object that the program can tell from a copy, because it changes or is compared by its identity. */
    public void onPart(Consumer<Object> listener) {
        parts = listener;
    }

    /** Sets the classes whose objects are plain data only if they have a name, because the program can tell them from copies. */
    public void requireNames(Set<String> classNames) {
        named = classNames;
    }

    /** Returns what the value holds that is not {@link PlainData}, or null. */
    public String unlisted() {
        return unlisted;
    }

    /** Returns the estimated heap, without the characters of strings. */
    public long bytes() {
        return bytes;
    }

    /** Returns what the value holds that the encoding could not see into, or null. */
    public String loss() {
        return loss;
    }

    void reset() {
        bytes = 0;
        loss = null;
        unlisted = null;
    }

    void weigh(Object value, Layout layout) {
        bytes += OBJECT + (long) FIELD * layout.fields.length;
        if (layout.form == Layout.Form.PRIMITIVES) {
            bytes += value instanceof byte[] ? 0 : (long) Long.BYTES * Array.getLength(value);
        }
    }

    void object(Object value, Layout layout) {
        weigh(value, layout);
        if (!layout.plain) {
            unlist(PlainData.describe(layout.type.getTypeName()));
        } else if (!named.isEmpty() && named.contains(layout.type.getName())) {
            unlist("a " + layout.type.getName() + ", which the bolt can tell from a copy");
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
        unlisted = what;
    }

    void unlist(String what) {
        unlisted = unlisted == null ? what : unlisted;
    }
}
