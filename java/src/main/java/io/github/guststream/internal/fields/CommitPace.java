// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import java.util.concurrent.TimeUnit;

/**
 * Decides when a task commits. It reads no clock, and all times are in nanoseconds.
 *
 * <p>Each commit has a fixed cost, so a task gathers acks while its worker has other work. If it gathers for too long, the spouts reach their limit
 * of pending tuples, and the worker stalls until the commit is durable. The time for gathering therefore shrinks after a stall, and grows otherwise.
 */
final class CommitPace {
    /** How often changes are committed for which no ack waits. */
    static final long INTERVAL = TimeUnit.MILLISECONDS.toNanos(100);
    /** How often a task that has received nothing checks whether its fields have changed nevertheless. */
    static final long AUDIT_INTERVAL = TimeUnit.SECONDS.toNanos(5);
    static final long LONGEST_GATHERING = TimeUnit.MILLISECONDS.toNanos(20);
    /** How long an executor goes on while a commit is in flight. This bounds the changes and the acks that pile up behind a slow one. */
    static final long LONGEST_LEAD = TimeUnit.MILLISECONDS.toNanos(250);
    /** Encoding takes at most a fifth of the time while the worker has other work, and half of it otherwise. */
    private static final int BUSY_SHARE = 5;
    private static final int STALLED_SHARE = 2;
    /** If the spouts wait for the acks of a commit, a rest after it gathers nothing. It is then divided by this. */
    private static final int BLOCKED_DIVISOR = 8;
    private static final long COST_INTERVAL = TimeUnit.SECONDS.toNanos(5);
    private static final int AUDIT_REST = 100;
    /** Each commit changes the time for gathering by this fraction. */
    private static final int STEP = 8;

    private long began;
    private long lastEncoding = Long.MAX_VALUE;
    private long busyRest;
    private long stalledRest;
    private long gathering;
    private long gatheringSince;
    private long nextAudit;
    private long nextCostNote;
    private boolean hasStalled;

    CommitPace(long now) {
        began = now;
        gatheringSince = now;
        nextAudit = now + INTERVAL;
        nextCostNote = now + COST_INTERVAL;
    }

    /**
     * Records a commit that has just been encoded. The tasks of an executor share its time. The shorter of the last two encodings counts, because
     * one may have included a pause of the whole JVM.
     */
    void began(long now, long encoding, int tasks) {
        long usual = Math.min(encoding, lastEncoding);
        lastEncoding = encoding;
        began = now;
        busyRest = usual * ((long) BUSY_SHARE * tasks - 1);
        stalledRest = usual * ((long) STALLED_SHARE * tasks - 1);
    }

    /**
     * Records that the commit is durable, and whether tuples have arrived since it began. Gathering for less time than it took would split the
     * spouts' tuples over two commits in a row.
     */
    void ended(long now, boolean hadInput) {
        if (!hadInput) {
            stalledRest /= BLOCKED_DIVISOR;
        }
        long adjusted = hasStalled ? gathering - gathering / STEP : gathering + gathering / STEP;
        gathering = Math.min(Math.max(adjusted, now - began), LONGEST_GATHERING);
        gatheringSince = now;
        hasStalled = false;
    }

    /** Records that the worker has run out of work while acks wait. */
    void stalled() {
        hasStalled = true;
    }

    void audited(long now, long encoding) {
        nextAudit = now + Math.max(AUDIT_INTERVAL, encoding * AUDIT_REST);
    }

    /** Returns how long acks must still wait for their commit to begin, or at most 0. */
    long delay(long now, boolean stalled) {
        return stalled ? began + stalledRest - now : Math.max(began + busyRest - now, gatheringSince + gathering - now);
    }

    /** Reports whether changes are to be committed although no ack waits. */
    boolean isDue(long now) {
        return now - began >= Math.max(INTERVAL, busyRest);
    }

    /** Reports whether the executor must wait for the commit in flight. */
    boolean isTooFarAhead(long now) {
        return now - began >= LONGEST_LEAD;
    }

    /** Reports whether it is time to record what the commits cost, and if so begins the next interval. */
    boolean takeCostNote(long now) {
        boolean due = now - nextCostNote >= 0;
        nextCostNote = due ? now + COST_INTERVAL : nextCostNote;
        return due;
    }

    boolean isAuditDue(long now) {
        return now - nextAudit >= 0 && isDue(now);
    }
}
