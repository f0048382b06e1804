// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.apache.storm.Config;
import org.apache.storm.generated.GlobalStreamId;
import org.apache.storm.utils.ObjectReader;
import org.apache.storm.windowing.Event;
import org.apache.storm.windowing.EvictionContext;
import org.apache.storm.windowing.EvictionPolicy;
import org.apache.storm.windowing.WaterMarkEventGenerator;

/**
 * Lets an event-time window take the backlog that its spouts read first in any order.
 *
 * <p>The spouts pause during an update, and then read one partition's backlog after the other's. The spouts of several sites start seconds
 * apart, with the same effect. Storm's window would drop a part of the backlog in two ways: the first partition advances the watermark, and a
 * scan of the window stops at the first tuple that is newer than the window by more than the lag. The watermark therefore stands still during
 * the window's first seconds, and no scan stops at a tuple from that time.
 */
final class WindowBacklog {
    /** Nimbus sets this key for a version that replaces another or runs in several sites. */
    static final String EXPECTED = "gust.window.backlog";
    private static final long LONGEST_HOLD_MILLIS = 5000;
    /** The hold delays acks, so it takes at most this part of the message timeout. */
    private static final int HOLDS_PER_TIMEOUT = 6;

    private final WaterMarkEventGenerator<?> storm;
    private final Executor afterHold;
    /** The newest timestamp of each stream during the hold. */
    private final Map<GlobalStreamId, Long> newest = new HashMap<>();
    private volatile boolean isHolding;
    /** The newest timestamp of the backlog. */
    private volatile long end = Long.MIN_VALUE;

    /** @param afterHold runs a task when the hold is over. It is null for a window that has no backlog. */
    WindowBacklog(WaterMarkEventGenerator<?> storm, Executor afterHold) {
        this.storm = storm;
        this.afterHold = afterHold;
        isHolding = afterHold != null;
    }

    /** Returns the timer of the hold for a topology's conf, or null if the topology expects no backlog. */
    static Executor timerFor(Map<String, Object> conf) {
        if (!Boolean.TRUE.equals(conf.get(EXPECTED))) {
            return null;
        }
        long timeout = TimeUnit.SECONDS.toMillis(ObjectReader.getInt(conf.get(Config.TOPOLOGY_MESSAGE_TIMEOUT_SECS), 30));
        return CompletableFuture.delayedExecutor(Math.min(LONGEST_HOLD_MILLIS, timeout / HOLDS_PER_TIMEOUT), TimeUnit.MILLISECONDS);
    }

    /** Reports whether a tuple belongs to the backlog. Storm's generator then learns its timestamp only after the hold. */
    boolean takes(GlobalStreamId stream, long timestamp) {
        return isHolding && hold(stream, timestamp);
    }

    private synchronized boolean hold(GlobalStreamId stream, long timestamp) {
        if (!isHolding) {
            return false;
        }
        if (newest.isEmpty()) {
            afterHold.execute(this::release);
        }
        newest.merge(stream, timestamp, Math::max);
        end = Math.max(end, timestamp);
        return true;
    }

    private synchronized void release() {
        try {
            newest.forEach(storm::track);
        } finally {
            isHolding = false;
        }
    }

    /** Reports whether a scan of the window can stop at a tuple. */
    boolean canStopAt(long timestamp) {
        return timestamp > end;
    }

    /** Returns a policy that differs from Storm's only in that it stops no scan at a tuple of the backlog. */
    <T, S> EvictionPolicy<T, S> around(EvictionPolicy<T, S> policy) {
        return new EvictionPolicy<>() {
            @Override
            public Action evict(Event<T> event) {
                Action action = policy.evict(event);
                return action == Action.STOP && !canStopAt(event.getTimestamp()) ? Action.KEEP : action;
            }

            @Override
            public void track(Event<T> event) {
                policy.track(event);
            }

            @Override
            public EvictionContext getContext() {
                return policy.getContext();
            }

            @Override
            public void setContext(EvictionContext context) {
                policy.setContext(context);
            }

            @Override
            public void reset() {
                policy.reset();
            }

            @Override
            public S getState() {
                return policy.getState();
            }

            @Override
            public void restoreState(S state) {
                policy.restoreState(state);
            }
        };
    }
}
