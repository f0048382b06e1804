// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/** Stands in for the methods that are not analysed. Their arguments escape, unless they only print or compare them. */
final class ForeignCode {
    private static final Pattern READERS = Pattern.compile("java/lang/(invoke/StringConcatFactory|runtime/\\w+)|java/io/Print(Stream|Writer)|java/text/.*");
    private static final Pattern CONCATENATION = Pattern.compile("java/lang/(invoke/StringConcatFactory|runtime/\\w+)");
    private static final Pattern FUNCTIONS = Pattern.compile("java/(util/(function/.*|concurrent/Callable)|time/temporal/Temporal(Query|Adjuster)"
            + "|io/File(name)?Filter|security/Privileged\\w*Action)");
    /** The JDK's classes that can reach the private fields of an argument. */
    private static final Pattern REFLECTIVE = Pattern.compile("java/lang/(reflect|invoke)/.*|java/util/concurrent/atomic/.*FieldUpdater|javax/script/.*"
            + "|java/beans/.*|(sun|jdk)/.*");

    private final Heap heap;
    private final Classes classes;
    private final Interpreter interpreter;
    private final UnknownMethods unknown;
    private final Set<List<Object>> callbacks = new HashSet<>();

    ForeignCode(Heap heap, Interpreter interpreter, UnknownMethods unknown) {
        this.heap = heap;
        this.interpreter = interpreter;
        this.unknown = unknown;
        classes = heap.classes;
    }

    /** The receiver is null if there is none or it is not known. */
    void call(Call call, Instance receiver) {
        Member method = call.method();
        if (method.owner().equals("java/lang/Class") && method.name().equals("cast")) {
            call.arguments().get(0).flowTo(call.result());
            return;
        }
        Role role = classes.role(method.owner());
        read(call);
        if (role == Role.LOGGER) {
            unknown.callSuppliers(call);
        } else if (Classes.isJdk(method.owner())) {
            callJdk(call, receiver, role);
        } else {
            expose(call, receiver, role);
        }
        if (receiver != null && !receiver.role().isState()) {
            heap.toolCalls.computeIfAbsent(receiver, unused -> new ArrayList<>()).add(call);
        }
        heap.executeStartsThread |= role == Role.THREAD && call.phase() == Phase.EXECUTE && method.name().matches("start|schedule.*");
        if (role == Role.COLLECTOR) {
            call.arguments().forEach(argument -> argument.flowTo(heap.escape(Heap.EMITTED)));
            return;
        } else if (role == Role.LOGGER || classes.isValue(method.owner()) || onlyReads(method, role) || method.name().equals("equals")) {
            return;
        }
        escape(call);
        if (receiver != null) {
            receiver.unseenMethod = method;
            inspect(method, heap.node().add(receiver));
        }
        if (method.owner().matches("java/lang/(reflect/Field|invoke/VarHandle)")) {
            call.arguments().forEach(argument -> argument.each(object ->
                    classes.fields(object.type).forEach(field -> object.field(field.member().name()).flowTo(heap.escape("open to reflection")))));
        }
        Containers.updateIndirectly(call);
        if (receiver != null && role.isState() && (role == Role.CACHE || Containers.changes(method))) {
            receiver.write(Instance.ELEMENTS, call.phase());
            if (!method.name().equals("accept")) { // A consumer that is given a tuple rarely keeps it.
                call.arguments().forEach(argument -> argument.flowTo(receiver.field(Instance.ELEMENTS)));
            }
        }
        callArguments(call, role);
        boolean keepsArguments = receiver != null && role != Role.CONTEXT && role != Role.THREAD && !FlowCalls.isMetric(method.owner(), classes);
        if (keepsArguments && call.phase() == Phase.SETUP) {
            receiver.whenUsed(phase -> {
                if (phase == Phase.EXECUTE) {
                    useArguments(call.in(phase), role);
                }
            });
        }
    }

    private static boolean onlyReads(Member method, Role role) {
        boolean wrapsStream = role == Role.CONNECTION && method.isConstructor();
        return READERS.matcher(method.owner()).matches() && !wrapsStream;
    }

    private void callArguments(Call call, Role role) {
        for (int i = 0; i < call.arguments().size(); i++) {
            String type = call.method().parameters().get(i);
            boolean concurrent = role == Role.THREAD || role == Role.CONNECTION && type.matches(".*(Callback|Listener|Handler|Watcher)");
            call.arguments().get(i).each(object -> callBack(call, object, type, concurrent ? Phase.THREAD : call.phase()));
        }
    }

    /** An object may call what it was set up with when {@code execute} uses it, as a parser calls its handler and a stream the inner one. */
    private void useArguments(Call call, Role role) {
        callArguments(call, role);
        if (call.method().isConstructor()) {
            call.arguments().forEach(argument -> argument.each(object -> object.use(call.phase())));
        }
    }

    /** Stands in for a call that only returns something. */
    void read(Call call) {
        Member method = call.method();
        Object place = call.caller().place(call.site());
        Instance result = heap.unknown(place, "", method.type());
        call.result().add(result);
        if (result != null) {
            noteOrigin(place, method, classes.role(method.owner()));
            result.createdLater |= call.phase() != Phase.SETUP && StoredTypes.needsName(result.type);
        }
    }

