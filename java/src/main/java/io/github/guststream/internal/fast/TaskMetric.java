// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import java.util.Map;
import org.apache.storm.daemon.Task;
import org.apache.storm.executor.Executor;
import org.apache.storm.metrics2.RateCounter;
import org.apache.storm.metrics2.RollingAverageGauge;
import org.apache.storm.metrics2.StormMetricRegistry;

/** Remembers one of a task's counters, and the latency that goes with it if there is one. Storm builds their names and looks them up at each sample. */
final class TaskMetric {
    private final StormMetricRegistry registry;
    private final int task;
    private final String counterName;
    private final String latencyName;
    private RollingAverageGauge latency;
    private volatile RateCounter counter;

    TaskMetric(Executor executor, Task task, String counterName, String latencyName) {
        registry = executor.getWorkerData().getMetricRegistry();
        this.task = task.getTaskId();
        this.counterName = counterName;
        this.latencyName = latencyName;
    }

    /** Returns false if the metrics do not exist yet. The caller then gives the sample to Storm, which registers them. */
    boolean add(long count, long millis) {
        if (counter == null && !find()) {
            return false;
        }
        counter.inc(count);
        if (latency != null) {
            latency.addValue(millis);
        }
        return true;
    }

    private synchronized boolean find() {
        Map<String, ?> gauges = registry.getTaskGauges(task);
        if (latencyName != null && gauges.get(latencyName) instanceof RollingAverageGauge found) {
            latency = found;
        }
        if ((latencyName == null || latency != null) && gauges.get(counterName + ".m1_rate") instanceof RateCounter found) {
            counter = found;
        }
        return counter != null;
    }
}
