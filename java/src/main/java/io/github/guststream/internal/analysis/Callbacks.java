// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import io.github.guststream.internal.analysis.Statement.Kind;
import java.lang.reflect.Modifier;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/** Follows the calls that the JDK and the collections of libraries make of the functions, Iterables and Iterators that they are given. */
final class Callbacks {
    static final String COMPARATOR = "java/util/Comparator";
    private static final Member ITERATOR = Member.of("java/lang/Iterable", "iterator", "()Ljava/util/Iterator;");
    private static final Member NEXT = Member.of("java/util/Iterator", "next", "()Ljava/lang/Object;");
    private static final Member NEXT_ENTRY = Member.of("java/util/Iterator", "next", "()Ljava/util/Map$Entry;");
    /** An inherited method that only reads may call these overridden methods, and any of the {@link ReadOnlyMethods}. */
    private static final Pattern STEPS = Pattern.compile("next|nextElement|previous|tryAdvance");
    private static final Pattern SOURCES = Pattern.compile("java/(lang/(Iterable|CharSequence)|util/(Map|Map\\$Entry|Iterator|Enumeration|Spliterator))");

    private final Heap heap;
    private final Classes classes;
    private final Interpreter interpreter;
    private final Map<String, Optional<Member>> functions = new HashMap<>();
    private final Map<String, List<Member>> overrides = new HashMap<>();
    private final Set<List<Object>> changing = new HashSet<>();

    Callbacks(Heap heap, Interpreter interpreter) {
        this.heap = heap;
        this.interpreter = interpreter;
        classes = heap.classes;
    }

    /** Returns the method of one of the JDK's functional interfaces, or null for any other type. */
    Member function(String type) {
        if (!type.startsWith("java/util/function/") && !type.equals(COMPARATOR) && !type.equals("java/lang/Runnable")) {
            return null;
        }
        return functions.computeIfAbsent(type, unused -> classes.methods(type).filter(m -> Modifier.isAbstract(m.access)).map(m -> m.member).findFirst())
                .orElse(null);
    }

    void apply(Call call, int argument, Node first, Node second, Node result) {
        Member function = function(call.method().parameters().get(argument));
        List<Node> values = List.of(first, second).subList(0, function.parameters().size());
        interpreter.call(Kind.CALL_VIRTUAL, call.nested(call.phase(), function, values, Member.isPrimitive(function.type()) ? heap.node() : result),
                call.arguments().get(argument));
    }

    /** Makes the calls of a function now, and in each other phase in which the object that keeps the function is used. That object may be null. */
    void nowAndWhenUsed(Call call, Instance keeper, Consumer<Call> calls) {
        calls.accept(call);
        if (keeper != null && call.phase() != Phase.THREAD) {
            keeper.whenUsed(phase -> {
                if (phase != call.phase()) {
                    calls.accept(call.in(phase));
                }
            });
        }
    }

    /** Calls each method of a type that a function or an object of the application implements. The arguments and the results are in one node. */
    void callAll(Call call, Instance object, String type, Node content) {
        boolean isFunction = object.lambda != null || object.composed;
        if (!isFunction && !classes.isOwn(object.type)) {
            return;
        }
        Node arguments = heap.node();
        content.flowTo(arguments);
        if (type.endsWith("/BiConsumer")) { // Its second argument may be a consumer that takes its results.
            Instance sink = call.create("java/util/function/Consumer");
            sink.composed = true;
            sink.passed().flowTo(content);
            arguments.add(sink);
        }
        for (String parameter : classes.methods(type).flatMap(method -> method.member.parameters().stream()).distinct().filter(this::isOpaque).toList()) {
            Instance sink = call.create(parameter);
            sink.elements().flowTo(content);
            arguments.add(sink);
        }
        classes.methods(type).filter(method -> isFunction ? Modifier.isAbstract(method.access) : isOverridden(object.type, method.member))
                .forEach(method -> callWith(call, object, method.member, arguments, content));
    }

    /** Reports whether the objects of a type may keep what they get or pass it on, as a Gatherer, its Downstream and a ScopedValue do. */
    boolean isOpaque(String type) {
        boolean isData = type.startsWith("java/") && !type.equals(Classes.OBJECT) && !classes.isValue(type) && classes.role(type) == Role.DATA;
        return isData && function(type) == null && !classes.is(type, "java/lang/Iterable") && !classes.is(type, Containers.MAP);
    }

    private void callWith(Call call, Instance object, Member method, Node arguments, Node result) {
        List<Node> values = method.parameters().stream().map(type -> heap.cast(arguments, type)).toList();
        interpreter.call(Kind.CALL_VIRTUAL, call.nested(call.phase(), method, values, result), heap.node().add(object));
    }

    private boolean isOverridden(String type, Member method) {
        ClassInfo.Method target = classes.resolve(type, method);
        return target != null && classes.isOwn(target.member.owner());
    }

    /** Reports whether a method of the JDK makes a function, as {@code andThen} and {@code Comparator.comparing} do. */
    boolean composes(ClassInfo.Method target) {
        if (target == null || !target.member.owner().startsWith("java/util/") || function(target.member.type()) == null) {
            return false;
        }
        return target.isStatic() || function(target.member.owner()) != null;
    }

    /** The result holds its parts in fields that are named after their interfaces. The receiver is null for a static method. */
    void compose(Call call, Instance receiver, Member method) {
        Instance composed = call.create(method.type());
        composed.composed = true;
        composed.field(method.owner()).add(receiver);
        for (int i = 0; i < call.arguments().size(); i++) {
            call.arguments().get(i).flowTo(composed.field(method.parameters().get(i)));
        }
        call.result().add(composed);
    }

