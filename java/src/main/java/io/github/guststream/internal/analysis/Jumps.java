// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The jumps of one method, which show the statements that each condition governs. Labels are opaque here. */
final class Jumps {
    /** The last statements before a condition, which hold what it tests. */
    private static final int TESTED = 2;

    /**
     * A condition, with the statements on each of its ways.
     *
     * @param rest what follows, if the first way may return
     */
    record Condition(List<Statement> tested, List<Statement> first, List<Statement> second, List<Statement> rest) {}

    /** A label, a jump or a return, and the number of statements before it. */
    private record Mark(int statements, Object target, boolean conditional, boolean exits) {}

    private final List<Mark> marks = new ArrayList<>();
    private final Map<Object, Integer> labels = new HashMap<>();

    void label(Object label, int statements) {
        labels.put(label, marks.size());
        marks.add(new Mark(statements, null, false, false));
    }

    void jump(Object label, boolean conditional, int statements) {
        marks.add(new Mark(statements, label, conditional, false));
    }

    void exit(int statements) {
        marks.add(new Mark(statements, null, false, true));
    }

    /** Returns the conditions that jump forward and follow a statement. The whole method must have been read. */
    List<Condition> conditions(List<Statement> statements) {
        List<Condition> found = new ArrayList<>();
        for (int i = 0; i < marks.size(); i++) {
            Mark mark = marks.get(i);
            int from = Math.max(i == 0 ? 0 : marks.get(i - 1).statements, mark.statements - TESTED);
            if (mark.conditional && target(i) > i && from < mark.statements) {
                found.add(condition(i, statements.subList(from, mark.statements), statements));
            }
        }
        return found;
    }

    private int target(int mark) {
        return labels.getOrDefault(marks.get(mark).target, 0);
    }

    private Condition condition(int mark, List<Statement> tested, List<Statement> statements) {
        int end = target(mark);
        for (int i = mark; i < end; i++) {
            end = Math.max(end, target(i));
        }
        int second = marks.get(target(mark)).statements;
        boolean returns = marks.subList(mark, target(mark)).stream().anyMatch(Mark::exits);
        return new Condition(tested, statements.subList(marks.get(mark).statements, second), statements.subList(second, marks.get(end).statements),
                returns ? statements.subList(second, statements.size()) : List.of());
    }
}