    /** Values, tools and connections return none of the objects that they get, unless they have a function that may do so. */
    private void callJdk(Call call, Instance receiver, Role role) {
        Member method = call.method();
        if (CONCATENATION.matcher(method.owner()).matches()) {
            return;
        }
        boolean onlyForEffect = method.type().equals("V") && !method.isConstructor();
        if (onlyForEffect && role == Role.DATA && receiver != null && call.phase() == Phase.EXECUTE) {
            receiver.exposedTo = method;
        }
        boolean hasFunction = method.parameters().stream().anyMatch(FUNCTIONS.asMatchPredicate());
        if (role == Role.THREAD && method.owner().matches(".*(Future|FutureTask|Stage|ExecutorService)")) {
            unknown.call(call, receiver, Phase.THREAD);
        } else if (role == Role.DATA && movesReferences(method)) {
            unknown.call(call, receiver, call.phase());
        } else if (hasFunction && role != Role.THREAD) {
            unknown.call(call, null, call.phase());
        } else {
            for (int i = 0; i < call.arguments().size(); i++) {
                if (KnownMethods.fills(method, i, classes)) {
                    fill(call, call.arguments().get(i), receiver);
                    call.mayReturn(i);
                }
            }
        }
    }

    /** Reports whether a method may keep an object of any class, or return one that it has kept. Reflection has rules of its own. */
    private boolean movesReferences(Member method) {
        boolean isGeneric = method.type().equals(Classes.OBJECT) || method.parameters().contains(Classes.OBJECT);
        boolean isKnown = classes.isValue(method.owner()) || READERS.matcher(method.owner()).matches() || REFLECTIVE.matcher(method.owner()).matches();
        return isGeneric && !isKnown && !method.name().matches("equals|identityHashCode");
    }

    /** An object that is constructed around another changes that one whenever it is used, as a Formatter does. */
    private static void fill(Call call, Node argument, Instance receiver) {
        Consumer<Phase> change = phase -> argument.each(target -> target.write(Instance.ALTERED, phase));
        if (call.method().isConstructor() && receiver != null) {
            receiver.whenUsed(change);
        } else {
            change.accept(call.phase());
        }
    }

    /** Notes what the application gives to unknown code. Clients, mappers and Storm are taken to change only the arguments that they read into. */
    private void expose(Call call, Instance receiver, Role role) {
        Member method = call.method();
        if (call.phase() != Phase.EXECUTE || call.caller().libraryDepth > 0) {
            return;
        }
        boolean readsInto = method.name().matches("read|readFully|fill|.*Into|.*ForUpdating");
        if (role == Role.DATA || readsInto) {
            call.arguments().forEach(argument -> argument.each(object -> object.exposedTo = method));
        }
        if (role == Role.DATA && receiver != null && !ReadOnlyMethods.include(method)) {
            receiver.exposedTo = method;
        }
    }

    private void noteOrigin(Object place, Member method, Role role) {
        if (role == Role.TOOL || classes.isValue(method.owner())) {
            heap.fresh.add(place);
        } else if (role == Role.TUPLE) {
            heap.input.add(place);
        } else {
            heap.lenders.put(place, method);
        }
    }

    void escape(Call call) {
        call.arguments().forEach(argument -> argument.flowTo(heap.escape("passed to " + call.method())));
        call.arguments().forEach(argument -> inspect(call.method(), argument));
    }

    /** Notes objects that a member takes. Storm and most of the JDK only call their methods, and those calls are analysed. */
    void inspect(Member taker, Node objects) {
        String owner = taker.owner();
        boolean trusted = Classes.isJdk(owner) ? !REFLECTIVE.matcher(owner).matches() : owner.startsWith("org/apache/storm/") && !classes.isOwn(owner);
        if (!trusted) {
            objects.flowTo(heap.inspected.computeIfAbsent(taker, unused -> heap.node()));
        }
    }

    /** A superclass that is not analysed may call the methods that the application overrides, as Thread calls run. */
    void subclass(Call call, Instance receiver) {
        String parent = call.method().owner();
        if (receiver != null && call.method().isConstructor() && !receiver.is("org/apache/storm/topology/IComponent")) {
            callBack(call, receiver, parent, classes.is(parent, "java/lang/Runnable") ? Phase.THREAD : Phase.OTHER);
        }
    }

    private void callBack(Call call, Instance object, String type, Phase phase) {
        if (object.origin != null || object.lambda == null && !classes.isOwn(object.type) || !callbacks.add(List.of(object, type, phase))) {
            return;
        }
        // A marker interface such as Metric does not say which methods will be called.
        classes.methods(object.lambda != null || object.role() == Role.TOOL ? object.type : type).forEach(method -> {
            ClassInfo.Method target = object.lambda == null ? classes.resolve(object.type, method.member) : classes.resolveInLambda(object.type, method.member);
            if (target == null ? object.lambda != null && Modifier.isAbstract(method.access) : classes.isOwn(target.member.owner())) {
                object.calledBack = true;
                List<Node> arguments = method.member.parameters().stream().map(p -> heap.node().add(heap.unknown(object, "", p))).toList();
                interpreter.dispatch(call.nested(phase, method.member, arguments, heap.escape("passed to " + call.method())), object, object.type);
            }
        });
    }
}
