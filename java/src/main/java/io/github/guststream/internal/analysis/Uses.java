// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import io.github.guststream.internal.analysis.Flow.Edge;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** The names of a component's fields that are no state by the way in which they are used. */
record Uses(Set<String> statistics, Set<String> clockReadings) {
    static final String CLOCK = "it holds a reading of System.nanoTime, which means nothing in another JVM";

    private static final long STEPS = 2_000_000;

    /** Finds none if the code is too large, or is not understood. */
    static Uses of(Classes classes, String component, Map<ClassInfo.Method, Set<Phase>> reached) {
        try {
            return of(new Flows(classes, new Budget(STEPS), component, reached));
        } catch (RuntimeException e) {
            return new Uses(Set.of(), Set.of()); // No verifier has seen these classes, and ASM has no exception of its own.
        }
    }

    /** Leaves out a field, or a part of one, if it is no state. */
    Finding judge(Finding finding) {
        String field = finding.path().split("\\.")[0];
        boolean byKey = finding.isMap() && !finding.isConditional();
        Finding.How how = byKey ? Finding.How.MAP_LEFT_OUT : finding.canBeKept() ? Finding.How.LEFT_OUT : Finding.How.NOT_COVERED;
        if (statistics.contains(field)) {
            return new Finding(finding.path(), how, "it reaches only logs and metrics");
        }
        return clockReadings.contains(finding.path()) ? new Finding(finding.path(), how, CLOCK) : finding;
    }

    private static Uses of(Flows flows) {
        Map<String, Flow> fields = flows.fields();
        Set<Flow> fromInput = flows.input.reach(Edge.DATA, flows.budget);
        Set<Flow> fromClock = flows.clock.reach(Edge.QUANTITY, flows.budget);
        Map<Flow, Set<Flow>> reaches = new HashMap<>();
        fields.values().forEach(field -> reaches.put(field, field.reach(Edge.CONTROL, flows.budget)));
        // A field that nothing reads may be meant for gust state get. A file with the content of tuples is a result, and no report on the work.
        Set<Flow> onlyShown = fields.values().stream().filter(field -> {
            Set<Flow> reach = reaches.get(field);
            return !reach.contains(flows.effect) && (reach.contains(flows.report) ? !fromInput.contains(field) : reach.contains(flows.log));
        }).collect(Collectors.toSet());
        Set<String> statistics = fields.keySet().stream().filter(name -> onlyShown.contains(fields.get(name))
                && reaches.get(fields.get(name)).stream().filter(reaches::containsKey).allMatch(onlyShown::contains)).collect(Collectors.toSet());
        // A field that grows from itself or takes from tuples holds more than a reading.
        Set<String> readings = fields.keySet().stream().filter(name -> {
            Flow field = fields.get(name);
            return fromClock.contains(field) && !fromInput.contains(field) && !field.reach(Edge.DATA, flows.budget).contains(field);
        }).collect(Collectors.toSet());
        return new Uses(statistics, readings);
    }
}
