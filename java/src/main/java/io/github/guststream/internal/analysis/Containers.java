// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Stands in for collections, streams and the JDK's other holders of data. Each has keys and elements, and the erased types of a method show what
 * it does with them: an Object is an element, a collection brings its elements, and a function is called with them.
 */
final class Containers {
    static final String MAP = "java/util/Map";

    static final String ENTRY = "java/util/Map$Entry";
    private static final Pattern COVERED = Pattern.compile("java/util/(?!function/).*|java/nio/\\w*Buffer|java/sql/(Timestamp|Date)|\\[.*"
            + "|java/lang/(Object|Record|Enum|Number|Iterable|Comparable|CharSequence|Appendable|String(Builder|Buffer)|ThreadLocal|ref/.*)");
    private static final Pattern LIBRARY = Pattern.compile("java/util/(Map|Collection|Iterator)|.*/common/collect/(Multimap|Table)");
    private static final Pattern CHANGES = Pattern.compile("(add|put|set|remove|retain|replace|clear|compute|merge|offer|poll|push|pop|take|drain|sort|fill"
            + "|shuffle|swap|rotate|reverse|append|insert|delete|inc|incr|increment|decrement|accumulate|accept|combine|update|adjust|record|reset|roll|flip"
            + "|forcePut|or(?!Else)|and|xor"
            + "|getAnd|compareAnd|weakCompareAnd|lazySet|\\w+ThenReset|enqueue|dequeue|getOrElseUpdate|(\\$plus|\\$minus)+\\$eq)([A-Z].*)?");
    /** These classes of Commons Collections add what {@code get} does not find. */
    private static final Pattern LAZY = Pattern.compile(".*/Lazy(Map|SortedMap|List)");
    private static final Pattern LOOKUPS = Pattern.compile("get|count|equals|deepEquals|hash.*|toString|compare(To)?|append|(is|non)Null|frequency"
            + "|(contains|remove|retain|floor|ceiling|higher|lower|head|tail|sub).*|.*[iI]ndexOf|binarySearch");
    private static final Pattern VIEWS = Pattern.compile("values|keys|elements|entries|reversed|row|column|.*[iI]terator|(key|entry|element|cell)Set"
            + "|(sub|head|tail|descending|navigable|as)[A-Z].*");
    private static final Pattern SCANS = Pattern.compile("(spl)?iterator|stream|parallelStream|forEach|removeIf|replaceAll|retainAll|toArray|containsValue"
            + "|keys|elements|clone");
    private static final Pattern WRAPPERS = Pattern.compile("(unmodifiable|synchronized|checked).*|newSetFromMap|asList|asLifoQueue|enumeration|wrap");

    private final Heap heap;
    private final Classes classes;
    private final Callbacks callbacks;
    private final StreamCollectors collectors;
    private final Map<String, Boolean> libraryContainers = new HashMap<>();

    Containers(Heap heap, Callbacks callbacks) {
        this.heap = heap;
        this.callbacks = callbacks;
        classes = heap.classes;
        collectors = new StreamCollectors(heap, callbacks);
    }

    /** Judges by its name whether a method changes what its receiver holds. {@link Reads} decides about the other methods. */
    static boolean changes(Member method) {
        return CHANGES.matcher(method.name()).matches();
    }

    /** A field updater or a VarHandle changes its first argument. */
    static void updateIndirectly(Call call) {
        String owner = call.method().owner();
        if ((owner.endsWith("FieldUpdater") || owner.equals("java/lang/invoke/VarHandle")) && changes(call.method()) && !call.arguments().isEmpty()) {
            call.arguments().get(0).each(target -> target.write(Instance.ELEMENTS, call.phase()));
        }
    }

    static boolean isContainer(String type, Classes classes) {
        return COVERED.matcher(type).matches() || classes.supertypes(type).stream().anyMatch(LIBRARY.asMatchPredicate());
    }

