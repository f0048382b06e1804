// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.MethodHandles;
import java.nio.ByteBuffer;
import java.util.List;

/** Links the parsers to the ASM that the worker has: version 5 up to Storm 2.5, and a shaded newer one from 2.6. */
final class Asm {
    private static final String PLAIN = "org/objectweb/asm/";
    private static final String SHADED = "org/apache/storm/shade/" + PLAIN;
    private static final int JAVA_8 = 52;

    static {
        if (Asm.class.getResource("/" + SHADED + "ClassReader.class") != null) {
            // Nothing may refer to these classes earlier, or the class loader would define them unchanged.
            for (String name : List.of("MethodParser", "FlowParser", "ClassParser")) {
                try (InputStream in = Asm.class.getResourceAsStream(name + ".class")) {
                    MethodHandles.lookup().defineClass(ConstantPool.rewrite(in.readAllBytes(), text -> text.replace(PLAIN, SHADED)));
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
        byte[] old = ConstantPool.rewrite(file, text -> text);
        ByteBuffer.wrap(old).putInt(4, JAVA_8);
        return old;
    }
}
