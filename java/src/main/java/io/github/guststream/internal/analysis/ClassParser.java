// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.FieldVisitor;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;

/** Reads a class file. Only this class and {@link MethodParser} may use ASM, and only through {@link Asm}. */
final class ClassParser extends ClassVisitor {
    /** A newer ASM refuses to show nests and records to a visitor that declares an older API. */
    private static final int API = Arrays.stream(Opcodes.class.getFields()).map(Field::getName).filter(name -> name.matches("ASM\\d+"))
            .mapToInt(name -> Integer.parseInt(name.substring(3))).max().orElseThrow() << 16;

    private ClassInfo info;

    private ClassParser() {
        super(API);
    }

    static ClassInfo parse(byte[] file, boolean withCode) {
        ClassParser parser = new ClassParser();
        new ClassReader(file).accept(parser, ClassReader.SKIP_DEBUG | ClassReader.SKIP_FRAMES | (withCode ? 0 : ClassReader.SKIP_CODE));
        return parser.info;
    }

    @Override
    public void visit(int version, int access, String name, String signature, String parent, String[] interfaces) {
        info = new ClassInfo(name, access, parent, List.of(interfaces), new ArrayList<>(), new ArrayList<>());
    }

    @Override
    public FieldVisitor visitField(int access, String name, String descriptor, String signature, Object value) {
        info.fields().add(new ClassInfo.Field(Member.of(info.name(), name, descriptor), access, signature == null ? descriptor : signature));
        return null;
    }

    @Override
    public MethodVisitor visitMethod(int access, String name, String descriptor, String signature, String[] exceptions) {
        ClassInfo.Method method = new ClassInfo.Method(Member.of(info.name(), name, descriptor), access);
        info.methods().add(method);
        return new MethodParser(API, method);
    }
}
