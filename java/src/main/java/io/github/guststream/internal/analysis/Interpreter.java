// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import io.github.guststream.internal.analysis.Statement.Kind;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Follows the references in a component's methods, and in all that they call, until the heap no longer grows. */
final class Interpreter {
    private static final int MAX_NESTING = 6;
    private static final Pattern SETTER = Pattern.compile("(set|with)[A-Z].*");

    private final Heap heap;
    private final Classes classes;
    private final Callbacks callbacks;
    private final Constructors constructors;
    private final Containers containers;
    private final ForeignCode foreign;
    private final Collection<String> serialized;
    private final int maxLibraryDepth;
    private final Map<Frame.Context, Frame> frames = new HashMap<>();
    private final Set<Instance> submitted = new HashSet<>();
    /** These two hold what to assume about a field or a receiver to which no object has flowed. */
    private final Queue<Runnable> emptyFields = new ArrayDeque<>();
    private final Queue<Runnable> emptyReceivers = new ArrayDeque<>();
    private Frame root;

    Interpreter(Heap heap, Collection<String> serialized, int maxLibraryDepth) {
        this.heap = heap;
        this.serialized = serialized;
        this.maxLibraryDepth = maxLibraryDepth;
        classes = heap.classes;
        callbacks = new Callbacks(heap, this);
        constructors = new Constructors(classes);
        UnknownMethods unknown = new UnknownMethods(heap, callbacks);
        containers = new Containers(heap, callbacks, unknown);
        foreign = new ForeignCode(heap, this, unknown);
    }

    /** Analyses the life of a bolt or a spout, and returns it. */
    Instance run(String type) {
        Instance component = followKnownObjects(type);
        while (!emptyFields.isEmpty() || !emptyReceivers.isEmpty()) {
            (emptyFields.isEmpty() ? emptyReceivers : emptyFields).remove().run();
            heap.settle();
        }
        return component;
    }

    /** Does the first part of {@link #run}, which assumes nothing about the fields and the receivers for which the code shows no object. */
    Instance followKnownObjects(String type) {
        Instance component = heap.at(this, type);
        root = new Frame(heap, new Frame.Context(null, component, null, Phase.SETUP, false), 0);
        for (Phase phase : EnumSet.complementOf(EnumSet.of(Phase.SETUP))) {
            ImplicitCalls.follow(heap, this, new Frame(heap, new Frame.Context(null, component, null, phase, true), 0));
        }
        construct(component);
        classes.methods(type).map(method -> method.member).filter(method -> method.owner().matches("org/apache/storm/((task|topology|spout)/)?I\\w+"))
                .forEach(method -> dispatch(entry(method, phaseOf(method), i -> heap.node().add(heap.unknown(method, "", method.parameters().get(i)))),
                        component, type));
        heap.settle();
        return component;
    }

    /** Returns the methods that {@link #run} has followed, each with the phases in which it runs. */
    Map<ClassInfo.Method, Set<Phase>> reached() {
        Map<ClassInfo.Method, Set<Phase>> reached = new HashMap<>();
        frames.keySet().forEach(context -> reached.computeIfAbsent(context.method(), unused -> new HashSet<>()).add(context.phase()));
        return reached;
    }

    private static Phase phaseOf(Member method) {
        return switch (method.name()) {
            case "execute", "nextTuple", "ack", "fail" -> Phase.EXECUTE;
            case "prepare", "open" -> Phase.SETUP;
            case "initState" -> Phase.INIT_STATE;
            default -> Phase.OTHER;
        };
    }

    private Call entry(Member method, Phase phase, Function<Integer, Node> argument) {
        return new Call(root, method, phase, method, IntStream.range(0, method.parameters().size()).boxed().map(argument).toList(), heap.node(), 0);
    }

