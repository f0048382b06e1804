// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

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

    /** Returns the estimated heap beyond the length of the encoding. That length stands for the characters of strings and for most of an array. */
    public long bytes() {
        return bytes;
    }

    /**
     * Returns how much more heap the elements of an array of primitives may take than their encoding, or 0 for another object. The encoding of a whole
     * number may be one byte, and all other elements keep their size.
     */
    public static long beyondEncoding(Object value) {
        if (value instanceof long[] longs) {
            return (Long.BYTES - 1L) * longs.length;
        } else if (value instanceof int[] ints) {
            return (Integer.BYTES - 1L) * ints.length;
        } else if (value instanceof short[] shorts) {
            return (Short.BYTES - 1L) * shorts.length;
        }
        return value instanceof char[] chars ? (Character.BYTES - 1L) * chars.length : 0;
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
            bytes += beyondEncoding(value);
        }
    }

    void object(Object value, Layout layout) {
        weigh(value, layout);
        if (!layout.plain) {
            unlist(PlainData.describe(layout.type.getTypeName()));
        } else if (!named.isEmpty() && named.contains(layout.type.getName())) {
            unlist("an instance of " + layout.type.getName() + ", which the bolt can tell from a copy");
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