    /** Reports whether this class stands in for a method of a type. Its implementation may be null. */
    boolean covers(String type, Member method, ClassInfo.Method implementation) {
        String owner = implementation == null ? type : implementation.member.owner();
        return classes.role(owner) == Role.DATA && (COVERED.matcher(owner).matches() || method.name().equals("arraycopy") && Classes.isJdk(owner)
                || (implementation == null || !implementation.isStatic())
                && libraryContainers.computeIfAbsent(type, unused -> isContainer(type, classes)));
    }

    /** The receiver is null for a static method. */
    void call(Call call, Instance receiver) {
        Member method = call.method();
        heap.comparisons.add(call, receiver);
        if (receiver != null) {
            heap.containerCalls.computeIfAbsent(receiver, unused -> new LinkedHashSet<>(2)).add(method);
            receiver.advanced |= call.phase() == Phase.EXECUTE && advances(method);
            receiver.scanned |= call.phase() == Phase.EXECUTE && SCANS.matcher(method.name()).matches();
        }
        if (receiver == null) {
            callStatic(call);
        } else if (method.name().equals("clone")) {
            Instance clone = call.create(receiver.type);
            copy(receiver, clone);
            classes.fields(receiver.type).forEach(f -> receiver.read(f.member().name(), f.member().type()).flowTo(clone.field(f.member().name())));
            call.result().add(clone);
        } else if (method.parameters().equals(List.of(StreamCollectors.TYPE))) {
            StreamCollectors.collect(call.arguments().get(0), receiver.elements(), call.result());
        } else if (method.name().equals("drainTo") || method.name().equals("toArray")) {
            Node targets = heap.node().add(call.create("[Ljava/lang/Object;"));
            call.arguments().stream().limit(1).forEach(argument -> argument.flowTo(targets));
            targets.each(target -> fill(call, receiver, target));
            targets.flowTo(call.result());
            if (changes(method)) {
                receiver.write(Instance.ELEMENTS, call.phase());
            }
        } else if (!method.owner().equals(Classes.OBJECT)) {
            callOn(call, receiver);
            if (callbacks.iteratesItself(receiver) && !method.isConstructor()) {
                callOn(call, callbacks.iterated(call, receiver));
            }
        }
    }

    private boolean advances(Member method) {
        boolean ofJdk = Classes.isJdk(method.owner()) || classes.is(method.owner(), "java/util/Iterator");
        return ofJdk && !method.isConstructor() && !changes(method) && !Reads.include(method);
    }

    private void callOn(Call call, Instance receiver) {
        Member method = call.method();
        String name = method.name();
        String type = method.type();
        boolean stores = method.isConstructor() || changes(method) && !method.owner().equals("java/util/Optional");
        updateIndirectly(call);
        boolean addsOnGet = name.equals("get") && LAZY.matcher(receiver.type).matches();
        if (method.isConstructor()) {
            receiver.initialize(Instance.ELEMENTS, call.phase());
        } else if (stores || addsOnGet) {
            receiver.write(Instance.ELEMENTS, call.phase());
        }
        if (method.isConstructor() && !Classes.isJdk(method.owner()) && !method.owner().equals("org/apache/storm/tuple/Values")) {
            call.arguments().forEach(argument -> argument.flowTo(receiver.field("[wrapped"))); // A library's collection may keep what the JDK's copy.
        }
        Node produced = stores ? receiver.elements() : heap.node();
        takeArguments(call, receiver, produced);
        if (classes.isValue(type) || method.isConstructor()) {
            return;
        }
        if (type.equals(Classes.OBJECT)) {
            (name.endsWith("Key") ? receiver.keys() : receiver.elements()).flowTo(call.result());
            produced.flowTo(call.result());
        } else if (stores && classes.is(receiver.type, type)) {
            call.result().add(receiver);
        } else if (type.equals(ENTRY) || VIEWS.matcher(name).matches() || !Classes.isJdk(method.owner())) {
            call.result().add(view(call, receiver, type));
        } else {
            Instance result = call.create(type);
            if (name.startsWith("flatMap")) {
                produced.each(inner -> copy(inner, result));
            } else {
                produced.flowTo(result.elements());
            }
            if (!name.matches("(map|flatMap)(To.*)?")) {
                copy(receiver, result);
            }
            if (type.equals("java/util/Comparator")) {
                result.elements().flowTo(receiver.elements());
                result.field("[wrapped").add(receiver);
            }
            call.result().add(result);
        }
    }

