// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import java.util.Collection;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Tells the executors that hold acks when the whole worker has run out of work, so that all of them commit their fields together.
 *
 * <p>Each executor announces that it will park before it looks at the others. Of two that finish at the same time, at least one therefore sees both.
 * A race can only make a commit begin a little earlier or later.
 */
final class Stalls {
    /** What one executor and the others tell each other. */
    static final class Member {
        private final WakingQueue queue;
        private volatile boolean listening;
        private volatile boolean committing;
        private volatile boolean stalled;

        Member(WakingQueue queue) {
            this.queue = queue;
        }

        /** Reports whether the worker has run out of work since the last call. */
        boolean take() {
            boolean seen = stalled;
            if (seen) {
                stalled = false;
            }
            return seen;
        }
    }

    private final Member[] members;
    /** Counts the parked executors that want to be told. Without any, no executor looks at the others. */
    private final AtomicInteger listeners = new AtomicInteger();

    Stalls(Collection<Member> members) {
        this.members = members.toArray(Member[]::new);
    }

    /** An executor that holds acks calls this before it parks, and says whether it has a commit in flight. */
    void listen(Member member, boolean committing) {
        member.committing = committing;
        member.listening = true;
        listeners.incrementAndGet();
    }

    void stopListening(Member member) {
        if (member.listening) {
            member.listening = false;
            listeners.decrementAndGet();
        }
    }

    /** Every executor calls this between announcing that it will park and parking. */
    void check() {
        if (listeners.get() == 0) {
            return;
        }
        for (Member member : members) {
            // The acks of a commit in flight will bring more work. Another commit at once would cover only a few tuples.
            boolean committing = member.listening && member.committing;
            if (committing || member.queue.signal.isRunning() || member.queue.size() > 0) {
                return;
            }
        }
        for (Member member : members) {
            if (member.listening) {
                member.stalled = true;
                member.queue.signal.wakeNow();
            }
        }
    }
}
