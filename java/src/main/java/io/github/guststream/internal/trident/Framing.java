// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.trident;

import java.nio.ByteBuffer;
import java.util.Arrays;

/** Writes and reads the numbers that frame encoded values. */
final class Framing {
    static final int MAX_NUMBER_BYTES = 10;

    /** The input is cut off, or a length in it is impossible. */
    static final class Damaged extends RuntimeException {}

    private Framing() {}

    static ByteBuffer putNumber(ByteBuffer out, long number) {
        long rest = number;
        for (; rest >>> 7 != 0; rest >>>= 7) {
            out.put((byte) (rest | 0x80));
        }
        return out.put((byte) rest);
    }

    static byte[] written(ByteBuffer out) {
        return Arrays.copyOf(out.array(), out.position());
    }

    static long number(ByteBuffer in) {
        long number = 0;
        for (int shift = 0; shift < Long.SIZE && in.hasRemaining(); shift += 7) {
            byte octet = in.get();
            number |= (octet & 0x7FL) << shift;
            if (octet >= 0) {
                return number;
            }
        }
        throw new Damaged();
    }

    static byte[] bytes(ByteBuffer in, long length) {
        if (length <= 0 || length > in.remaining()) {
            throw new Damaged();
        }
        byte[] bytes = new byte[(int) length];
        in.get(bytes);
        return bytes;
    }
}
