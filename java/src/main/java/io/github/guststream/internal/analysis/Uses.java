// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import io.github.guststream.internal.analysis.Flow.Edge;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The names of a component's fields that are no state, or no position of a spout, by the way in which they are used.
 *
 * @param flows the flows from which they are read, or null if the code cannot be followed
 * @param unread the counters that nothing reads
 * @param resultCounters the numbers that only a spout's {@code ack} and {@code fail} change, and from which nothing is computed that it emits
 */
record Uses(Flows flows, Set<String> statistics, Set<String> unread, Set<String> clockReadings, Set<String> resultCounters) {
    static final String CLOCK = "it holds a reading of System.nanoTime, which means nothing in another JVM";

    private static final Pattern NUMBERS = Pattern.compile("[SIJ]|java/(lang/(Short|Integer|Long)|util/concurrent/atomic/(Atomic(Integer|Long)|LongAdder))");
    private static final Pattern FLAGS = Pattern.compile("Z|java/(lang/Boolean|util/concurrent/atomic/AtomicBoolean)");
    private static final Storage STORED_EARLIER = Storage.pinned("it is a statistic that was stored earlier; name it in gust.state.fields", List.of());

    /** Finds none if the flows are null, or too large. */
    static Uses of(Flows flows) {
        Uses none = new Uses(flows, Set.of(), Set.of(), Set.of(), Set.of());
        try {
            return flows == null ? none : find(flows);
        } catch (AnalysisException e) {
            return none;
        }
    }

    /** Leaves out a field, or a part of one, if it is no state. */
    Finding judge(Finding finding) {
        String field = finding.path().split("\\.")[0];
        if (statistics.contains(field)) {
            return leftOut(finding).because(Cause.STATISTIC, "it reaches only logs and metrics");
        }
        if (unread.contains(finding.path())) {
            return leftOut(finding).because(Cause.STATISTIC, "it is a counter that nothing reads");
        }
        return clockReadings.contains(finding.path()) ? leftOut(finding).because(Cause.CLOCK, CLOCK) : finding;
    }

    /** Reports whether a field of the component is a whole number. Any field may be one if the code cannot be followed. */
    boolean isNumber(String name) {
        return flows == null || NUMBERS.matcher(flows.typeOf(name)).matches();
    }

    /** Returns a spout's flags and numbers that {@code ack} or {@code fail} changes, and from which nothing is computed that it emits. */
    Set<String> pacing() {
        if (flows == null) {
            return Set.of();
        }
        Map<String, Flow> fields = flows.fields();
        Set<Flow> byResults = flows.decidedBy("ack", "fail");
        return fields.keySet().stream().filter(name -> isNumber(name) || FLAGS.matcher(flows.typeOf(name)).matches())
                .filter(name -> byResults.contains(fields.get(name)) && !fields.get(name).reach(Edge.DATA, flows.budget).contains(flows.effect))
                .collect(Collectors.toSet());
    }

    /** The holders of a map's values may not be kept with it, so the values stay on the heap. */
    private static Finding leftOut(Finding finding) {
        if (!finding.isSelected()) {
            return finding.as(Finding.Verdict.NOT_COVERED);
        }
        boolean byKey = finding.storage().isByKey() && finding.form() != Storage.Form.SHARED_MAP;
        return finding.as(Finding.Verdict.LEFT_OUT).storedAs(byKey ? STORED_EARLIER : Storage.SNAPSHOT);
    }

    private static Uses find(Flows flows) {
        Map<String, Flow> fields = flows.fields();
        Set<Flow> fromInput = flows.input.reach(Edge.DATA, flows.budget);
        Set<Flow> fromClock = flows.clock.reach(Edge.QUANTITY, flows.budget);
        Map<Flow, Set<Flow>> reaches = new HashMap<>();
        fields.values().forEach(field -> reaches.put(field, field.reach(Edge.CONTROL, flows.budget)));
        Set<String> numbers = fields.keySet().stream().filter(name -> NUMBERS.matcher(flows.typeOf(name)).matches()).collect(Collectors.toSet());
        Set<Flow> counters = numbers.stream().map(fields::get).filter(field -> !fromInput.contains(field)).collect(Collectors.toSet());
        Set<Flow> harmless = fields.values().stream().filter(field -> {
            Set<Flow> reach = reaches.get(field);
            if (reach.contains(flows.effect)) {
                return false;
            } else if (reach.contains(flows.report)) {
                return !fromInput.contains(field); // A file with the content of tuples is a result, and no report on the work.
            }
            return reach.contains(flows.log) || counters.contains(field); // Any other field that nothing reads may be meant for gust state get.
        }).collect(Collectors.toSet());
        Map<Boolean, Set<String>> byShown = fields.keySet().stream().filter(name -> harmless.contains(fields.get(name))
                && reaches.get(fields.get(name)).stream().filter(reaches::containsKey).allMatch(harmless::contains))
                .collect(Collectors.partitioningBy(name -> !Collections.disjoint(reaches.get(fields.get(name)), Set.of(flows.log, flows.report)),
                        Collectors.toSet()));
        // A field that grows from itself or takes from tuples holds more than a reading.
        Set<String> readings = fields.keySet().stream().filter(name -> {
            Flow field = fields.get(name);
            return fromClock.contains(field) && !fromInput.contains(field) && !field.reach(Edge.DATA, flows.budget).contains(field);
        }).collect(Collectors.toSet());
        return new Uses(flows, byShown.get(true), byShown.get(false), readings, resultCounters(flows, numbers));
    }

    private static Set<String> resultCounters(Flows flows, Set<String> numbers) {
        Map<String, Flow> fields = flows.fields();
        Set<Flow> byEmits = flows.decidedBy("nextTuple");
        Set<Flow> byResults = flows.decidedBy("ack", "fail");
        return numbers.stream().filter(name -> byResults.contains(fields.get(name)) && !byEmits.contains(fields.get(name)))
                .filter(name -> !fields.get(name).reach(Edge.DATA, flows.budget).contains(flows.effect)).collect(Collectors.toSet());
    }
}
