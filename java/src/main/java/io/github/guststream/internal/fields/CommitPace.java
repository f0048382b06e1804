// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import java.util.concurrent.TimeUnit;

/**
 * Decides when a task commits. It reads no clock, and all times are in nanoseconds.
 *
 * <p>It has the rule that the Go and Python clients have too, and that docs/develop/keyed-state.md states. In addition, a task rests after encoding
 * its fields, because a snapshot costs the same for one tuple as for many.
 */
final class CommitPace {
    /** How long changes gather if many acks wait for them, or none. */
    static final long INTERVAL = TimeUnit.MILLISECONDS.toNanos(100);
    static final int MANY_ACKS = 1000;
    /** How long a few acks gather. */
    static final long SHORT_INTERVAL = INTERVAL / 5;
    /** How long an executor goes on while a commit is in flight. This bounds the changes and the acks that pile up behind a slow one. */
    static final long LONGEST_LEAD = TimeUnit.MILLISECONDS.toNanos(250);
    /** How often a task records its costs, or checks whether its fields have changed without a tuple. */
    private static final long REVIEW = TimeUnit.SECONDS.toNanos(5);
    /** Encoding takes at most a fifth of the time while the worker has other work. */
    private static final int BUSY_SHARE = 5;

    private final long halfShare;
    private long began;
    private long ended;
    private long lastEncoding = Long.MAX_VALUE;
    private long busyRest;
    private long stalledRest;
    private long nextAudit;
    private long nextCostNote;

    /** {@code halfShare} is half of the task's share of the tuples that a spout may have pending. */
    CommitPace(long now, long halfShare) {
        this.halfShare = halfShare;
        began = now;
        ended = now;
        nextAudit = now + INTERVAL;
        nextCostNote = now + REVIEW;
    }

    /**
     * Records a commit that has just been encoded. The tasks of an executor share its time. The shorter of the last two encodings counts, because
     * one may have included a pause of the whole JVM.
     */
    void began(long now, long encoding, int tasks) {
        long usual = Math.min(encoding, lastEncoding);
        lastEncoding = encoding;
        began = now;
        ended = now;
        busyRest = usual * ((long) BUSY_SHARE * tasks - 1);
        stalledRest = usual * (2L * tasks - 1);
    }

    /** Records that the commit is durable. If no tuple has arrived since it began, the spouts wait for its acks, and a rest would gather nothing. */
    void ended(long now, boolean hadInput) {
        ended = now;
        stalledRest = hadInput ? stalledRest : 0;
    }

    /** Returns how long the last commit took, with its encoding. */
    long duration() {
        return ended - began + lastEncoding;
    }

    /** Returns how long some acks, which belong to so many trees, must still wait for their commit to begin, or at most 0. */
    long delay(long now, int acks, int trees, boolean stalled) {
        if (stalled) {
            return began + stalledRest - now;
        }
        long gathering = acks >= MANY_ACKS ? INTERVAL : SHORT_INTERVAL;
        if (trees >= halfShare) {
            // Gathering for less time than a commit takes would split the spouts' tuples over two commits in a row.
            gathering = Math.min(gathering, ended - began);
        }
        return Math.max(began + busyRest - now, ended + gathering - now);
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
        nextCostNote = due ? now + REVIEW : nextCostNote;
        return due;
    }

    /** An idle task spends a hundredth of its time on audits at most. */
    void audited(long now, long encoding) {
        nextAudit = now + Math.max(REVIEW, 100 * encoding);
    }

    boolean isAuditDue(long now) {
        return now - nextAudit >= 0 && isDue(now);
    }
}
