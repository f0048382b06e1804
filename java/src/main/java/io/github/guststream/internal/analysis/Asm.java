// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.MethodHandles;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.UnaryOperator;

/** Links the parsers to the ASM that the worker has: version 5 up to Storm 2.5, and a shaded newer one from 2.6. */
final class Asm {
    private static final String PLAIN = "org/objectweb/asm/";
    private static final String SHADED = "org/apache/storm/shade/" + PLAIN;
    private static final int JAVA_8 = 52;
    private static final int UTF8 = 1;
    private static final int INTEGER = 3;
    private static final int DYNAMIC = 17;

    static {
        if (Asm.class.getResource("/" + SHADED + "ClassReader.class") != null) {
            // Nothing may refer to these classes earlier, or the class loader would define them unchanged.
            for (String name : List.of("MethodParser", "FlowParser", "ClassParser")) {
                try (InputStream in = Asm.class.getResourceAsStream(name + ".class")) {
                    MethodHandles.lookup().defineClass(rewrite(in.readAllBytes(), text -> text.replace(PLAIN, SHADED)));
                } catch (IOException | IllegalAccessException e) {
                    throw new IllegalStateException("cannot link " + name + " to Storm's ASM", e);
                }
            }
        }
    }

    private Asm() {}

    /** Parses a class file of any version. No instruction has been added since Java 8, but ASM refuses versions that it does not know. */
    static ClassInfo parse(byte[] file, boolean withCode) {
        return ClassParser.parse(asJava8(file), withCode);
    }

    /** Adds those methods of a class file to the flows that they follow. */
    static void follow(byte[] file, Flows flows) {
        ClassParser.follow(asJava8(file), flows);
    }

    private static byte[] asJava8(byte[] file) {
        byte[] old = rewrite(file, text -> text);
        ByteBuffer.wrap(old).putInt(4, JAVA_8);
        return old;
    }

    /** Maps the texts of the constant pool. Dynamic constants, which ASM 5 cannot skip, become integers, whose entries have the same size. */
    static byte[] rewrite(byte[] file, UnaryOperator<String> texts) {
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
