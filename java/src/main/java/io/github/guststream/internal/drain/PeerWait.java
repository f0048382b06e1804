// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.drain;

import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Holds back a Kafka spout while its worker cannot reach another. The spout's trees would change the state of the remaining tasks, fail, and be
 * replayed. The wait has a limit, because it also stops the tuples that do not need the missing worker. Only the executor's thread uses it.
 */
final class PeerWait {
    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    /** A new worker accepts connections before its tasks run, and its early replay would fail a backlog that had to wait for them. */
    private static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final BooleanSupplier connected;
    private final long longestNanos;
    private boolean outage;
    private long began;
    private long lastUnreachable;
    private long checked;

    /** All times are values of {@link System#nanoTime}. */
    PeerWait(BooleanSupplier connected, long longestNanos, long now) {
        this.connected = connected;
        this.longestNanos = longestNanos;
        checked = now;
    }

    /** Reports whether the spout must wait. */
    boolean holds(long now) {
        if (now - checked >= CHECK_NANOS) {
            checked = now;
            check(now);
        }
        return outage && now - began < longestNanos;
    }

    private void check(long now) {
        if (connected.getAsBoolean()) {
            outage = outage && now - lastUnreachable < SETTLE_NANOS;
            return;
        }
        if (!outage) {
            began = now;
        }
        outage = true;
        lastUnreachable = now;
    }
}
