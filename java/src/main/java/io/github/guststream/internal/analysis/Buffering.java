// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import io.github.guststream.internal.analysis.Flow.Edge;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/** Finds the ways in which a bolt may still hold the content of a tuple in memory after it has acked that tuple. */
final class Buffering {
    /** A kind of call that leaves its arguments in memory, unless the same method then makes a call with a name that completes it. */
    private record Deferral(Pattern methods, String completion) {}

    private static final List<Deferral> DEFERRALS = List.of(
            new Deferral(Pattern.compile("java/sql/\\w+\\.(addBatch|set\\w+)"), "execute\\w*"),
            new Deferral(Pattern.compile("java/(io|util/zip)/(?!FileOutputStream|StringWriter|ByteArray|CharArray)\\w*(Writer|OutputStream|PrintStream)"
                    + "\\.(write\\w*|print\\w*|append|format)"), "flush|close"));
    private static final Pattern ENQUEUES = Pattern.compile("add|send\\w*|enqueue|offer|mutate|\\w+Async");
    private static final String WAITS = "get|join|flush";

    private final Flows flows;
    private final Set<Flow> fromInput;
    /** The copies of what the bolt's fields hold. */
    private final Set<Flow> ofFields = new HashSet<>();

    Buffering(Flows flows) {
        this.flows = flows;
        fromInput = flows.input.reach(Edge.DATA, Budget.unlimited());
        flows.fields().values().forEach(field -> ofFields.addAll(field.reach(Edge.QUANTITY, Budget.unlimited())));
    }

    /** Reports whether the bolt acks only tuples that it has first put into a field, and so decides itself when they are done. */
    boolean acksLater() {
        Set<Flow> direct = flows.input.reach(Edge.DATA, Set.copyOf(flows.fields().values()), Budget.unlimited());
        List<Trace.Exit> acks = flows.trace.exits.stream()
                .filter(exit -> exit.name().equals("ack") && flows.classes.role(exit.owner()) == Role.COLLECTOR).toList();
        return !acks.isEmpty() && acks.stream().noneMatch(ack -> direct.contains(ack.site().operands().get(1).content));
    }

    /** Returns a method of a library to which the bolt gives input without waiting for the outcome, or null. */
    String deferredCall() {
        return flows.trace.exits.stream().filter(exit -> exit.site().caller().inExecute() && takesInput(exit) && isDeferred(exit))
                .map(exit -> Member.simpleName(exit.owner()) + "." + exit.name()).sorted().findFirst().orElse(null);
    }

    private boolean takesInput(Trace.Exit exit) {
        return exit.site().operands().stream().skip(exit.site().isStatic() ? 0 : 1).anyMatch(operand -> fromInput.contains(operand.content));
    }

    private boolean isDeferred(Trace.Exit exit) {
        Classes classes = flows.classes;
        Role owner = classes.role(exit.owner());
        boolean usesThread = owner == Role.THREAD && !exit.name().matches("sleep|" + WAITS);
        boolean startsWork = usesThread || classes.role(exit.site().target().type()) == Role.THREAD;
        boolean enqueues = owner == Role.CONNECTION && !Classes.isJdk(exit.owner()) && ENQUEUES.matcher(exit.name()).matches();
        if (startsWork || enqueues) {
            return !isCompleted(exit, WAITS);
        }
        boolean outlastsCall = !exit.site().isStatic() && ofFields.contains(exit.site().operands().get(0).content);
        return outlastsCall && DEFERRALS.stream().anyMatch(kind -> exit.matches(kind.methods) && !isCompleted(exit, kind.completion));
    }

    /** A completion counts only if it runs whenever the call has, which a flush at each tick does not. */
    private boolean isCompleted(Trace.Exit call, String names) {
        Set<Flow> conditions = call.site().place().conditions();
        return flows.trace.exits.stream().anyMatch(other -> other.site().caller() == call.site().caller() && other.name().matches(names)
                && !flows.classes.role(other.owner()).isState() && conditions.containsAll(other.site().place().conditions()));
    }
}
