// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.worker;

import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.MethodHandles;
import java.nio.charset.StandardCharsets;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;

/**
 * Lets Storm 2.2 and 2.3 run on the Java that the extensions need. Their ZooKeeper client takes a server's name from
 * {@code InetSocketAddress.toString}, whose format changed in Java 14, and so never connects (ZOOKEEPER-3779).
 */
public final class OldZooKeeper {
    private static final String PACKAGE = "org.apache.storm.shade.org.apache.zookeeper.client.";
    private static final String METHOD = "getHostString";

    private OldZooKeeper() {}

    /** Defines the faulty class with that one method replaced. The launcher calls this before anything has loaded the class. */
    public static void repair() throws IOException, ReflectiveOperationException {
        try (InputStream in = ClassLoader.getSystemResourceAsStream(PACKAGE.replace('.', '/') + "StaticHostProvider.class")) {
            byte[] file = in == null ? new byte[0] : in.readAllBytes();
            if (new String(file, StandardCharsets.ISO_8859_1).contains("lastIndexOf")) {
                MethodHandles.privateLookupIn(Class.forName(PACKAGE + "HostProvider"), MethodHandles.lookup()).defineClass(Rewriter.rewrite(file));
            }
        }
    }

    /** It is a class of its own because later releases lack this ASM. */
    private static final class Rewriter extends ClassVisitor {
        Rewriter(ClassVisitor next) {
            super(Opcodes.ASM5, next);
        }

        static byte[] rewrite(byte[] file) {
            ClassWriter writer = new ClassWriter(0);
            new ClassReader(file).accept(new Rewriter(writer), 0);
            return writer.toByteArray();
        }

        @Override
        public MethodVisitor visitMethod(int access, String name, String descriptor, String signature, String[] exceptions) {
            MethodVisitor code = super.visitMethod(access, name, descriptor, signature, exceptions);
            if (!name.equals(METHOD)) {
                return code;
            }
            code.visitCode();
            code.visitVarInsn(Opcodes.ALOAD, 1);
            code.visitMethodInsn(Opcodes.INVOKEVIRTUAL, "java/net/InetSocketAddress", METHOD, "()Ljava/lang/String;", false);
            code.visitInsn(Opcodes.ARETURN);
            code.visitMaxs(1, 2);
            code.visitEnd();
            return null;
        }
    }
}
