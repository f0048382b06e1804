// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.inquiry;

import java.util.concurrent.TimeUnit;

/** Recognizes repeated crashes, in which early failure would otherwise use up a spout's retries within seconds. */
final class Backoff {
    /** A crash so soon after an early failure counts as a repeat. Failures count as those of a crash for as long after it. */
    private static final long REPEAT_WITHIN = TimeUnit.SECONDS.toNanos(30);
    /** So many repeats have no delay. The next one has the first delay, which doubles with each further one. */
    private static final int FREE_REPEATS = 1;
    private static final long FIRST_DELAY = TimeUnit.SECONDS.toNanos(4);
    private static final int MAX_DOUBLINGS = 20;

    private final long longest;
    /** A tree has failed early because of the last crash, most recently at {@code failedAt}. */
    private boolean hasFailed;
    private long failedAt;
    private int repeats;
    private long notBefore = Long.MIN_VALUE;
    /** The failures until then are those of the last crash. */
    private long until = Long.MIN_VALUE;

    Backoff(long longest) {
        this.longest = longest;
    }

    void noteFailure(long now) {
        if (now < until) {
            hasFailed = true;
            failedAt = now;
        }
    }

    /** Records that a worker has been replaced. */
    void noteReplacement(long now, boolean planned) {
        boolean isRepeat = !planned && hasFailed && now - failedAt <= REPEAT_WITHIN;
        if (isRepeat) {
            repeats++;
        } else if (planned || hasFailed || now >= until) {
            repeats = 0;
        }
        if (isRepeat && repeats > FREE_REPEATS) {
            notBefore = now + Math.min(FIRST_DELAY << Math.min(repeats - FREE_REPEATS - 1, MAX_DOUBLINGS), longest);
        }
        hasFailed = false;
        until = planned ? now : Math.max(now, notBefore) + REPEAT_WITHIN;
    }

    /** Returns the time before which no tree may fail. */
    long notBefore() {
        return notBefore;
    }

    boolean followsRepeat(long now) {
        return longest > 0 && repeats > 0 && now < until;
    }
}
