// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/**
 * Batches the wake-ups of a busy worker. Waking a thread costs as much as moving dozens of tuples, so it is deferred until some executor runs out
 * of work, and for one period of this timer at most. A quiet worker wakes its consumers at once, and spares itself the timer.
 */
final class Waker {
    private static final long PERIOD = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long REVIEW = TimeUnit.MILLISECONDS.toNanos(50);
    /** The mean time between two entries, over all queues, below which a worker counts as busy. */
    private static final long BUSY_GAP = TimeUnit.MICROSECONDS.toNanos(50);
    private static final int OTHER_CORES = Math.max(Runtime.getRuntime().availableProcessors() - 1, 1);

    /** Counts the consumers that have been unparked and do not run yet. */
    final AtomicInteger woken = new AtomicInteger();
    private final Queue<Signal> deferred = new ConcurrentLinkedQueue<>();
    private volatile boolean batching;

    void defer(Signal signal) {
        if (batching) {
            deferred.add(signal);
        } else {
            signal.wakeNow();
        }
        if (!batching) {
            wakeAll(); // The timer may have stopped in between.
        }
    }

    void wakeAll() {
        for (Signal signal = deferred.poll(); signal != null; signal = deferred.poll()) {
            signal.wakeIfDeferred();
        }
    }

    /** An executor that has run out of work calls this. While enough others wait for a core, more wake-ups would only make the batches smaller. */
    void fillCores() {
        while (woken.get() < OTHER_CORES) {
            Signal signal = deferred.poll();
            if (signal == null) {
                return;
            }
            signal.wakeIfDeferred();
        }
    }

    void setBatching(boolean on) {
        batching = on;
        wakeAll();
    }

    /** Runs the timer until the thread is interrupted. {@code arrivals} returns the number of entries since its previous call. */
    void run(LongSupplier arrivals) {
        try {
            long reviewed = System.nanoTime();
            while (!Thread.currentThread().isInterrupted()) {
                LockSupport.parkNanos(batching ? PERIOD : REVIEW);
                wakeAll();
                long elapsed = System.nanoTime() - reviewed;
                if (elapsed >= REVIEW) {
                    reviewed += elapsed;
                    setBatching(arrivals.getAsLong() * BUSY_GAP > elapsed);
                }
            }
        } finally {
            setBatching(false);
        }
    }
}
