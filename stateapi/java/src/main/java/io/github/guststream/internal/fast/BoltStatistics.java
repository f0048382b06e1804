// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.apache.storm.daemon.Task;
import org.apache.storm.executor.bolt.BoltExecutor;
import org.apache.storm.hooks.ITaskHook;
import org.apache.storm.metrics2.TaskMetrics;
import org.apache.storm.stats.BoltExecutorStats;
import org.apache.storm.tuple.Tuple;

/** Records a task's sampled tuples in Storm's statistics and metrics. */
final class BoltStatistics {
    /** Storm computes the capacity from all of its statistics at each sample, which costs more than the tuples in between. */
    private static final long CAPACITY_MILLIS = 100;

    private final BoltExecutor executor;
    private final BoltExecutorStats stats;
    private final TaskMetrics metrics;
    private final Collection<ITaskHook> hooks;
    private final Task firstTask;
    private long capacityComputed;

    BoltStatistics(BoltExecutor executor, Task task, Task firstTask) {
        this.executor = executor;
        this.firstTask = firstTask;
        stats = executor.getStats();
        metrics = task.getTaskMetrics();
        hooks = task.getUserContext().getHooks();
    }

    boolean hasHooks() {
        return !hooks.isEmpty();
    }

    @SuppressWarnings("unchecked") // Storm's getters return raw types.
    void executed(Tuple tuple, long start, long millis) {
        String component = tuple.getSourceComponent();
        String stream = tuple.getSourceStreamId();
        if (Math.abs(start - capacityComputed) >= CAPACITY_MILLIS) {
            capacityComputed = start;
            stats.boltExecuteTuple(component, stream, millis, executor.getWorkerData().getUptime().upTime(), firstTask);
        } else {
            List<String> key = new ArrayList<>(List.of(component, stream));
            stats.getExecuted().incBy(key, stats.getRate());
            stats.getExecuteLatencies().record(key, millis);
        }
        metrics.boltExecuteTuple(component, stream, millis);
    }

    void acked(Tuple tuple, long millis) {
        stats.boltAckedTuple(tuple.getSourceComponent(), tuple.getSourceStreamId(), millis);
        metrics.boltAckedTuple(tuple.getSourceComponent(), tuple.getSourceStreamId(), millis);
    }

    void failed(Tuple tuple) {
        stats.boltFailedTuple(tuple.getSourceComponent(), tuple.getSourceStreamId());
        metrics.boltFailedTuple(tuple.getSourceComponent(), tuple.getSourceStreamId());
    }
}
