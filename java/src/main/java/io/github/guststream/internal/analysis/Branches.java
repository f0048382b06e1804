// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import io.github.guststream.internal.analysis.Flow.Edge;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Divides a method into segments without a branch. It finds the conditions that decide whether each one runs, and the assignments that reach each use
 * of a local variable, which keeps apart the variables that share a slot. Labels are opaque here.
 */
final class Branches {
    /** Instructions without a branch. */
    static final class Segment {
        final Flow guard = new Flow();
        final List<Object> targets = new ArrayList<>(1);
        final List<Segment> predecessors = new ArrayList<>(1);
        /** By slot, what it has assigned last, and what it has read before assigning it. */
        final Map<Integer, Value> assigned = new HashMap<>(2);
        final Map<Integer, Value> inherited = new HashMap<>(2);
        Flow condition;
        boolean exits;
        /** Whether it runs only after an exception, which no branch has decided. */
        boolean handles;
        /** The segments whose conditions decide whether it runs. */
        final List<Segment> governors = new ArrayList<>(0);
        /** Whether its condition decides how often a loop runs. */
        boolean loops;

        Set<Flow> conditions() {
            return governors.stream().map(governor -> governor.condition).collect(Collectors.toSet());
        }
    }

    /** A value that comes from one of some segments. Its use is null if that is outside the method. */
    private record Choice(List<Segment> sources, Segment use, Flow value) {}

    private record TryBlock(Object start, Object end, Object handler) {}

    private final List<Segment> segments = new ArrayList<>(List.of(new Segment()));
    private final Map<Object, Integer> starts = new HashMap<>();
    private final List<TryBlock> tryBlocks = new ArrayList<>();
    private final List<Choice> choices = new ArrayList<>();
    private final List<Segment> exits = new ArrayList<>();
    /** The variables, the merged values and the result, whose content depends on the guards. */
    private final List<Flow> guarded = new ArrayList<>();
    private boolean reachable = true;

    /** Returns what decides whether the present instruction runs. */
    Flow guard() {
        return last().guard;
    }

    boolean isBehind(Object label) {
        return starts.containsKey(label);
    }

    /** Reports whether the previous instruction can lead to the next one. */
    boolean fallsThrough() {
        return reachable;
    }

    Value load(int slot) {
        Value assigned = last().assigned.get(slot);
        return assigned != null ? assigned : last().inherited.computeIfAbsent(slot, unused -> new Value());
    }

    /** Each assignment begins a segment, because an exception may come before it or after it. */
    void store(int slot, Value value) {
        begin(reachable);
        Value variable = new Value();
        value.copyTo(variable);
        guard().to(variable.content, Edge.CONTROL);
        guarded.add(variable.content);
        last().assigned.put(slot, variable);
    }

    /** Notes a word of the stack that has come here in several ways. */
    void merged(List<Segment> sources, Flow value) {
        guarded.add(value);
        choices.add(new Choice(sources, last(), value));
    }

    /** Notes a value that outlasts the method, and that other ways through it would not assign. */
    void chosenHere(Flow value) {
        choices.add(new Choice(List.of(last()), null, value));
    }

    void tryBlock(Object start, Object end, Object handler) {
        tryBlocks.add(new TryBlock(start, end, handler));
    }

    void label(Object label) {
        starts.put(label, segments.size());
        begin(reachable);
        reachable = true;
    }

    /** Ends a segment with a jump, whose condition may be null. */
    void jump(Flow condition, List<?> labels, boolean fallsThrough) {
        last().condition = condition;
        last().targets.addAll(labels);
        begin(fallsThrough);
    }

    void exit(Flow result) {
        exits.add(last());
        if (exits.size() == 1) {
            guarded.add(result);
        } else if (exits.size() == 2) {
            choices.add(new Choice(exits, null, result));
        }
        last().exits = true;
        begin(false);
    }

    private void begin(boolean follows) {
        Segment next = new Segment();
        if (follows) {
            next.predecessors.add(last());
        }
        segments.add(next);
        reachable = follows;
    }

    Segment last() {
        return segments.get(segments.size() - 1);
    }

