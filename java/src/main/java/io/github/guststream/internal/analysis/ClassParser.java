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

/** Reads a class file. Only this class, {@link MethodParser} and {@link FlowParser} may use ASM, and only through {@link Asm}. */
final class ClassParser extends ClassVisitor {
    /** A newer ASM refuses to show nests and records to a visitor that declares an older API. */
    private static final int API = Arrays.stream(Opcodes.class.getFields()).map(Field::getName).filter(name -> name.matches("ASM\\d+"))
            .mapToInt(name -> Integer.parseInt(name.substring(3))).max().orElseThrow() << 16;

    /** If it is not null, the methods' code goes there. */
    private final Flows flows;
    private ClassInfo info;

    private ClassParser(Flows flows) {
        super(API);
        this.flows = flows;
    }

    static void follow(byte[] file, Flows flows) {
        new ClassReader(file).accept(new ClassParser(flows), ClassReader.SKIP_DEBUG | ClassReader.SKIP_FRAMES);
    }

    static ClassInfo parse(byte[] file, boolean withCode) {
        ClassParser parser = new ClassParser(null);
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
        if (flows == null) {
            return new MethodParser(API, method);
        }
        Flows.Method followed = flows.method(method.member);
        return followed == null ? null : new FlowParser(API, flows, followed);
    }
}
