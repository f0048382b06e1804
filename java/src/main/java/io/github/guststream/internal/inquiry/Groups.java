// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.inquiry;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/** Fails lost trees a few at a time, so that a record that crashes its worker takes few others with it at its next replay. */
final class Groups {
    private static final long PAUSE = TimeUnit.MILLISECONDS.toNanos(500);
    private static final int MAX_GROUPS = 40;

    /** The groups take at most half of the message timeout. */
    private final long count;
    private final Deque<Long> lost = new ArrayDeque<>();
    private long size;
    private long next = Long.MIN_VALUE;

    Groups(long timeout) {
        count = Math.max(Math.min(timeout / 2 / PAUSE, MAX_GROUPS), 1);
    }

    void add(long root) {
        lost.add(root);
        size = Math.max(size, (lost.size() + count - 1) / count);
    }

    void clear() {
        lost.clear();
        size = 0;
    }

    int waiting() {
        return lost.size();
    }

    /** Fails the next group if it is due, and reports whether it has failed a tree. */
    boolean failDue(long now, Asker.Spout spout) {
        if (now < next) {
            return false;
        }
        int failed = 0;
        while (failed < size && !lost.isEmpty()) {
            long root = lost.remove();
            if (spout.isPending(root)) {
                spout.fail(root);
                failed++;
            }
        }
        next = now + PAUSE;
        return failed > 0;
    }

    long due() {
        return lost.isEmpty() ? Asker.NEVER : next;
    }
}
