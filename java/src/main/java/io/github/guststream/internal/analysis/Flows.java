// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import io.github.guststream.internal.analysis.Flow.Edge;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Where the values of a component's own fields go, through the application's methods. It does not distinguish the calls of one method.
 * Whatever it cannot follow counts as an effect, so a doubt leaves a field among the state.
 */
final class Flows {
    /** A method of the application. Its parameters include the receiver, and {@code control} is what decides whether it is called. */
    record Method(ClassInfo.Method code, boolean inExecute, List<String> types, List<Value> parameters, Value result, Flow control) {}

    private static final long STEPS = 2_000_000;

    final Classes classes;
    final Budget budget = new Budget(STEPS);
    final FlowCalls calls = new FlowCalls(this);
    final Trace trace = new Trace();
    /** The three ends of a flow: logs and metrics, files that are written outside execute, and everything else. */
    final Flow log = new Flow();
    final Flow report = new Flow();
    final Flow effect = new Flow();
    /** The effects that are emits. */
    final Flow emit = new Flow();
    /** The places at which a tool, a logger or a connection is used in a call. */
    final Set<Flow> toolUses = new HashSet<>();
    /** The two sources that matter: the content of tuples, and System.nanoTime. */
    final Flow input = new Flow();
    final Flow clock = new Flow();

    private final String component;
    private final Map<Member, Method> methods = new LinkedHashMap<>();
    private final Map<String, List<Method>> byName = new HashMap<>();
    private final Map<String, Value> fields = new HashMap<>();
    private final Map<String, Value> statics = new HashMap<>();
    /** By the declaration of any field, what the code reads from it and what the code writes into it. These keep a helper's fields apart. */
    private final Map<Member, Value> accesses = new HashMap<>();

    private Flows(Classes classes, String component, Map<ClassInfo.Method, Set<Phase>> reached) {
        this.classes = classes;
        this.component = component;
        Stream.concat(reached.keySet().stream(), classes.lineage(component).stream().flatMap(c -> c.methods().stream()))
                .filter(code -> classes.isOwn(code.member.owner()) && (code.access & (Modifier.ABSTRACT | Modifier.NATIVE)) == 0)
                .distinct().forEach(code -> declare(code, reached.getOrDefault(code, Set.of())));
        methods.keySet().stream().map(Member::owner).distinct().forEach(owner -> Asm.follow(classes.file(owner), this));
    }

    /** Reads the methods that run in some phases, and all of the component's own. It returns null if they are too large, or are not understood. */
    static Flows of(Classes classes, String component, Map<ClassInfo.Method, Set<Phase>> reached) {
        try {
            return new Flows(classes, component, reached);
        } catch (RuntimeException e) {
            return null; // No verifier has seen these classes, and ASM has no exception of its own.
        }
    }

    private void declare(ClassInfo.Method code, Set<Phase> phases) {
        Member member = code.member;
        List<String> types = member.operandTypes(code.isStatic(), member.owner());
        Method method = new Method(code, phases.contains(Phase.EXECUTE), types, types.stream().map(type -> new Value()).toList(), new Value(), new Flow());
        methods.put(member, method);
        byName.computeIfAbsent(member.name(), unused -> new ArrayList<>()).add(method);
        for (int i = 0; i < types.size(); i++) {
            if (classes.role(types.get(i)) == Role.TUPLE || types.get(i).equals("org/apache/storm/windowing/TupleWindow")) {
                input.to(method.parameters.get(i).content, Edge.DATA);
            }
        }
        if (phases.isEmpty() || isCallback(code)) {
            method.parameters.stream().skip(code.isStatic() ? 0 : 1).forEach(parameter -> parameter.changes.to(effect, Edge.DATA));
            if (!member.type().equals("V")) {
                method.result.content.to(FlowCalls.isMetric(member.owner(), classes) ? log : effect, Edge.DATA);
            }
        }
    }

    /** What a collection or a logger gets from an object's own methods follows from that object, which has flowed there too. */
    private boolean isCallback(ClassInfo.Method code) {
        Member member = code.member;
        boolean implicit = !isComponent(member.owner()) && ImplicitCalls.NAMES.contains(member.name());
        if (member.isConstructor() || implicit) {
            return false;
        }
        return classes.supertypes(member.owner()).stream().filter(type -> !classes.isOwn(type)).map(classes::find)
                .anyMatch(type -> type == null || type.methods().stream().anyMatch(other -> other.member.overrides(member)));
    }

    /** Returns the followed {@link ImplicitCalls} that a class declares. */
    Stream<Method> implicitMethodsOf(String type) {
        return ImplicitCalls.NAMES.stream().flatMap(name -> byName.getOrDefault(name, List.of()).stream())
                .filter(method -> method.code.member.owner().equals(type));
    }

