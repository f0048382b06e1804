// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class WakerTest {
    @Test
    void anIdleExecutorWakesNoMoreConsumersThanCanRun() {
        Waker waker = new Waker();
        waker.setBatching(true);
        List<Signal> signals = Stream.generate(() -> new Signal(waker)).limit(Runtime.getRuntime().availableProcessors() + 1).toList();
        signals.forEach(Signal::willPark);
        signals.forEach(Signal::wakeSoon);
        waker.fillCores();
        waker.fillCores();
        assertTrue(signals.get(0).isRunning());
        assertFalse(signals.get(signals.size() - 1).isRunning());
        for (Signal signal : signals) {
            assertTrue(signal.isRunning());
            signal.resumed();
            waker.fillCores();
        }
        assertEquals(0, waker.woken.get());
    }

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
