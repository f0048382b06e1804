// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.state;

import java.util.Arrays;
import java.util.Map;
import org.apache.storm.state.Serializer;

/**
 * Storm's default serializer, but short ASCII strings are written, and Longs read, without the way through Kryo: what a get of a counter needs.
 *
 * <p>The bytes are Kryo's. Its versions differ, so it is asked once, at the first use, whether it agrees.
 */
final class Shortcuts<T> implements Serializer<T> {
    private static final byte STRING = 3;
    private static final byte LONG = 9;
    private static final int LONGEST_ASCII = 32;

    private final Serializer<T> kryo;

    // Whether Kryo agrees; null: not yet asked. Threads that race find the same.
    private Boolean strings;
    private Boolean longs;

    private Shortcuts(Serializer<T> kryo) {
        this.kryo = kryo;
    }

    /** Adds the shortcuts, unless the topology may have serializers of its own for these classes. */
    static <T> Serializer<T> around(Serializer<T> kryo, Map<String, Object> conf) {
        return String.valueOf(conf.get("topology.state.kryo.register")).contains("java.lang.") ? kryo : new Shortcuts<>(kryo);
    }

    @Override
    public byte[] serialize(T object) {
        byte[] bytes = object instanceof String text && strings() ? ascii(text) : null;
        return bytes != null ? bytes : kryo.serialize(object);
    }

    @Override
    @SuppressWarnings("unchecked")
    public T deserialize(byte[] bytes) {
        return isNumber(bytes) && longs() ? (T) Long.valueOf(number(bytes)) : kryo.deserialize(bytes);
    }

    @SuppressWarnings("unchecked")
    private boolean strings() {
        if (strings == null) {
            String sample = "Az".repeat(LONGEST_ASCII / 2);
            strings = Arrays.equals(ascii(sample), kryo.serialize((T) sample));
        }
        return strings;
    }

    @SuppressWarnings("unchecked")
    private boolean longs() {
        if (longs == null) {
            Long sample = -1_234_567_890_123L;
            byte[] bytes = kryo.serialize((T) sample);
            longs = isNumber(bytes) && number(bytes) == sample;
        }
        return longs;
    }

    /** The class, then the characters, the last one marked; null for a string that Kryo writes otherwise. */
    private static byte[] ascii(String text) {
        int length = text.length();
        if (length < 2 || length > LONGEST_ASCII) {
            return null;
        }
        byte[] bytes = new byte[1 + length];
        bytes[0] = STRING;
        for (int i = 0; i < length; i++) {
            char c = text.charAt(i);
            if (c > 0x7F) {
                return null;
            }
            bytes[1 + i] = (byte) c;
        }
        bytes[length] |= (byte) 0x80;
        return bytes;
    }

    /** The class, then seven bits a byte; a ninth such byte has eight, and is left to Kryo. */
    private static boolean isNumber(byte[] bytes) {
        return bytes.length >= 2 && bytes.length <= 9 && bytes[0] == LONG && bytes[bytes.length - 1] >= 0;
    }

    private static long number(byte[] bytes) {
        long zigzag = 0;
        for (int i = bytes.length - 1; i > 0; i--) {
            zigzag = zigzag << 7 | bytes[i] & 0x7F;
        }
        return zigzag >>> 1 ^ -(zigzag & 1);
    }
}
