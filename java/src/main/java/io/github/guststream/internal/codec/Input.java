// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

import java.lang.reflect.Array;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/** Reads what an {@link Output} has written. No length makes it allocate more than the remaining bytes can fill. */
final class Input {
    private static final String PRIMITIVE_CODES = "JISCDFZ";
    private static final List<Class<?>> PRIMITIVE_TYPES = List.of(long.class, int.class, short.class, char.class, double.class, float.class, boolean.class);

    private final byte[] bytes;
    private int at;

    Input(byte[] bytes, int offset) {
        this.bytes = bytes;
        at = offset;
    }

    void expectEnd() {
        if (at != bytes.length) {
            throw CodecException.damaged("bytes follow the value");
        }
    }

    int peek() {
        return bytes[at + available(1) - 1] & 0xFF;
    }

    int next() {
        int octet = peek();
        at++;
        return octet;
    }

    private int available(long length) {
        if (length < 0 || length > bytes.length - at) {
            throw CodecException.damaged("the value is cut off");
        }
        return (int) length;
    }

    long unsigned() {
        long number = 0;
        for (int shift = 0; shift < Long.SIZE; shift += 7) {
            int octet = next();
            number |= (octet & 0x7FL) << shift;
            if (octet < 0x80) {
                return number;
            }
        }
        throw CodecException.damaged("a number is too long");
    }

    long signed() {
        long zigzag = unsigned();
        return zigzag >>> 1 ^ -(zigzag & 1);
    }

    /** Reads a number of elements, each of which takes at least one byte. */
    int count() {
        return available(unsigned());
    }

    long fixed(int length) {
        long bits = 0;
        for (int i = 0; i < length; i++) {
            bits |= (long) next() << 8 * i;
        }
        return bits;
    }

    byte[] raw(int length) {
        at += available(length);
        return Arrays.copyOfRange(bytes, at - length, at);
    }

    boolean atScalar() {
        int tag = peek();
        return tag <= Tag.UTF16 || tag >= Tag.ASCII;
    }

    Object scalar() {
        int tag = next();
        if (tag >= Tag.ASCII && tag <= Tag.ASCII + Tag.MAX_ASCII) {
            return text(tag - Tag.ASCII);
        }
        return switch (tag) {
            case Tag.NULL -> null;
            case Tag.FALSE -> false;
            case Tag.TRUE -> true;
            case Tag.BYTE -> (byte) signed();
            case Tag.SHORT -> (short) signed();
            case Tag.CHAR -> (char) signed();
            case Tag.INT -> (int) signed();
            case Tag.LONG -> signed();
            case Tag.FLOAT -> Float.intBitsToFloat((int) fixed(Float.BYTES));
            case Tag.DOUBLE -> Double.longBitsToDouble(fixed(Double.BYTES));
            case Tag.UTF8 -> text(count());
            case Tag.UTF16 -> utf16();
            default -> throw CodecException.damaged("unknown tag " + tag);
        };
    }

    String string() {
        if (scalar() instanceof String text) {
            return text;
        }
        throw CodecException.damaged("a name is not a string");
    }

    private String text(int length) {
        at += available(length);
        return new String(bytes, at - length, length, StandardCharsets.UTF_8);
    }

    private String utf16() {
        char[] chars = new char[count()];
        for (int i = 0; i < chars.length; i++) {
            chars[i] = (char) unsigned();
        }
        return new String(chars);
    }

    Object primitives() {
        int type = next();
        int length = count();
        if (type == 'B') {
            return raw(length);
        } else if (PRIMITIVE_CODES.indexOf(type) < 0) {
            throw CodecException.damaged("unknown type of array " + type);
        }
        Object array = Array.newInstance(PRIMITIVE_TYPES.get(PRIMITIVE_CODES.indexOf(type)), length);
        for (int i = 0; i < length; i++) {
            switch (type) {
                case 'J' -> ((long[]) array)[i] = signed();
                case 'I' -> ((int[]) array)[i] = (int) signed();
                case 'S' -> ((short[]) array)[i] = (short) signed();
                case 'C' -> ((char[]) array)[i] = (char) signed();
                case 'D' -> ((double[]) array)[i] = Double.longBitsToDouble(fixed(Double.BYTES));
                case 'F' -> ((float[]) array)[i] = Float.intBitsToFloat((int) fixed(Float.BYTES));
                default -> ((boolean[]) array)[i] = next() != 0;
            }
        }
        return array;
    }
}
