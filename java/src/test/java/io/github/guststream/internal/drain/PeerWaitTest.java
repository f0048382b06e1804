// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.drain;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests for how long a Kafka spout waits for an unreachable worker. */
class PeerWaitTest {
    private boolean connected;
    private final PeerWait peers = new PeerWait(() -> connected, TimeUnit.SECONDS.toNanos(30), 0);

    private boolean holdsAt(int second, boolean reachable) {
        connected = reachable;
        return peers.holds(TimeUnit.SECONDS.toNanos(second));
    }

    @Test
    void theWaitEndsSoonAfterTheWorkerIsBack() {
        assertFalse(holdsAt(1, true));
        assertTrue(holdsAt(2, false));
        assertTrue(holdsAt(3, true));
        assertFalse(holdsAt(4, true));
    }

    @Test
    void eachOutageIsAwaitedForOneTimeout() {
        assertTrue(holdsAt(1, false));
        assertTrue(holdsAt(30, false));
        assertFalse(holdsAt(31, false));
        assertFalse(holdsAt(40, true));
        assertTrue(holdsAt(41, false));
    }
}
