// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.storm.daemon.Task;
import org.apache.storm.executor.bolt.BoltExecutor;
import org.apache.storm.hooks.ITaskHook;
import org.apache.storm.stats.BoltExecutorStats;
import org.apache.storm.tuple.Tuple;

/** Records a task's sampled tuples in Storm's statistics and metrics. Any thread may use it. */
@SuppressWarnings("unchecked") // Storm's getters return raw types.
final class BoltStatistics {
    /** Storm computes the capacity from all of its statistics at each sample, which costs more than the tuples in between. */
    private static final long CAPACITY_MILLIS = 100;

    /** One stream that the task reads. {@code key} holds its component and its name. */
    private record Source(List<String> key, TaskMetric executed, TaskMetric acked) {}

    private final BoltExecutor executor;
    private final BoltExecutorStats stats;
    private final Task task;
    private final Collection<ITaskHook> hooks;
    private final Task firstTask;
    private final Map<List<String>, Source> sources = new ConcurrentHashMap<>();
    private Source recent;
    private long capacityComputed;

    BoltStatistics(BoltExecutor executor, Task task, Task firstTask) {
        this.executor = executor;
        this.task = task;
        this.firstTask = firstTask;
        stats = executor.getStats();
        hooks = task.getUserContext().getHooks();
    }

    boolean hasHooks() {
        return !hooks.isEmpty();
    }

    private Source sourceOf(Tuple tuple) {
        Source source = recent;
        if (source == null || !source.key.get(0).equals(tuple.getSourceComponent()) || !source.key.get(1).equals(tuple.getSourceStreamId())) {
            source = sources.computeIfAbsent(List.of(tuple.getSourceComponent(), tuple.getSourceStreamId()), key -> {
                String name = String.join(":", key);
                return new Source(new ArrayList<>(key), new TaskMetric(executor, task, "__execute-count-" + name, "__execute-latency-" + name),
                        new TaskMetric(executor, task, "__ack-count-" + name, "__process-latency-" + name));
            });
            recent = source;
        }
        return source;
    }

    void executed(Tuple tuple, long start, long millis) {
        Source source = sourceOf(tuple);
        if (Math.abs(start - capacityComputed) >= CAPACITY_MILLIS) {
            capacityComputed = start;
            stats.boltExecuteTuple(tuple.getSourceComponent(), tuple.getSourceStreamId(), millis, executor.getWorkerData().getUptime().upTime(), firstTask);
        } else {
            stats.getExecuted().incBy(source.key, stats.getRate());
            stats.getExecuteLatencies().record(source.key, millis);
        }
        if (!source.executed.add(stats.getRate(), millis)) {
            task.getTaskMetrics().boltExecuteTuple(tuple.getSourceComponent(), tuple.getSourceStreamId(), millis);
        }
    }

    void acked(Tuple tuple, long millis) {
        Source source = sourceOf(tuple);
        stats.getAcked().incBy(source.key, stats.getRate());
        stats.getProcessLatencies().record(source.key, millis);
        if (!source.acked.add(stats.getRate(), millis)) {
            task.getTaskMetrics().boltAckedTuple(tuple.getSourceComponent(), tuple.getSourceStreamId(), millis);
        }
    }

    void failed(Tuple tuple) {
        stats.boltFailedTuple(tuple.getSourceComponent(), tuple.getSourceStreamId());
        task.getTaskMetrics().boltFailedTuple(tuple.getSourceComponent(), tuple.getSourceStreamId());
    }
}
