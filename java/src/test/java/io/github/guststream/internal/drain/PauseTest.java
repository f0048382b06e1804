// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.drain;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.storm.generated.KillOptions;
import org.apache.storm.generated.StormBase;
import org.apache.storm.generated.TopologyActionOptions;
import org.apache.storm.generated.TopologyStatus;
import org.junit.jupiter.api.Test;

/** Tests when the spouts pause, and how often checkpoints are taken meanwhile. */
class PauseTest {
    private static StormBase killed(int waitSecs) {
        KillOptions options = new KillOptions();
        options.set_wait_secs(waitSecs);
        StormBase base = new StormBase("t", TopologyStatus.KILLED, 1);
        base.set_topology_action_options(TopologyActionOptions.kill_options(options));
        return base;
    }

    @Test
    void onlyARunningWorkerPausesForAWait() {
        assertNull(Pause.of(killed(0), null, true, 0, 0));
        assertNull(Pause.of(killed(25), null, false, 0, 0));
        Pause pause = Pause.of(killed(25), null, true, 0, 0);
        assertSame(pause, Pause.of(killed(25), pause, true, 0, 1));
        StormBase active = killed(25);
        active.set_status(TopologyStatus.ACTIVE);
        assertNull(Pause.of(active, pause, true, 0, 2));
    }

    @Test
    void thePauseOfAnUpdateOutlastsAKillWithoutAWait() {
        StormBase draining = new StormBase("t", TopologyStatus.INACTIVE, 1);
        draining.set_prev_status(TopologyStatus.ACTIVE);
        Pause pause = Pause.of(draining, null, true, 0, 0);
        assertSame(pause, Pause.of(killed(0), pause, true, 0, 1));
    }

    @Test
    void aDeactivationDrainsForItsWait() {
        StormBase inactive = new StormBase("t", TopologyStatus.INACTIVE, 1);
        assertNull(Pause.of(inactive, null, false, 30_000, 0));
        assertNull(Pause.of(inactive, null, true, 0, 0));
        Pause pause = Pause.of(inactive, null, true, 30_000, 0);
        assertEquals(10, pause.checkpointInterval(2000, 0));
        assertTrue(pause.hidesStatus(TimeUnit.SECONDS.toNanos(29)));
        assertFalse(pause.hidesStatus(TimeUnit.SECONDS.toNanos(30)));
    }

    @Test
    void onlyAnActivationLetsDeactivatedSpoutsEmit() {
        StormBase inactive = new StormBase("t", TopologyStatus.INACTIVE, 1);
        Pause pause = Pause.of(inactive, null, true, 30_000, 0);
        assertSame(pause, Pause.of(inactive, pause, false, 30_000, 1));
        assertSame(pause, Pause.of(killed(0), pause, true, 30_000, 1));
        assertNull(Pause.of(new StormBase("t", TopologyStatus.ACTIVE, 1), pause, true, 30_000, 1));
    }

    @Test
    void checkpointsEndBeforeTheWaitDoes() {
        Pause pause = Pause.of(killed(25), null, true, 0, 0);
        List<Integer> intervals = Stream.of(0, 1000, 12_000, 23_600, 24_000, 60_000)
                .map(millis -> pause.checkpointInterval(2000, TimeUnit.MILLISECONDS.toNanos(millis))).toList();
        assertEquals(List.of(10, 250, 2000, 100, Pause.NEVER, Pause.NEVER), intervals);
    }
}
