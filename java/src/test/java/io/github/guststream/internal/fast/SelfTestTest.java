// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Set;
import org.apache.storm.task.IOutputCollector;
import org.junit.jupiter.api.Test;

/** The subclasses stand for releases of Storm that have added methods. Every test of a fast worker runs the whole self-test. */
class SelfTestTest {
    /** A queue with a lane for urgent messages, which is off unless {@code kept}. */
    static final class WithLane extends WakingQueue {
        private final boolean kept;

        WithLane(boolean kept) {
            super("test", 64, 0, new Waker());
            this.kept = kept;
        }

        public boolean tryPublishUrgent(Object message) {
            return kept || tryPublishToOverflow(message);
        }
    }

    interface Tracing extends IOutputCollector {
        default void emitTraced() {}
    }

    @Test
    void aLaneThatTheExecutorWouldNotReadIsFound() {
        assertDoesNotThrow(() -> SelfTest.checkQueue(new WithLane(false)));
        String why = assertThrows(IllegalStateException.class, () -> SelfTest.checkQueue(new WithLane(true))).getMessage();
        assertTrue(why.contains("tryPublishUrgent"), why);
    }

    @Test
    void aControlTupleOfStorm3PassesAFullQueue() {
        WakingQueue queue = new WakingQueue("test", 64, 0, new Waker());
        for (int i = 0; i < 64; i++) {
            assertTrue(queue.tryPublish("data"));
        }
        assertTrue(queue.tryPublishControl("tick"));
        assertEquals(65, queue.size());
    }

    @Test
    void anUnknownWayToEmitIsFound() {
        String why = assertThrows(IllegalStateException.class, () -> SelfTest.requireOverrides(BoltCollector.class, Tracing.class, Set.of("reportError")))
                .getMessage();
        assertTrue(why.contains("emitTraced"), why);
    }
}