    /** Sends to {@code produced} the elements that the arguments supply. */
    private void takeArguments(Call call, Instance container, Node produced) {
        String name = call.method().name();
        List<String> types = call.method().parameters();
        boolean lookup = LOOKUPS.matcher(name).matches();
        boolean keyed = classes.is(container.type, MAP) || classes.is(container.type, ENTRY);
        for (int i = 0; i < types.size(); i++) {
            Node argument = call.arguments().get(i);
            String type = types.get(i);
            if (callbacks.function(type) != null) {
                Node first = keyed && !name.equals("merge") ? container.keys() : name.matches("collect|reduce") ? produced : container.elements();
                callbacks.apply(call, i, first, container.elements(), produced);
                if (call.method().isConstructor() || container.type.equals("java/util/Comparator")) {
                    argument.flowTo(container.field(Instance.FUNCTION));
                }
            } else if (lookup || classes.isValue(type)) {
                continue;
            } else if (type.startsWith("[") || classes.is(type, "java/lang/Iterable") || classes.is(type, MAP) || type.startsWith("java/util/")) {
                argument.each(other -> {
                    other.scanned |= call.phase() == Phase.EXECUTE;
                    other.keys().flowTo(container.keys());
                    other.elements().flowTo(produced);
                    if (callbacks.iteratesItself(other)) {
                        callbacks.iterated(call, other).elements().flowTo(produced);
                    }
                });
            } else {
                callbacks.applyOfLibrary(call, i, container, produced);
                argument.flowTo(keyed && i == 0 && types.size() > 1 ? container.keys() : produced);
            }
        }
    }

    private void callStatic(Call call) {
        Member method = call.method();
        String name = method.name();
        List<Node> arguments = call.arguments();
        if (name.equals("arraycopy")) {
            arguments.get(0).each(from -> arguments.get(2).each(to -> fill(call, from, to)));
        } else if (name.startsWith("requireNonNull")) {
            arguments.forEach(argument -> argument.flowTo(call.result()));
        } else if (method.type().equals(StreamCollectors.TYPE)) {
            collectors.create(call);
        } else if (!arguments.isEmpty() && WRAPPERS.matcher(name).matches()) {
            arguments.get(0).each(base -> call.result().add(view(call, base, method.type())));
        } else if (!arguments.isEmpty() && Member.isPrimitive(method.type()) && (changes(method) || name.equals("copy"))) {
            arguments.get(0).each(target -> {
                target.write(Instance.ELEMENTS, call.phase());
                takeArguments(call, target, target.elements());
            });
        } else if (!classes.isValue(method.type())) {
            Instance result = call.create(method.type());
            takeArguments(call, result, result.elements());
            if (method.type().equals(Classes.OBJECT)) {
                result.elements().flowTo(call.result());
            } else {
                call.result().add(result);
            }
        }
    }

    private Instance view(Call call, Instance base, String type) {
        String name = call.method().name();
        Instance view = call.create(type);
        view.field(Instance.BASE).add(base);
        if (name.matches("entrySet|entries") && !type.equals(ENTRY)) {
            view.elements().add(view(call, base, ENTRY));
        } else if (name.matches("keys|.*[kK]eySet")) {
            base.keys().flowTo(view.elements());
        } else {
            copy(base, view);
            if (!name.matches("iterator|values|unmodifiable.*")) {
                copy(view, base);
            }
        }
        return view;
    }

    private static void fill(Call call, Instance from, Instance to) {
        to.write(Instance.ELEMENTS, call.phase());
        copy(from, to);
    }

    private static void copy(Instance from, Instance to) {
        from.keys().flowTo(to.keys());
        from.elements().flowTo(to.elements());
    }
}
