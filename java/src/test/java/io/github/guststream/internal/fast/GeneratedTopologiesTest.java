// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.apache.storm.executor.Executor;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares the fast path with Storm's worker. The property {@code gust.topologies} says on how many topologies. */
class GeneratedTopologiesTest {
    @Test
    @Tag("long")
    void tasksReceiveTheSameAndSpoutsHearTheSame() throws Exception {
        Set<String> seen = new HashSet<>();
        for (int seed = Integer.getInteger("gust.seed", 0); seed < Integer.getInteger("gust.topologies", 40); seed++) {
            boolean[][] shapes = {{true}, {true, true}, {true, false}, {true}, {true, true, false}};
            boolean[] shape = shapes[seed % shapes.length];
            Trace stock = run(seed, false);
            Trace fast = run(seed, shape);
            assertEquals(stock.received, fast.received, "seed " + seed);
            assertEquals(stock.results(), fast.results(), "seed " + seed);
            assertEquals(List.of(), stock.overtaken, "seed " + seed);
            // In a stock worker, remote tuples in the overflow can overtake those in the queue.
            if (shape[shape.length - 1]) {
                assertEquals(List.of(), fast.overtaken, "seed " + seed);
            }
            fast.results().forEach(result -> seen.add(result.split(" ")[1]));
        }
        assertEquals(Set.of("ack", "fail", "either"), seen);
    }

    @Test
    void theTraceNoticesAnEarlyAck() {
        Trace trace = new Trace();
        trace.emit("tuple", List.of("root"), () -> List.of(1, 2));
        trace.update(List.of("root"), root -> root.open--);
        trace.result("root", "ack", true);
        assertEquals(1, trace.violations.size());
    }

    private static Trace run(int seed, boolean... fast) throws Exception {
        String what = "seed " + seed + " on " + Arrays.toString(fast) + ": ";
        Generated topology = new Generated(seed);
        Trace trace = new Trace();
        Trace.current = trace;
        trace.unfinished.set(topology.roots);
        Random placement = new Random(seed);
        try (Workers workers = new Workers(topology.builder, topology.conf, component -> placement.nextInt(fast.length), fast)) {
            BooleanSupplier handled = () -> trace.unfinished.get() == 0 || workers.crashed.get();
            Workers.await(what + "all tuples are handled", handled);
            // Tasks are numbered in the order of the flow, so each joins what it holds after all of its input has come.
            for (Map.Entry<Integer, Executor> task : new TreeMap<>(workers.executors).entrySet()) {
                if (task.getValue().getComponentId().startsWith("b")) {
                    trace.unfinished.incrementAndGet();
                    workers.tick(task.getKey());
                    Workers.await(what + "a join is handled", handled);
                }
            }
            assertEquals(List.of(), workers.errors, what);
            Workers.await(what + "trees end without a timeout", () -> trace.all(root -> root.result != null || root.racy || root.open > 0 && !root.failed));
            Workers.await(what + "the others time out", () -> {
                topology.spouts.forEach(workers::tick);
                return trace.all(root -> root.result != null);
            });
        }
        assertEquals(List.of(), trace.violations, what);
        assertTrue(trace.balance.values().stream().allMatch(count -> count == 0), what + "tuples reach the tasks that emit returns");
        Collections.sort(trace.received);
        return trace;
    }
}
