// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import io.github.guststream.internal.analysis.Flow.Edge;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides which settings of a bolt shape its kept fields, so that stored content no longer fits once they change.
 *
 * <p>A setting shapes a field if it flows into the field's first value, or if it selects the field's keys or indices. The number of a window's
 * periods does so directly, and the bounds of a histogram through branches. A threshold that only decides whether a tuple counts shapes nothing.
 */
final class Shaping {
    private final Flows flows;
    private final Trace trace;
    private final Budget budget = Budget.unlimited();
    private final Set<Flow> keptWrites;
    private final Set<Flow> fromKept = new HashSet<>();
    /** The places that shape a kept field. */
    private final Set<Flow> sinks = new HashSet<>();
    /** The places beyond which a setting is only data. */
    private final Set<Flow> barriers = new HashSet<>();
    /** The conditions, and the values that branches assign. Without them, a guard reaches only the writes that it governs itself. */
    private final Set<Flow> indirections = new HashSet<>();

    Shaping(Flows flows, List<Member> kept) {
        this.flows = flows;
        trace = flows.trace;
        keptWrites = kept.stream().map(flows::writes).collect(Collectors.toSet());
        kept.forEach(field -> fromKept.addAll(flows.reads(field).reach(Edge.DATA, budget)));
        trace.branches.forEach(method -> indirections.addAll(method.indirections()));
        barriers.addAll(trace.filters);
        kept.stream().filter(Shaping::isCollection).flatMap(field -> flows.placesOf(field.name())).forEach(barriers::add);
        Stream.concat(trace.keys.stream(), trace.fillings.stream()).filter(key -> isKept(key.container())).forEach(key -> sinks.add(key.key()));
        trace.lengths.stream().filter(length -> endsInKept(length.array().content)).forEach(length -> sinks.add(length.length()));
        trace.stores.stream().filter(Trace.Store::initializes).filter(store -> kept.contains(store.field()) || endsInKept(store.holder().changes))
                .forEach(store -> sinks.add(store.stored()));
        trace.branches.forEach(Branches::connectChoices);
    }

    private static boolean isCollection(Member field) {
        return field.type().matches("\\[.*|java/util/(concurrent/)?\\w*(Map|Set|List|Queue|Deque|Collection)");
    }

    private boolean isKept(Value container) {
        return fromKept.contains(container.content) && endsInKept(container.changes);
    }

    private boolean endsInKept(Flow flow) {
        return !Collections.disjoint(flow.reach(Edge.DATA, trace.filters, budget), keptWrites);
    }

    /** Reports whether the value of a field that is not kept shapes those that are. */
    boolean isShapedBy(Member setting) {
        return isShapedBy(flows.reads(setting));
    }

    /** Reports whether a key of the configuration does so. Any value that is computed from the key's name counts as its value. */
    boolean isShapedByKey(String key) {
        return trace.literals.getOrDefault(key, List.of()).stream().anyMatch(this::isShapedBy);
    }

    private boolean isShapedBy(Flow source) {
        Set<Flow> reached = source.reach(Edge.CHOICE, barriers, budget);
        return !Collections.disjoint(reached, sinks) || trace.branches.stream().anyMatch(method -> method.anyFork(
                condition -> reached.contains(condition) && !fromKept.contains(condition), this::governsWrite));
    }

    private boolean governsWrite(Flow guard) {
        return !Collections.disjoint(guard.reach(Edge.CONTROL, indirections, budget), keptWrites);
    }

    /** Reports whether a field's first value comes from the clock or from chance, and so is no setting. */
    boolean isAccidental(Member field) {
        Set<Flow> accidental = trace.accidents.reach(Edge.DATA, budget);
        return !isCollection(field) && trace.storesInto(field).anyMatch(store -> store.initializes() && accidental.contains(store.stored()));
    }
}
