// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import io.github.guststream.internal.analysis.Flow.Edge;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.objectweb.asm.Handle;
import org.objectweb.asm.Label;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;

/** Adds a method's stack code to {@link Flows}. A long or a double takes two words of the stack, which both hold its value. */
final class FlowParser extends MethodVisitor implements Opcodes {
    /** The words that the instructions from I2L to DCMPG take and give. */
    private static final String TAKEN = "11122211122211142244";
    private static final String GIVEN = "21211212212111111111";

    private final Flows flows;
    private final Flows.Method method;
    private final Branches branches = new Branches();
    private final Map<Label, List<Arrival>> arrivals = new HashMap<>();
    private final Set<Label> handlers = new HashSet<>();
    private final List<Value> stack = new ArrayList<>();

    /** One way to a label. */
    private record Arrival(List<Value> stack, Branches.Segment place) {}

    FlowParser(int api, Flows flows, Flows.Method method) {
        super(api);
        this.flows = flows;
        this.method = method;
        int slot = 0;
        for (int i = 0; i < method.parameters().size(); i++) {
            branches.store(slot, method.parameters().get(i));
            slot += Member.words(method.types().get(i));
        }
    }

    /** Returns what decides whether the present instruction runs, here or in a caller. */
    private Flow control() {
        Flow control = new Flow();
        branches.guard().to(control, Edge.CONTROL);
        method.control().to(control, Edge.CONTROL);
        return control;
    }

    @Override
    public void visitMaxs(int maxStack, int maxLocals) {
        branches.connect(flows.budget);
        flows.trace.branches.add(branches);
    }

    @Override
    public void visitTryCatchBlock(Label start, Label end, Label handler, String type) {
        handlers.add(handler);
        branches.tryBlock(start, end, handler);
    }

    @Override
    public void visitLabel(Label label) {
        if (branches.fallsThrough()) {
            arriveAt(label);
        }
        branches.label(label);
        List<Arrival> ways = arrivals.getOrDefault(label, List.of());
        stack.clear();
        for (int word = 0; !ways.isEmpty() && word < ways.get(0).stack.size(); word++) {
            stack.add(merge(ways, word));
        }
        if (ways.isEmpty() && handlers.contains(label)) {
            stack.add(new Value());
        }
    }

    private Value merge(List<Arrival> ways, int word) {
        if (ways.stream().map(way -> way.stack.get(word)).distinct().count() == 1) {
            return ways.get(0).stack.get(word);
        }
        Value merged = new Value();
        for (Arrival way : ways) {
            way.stack.get(word).copyTo(merged);
            way.place.guard.to(merged.content, Edge.CONTROL);
        }
        branches.merged(ways.stream().map(Arrival::place).toList(), merged.content);
        return merged;
    }

    private void arriveAt(Label label) {
        if (branches.isBehind(label) && !stack.isEmpty()) {
            throw new AnalysisException("a loop keeps values on the stack");
        }
        arrivals.computeIfAbsent(label, unused -> new ArrayList<>()).add(new Arrival(List.copyOf(stack), branches.last()));
    }

    @Override
    public void visitJumpInsn(int opcode, Label label) {
        if (opcode == JSR) {
            throw new AnalysisException("it has a subroutine");
        }
        Flow condition = opcode == GOTO ? null : combine(opcode >= IF_ICMPEQ && opcode <= IF_ACMPNE ? 2 : 1, Edge.DATA).content;
        arriveAt(label);
        branches.jump(condition, List.of(label), opcode != GOTO);
    }

    @Override
    public void visitTableSwitchInsn(int min, int max, Label other, Label... cases) {
        visitLookupSwitchInsn(other, null, cases);
    }

    @Override
    public void visitLookupSwitchInsn(Label other, int[] keys, Label[] cases) {
        Flow condition = pop(1).content;
        List<Label> labels = new ArrayList<>(List.of(cases));
        labels.add(other);
        labels.forEach(this::arriveAt);
        branches.jump(condition, labels, false);
    }