    /** Returns null if the method is not followed. */
    Method method(Member member) {
        return methods.get(member);
    }

    /** Returns the followed methods that a call may run. */
    List<Method> targets(Member called, boolean virtual) {
        ClassInfo.Method resolved = classes.resolve(called.owner(), called);
        return byName.getOrDefault(called.name(), List.of()).stream().filter(method -> {
            Member member = method.code.member;
            return method.code == resolved || virtual && !method.code.isStatic() && member.overrides(called) && classes.is(member.owner(), called.owner());
        }).toList();
    }

    private boolean isComponent(String type) {
        return classes.is(component, type);
    }

    /** Returns the contents of the component's fields by their names. */
    Map<String, Flow> fields() {
        return fields.keySet().stream().collect(Collectors.toMap(name -> name, name -> fields.get(name).content));
    }

    /** Returns the places through which what is written into the object in one of the component's fields spreads. */
    Stream<Flow> placesOf(String name) {
        return Stream.ofNullable(fields.get(name)).flatMap(field -> Stream.of(field.content, field.changes));
    }

    /** Returns the declared type of one of the component's fields, or "". */
    String typeOf(String name) {
        ClassInfo.Field field = classes.field(component, name);
        return field == null ? "" : field.member().type();
    }

    /** Returns the places that depend on the calls of the component's methods with some names. */
    Set<Flow> decidedBy(String... names) {
        return Stream.of(names).flatMap(name -> byName.getOrDefault(name, List.of()).stream()).filter(method -> isComponent(method.code.member.owner()))
                .flatMap(method -> method.control.reach(Edge.CONTROL, budget).stream()).collect(Collectors.toSet());
    }

    /** Returns the place from which all reads of a field get their values. */
    Flow reads(Member field) {
        return access(field).content;
    }

    /** Returns the place that all assignments and changes of a field reach. */
    Flow writes(Member field) {
        return access(field).changes;
    }

    /**
     * Returns the places that depend on a field. It is the component's field {@code outer} or a part of that one, whose other parts do not depend on it
     * merely by sharing their holder.
     */
    Set<Flow> influenceOf(Member field, String outer, boolean throughTools) {
        Set<Flow> barriers = new HashSet<>(throughTools ? Set.of() : toolUses);
        placesOf(outer).forEach(barriers::add);
        return access(field).content.reach(Edge.CONTROL, barriers, Budget.unlimited());
    }

    /** Reports whether the content of tuples reaches a field by edges up to a kind. */
    boolean followsInput(Member field, Edge weakest) {
        return input.reach(weakest, Budget.unlimited()).contains(writes(field));
    }

    private Value access(Member field) {
        return accesses.computeIfAbsent(classes.declared(field), unused -> new Value());
    }

    /** The holder is null for a static field. */
    Value load(Value holder, Member field) {
        boolean ofHelper = holder != null && !isComponent(field.owner());
        Value loaded = partOf(ofHelper ? holder : slot(holder == null, field), field.type());
        loaded.console = field.owner().equals("java/lang/System");
        access(field).content.to(loaded.content, Edge.QUANTITY);
        if (!classes.isValue(field.type())) {
            loaded.changes.to(writes(field), Edge.DATA);
        }
        return loaded;
    }

    void store(Value holder, Member field, Value stored, Flow control) {
        stored.content.to(writes(field), Edge.DATA);
        control.to(writes(field), Edge.CONTROL);
        if (holder != null && !isComponent(field.owner())) {
            stored.storeIn(holder);
            control.to(holder.changes, Edge.CONTROL);
            return;
        }
        Value slot = slot(holder == null, field);
        stored.copyTo(slot);
        control.to(slot.content, Edge.CONTROL);
    }

    /** Code that is not followed may read a static field, or one that a library declares. */
    private Value slot(boolean isStatic, Member field) {
        ClassInfo.Field declared = classes.field(field.owner(), field.name());
        if (!isStatic && declared != null && classes.isOwn(declared.member().owner())) {
            return fields.computeIfAbsent(classes.key(component, field), unused -> Value.origin());
        }
        return statics.computeIfAbsent(field.owner() + "." + field.name(), unused -> {
            Value open = Value.origin();
            open.content.to(effect, Edge.DATA);
            return open;
        });
    }

    /** Returns a value of a type that is read from another. Nothing can be written through an immutable one. */
    Value partOf(Value whole, String type) {
        Value part = new Value();
        whole.content.to(part.content, Edge.QUANTITY);
        if (!classes.isValue(type)) {
            part.changes.to(whole.changes, Edge.DATA);
        }
        return part;
    }
}
