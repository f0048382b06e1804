// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.provider;

import java.lang.management.ManagementFactory;
import java.lang.ref.WeakReference;
import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.TimeUnit;
import javax.management.JMException;
import javax.management.ObjectName;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides when a state's followed values cost more than the garbage collection that releases them, and runs that collection. */
final class ReleasePace {
    private static final Logger LOG = LoggerFactory.getLogger(ReleasePace.class);
    /** The states of this worker that follow values. They share a part of the heap. */
    private static final Set<ReleasePace> ACTIVE = Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));
    private static final long SHARED_BYTES = Runtime.getRuntime().maxMemory() / 10;
    private static final int MIN_IDLE_BYTES = 1 << 20;
    /** A collection stops all of the worker's threads, so its time counts this many times. */
    private static final int PAUSE_WEIGHT = 10;
    private static volatile long share = SHARED_BYTES;

    private final Object state;
    private final long maxBytes;
    private boolean active;
    private boolean logged;
    private long bytes;
    private long retainedBytes;
    private long pauseNanos = TimeUnit.MILLISECONDS.toNanos(50);
    private long wastedNanos;

    ReleasePace(Object state, long maxBytes) {
        this.state = state;
        this.maxBytes = maxBytes;
    }

    /** Records a change in the estimated heap of the followed values. */
    void grow(long more) {
        if (!active) {
            active = ACTIVE.add(this);
            share = SHARED_BYTES / ACTIVE.size();
        }
        bytes += more;
        retainedBytes = Math.min(retainedBytes, bytes);
    }

    /** Records how long a checkpoint compared values, and how much of them the bolt had not used since the one before. */
    void compared(long nanos, long idleBytes) {
        if (idleBytes >= MIN_IDLE_BYTES) {
            wastedNanos += (long) ((double) nanos * idleBytes / Math.max(bytes, idleBytes));
        }
    }

    boolean isDue() {
        return bytes - retainedBytes > Math.min(maxBytes, share) || wastedNanos > PAUSE_WEIGHT * pauseNanos;
    }

    void released() {
        retainedBytes = bytes;
        wastedNanos = 0;
        share = SHARED_BYTES / Math.max(1, ACTIVE.size());
    }

    void collectGarbage() {
        long start = System.nanoTime();
        WeakReference<Object> garbage = new WeakReference<>(new Object());
        System.gc();
        if (!garbage.refersTo(null)) {
            try { // With -XX:+DisableExplicitGC, the whole state would otherwise end up on the heap.
                ManagementFactory.getPlatformMBeanServer().invoke(new ObjectName("com.sun.management:type=DiagnosticCommand"), "gcRun", null, null);
            } catch (JMException e) {
                LOG.warn("The {} cannot start a garbage collection, so its values stay on the heap: {}", state, e.toString());
            }
        }
        pauseNanos = System.nanoTime() - start;
        if (!logged) {
            logged = true;
            LOG.info("The {} ran a garbage collection of {} ms to find the values that its bolt still refers to. If the bolt"
                    + " puts every value that it changes, \"copyValues\": true in {} avoids that.", state, pauseNanos / 1_000_000, ProviderSettings.KEY);
        }
    }
}