    @Override
    public void visitVarInsn(int opcode, int slot) {
        int words = opcode == LLOAD || opcode == DLOAD || opcode == LSTORE || opcode == DSTORE ? 2 : 1;
        if (opcode < ISTORE) {
            push(branches.load(slot), words);
        } else {
            branches.store(slot, pop(words));
        }
    }

    @Override
    public void visitIincInsn(int slot, int increment) {
        branches.store(slot, branches.load(slot));
    }

    @Override
    public void visitInsn(int opcode) {
        switch (opcode) {
            case NOP, INEG, LNEG, FNEG, DNEG -> pop(0);
            case LCONST_0, LCONST_1, DCONST_0, DCONST_1 -> push(new Value(), 2);
            case IALOAD, FALOAD, BALOAD, CALOAD, SALOAD, LALOAD, DALOAD, AALOAD -> loadElement(opcode);
            case IASTORE, FASTORE, BASTORE, CASTORE, SASTORE, AASTORE -> storeElement(pop(1));
            case LASTORE, DASTORE -> storeElement(pop(2));
            case POP, MONITORENTER, MONITOREXIT -> pop(1);
            case POP2 -> pop(2);
            case DUP, DUP_X1, DUP_X2 -> duplicate(1, opcode - DUP);
            case DUP2, DUP2_X1, DUP2_X2 -> duplicate(2, opcode - DUP2);
            case SWAP -> Collections.swap(stack, stack.size() - 1, stack.size() - 2);
            case ARRAYLENGTH -> push(combine(1, Edge.DATA), 1);
            case LSHL, LSHR, LUSHR -> push(combine(3, Edge.DATA), 2);
            case LADD, LMUL, LDIV, DADD, DMUL, DDIV -> push(combine(4, Edge.QUANTITY), 2);
            case IRETURN, FRETURN, ARETURN -> leave(pop(1));
            case LRETURN, DRETURN -> leave(pop(2));
            case RETURN -> leave(new Value());
            case ATHROW -> {
                pop(1).content.to(flows.effect, Edge.DATA);
                control().to(flows.effect, Edge.CONTROL);
                leave(new Value());
            }
            default -> compute(opcode);
        }
    }

    /** What remains are constants, conversions, comparisons, and binary operators, whose odd opcodes are those for two words. */
    private void compute(int opcode) {
        if (opcode < BIPUSH) {
            push(new Value(), 1);
        } else if (opcode >= I2L) {
            push(combine(TAKEN.charAt(opcode - I2L) - '0', opcode < LCMP ? Edge.QUANTITY : Edge.DATA), GIVEN.charAt(opcode - I2L) - '0');
        } else {
            int words = 1 + opcode % 2;
            Value computed = combine(2 * words, Edge.DATA);
            if (opcode == IREM || opcode == LREM || opcode == IAND || opcode == LAND) {
                flows.trace.remainders.add(computed.content);
            }
            push(computed, words);
        }
    }

    private void loadElement(int opcode) {
        Value index = pop(1);
        Value array = pop(1);
        Value element = flows.partOf(array, opcode == AALOAD ? Classes.OBJECT : "I");
        flows.trace.keys.add(new Trace.Key(index.content, array));
        index.content.to(element.content, Edge.DATA);
        push(element, opcode == LALOAD || opcode == DALOAD ? 2 : 1);
    }

    private void storeElement(Value element) {
        Value index = pop(1);
        Value array = pop(1);
        element.storeIn(array);
        flows.trace.keys.add(new Trace.Key(index.content, array));
        if (!method.inExecute()) {
            flows.trace.fillings.add(new Trace.Key(element.content, array));
        }
        index.content.to(array.changes, Edge.DATA);
        control().to(array.changes, Edge.CONTROL);
    }

    private void leave(Value result) {
        result.copyTo(method.result());
        branches.guard().to(method.result().content, Edge.CONTROL);
        branches.exit(method.result().content);
    }