    /** Connects the conditions to the guards, and the assignments to their uses, once the whole method is known. */
    void connect(Budget budget) {
        segments.forEach(segment -> segment.targets.forEach(label -> segments.get(starts.get(label)).predecessors.add(segment)));
        for (TryBlock block : tryBlocks) {
            List<Segment> covered = segments.subList(starts.get(block.start), starts.get(block.end));
            budget.spend(covered.size());
            segments.get(starts.get(block.handler)).predecessors.addAll(covered);
            segments.get(starts.get(block.handler)).handles = true;
        }
        segments.forEach(segment -> segment.handles |= !segment.predecessors.isEmpty() && segment.predecessors.stream().allMatch(before -> before.handles));
        for (int i = 0; i < segments.size(); i++) {
            Segment segment = segments.get(i);
            if (segment.condition != null) {
                connect(i, budget);
            }
            segment.inherited.forEach((slot, use) -> {
                List<Segment> sources = reaching(segment, slot, budget);
                sources.forEach(source -> source.assigned.get(slot).copyTo(use));
                if (sources.size() > 1) {
                    choices.add(new Choice(sources, segment, use.content));
                }
            });
        }
    }

    /** Connects each condition to the values among which it chooses. One that governs the use too only decides whether there is any use. */
    void connectChoices() {
        for (Choice choice : choices) {
            choice.sources.stream().flatMap(source -> source.governors.stream()).distinct()
                    .filter(governor -> choice.use == null || governor.loops || !choice.use.governors.contains(governor))
                    .forEach(governor -> governor.condition.to(choice.value, Edge.CHOICE));
        }
    }

    /** Returns the places through which a guard reaches what it does not govern itself. */
    List<Flow> indirections() {
        return Stream.concat(guarded.stream(), segments.stream().map(segment -> segment.condition).filter(Objects::nonNull)).toList();
    }

    /** Reports whether one of some conditions has two ways, each of which has a segment of its own with one of some guards. */
    boolean anyFork(Predicate<Flow> conditions, Predicate<Flow> guards) {
        return segments.stream().filter(branch -> branch.condition != null && conditions.test(branch.condition)).anyMatch(branch -> {
            List<Set<Segment>> ways = successors(branch).map(first -> reachedFrom(first, branch)).toList();
            Predicate<Segment> isShared = segment -> ways.stream().filter(way -> way.contains(segment)).count() > 1;
            return ways.stream().filter(way -> way.stream().anyMatch(segment -> !isShared.test(segment) && guards.test(segment.guard))).count() > 1;
        });
    }

    private Stream<Segment> successors(Segment segment) {
        return segments.stream().filter(next -> next.handles == segment.handles && next.predecessors.contains(segment));
    }

    private Set<Segment> reachedFrom(Segment first, Segment barrier) {
        Set<Segment> reached = new HashSet<>(List.of(first));
        Deque<Segment> open = new ArrayDeque<>(reached);
        while (!open.isEmpty()) {
            successors(open.remove()).filter(next -> next != barrier && reached.add(next)).forEach(open::add);
        }
        return reached;
    }

    /** Returns the segments whose assignments may reach the start of a segment. */
    private List<Segment> reaching(Segment start, int slot, Budget budget) {
        List<Segment> found = new ArrayList<>();
        Set<Segment> seen = new HashSet<>();
        Deque<Segment> open = new ArrayDeque<>(List.of(start));
        while (!open.isEmpty()) {
            Segment segment = open.remove();
            budget.spend(1);
            for (Segment before : segment.predecessors) {
                boolean isNew = seen.add(before);
                if (isNew && before.assigned.containsKey(slot)) {
                    found.add(before);
                } else if (isNew) {
                    open.add(before);
                }
            }
        }
        return found;
    }

    /** A branch governs the smallest range of segments that contains its jumps, and that no jump leaves except at its end. */
    private void connect(int branch, Budget budget) {
        int from = branch;
        int to = branch + 1;
        boolean loops = false;
        for (int i = from; i < to; i++) {
            budget.spend(1);
            Segment segment = segments.get(i);
            to = segment.exits && !segment.handles ? segments.size() : to;
            for (Object label : segment.targets) {
                int target = starts.get(label);
                to = Math.max(to, target);
                loops |= target <= branch;
                if (target < from) {
                    from = target;
                    i = from - 1;
                }
            }
        }
        Segment governor = segments.get(branch);
        governor.loops = loops;
        for (Segment segment : segments.subList(loops ? from : branch + 1, to)) {
            governor.condition.to(segment.guard, Edge.CONTROL);
            segment.governors.add(governor);
        }
    }
}
