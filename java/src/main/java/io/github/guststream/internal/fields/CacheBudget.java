// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The heap that the caches of a worker's maps may take together. A cache may grow while the budget has room. Once it is used up, each cache that
 * has more than an equal share must shrink. All sizes are estimates, in bytes.
 */
final class CacheBudget {
    static final CacheBudget OF_WORKER = new CacheBudget(Runtime.getRuntime().maxMemory() / 16);

    /** A cache reports a change of its size when that reaches this fraction of the budget. */
    private static final int RESOLUTION = 1024;

    private final long limit;
    private final AtomicLong used = new AtomicLong();
    private final AtomicInteger caches = new AtomicInteger();

    CacheBudget(long limit) {
        this.limit = limit;
    }

    Share join() {
        caches.incrementAndGet();
        return new Share();
    }

    /** The part of one cache, whose lock guards it. */
    final class Share {
        private long bytes;
        private volatile long reported;
        private boolean closed;

        void resize(long next) {
            bytes = next;
            if (!closed && Math.abs(bytes - reported) > limit / RESOLUTION) {
                used.addAndGet(bytes - reported);
                reported = bytes;
            }
        }

        /** Reports whether the caches take a multiple of the budget, and this one that multiple of its share. It needs no lock. */
        boolean exceeds(int multiple) {
            return used.get() > multiple * limit && reported > multiple * equalShare();
        }

        /** Returns the size to which the cache should shrink. That leaves room, so that evictions come in batches. */
        long target() {
            long allowed = Math.max(equalShare(), bytes - (used.get() - limit));
            return allowed - allowed / 4;
        }

        private long equalShare() {
            return limit / Math.max(caches.get(), 1);
        }

        void close() {
            if (!closed) {
                closed = true;
                used.addAndGet(-reported);
                reported = 0;
                caches.decrementAndGet();
            }
        }
    }
}