    /** The program that submitted the topology may have called any constructor and setter of an object that it serialized. */
    private void construct(Instance object) {
        if (submitted.add(object)) {
            Stream.concat(classes.find(object.type).methods().stream().filter(m -> m.member.isConstructor()),
                    classes.methods(object.type).filter(m -> Modifier.isPublic(m.access) && SETTER.matcher(m.member.name()).matches()))
                    .map(m -> m.member).forEach(m -> heap.later(() ->
                            dispatch(entry(m, Phase.SETUP, i -> submittedAs(List.of(m, i), m.parameters().get(i))), object, object.type)));
        }
    }

    /** Returns the objects that the submitting program may have supplied for a type. The serialized form shows their classes. */
    private Node submittedAs(Object place, String type) {
        Node node = heap.node();
        if (type.equals(Classes.OBJECT) || classes.isValue(type)) {
            return node.add(heap.unknown(place, "", type));
        }
        for (String candidate : serialized) {
            if (!Classes.isJdk(candidate) && classes.isConcrete(candidate) && classes.is(candidate, type)
                    && !classes.is(root.context.receiver().type, candidate)) {
                node.add(heap.at(place, candidate));
                construct(heap.at(place, candidate));
            }
        }
        return node.objects.isEmpty() ? node.add(heap.unknown(place, "", type)) : node;
    }

    private void interpret(Frame frame, Statement statement) {
        Member member = statement.member();
        Phase phase = frame.context.phase();
        List<Node> in = statement.operands().stream().map(frame::node).toList();
        Node out = frame.node(statement.result());
        if (phase == Phase.EXECUTE && isOwn(frame)) {
            heap.operands.computeIfAbsent(statement.result(), unused -> new ArrayList<>(1)).add(in);
        }
        switch (statement.kind()) {
            case NEW -> {
                Node holder = out;
                for (int dimension = 0; dimension < Math.max(1, in.size()) && !classes.isValue(member.type()); dimension++) {
                    Instance object = frame.create(statement.result(), member.type().substring(dimension));
                    holder.add(object);
                    if (object.type.equals("java/util/IdentityHashMap") && isOwn(frame)) {
                        heap.comparisons.add(object);
                    }
                    holder = in.isEmpty() ? null : object.elements();
                }
            }
            case CAST -> in.get(0).each(object -> out.add(heap.cast(object, member.type())));
            case LOAD -> in.get(0).each(object -> load(object, classes.key(object.type, member), statement, out));
            case STORE -> in.get(0).each(object -> store(object, classes.key(object.type, member), in.get(in.size() - 1), frame,
                    fillsNewObject(statement)));
            case LOAD_STATIC -> {
                if (classes.isOwn(member.owner())) {
                    load(heap.statics, initialize(member), statement, out);
                } else {
                    Object place = frame.place(statement.result());
                    heap.lenders.put(place, member);
                    out.add(heap.unknown(place, "", member.type()));
                }
            }
            case STORE_STATIC -> {
                if (classes.isOwn(member.owner())) {
                    store(heap.statics, initialize(member), in.get(0), frame, false);
                } else {
                    in.get(0).flowTo(heap.escape("held by the static field " + member));
                    foreign.inspect(member, in.get(0));
                }
            }
            case LAMBDA -> {
                Instance lambda = frame.create(statement.result(), member.type());
                lambda.lambda = statement;
                IntStream.range(0, in.size()).forEach(i -> in.get(i).flowTo(lambda.field("[" + i)));
                out.add(lambda);
            }
            case RETURN -> in.get(0).flowTo(frame.result);
            case THROW -> in.get(0).flowTo(heap.escape("thrown in an exception"));
            case COMPARE -> {
                if (isOwn(frame)) {
                    heap.comparisons.add(frame.context.method(), statement, in);
                }
            }
            default -> {
                int first = statement.kind() == Kind.CALL_STATIC ? 0 : 1;
                call(statement.kind(), new Call(frame, statement.result(), phase, member, in.subList(first, in.size()), out, 0), first == 0 ? null : in.get(0));
            }
        }
    }

    private boolean isOwn(Frame frame) {
        return classes.isOwn(frame.context.method().member.owner());
    }

