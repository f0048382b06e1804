// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import static org.junit.jupiter.api.Assertions.assertFalse;

import org.junit.jupiter.api.Test;

class WakerTest {
    @Test
    void theTimerWakesAConsumerWhoseProducerNeverReturns() throws InterruptedException {
        Waker waker = new Waker();
        waker.setBatching(true);
        Signal signal = new Signal(waker);
        signal.willPark();
        signal.wakeSoon();
        assertFalse(signal.isRunning());
        Thread timer = new Thread(() -> waker.run(() -> Integer.MAX_VALUE));
        timer.start();
        try {
            Workers.await("the consumer is woken", signal::isRunning);
        } finally {
            timer.interrupt();
            timer.join();
        }
    }
}
