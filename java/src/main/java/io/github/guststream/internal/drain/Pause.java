// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.drain;

import java.util.concurrent.TimeUnit;
import org.apache.storm.generated.StormBase;
import org.apache.storm.generated.TopologyActionOptions;
import org.apache.storm.generated.TopologyStatus;

/**
 * The time in which the spouts pause before an orderly stop. Nimbus ends that of an update once the workers are done. A kill, a rebalance
 * and a deactivation have a fixed wait instead.
 *
 * @param began the value of {@link System#nanoTime} at which this worker learnt of it
 * @param waitMillis the length of the wait, or 0 for an update
 */
record Pause(TopologyStatus status, long began, long waitMillis) {
    /** The interval at which checkpoints never begin. */
    static final int NEVER = Integer.MAX_VALUE;

    private static final int SHORTEST_INTERVAL_MILLIS = 10;
    private static final int LAST_QUIET_MILLIS = 1000;

    /**
     * Returns the pause that a status asks for, or null.
     *
     * @param current the result for the previous status
     * @param running whether the previous status let the worker run. A worker that starts during a rebalance has no tuples to finish.
     * @param deactivationMillis the wait of a deactivation, or 0 if it needs none
     */
    static Pause of(StormBase base, Pause current, boolean running, long deactivationMillis, long now) {
        TopologyStatus status = base.get_status();
        if (current != null && current.status == status && current.waitMillis == waitMillis(base) && current.waitMillis > 0) {
            return current;
        }
        if (status == TopologyStatus.INACTIVE && base.get_prev_status() == TopologyStatus.ACTIVE) {
            return new Pause(status, now, 0);
        }
        // Storm learns of a kill or a rebalance later than the spouts do, so they would emit meanwhile if this pause ended.
        if (current != null && current.isDeactivation() && status != TopologyStatus.ACTIVE) {
            return current;
        }
        long wait = status == TopologyStatus.INACTIVE ? deactivationMillis : waitMillis(base);
        if (running && wait > 0) {
            return new Pause(status, now, wait);
        }
        // An update kills a site part without a wait. Its spouts would read their backlog in the moment that is left.
        return status == TopologyStatus.KILLED ? current : null;
    }

    private boolean isDeactivation() {
        return status == TopologyStatus.INACTIVE && waitMillis > 0;
    }

    /** Reports whether Storm must still take the topology for active. Only a deactivation lasts much longer than its wait. */
    boolean hidesStatus(long now) {
        return !isDeactivation() || TimeUnit.NANOSECONDS.toMillis(now - began) < waitMillis;
    }

    private static long waitMillis(StormBase base) {
        TopologyActionOptions options = base.get_topology_action_options();
        int seconds = 0;
        if (options != null && base.get_status() == TopologyStatus.KILLED && options.is_set_kill_options()) {
            seconds = options.get_kill_options().get_wait_secs();
        } else if (options != null && base.get_status() == TopologyStatus.REBALANCING && options.is_set_rebalance_options()) {
            seconds = options.get_rebalance_options().get_wait_secs();
        }
        return TimeUnit.SECONDS.toMillis(seconds);
    }

    /**
     * Returns the milliseconds between checkpoints. They are dense at the beginning of a wait, when most tuples arrive, and before its end.
     * None begins in its last second, because the workers that remain would wait for one that the others take with them.
     */
    int checkpointInterval(int usual, long now) {
        if (waitMillis == 0) {
            return SHORTEST_INTERVAL_MILLIS;
        }
        long elapsed = TimeUnit.NANOSECONDS.toMillis(now - began);
        long left = waitMillis - Math.min(LAST_QUIET_MILLIS, waitMillis / 3) - elapsed;
        if (left <= 0) {
            return NEVER;
        }
        return (int) Math.max(SHORTEST_INTERVAL_MILLIS, Math.min(usual, Math.min(elapsed, left) / 4));
    }
}