    /** Analyses the initializer of a static field's class, and returns the field's name in {@link Heap#statics}. */
    private String initialize(Member field) {
        String owner = classes.declared(field).owner();
        String key = owner + "." + field.name();
        if (!heap.statics.fields.containsKey(key) && !classes.isValue(field.type())) {
            dispatch(entry(Member.of(owner, "<clinit>", "()V"), Phase.SETUP, i -> heap.node()), null, owner);
        }
        return key;
    }

    private void load(Instance object, String key, Statement statement, Node out) {
        String type = statement.member().type();
        if (classes.isValue(type)) {
            return;
        }
        Node field = object.read(key, type);
        field.flowTo(out);
        heap.temporary.merge(field, statement.result().justAssigned, Boolean::logicalAnd);
        if (statement.result().comparedWithNull) {
            heap.nullChecked.add(field);
        }
        // Reflection or the submitting program may have set it.
        emptyFields.add(() -> {
            if (field.objects.isEmpty() && submitted.contains(object)) {
                submittedAs(statement.member(), type).flowTo(field);
            } else if (field.objects.isEmpty() && !type.equals(Classes.OBJECT)) {
                field.add(heap.unknown(object, key, type));
            }
        });
    }

    /** Reports whether a store goes into an array or an object that no other code can have seen yet. */
    private boolean fillsNewObject(Statement store) {
        Member constructor = store.result().constructorOfTarget;
        return constructor == null ? store.result().fillsNewArray : constructors.confinesThis(constructor);
    }

    private static void store(Instance object, String key, Node value, Frame frame, boolean fillsNewObject) {
        boolean constructs = frame.context.method().member.isConstructor() && frame.context.receiver() == object;
        if (constructs || fillsNewObject) {
            object.initialize(key, frame.context.phase());
        } else {
            object.write(key, frame.context.phase());
        }
        value.flowTo(object.field(key));
    }

    void call(Kind kind, Call call, Node receivers) {
        String owner = call.method().owner();
        if (call.nesting() > MAX_NESTING) {
            foreign.escape(call);
        } else if (kind == Kind.CALL_STATIC || classes.isValue(owner)) {
            dispatch(call, null, owner);
            if (call.method().name().equals("valueOf") && isOwnEnum(owner)) {
                constantsOf(owner).flowTo(call.result());
            }
        } else {
            ClassInfo.Method declared = classes.resolve(owner, call.method());
            boolean virtual = kind == Kind.CALL_VIRTUAL && (declared == null || !Modifier.isPrivate(declared.access));
            receivers.each(object -> dispatch(call, object, virtual && object.is(owner) ? object.type : owner));
            if (virtual && hasConstantsWithBodies(owner)) {
                constantsOf(owner).each(constant -> dispatch(call, constant, constant.type));
            }
            emptyReceivers.add(() -> {
                if (receivers.objects.isEmpty() && !call.caller().context.implicit()) {
                    give(call, null);
                    foreign.call(call, null);
                }
            });
        }
    }

    /** Which constant of such an enum {@code valueOf} or a tuple has supplied is not known, so a call may run the method of any. */
    private boolean hasConstantsWithBodies(String type) {
        return isOwnEnum(type) && !Modifier.isFinal(classes.find(type).access());
    }

    private boolean isOwnEnum(String type) {
        ClassInfo found = classes.isOwn(type) ? classes.find(type) : null;
        return found != null && "java/lang/Enum".equals(found.parent());
    }

    private Node constantsOf(String type) {
        Node constants = heap.node();
        classes.find(type).fields().stream().filter(field -> Modifier.isStatic(field.access()) && field.member().type().equals(type))
                .forEach(field -> heap.statics.field(initialize(field.member())).flowTo(constants));
        return constants;
    }

