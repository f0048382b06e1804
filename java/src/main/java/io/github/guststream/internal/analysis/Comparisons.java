// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** What the application's code compares by identity, and so could tell from a copy. */
final class Comparisons {
    /** A string or a number may have one of these types too. */
    private static final Pattern GENERAL = Pattern.compile("java/(lang/(Object|Number|Comparable|CharSequence)|io/Serializable)");
    /** These methods of the JDK and of collections call {@code equals} on their arguments. */
    private static final Pattern SEARCHES = Pattern.compile("equals|deepEquals|get|count|frequency|disjoint|search|(contains|remove|retain).*|.*[iI]ndexOf");

    private final Heap heap;
    private final Classes classes;
    private final Node objects;
    private final Orderings orderings;
    /** The objects whose method {@code equals} is called, apart from the keys of hash tables. */
    private final Node searched;
    /** Those objects and keys with all that they hold. It is null until the finished heap is asked. */
    private Set<Instance> equated;
    /** The classes of values, which the analysis does not follow. */
    private final Set<String> valueTypes = new HashSet<>();
    /** The operands of the comparisons whose types do not show whether they compare values. */
    private final List<List<Node>> undecided = new ArrayList<>();

    Comparisons(Heap heap) {
        this.heap = heap;
        classes = heap.classes;
        objects = heap.node();
        orderings = new Orderings(heap);
        searched = heap.node();
    }

    /** Notes a comparison with == or != in a method. */
    void add(ClassInfo.Method method, Statement comparison, List<Node> operands) {
        if (isShortcut(method, comparison)) {
            return;
        }
        operands.forEach(operand -> operand.flowTo(objects));
        List<Variable> all = comparison.operands().stream().flatMap(operand -> operand.definitions(heap.budget).stream()).toList();
        boolean ofValues = comparison.operands().stream().allMatch(operand -> operand.definitions(heap.budget).stream().anyMatch(this::mayBeValue));
        if (!ofValues || all.stream().noneMatch(this::mayBeStored)) {
            return;
        }
        List<String> types = all.stream().map(variable -> variable.type).filter(type -> type != null && classes.isValue(type)).toList();
        valueTypes.addAll(types);
        if (types.isEmpty()) {
            undecided.add(operands);
        }
    }

    /** The methods equals and compareTo may compare by identity their receiver, and what they go on to compare with equals. */
    private boolean isShortcut(ClassInfo.Method method, Statement comparison) {
        if (!ImplicitCalls.NAMES.contains(method.member.name())) {
            return false;
        }
        Set<Object> compared = sources(method, comparison);
        if (!method.isStatic() && compared.contains(method.parameters.get(0))) {
            return true;
        }
        return method.statements.stream().filter(other -> other.kind() != Statement.Kind.COMPARE && other.member().name().matches("equals?|compare(To)?"))
                .anyMatch(other -> sources(method, other).containsAll(compared));
    }

    /** Returns the fields and the getters from which the operands of a statement come, and the variables of its other operands. */
    private Set<Object> sources(ClassInfo.Method method, Statement statement) {
        Set<Object> sources = new HashSet<>();
        statement.operands().forEach(operand -> sources.addAll(operand.definitions(heap.budget)));
        for (Statement earlier : method.statements) {
            if (sources.remove(earlier.result())) {
                sources.add(earlier.member());
            }
        }
        return sources;
    }

    /** Notes a collection that compares its keys by identity. */
    void add(Instance identityMap) {
        identityMap.keys().flowTo(objects);
        identityMap.elements().flowTo(objects);
        undecided.add(List.of(identityMap.keys()));
    }

    /** Notes a call for which {@link Containers} stands in. The receiver is null for a static method. */
    void add(Call call, Instance receiver) {
        String name = call.method().name();
        if (name.equals("equals") || name.equals("distinct")) {
            searched.add(receiver);
        }
        boolean byOrder = receiver != null && orderings.isTree(receiver);
        if (!byOrder && SEARCHES.matcher(name).matches()) {
            call.arguments().forEach(argument -> argument.flowTo(searched));
        }
    }

    /** Reports whether the bolt compares an object by its identity, with == or through the method {@code equals} of Object. */
    boolean useIdentityOf(Instance object, Instance bolt) {
        if (include(object)) {
            return true;
        } else if (!Equality.isIdentity(classes, object.type)) {
            return false;
        }
        if (equated == null) {
            Stream<Instance> keys = heap.objects().stream().filter(orderings::isHashed).flatMap(table -> orderings.keysOf(table).stream());
            equated = heap.reach(Stream.concat(searched.objects.stream(), keys).toList(), null, part -> part != bolt);
        }
        return equated.contains(object);
    }

    private boolean mayBeValue(Variable variable) {
        if (variable.type == null || variable.type.equals("java/lang/Class")) {
            return false;
        }
        return classes.isValue(variable.type) || GENERAL.matcher(variable.type).matches();
    }

    private boolean mayBeStored(Variable variable) {
        if (variable.constant) {
            return false;
        }
        return variable.producer == null || classes.role(variable.producer) == Role.DATA;
    }

    boolean includeStrings() {
        return valueTypes.contains("java/lang/String");
    }

    boolean include(Instance object) {
        return objects.objects.contains(object);
    }

    /** Reports whether the bolt may compare a string or a number that has one of some declared types. */
    boolean includeValuesOf(Collection<String> types) {
        boolean general = types.stream().anyMatch(GENERAL.asMatchPredicate());
        if (general && !valueTypes.isEmpty()) {
            return true;
        }
        boolean anyValue = undecided.stream().anyMatch(operands -> general || operands.stream().allMatch(this::hasOnlyValues));
        return anyValue || !Collections.disjoint(valueTypes, types);
    }

    /** Returns the classes of the values that the bolt may compare, among those of one declared type. Object stands for any value. */
    Stream<String> valueTypesIn(String declared) {
        if (GENERAL.matcher(declared).matches()) {
            return undecided.isEmpty() ? valueTypes.stream() : Stream.of(Classes.OBJECT);
        }
        boolean isValue = classes.isValue(declared) && !declared.equals("java/lang/Class");
        return isValue && includeValuesOf(List.of(declared)) ? Stream.of(declared) : Stream.empty();
    }

    private boolean hasOnlyValues(Node operand) {
        return operand.objects.stream().allMatch(object -> GENERAL.matcher(object.type).matches());
    }
}
