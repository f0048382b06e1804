// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import io.github.guststream.internal.analysis.Statement.Kind;
import java.lang.reflect.Modifier;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Follows the calls that the JDK and the collections of libraries make of the functions, Iterables and Iterators that they are given. */
final class Callbacks {
    private static final Member ITERATOR = Member.of("java/lang/Iterable", "iterator", "()Ljava/util/Iterator;");
    private static final Member NEXT = Member.of("java/util/Iterator", "next", "()Ljava/lang/Object;");
    private static final Set<String> COMPOSITIONS = Set.of("andThen", "compose", "and", "or", "negate", "not");

    private final Heap heap;
    private final Classes classes;
    private final Interpreter interpreter;
    private final Map<String, Optional<Member>> functions = new HashMap<>();

    Callbacks(Heap heap, Interpreter interpreter) {
        this.heap = heap;
        this.interpreter = interpreter;
        classes = heap.classes;
    }

    /** Returns the method of one of the JDK's functional interfaces, or null for any other type. */
    Member function(String type) {
        if (!type.startsWith("java/util/function/") && !type.equals("java/util/Comparator") && !type.equals("java/lang/Runnable")) {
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

    /** Reports whether a method makes one function of others, as {@code andThen} does. */
    static boolean composes(Member method) {
        return method.owner().startsWith("java/util/function/") && COMPOSITIONS.contains(method.name());
    }

    /** The result holds its parts in fields that are named after their interfaces. The receiver is null for a static method. */
    void compose(Call call, Instance receiver) {
        Member method = call.method();
        Instance composed = call.create(method.type());
        composed.composed = true;
        composed.field(method.owner()).add(receiver);
        call.arguments().forEach(argument -> argument.flowTo(composed.field(method.parameters().get(0))));
        call.result().add(composed);
    }

    /** Each part may get the arguments, and the result of any other. */
    void callComposed(Call call, Instance composed) {
        Node passed = heap.node();
        call.arguments().forEach(argument -> argument.flowTo(passed));
        composed.fields.forEach((type, parts) -> {
            Member function = function(type);
            if (function != null) {
                List<Node> arguments = Collections.nCopies(function.parameters().size(), passed);
                interpreter.call(Kind.CALL_VIRTUAL, call.nested(call.phase(), function, arguments, passed), parts);
            }
        });
        if (!Member.isPrimitive(call.method().type())) {
            passed.flowTo(call.result());
        }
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

    /** Reports whether the application's code yields the elements of an Iterable or an Iterator. */
    boolean iteratesItself(Instance object) {
        boolean isIterator = classes.is(object.type, NEXT.owner());
        if (object.lambda != null) {
            return classes.is(object.type, ITERATOR.owner());
        }
        ClassInfo.Method source = classes.isOwn(object.type) ? classes.resolve(object.type, isIterator ? NEXT : ITERATOR) : null;
        return source != null && classes.isOwn(source.member.owner());
    }

    /** Returns a collection of what such an object yields. The object itself need not hold that. */
    Instance iterated(Call call, Instance object) {
        Instance yielded = heap.at(List.of(object, call.phase()), "java/util/Collection");
        if (yielded.fields.containsKey(Instance.ELEMENTS)) {
            return yielded;
        }
        Node iterators = heap.node();
        Call step = new Call(call.caller(), ITERATOR, call.phase(), NEXT, List.of(), yielded.elements(), 0);
        if (classes.is(object.type, NEXT.owner())) {
            iterators.add(object);
        } else {
            interpreter.call(Kind.CALL_VIRTUAL, step.nested(call.phase(), ITERATOR, List.of(), iterators), heap.node().add(object));
        }
        interpreter.call(Kind.CALL_VIRTUAL, step, iterators);
        return yielded;
    }
}