    @Override
    public void visitIntInsn(int opcode, int operand) {
        if (opcode == NEWARRAY) {
            visitMultiANewArrayInsn(null, 1);
        } else {
            push(new Value(), 1);
        }
    }

    @Override
    public void visitLdcInsn(Object constant) {
        Value value = new Value();
        if (constant instanceof String text) {
            flows.trace.literal(text, value);
        }
        push(value, constant instanceof Long || constant instanceof Double ? 2 : 1);
    }

    @Override
    public void visitMultiANewArrayInsn(String type, int dimensions) {
        Value created = Value.origin();
        Flow length = combine(dimensions, Edge.DATA).content;
        length.to(created.content, Edge.DATA);
        if (dimensions > 0) {
            flows.trace.lengths.add(new Trace.Length(length, created));
        }
        push(created, 1);
    }

    @Override
    public void visitTypeInsn(int opcode, String type) {
        switch (opcode) {
            case NEW -> visitMultiANewArrayInsn(type, 0);
            case ANEWARRAY -> visitMultiANewArrayInsn(type, 1);
            case CHECKCAST -> push(flows.partOf(pop(1), type), 1);
            default -> push(combine(1, Edge.DATA), 1);
        }
    }

    @Override
    public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
        Member field = Member.of(owner, name, descriptor);
        int words = Member.words(field.type());
        switch (opcode) {
            case GETFIELD -> push(flows.load(pop(1), field), words);
            case GETSTATIC -> push(flows.load(null, field), words);
            case PUTFIELD -> storeField(field, pop(words), pop(1));
            default -> flows.store(null, field, pop(words), control());
        }
    }

    private void storeField(Member field, Value stored, Value holder) {
        flows.store(holder, field, stored, control());
        flows.trace.stores.add(new Trace.Store(method, flows.classes.declared(field), stored.content, holder));
        if (!method.inExecute()) {
            branches.chosenHere(stored.content);
        }
    }

    @Override
    public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
        Member target = Member.of(owner, name, descriptor);
        boolean virtual = opcode == INVOKEVIRTUAL || opcode == INVOKEINTERFACE;
        List<Value> operands = operands(target.operandTypes(opcode == INVOKESTATIC, owner));
        FlowCalls.Site site = new FlowCalls.Site(method, opcode == INVOKESTATIC, virtual, target, operands, control(), branches.last());
        push(flows.calls.call(site), Member.words(target.type()));
    }

    @Override
    public void visitInvokeDynamicInsn(String name, String descriptor, Handle bootstrap, Object... arguments) {
        Member site = Member.of(bootstrap.getOwner(), name, descriptor);
        if (site.owner().equals("java/lang/invoke/LambdaMetafactory") && arguments[1] instanceof Handle target) {
            Member lambda = Member.of(target.getOwner(), target.getName(), target.getDesc());
            push(flows.calls.lambda(site.type(), lambda, operands(site.parameters())), 1);
        } else {
            visitMethodInsn(INVOKESTATIC, site.owner(), name, descriptor, false);
        }
    }

    private List<Value> operands(List<String> types) {
        Value[] operands = new Value[types.size()];
        for (int i = operands.length - 1; i >= 0; i--) {
            operands[i] = pop(Member.words(types.get(i)));
        }
        return List.of(operands);
    }

    private void duplicate(int words, int below) {
        stack.addAll(stack.size() - words - below, List.copyOf(stack.subList(stack.size() - words, stack.size())));
    }

    /** Takes some words, and returns a value that depends on them. */
    private Value combine(int words, Edge edge) {
        Value result = new Value();
        for (int i = 0; i < words; i++) {
            pop(1).content.to(result.content, edge);
        }
        return result;
    }

    private void push(Value value, int words) {
        flows.budget.spend(1);
        stack.addAll(Collections.nCopies(words, value));
    }

    private Value pop(int words) {
        Value value = null;
        for (int i = 0; i < words; i++) {
            value = stack.remove(stack.size() - 1);
        }
        return value;
    }
}
