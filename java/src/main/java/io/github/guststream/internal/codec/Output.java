// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

import java.lang.reflect.Array;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** A growing buffer that encodes numbers, strings and arrays of primitives. */
final class Output {
    private static final int INITIAL = 256;
    private static final int MAX_RETAINED = 1 << 20;

    private byte[] bytes = new byte[INITIAL];
    private int size;

    int size() {
        return size;
    }

    void clear() {
        size = 0;
        if (bytes.length > MAX_RETAINED) {
            bytes = new byte[MAX_RETAINED];
        }
    }

    /** Returns what was written, and empties the buffer. */
    byte[] take() {
        byte[] written = Arrays.copyOf(bytes, size);
        clear();
        return written;
    }

    private void reserve(long more) {
        if (more > bytes.length - size) {
            if (size + more > Codec.MAX_BYTES) {
                throw new CodecException(CodecException.Problem.TOO_LARGE, "it takes more than the " + (Codec.MAX_BYTES >> 20) + " MiB of one stored value");
            }
            bytes = Arrays.copyOf(bytes, (int) Math.min(Codec.MAX_BYTES, Math.max(size + more, 2L * bytes.length)));
        }
    }

    Output put(int octet) {
        reserve(1);
        bytes[size++] = (byte) octet;
        return this;
    }

    Output unsigned(long number) {
        long rest = number;
        for (; (rest & ~0x7FL) != 0; rest >>>= 7) {
            put((int) rest | 0x80);
        }
        return put((int) rest);
    }

    Output signed(long number) {
        return unsigned(number << 1 ^ number >> 63);
    }

    Output fixed(long bits, int length) {
        for (int i = 0; i < length; i++) {
            put((int) (bits >>> 8 * i));
        }
        return this;
    }

    Output raw(byte[] more) {
        reserve(more.length);
        System.arraycopy(more, 0, bytes, size, more.length);
        size += more.length;
        return this;
    }

    /** Writes null, a string or a boxed primitive with its tag. It returns false for anything else. */
    boolean scalar(Object value) {
        if (value instanceof String text) {
            string(text);
        } else if (value instanceof Integer number) {
            put(Tag.INT).signed(number);
        } else if (value instanceof Long number) {
            put(Tag.LONG).signed(number);
        } else if (value == null) {
            put(Tag.NULL);
        } else if (value instanceof Double number) {
            put(Tag.DOUBLE).fixed(Double.doubleToLongBits(number), Double.BYTES);
        } else if (value instanceof Boolean truth) {
            put(truth ? Tag.TRUE : Tag.FALSE);
        } else if (value instanceof Float number) {
            put(Tag.FLOAT).fixed(Float.floatToIntBits(number), Float.BYTES);
        } else if (value instanceof Short number) {
            put(Tag.SHORT).signed(number);
        } else if (value instanceof Byte number) {
            put(Tag.BYTE).signed(number);
        } else if (value instanceof Character character) {
            put(Tag.CHAR).signed(character);
        } else {
            return false;
        }
        return true;
    }

    Output string(String text) {
        int length = text.length();
        if (length <= Tag.MAX_ASCII) {
            reserve(length + 1);
            int all = 0;
            for (int i = 0; i < length; i++) {
                char c = text.charAt(i);
                all |= c;
                bytes[size + 1 + i] = (byte) c;
            }
            if (all < 0x80) {
                bytes[size] = (byte) (Tag.ASCII + length);
                size += length + 1;
                return this;
            }
        }
        if (hasLoneSurrogate(text)) { // UTF-8 would turn it into a question mark.
            put(Tag.UTF16).unsigned(length);
            text.chars().forEach(this::unsigned);
            return this;
        }
        byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
        return put(Tag.UTF8).unsigned(utf8.length).raw(utf8);
    }

    private static boolean hasLoneSurrogate(String text) {
        int i = 0;
        while (i < text.length()) {
            int point = text.codePointAt(i);
            if (point >= Character.MIN_SURROGATE && point <= Character.MAX_SURROGATE) {
                return true;
            }
            i += Character.charCount(point);
        }
        return false;
    }

    void primitives(Object array) {
        char type = array.getClass().getName().charAt(1);
        int length = Array.getLength(array);
        put(Tag.PRIMITIVES).put(type).unsigned(length);
        if (array instanceof byte[] octets) {
            raw(octets);
            return;
        }
        for (int i = 0; i < length; i++) {
            switch (type) {
                case 'J' -> signed(((long[]) array)[i]);
                case 'I' -> signed(((int[]) array)[i]);
                case 'S' -> signed(((short[]) array)[i]);
                case 'C' -> signed(((char[]) array)[i]);
                case 'D' -> fixed(Double.doubleToLongBits(((double[]) array)[i]), Double.BYTES);
                case 'F' -> fixed(Float.floatToIntBits(((float[]) array)[i]), Float.BYTES);
                default -> put(((boolean[]) array)[i] ? 1 : 0);
            }
        }
    }
}
