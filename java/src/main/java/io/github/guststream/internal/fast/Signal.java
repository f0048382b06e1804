// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import java.util.concurrent.locks.LockSupport;

/** Wakes the consumer of one queue. The consumer announces that it will park, looks for work once more, and only then parks. */
final class Signal {
    private static final int RUNNING = 0;
    private static final int PARKED = 1;
    /** The consumer is parked, and the {@link Waker} knows that it has work. */
    private static final int DEFERRED = 2;
    /** The consumer has been unparked, and waits for a core. */
    private static final int WOKEN = -1;
    private static final AtomicIntegerFieldUpdater<Signal> STATE = AtomicIntegerFieldUpdater.newUpdater(Signal.class, "state");

    private final Waker waker;
    private volatile int state;
    private Thread consumer;

    Signal(Waker waker) {
        this.waker = waker;
    }

    void willPark() {
        consumer = Thread.currentThread();
        state = PARKED;
    }

    void resumed() {
        if (STATE.getAndSet(this, RUNNING) == WOKEN) {
            waker.woken.decrementAndGet();
        }
    }

    boolean isRunning() {
        return state <= RUNNING;
    }

    /** Wakes the consumer within about a millisecond, whatever the caller does next. */
    void wakeSoon() {
        if (state == PARKED && STATE.compareAndSet(this, PARKED, DEFERRED)) {
            waker.defer(this);
        }
    }

    void wakeNow() {
        for (int seen = state; seen > RUNNING; seen = state) {
            if (STATE.compareAndSet(this, seen, WOKEN)) {
                waker.woken.incrementAndGet();
                LockSupport.unpark(consumer);
                return;
            }
        }
    }

    void wakeIfDeferred() {
        if (state == DEFERRED) {
            wakeNow();
        }
    }
}
