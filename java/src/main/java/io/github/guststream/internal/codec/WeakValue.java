// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

import java.lang.ref.WeakReference;
import java.util.HashMap;
import java.util.Map;

/** A value that is held only weakly during one garbage collection, which shows whether the bolt refers to it or to an object inside it. */
public final class WeakValue extends WeakReference<Object> {
    /** The value in the codec's bytes, or null if the codec cannot take it apart. */
    private byte[] bytes;
    private Part parts;

    private static final class Part extends WeakReference<Object> {
        final int number;
        final Part next;

        Part(Object object, int number, Part next) {
            super(object);
            this.number = number;
            this.next = next;
        }
    }

    public WeakValue(Object value, Codec codec) {
        super(value);
        try {
            bytes = codec.encodeParts(value, (part, number) -> parts = part == value ? parts : new Part(part, number, parts));
        } catch (CodecException e) {
            parts = null; // The state's own serializer may still be able to store it.
        }
    }

    /** Holds a value that has no parts. Its bytes are not needed, because it survives as a whole or not at all. */
    public WeakValue(Object value) {
        super(value);
    }

    public byte[] bytes() {
        return bytes;
    }

    /** Returns the objects that have survived, by their numbers. The value itself has number 0. */
    public Map<Integer, Object> survivors() {
        Object whole = get();
        if (whole != null) {
            return Map.of(0, whole);
        }
        Map<Integer, Object> found = new HashMap<>();
        for (Part part = parts; part != null; part = part.next) {
            Object object = part.get();
            if (object != null) {
                found.put(part.number, object);
            }
        }
        return found;
    }

    /** Returns the value, or an equal one that contains the survivors. */
    public Object rebuild(Map<Integer, Object> survivors, Codec codec) {
        return survivors.containsKey(0) ? survivors.get(0) : codec.decodeAround(bytes, survivors);
    }
}
