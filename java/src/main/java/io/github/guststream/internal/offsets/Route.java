// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.offsets;

import java.io.Serializable;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * The way from a spout to the bolts with kept state.
 *
 * @param senders the bolts through which its tuples may pass on that way
 */
record Route(boolean feedsState, List<String> senders) implements Serializable {
    /** Finds the route of a spout. {@code inputs} has the components to which each bolt subscribes. */
    static Route of(String spout, Map<String, Set<String>> inputs, Set<String> stateful) {
        Set<String> below = reached(List.of(spout), sender -> inputs.keySet().stream().filter(bolt -> inputs.get(bolt).contains(sender)).toList());
        List<String> fed = stateful.stream().filter(below::contains).toList();
        Set<String> above = reached(fed, bolt -> inputs.getOrDefault(bolt, Set.of()));
        return new Route(!fed.isEmpty(), above.stream().filter(below::contains).sorted().toList());
    }

    /** Returns the components that are one or more steps away from the given ones. */
    private static Set<String> reached(List<String> starts, Function<String, Collection<String>> step) {
        Set<String> reached = new HashSet<>();
        Deque<String> unvisited = new ArrayDeque<>(starts);
        while (!unvisited.isEmpty()) {
            step.apply(unvisited.pop()).stream().filter(reached::add).forEach(unvisited::push);
        }
        return reached;
    }
}
