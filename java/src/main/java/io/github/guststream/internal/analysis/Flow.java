// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** A place that information passes, such as a variable or a field. Unlike a {@link Node}, it follows primitives and decisions too. */
final class Flow {
    /** How one place depends on another. Each kind includes those before it. */
    enum Edge {
        /** It gets the same quantity, perhaps in another unit or with an offset. */
        QUANTITY,
        /** It is computed from it. */
        DATA,
        /** A branch on it decides which of several values arrives. Only {@link Shaping} adds these edges. */
        CHOICE,
        /** A branch on it decides whether it is written. */
        CONTROL
    }

    private record Successor(Flow flow, Edge edge) {}

    private final List<Successor> successors = new ArrayList<>(2);

    void to(Flow other, Edge edge) {
        successors.add(new Successor(other, edge));
    }

    /** Returns the places that depend on this one by edges up to a kind. It is among them only if it depends on itself. */
    Set<Flow> reach(Edge weakest, Budget budget) {
        return reach(weakest, Set.of(), budget);
    }

    /** Returns the places that depend on this one other than through some barriers. */
    Set<Flow> reach(Edge weakest, Set<Flow> barriers, Budget budget) {
        Set<Flow> found = new HashSet<>();
        Deque<Flow> open = new ArrayDeque<>(List.of(this));
        while (!open.isEmpty()) {
            for (Successor next : open.remove().successors) {
                budget.spend(1);
                if (next.edge.compareTo(weakest) <= 0 && !barriers.contains(next.flow) && found.add(next.flow)) {
                    open.add(next.flow);
                }
            }
        }
        return found;
    }
}