    /** Calls the method that a type has. The receiver is null for a static method. */
    void dispatch(Call call, Instance receiver, String type) {
        boolean isLambda = receiver != null && receiver.lambda != null;
        ClassInfo.Method target = isLambda ? classes.resolveInLambda(type, call.method()) : classes.resolve(type, call.method());
        if (receiver != null) {
            receiver.usedByThread |= call.phase() == Phase.THREAD;
            // Scala's traits forward a call so often that its effect lies beyond the depth to which libraries are followed.
            if (receiver.type.startsWith("scala/collection/mutable/") && Containers.changes(call.method())) {
                receiver.write(Instance.ELEMENTS, call.phase());
            }
            if (isLambda && target == null) {
                callLambda(call, receiver);
                return;
            }
            if (receiver.composed && target == null) {
                callbacks.callComposed(call, receiver);
                return;
            }
        }
        boolean hasCode = target != null && target.statements != null && target.isStatic() == (receiver == null);
        if (hasCode && classes.isOwn(target.member.owner())) {
            enter(call, receiver, target, 0);
        } else if (callbacks.composes(target)) {
            callbacks.compose(call, receiver, target.member);
        } else if (containers.covers(type, call.method(), target)) {
            give(call, receiver);
            containers.call(call, receiver);
            foreign.subclass(call, receiver);
        } else if (call.caller().context.implicit()) {
            give(call, receiver);
            foreign.read(call);
        } else if (hasCode && classes.role(type) == Role.DATA && !target.member.owner().matches("org/apache/storm/\\w+/Shell(Bolt|Spout)")
                && (call.caller().libraryDepth < maxLibraryDepth || receiver == root.context.receiver())) {
            enter(call, receiver, target, call.caller().libraryDepth + (call.method().isConstructor() && receiver == call.caller().context.receiver() ? 0 : 1));
        } else {
            give(call, receiver);
            foreign.call(call, receiver);
            foreign.subclass(call, receiver);
        }
    }

    /** The constructor of Object, which every object passes, calls nothing. */
    private void give(Call call, Instance receiver) {
        Node given = heap.given(call.phase());
        if (!call.method().isConstructor() && !call.method().name().equals("getClass")) {
            given.add(receiver);
        }
        if (!KnownMethods.returnsArgument(call.method())) {
            call.arguments().forEach(argument -> argument.flowTo(given));
        }
    }

    private void enter(Call call, Instance receiver, ClassInfo.Method target, int libraryDepth) {
        Frame.Context context = new Frame.Context(target, receiver == null ? call.caller().context.receiver() : receiver,
                receiver == null || receiver == root.context.receiver() ? call.site() : null, call.phase(), call.caller().context.implicit());
        Frame frame = frames.computeIfAbsent(context, unused -> {
            Frame created = new Frame(heap, context, libraryDepth);
            heap.later(() -> target.statements.forEach(statement -> interpret(created, statement)));
            return created;
        });
        Iterator<Variable> parameters = target.parameters.iterator();
        if (receiver != null) {
            frame.node(parameters.next()).add(receiver);
        }
        call.arguments().forEach(argument -> argument.flowTo(frame.node(parameters.next())));
        frame.result.flowTo(call.result());
    }

    private void callLambda(Call call, Instance lambda) {
        lambda.called = true;
        Kind kind = lambda.lambda.lambda().kind();
        Member target = lambda.lambda.lambda().target();
        List<Node> values = new ArrayList<>();
        if (target.isConstructor()) {
            values.add(heap.node().add(heap.cast(call.create(target.owner()), target.owner())));
            values.get(0).flowTo(call.result());
        }
        IntStream.range(0, lambda.lambda.operands().size()).forEach(i -> values.add(lambda.field("[" + i)));
        values.addAll(call.arguments());
        int first = kind == Kind.CALL_STATIC ? 0 : 1;
        if (values.size() != first + target.parameters().size()) {
            foreign.escape(call);
            return;
        }
        List<Node> arguments = IntStream.range(first, values.size()).mapToObj(i -> heap.cast(values.get(i), target.parameters().get(i - first))).toList();
        call(kind, call.nested(call.phase(), target, arguments, call.result()), first == 0 ? null : heap.cast(values.get(0), target.owner()));
    }
}
