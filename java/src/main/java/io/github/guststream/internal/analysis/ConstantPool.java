// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.UnaryOperator;

/** Changes the names in a class file without a library for bytecode. */
public final class ConstantPool {
    private static final int UTF8 = 1;
    private static final int INTEGER = 3;
    private static final int DYNAMIC = 17;

    private ConstantPool() {}

    /** Maps the texts of the constant pool. Dynamic constants, which ASM 5 cannot skip, become integers, whose entries have the same size. */
    public static byte[] rewrite(byte[] file, UnaryOperator<String> texts) {
        ByteBuffer in = ByteBuffer.wrap(file);
        ByteArrayOutputStream out = new ByteArrayOutputStream(file.length);
        int at = 10;
        out.write(file, 0, at);
        for (int entry = 1; entry < in.getChar(8); entry++) {
            int tag = file[at++];
            int size = switch (tag) {
                case UTF8 -> 2 + in.getChar(at);
                case 7, 8, 16, 19, 20 -> 2;
                case 15 -> 3;
                case INTEGER, 4, 9, 10, 11, 12, DYNAMIC, 18 -> 4;
                case 5, 6 -> 8;
                default -> throw new IllegalArgumentException("unknown constant of type " + tag);
            };
            out.write(tag == DYNAMIC ? INTEGER : tag);
            if (tag == UTF8) {
                byte[] text = texts.apply(new String(file, at + 2, size - 2, StandardCharsets.ISO_8859_1)).getBytes(StandardCharsets.ISO_8859_1);
                out.write(text.length >> 8);
                out.write(text.length);
                out.writeBytes(text);
            } else {
                out.write(file, at, size);
                entry += size / 8; // A long or a double takes two entries.
            }
            at += size;
        }
        out.write(file, at, file.length - at);
        return out.toByteArray();
    }
}
