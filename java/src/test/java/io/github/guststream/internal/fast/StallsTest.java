// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class StallsTest {
    private final Waker waker = new Waker();
    private final List<WakingQueue> queues = Stream.generate(() -> new WakingQueue("queue", 16, 0, waker)).limit(3).toList();
    private final List<Stalls.Member> members = queues.stream().map(Stalls.Member::new).toList();
    private final Stalls stalls = new Stalls(members);

    private List<Boolean> park(int executor) {
        queues.get(executor).signal.willPark();
        stalls.check();
        return members.stream().map(Stalls.Member::take).toList();
    }

    @Test
    void theLastExecutorToParkWakesAllThatHoldAcks() {
        stalls.listen(members.get(0), false);
        stalls.listen(members.get(1), false);
        park(0);
        assertEquals(List.of(false, false, false), park(1));
        assertEquals(List.of(true, true, false), park(2));
        assertTrue(queues.get(0).signal.isRunning() && queues.get(1).signal.isRunning());
    }

    @Test
    void nobodyIsWokenWhileACommitIsInFlight() {
        stalls.listen(members.get(0), false);
        stalls.listen(members.get(1), true);
        park(0);
        park(1);
        assertEquals(List.of(false, false, false), park(2));
        assertFalse(queues.get(0).signal.isRunning());
    }
}
