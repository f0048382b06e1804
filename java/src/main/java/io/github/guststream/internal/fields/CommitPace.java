// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import java.util.concurrent.TimeUnit;

/** Decides when a task commits. It reads no clock, and all times are in nanoseconds. */
final class CommitPace {
    static final long INTERVAL = TimeUnit.MILLISECONDS.toNanos(100);
    /** How often a task that has received nothing checks whether its fields have changed nevertheless. */
    static final long AUDIT_INTERVAL = TimeUnit.SECONDS.toNanos(5);
    /** A rest of four times a snapshot's duration limits snapshots to a fifth of the time. */
    private static final int REST = 4;
    private static final int AUDIT_REST = 100;

    private long last;
    private long rest;
    private long nextAudit;

    CommitPace(long now) {
        last = now;
        nextAudit = now + INTERVAL;
    }

    /** Records a commit that has just ended. The tasks of an executor share its time. */
    void committed(long now, long encoding, int tasks) {
        last = now;
        rest = encoding * ((REST + 1L) * tasks - 1);
    }

    void audited(long now, long encoding) {
        nextAudit = now + Math.max(AUDIT_INTERVAL, encoding * AUDIT_REST);
    }

    /** Reports whether changes are to be committed although more tuples may be waiting, or no ack is. */
    boolean isDue(long now) {
        return now - last >= Math.max(INTERVAL, rest);
    }

    /** Reports whether acks that wait at an idle executor may have their commit. */
    boolean isAllowed(long now) {
        return now - last >= rest;
    }

    boolean isAuditDue(long now) {
        return now - nextAudit >= 0 && isDue(now);
    }
}
