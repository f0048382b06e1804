// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import com.codahale.metrics.Gauge;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.storm.metric.internal.RateTracker;
import org.apache.storm.metrics2.StormMetricRegistry;

/** The gauges that Storm has for each queue, under their names and with their types. */
final class QueueMetrics {
    private static final int WINDOW_MILLIS = 10_000;
    private static final int BUCKETS = 10;
    private static final double LEAST_RATE = 0.00001;

    private final WakingQueue queue;
    private final RateTracker arrivals = new RateTracker(WINDOW_MILLIS, BUCKETS);
    private final RateTracker refusals = new RateTracker(WINDOW_MILLIS, BUCKETS);
    private final AtomicLong drops = new AtomicLong();
    private long counted;

    QueueMetrics(WakingQueue queue) {
        this.queue = queue;
    }

    /** Replaces the gauges of Storm's queue for one task. */
    void register(StormMetricRegistry registry, String prefix, String component, int task) {
        Map<String, Gauge<?>> gauges = Map.of(
                "capacity", queue.entries::capacity,
                "pct_full", () -> (float) queue.getQueueLoad(),
                "population", queue::getQueuedCount,
                "arrival_rate_secs", arrivals::reportRate,
                "sojourn_time_ms", () -> 1000.0 * queue.getQueuedCount() / Math.max(arrivals.reportRate(), LEAST_RATE),
                "insert_failures", refusals::reportRate,
                "dropped_messages", drops::get,
                "overflow", queue::getOverflowCount);
        Set<Object> replaced = new HashSet<>();
        gauges.keySet().forEach(name -> replaced.add(registry.getTaskGauges(task).get(prefix + "-" + name)));
        registry.getRegistry().removeMatching((name, metric) -> replaced.contains(metric));
        gauges.forEach((name, gauge) -> registry.gauge(prefix + "-" + name, gauge, component, task));
    }

    /** Records and returns the arrivals since the previous call, so that producers need not count them. */
    long countArrivals() {
        long fresh = queue.entries.added() - counted;
        counted += fresh;
        arrivals.notify(fresh);
        return fresh;
    }

    void refused() {
        refusals.notify(1);
    }

    void dropped() {
        drops.incrementAndGet();
    }

    void close() {
        arrivals.close();
        refusals.close();
    }
}
