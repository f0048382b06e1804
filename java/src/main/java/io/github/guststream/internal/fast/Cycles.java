// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.storm.generated.StormTopology;
import org.apache.storm.utils.Utils;

/**
 * Finds the tasks that are on a cycle of bolts together.
 *
 * <p>A cycle stops for good once all of its queues are full, and the tuples that have waited during an outage would fill them. A tuple within a
 * cycle therefore passes back-pressure, while a sender from outside pauses as long as any task of the cycle is full. Go's package transfer has
 * the same rule.
 */
final class Cycles {
    /** The index is a task. The tasks of one cycle share an array, and a task on no cycle has null. */
    private final int[][] byTask;

    Cycles(StormTopology topology, Map<Integer, String> components, int length) {
        byTask = new int[length][];
        Map<String, Set<String>> upstream = new HashMap<>();
        topology.get_bolts().keySet().stream().filter(id -> !Utils.isSystemId(id)).forEach(id -> upstream.put(id, upstreamOf(topology, id)));
        upstream.forEach((id, senders) -> {
            if (!senders.contains(id)) {
                return;
            }
            int[] tasks = components.keySet().stream().filter(task -> senders.contains(components.get(task)))
                    .filter(task -> upstream.get(components.get(task)).contains(id)).mapToInt(Integer::intValue).toArray();
            for (int task : tasks) {
                byTask[task] = tasks;
            }
        });
    }

    /** Returns the users' bolts whose tuples can reach a bolt. */
    private static Set<String> upstreamOf(StormTopology topology, String bolt) {
        Set<String> found = new HashSet<>();
        for (Deque<String> next = new ArrayDeque<>(Set.of(bolt)); !next.isEmpty(); ) {
            topology.get_bolts().get(next.remove()).get_common().get_inputs().keySet().forEach(input -> {
                String sender = input.get_componentId();
                if (topology.get_bolts().containsKey(sender) && !Utils.isSystemId(sender) && !found.contains(sender)) {
                    found.add(sender);
                    next.add(sender);
                }
            });
        }
        return found;
    }

    boolean exist() {
        return Arrays.stream(byTask).anyMatch(Objects::nonNull);
    }

    /** Returns the tasks of a task's cycle, or null if it is on none. */
    int[] of(int task) {
        return task < 0 ? null : byTask[task];
    }
}