    /** Each part may get the arguments, and the result of any other. */
    void callComposed(Call call, Instance composed) {
        Node passed = heap.node();
        call.arguments().forEach(argument -> argument.flowTo(passed));
        passed.flowTo(heap.given(call.phase()));
        passed.flowTo(composed.passed());
        if (composed.type.equals(COMPARATOR)) {
            heap.cast(passed, Containers.ENTRY).each(entry -> {
                entry.keys().flowTo(passed);
                entry.field(Instance.ELEMENTS).flowTo(passed);
            });
        }
        callParts(call, composed, passed, new HashSet<>(List.of(composed)));
        if (!Member.isPrimitive(call.method().type())) {
            passed.flowTo(call.result());
        }
    }

    /** A long chain of functions counts as one level of nesting. */
    private void callParts(Call call, Instance composed, Node passed, Set<Instance> seen) {
        composed.fields.forEach((type, parts) -> parts.each(part -> {
            Member function = function(type);
            if (function == null) {
                heap.given(call.phase()).add(part);
            } else if (!part.composed) {
                callWith(call, part, function, passed, passed);
            } else if (seen.add(part)) {
                callParts(call, part, passed, seen);
            }
        }));
    }

    /** A library has interfaces of its own for functions. Which of the keys and elements such a function gets is not known. */
    void applyOfLibrary(Call call, int argument, Instance container, Node produced) {
        Member function = functionOfLibrary(call.method().parameters().get(argument));
        if (function == null) {
            return;
        }
        Node content = heap.node();
        container.keys().flowTo(content);
        container.elements().flowTo(content);
        Call nested = call.nested(call.phase(), function, Collections.nCopies(function.parameters().size(), content), produced);
        call.arguments().get(argument).each(given -> {
            if (given.origin == null) {
                interpreter.call(Kind.CALL_VIRTUAL, nested, heap.node().add(given));
            }
        });
    }

    private Member functionOfLibrary(String type) {
        if (Classes.isJdk(type) || classes.isConcrete(type)) {
            return null;
        }
        return functions.computeIfAbsent(type, unused -> {
            List<Member> open = classes.methods(type).map(method -> method.member).filter(method -> classes.resolve(type, method) == null).toList();
            return open.stream().findFirst().filter(first -> open.stream().allMatch(first::overrides));
        }).orElse(null);
    }

    /** Reports whether the application's code yields the elements of a collection, an Iterable or an Iterator. */
    boolean iteratesItself(Instance object) {
        return object.lambda == null ? !overridesOf(object.type).isEmpty() : object.is(ITERATOR.owner());
    }

    /** Returns the methods of the JDK that such a class of the application overrides. */
    private List<Member> overridesOf(String type) {
        return overrides.computeIfAbsent(type, unused -> {
            if (!classes.isOwn(type) || classes.supertypes(type).stream().noneMatch(SOURCES.asMatchPredicate())) {
                return List.of();
            }
            Map<List<Object>, Member> found = new LinkedHashMap<>();
            classes.methods(type).map(method -> method.member).filter(method -> Classes.isJdk(method.owner()) && isOverridden(type, method))
                    .forEach(method -> found.put(List.of(method.name(), method.parameters(), method.type()), method));
            return List.copyOf(found.values());
        });
    }

    private static boolean yields(Member method) {
        return ReadOnlyMethods.include(method) || STEPS.matcher(method.name()).matches();
    }

    /** Returns a collection of what such an object yields. The object itself need not hold that. */
    Instance iterated(Call call, Instance object) {
        Instance yielded = heap.at(List.of(object, call.phase()), object.is(Containers.MAP) ? Containers.MAP : "java/util/Collection");
        if (yielded.fields.containsKey(Instance.ELEMENTS)) {
            return yielded;
        }
        Call step = new Call(call.caller(), ITERATOR, call.phase(), NEXT, List.of(), yielded.elements(), 0);
        for (Member method : object.lambda == null ? overridesOf(object.type) : List.of(ITERATOR)) {
            if (yields(method)) {
                callWith(step, object, method, heap.node(), resultsOf(step, method, yielded));
            }
        }
        return yielded;
    }

    /** Returns a node for the results of an overridden method, from which the keys and the elements are taken. */
    private Node resultsOf(Call step, Member method, Instance yielded) {
        Node target = method.name().matches(".*Key|.*[kK]eySet") ? yielded.keys() : yielded.elements();
        if (method.type().equals(Classes.OBJECT)) {
            return target;
        }
        Node results = heap.node();
        Node parts = method.name().equals("entrySet") ? resultsOf(step, NEXT_ENTRY, yielded) : target;
        results.each(result -> {
            Instance source = iteratesItself(result) ? iterated(step, result) : result;
            source.keys().flowTo(yielded.keys());
            source.elements().flowTo(parts);
        });
        return results;
    }

    /** An inherited method that changes such an object may call its other overridden methods, as {@code put} calls {@code removeEldestEntry}. */
    void changeItself(Call call, Instance object) {
        if (!changing.add(List.of(object, call.phase()))) {
            return;
        }
        Instance entry = heap.at(List.of(object, call.phase()), Containers.ENTRY);
        object.keys().flowTo(entry.keys());
        object.elements().flowTo(entry.elements());
        Node content = heap.node();
        object.keys().flowTo(content);
        object.elements().flowTo(content);
        for (Member method : overridesOf(object.type)) {
            if (!yields(method)) {
                callWith(call, object, method, method.parameters().contains(Containers.ENTRY) ? heap.node().add(entry) : content, heap.node());
            }
        }
    }
}
