// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import java.lang.reflect.Modifier;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/** Stands in for the methods that are not analysed. Their arguments escape, unless they only print or compare them. */
final class ForeignCode {
    private static final Pattern READERS = Pattern.compile("java/lang/(invoke/StringConcatFactory|runtime/\\w+)|java/io/Print(Stream|Writer)|java/text/.*");
    /** The JDK's classes that can reach the private fields of an argument. */
    private static final Pattern REFLECTIVE = Pattern.compile("java/lang/(reflect|invoke)/.*|java/util/concurrent/atomic/.*FieldUpdater|javax/script/.*"
            + "|java/beans/.*|(sun|jdk)/.*");

    private final Heap heap;
    private final Classes classes;
    private final Interpreter interpreter;
    private final Set<List<Object>> callbacks = new HashSet<>();

    ForeignCode(Heap heap, Interpreter interpreter) {
        this.heap = heap;
        this.interpreter = interpreter;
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
        Object place = call.caller().place(call.site());
        Instance result = heap.unknown(place, "", method.type());
        call.result().add(result);
        if (result != null) {
            noteOrigin(place, method, role);
            result.createdLater |= call.phase() != Phase.SETUP && StoredTypes.needsName(result.type);
        }
        heap.executeStartsThread |= role == Role.THREAD && call.phase() == Phase.EXECUTE && method.name().matches("start|schedule.*");
        if (role == Role.COLLECTOR) {
            call.arguments().forEach(argument -> argument.flowTo(heap.escape(Heap.EMITTED)));
            return;
        } else if (role == Role.LOGGER || classes.isValue(method.owner()) || READERS.matcher(method.owner()).matches() || method.name().equals("equals")) {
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
        for (int i = 0; i < call.arguments().size(); i++) {
            String type = method.parameters().get(i);
            boolean concurrent = role == Role.THREAD || role == Role.CONNECTION && type.matches(".*(Callback|Listener|Handler|Watcher)");
            call.arguments().get(i).each(object -> callBack(call, object, type, concurrent ? Phase.THREAD : call.phase()));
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
        if (receiver != null && call.method().isConstructor() && !classes.is(receiver.type, "org/apache/storm/topology/IComponent")) {
            callBack(call, receiver, parent, classes.is(parent, "java/lang/Runnable") ? Phase.THREAD : Phase.OTHER);
        }
    }

    /** A collection calls its overridden methods with its own elements, as a LinkedHashMap does with {@code removeEldestEntry}. */
    private void passElements(Instance container, Member method, List<Node> arguments) {
        for (int i = 0; i < arguments.size(); i++) {
            String type = method.parameters().get(i);
            if (type.equals(Classes.OBJECT)) {
                container.elements().flowTo(arguments.get(i));
            } else if (type.equals(Containers.ENTRY)) {
                arguments.get(i).each(entry -> container.elements().flowTo(entry.elements()));
            }
        }
    }

    private void callBack(Call call, Instance object, String type, Phase phase) {
        if (object.origin != null || object.lambda == null && !classes.isOwn(object.type) || !callbacks.add(List.of(object, type, phase))) {
            return;
        }
        // A marker interface such as Metric does not say which methods will be called.
        classes.methods(object.lambda != null || classes.role(object.type) == Role.TOOL ? object.type : type).forEach(method -> {
            ClassInfo.Method target = classes.resolve(object.type, method.member);
            if (target == null ? object.lambda != null && Modifier.isAbstract(method.access) : classes.isOwn(target.member.owner())) {
                object.calledBack = true;
                List<Node> arguments = method.member.parameters().stream().map(p -> heap.node().add(heap.unknown(object, "", p))).toList();
                if (Containers.isContainer(object.type, classes) && Containers.changes(method.member)) {
                    passElements(object, method.member, arguments);
                }
                interpreter.dispatch(call.nested(phase, method.member, arguments, heap.escape("passed to " + call.method())), object, object.type);
            }
        });
    }
}
