// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.drain;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;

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
        assertNull(Pause.of(killed(0), null, true, 0));
        assertNull(Pause.of(killed(25), null, false, 0));
        Pause pause = Pause.of(killed(25), null, true, 0);
        assertSame(pause, Pause.of(killed(25), pause, true, 1));
        StormBase active = killed(25);
        active.set_status(TopologyStatus.ACTIVE);
        assertNull(Pause.of(active, pause, true, 2));
    }

    @Test
    void checkpointsEndBeforeTheWaitDoes() {
        Pause pause = Pause.of(killed(25), null, true, 0);
        List<Integer> intervals = Stream.of(0, 1000, 12_000, 23_600, 24_000, 60_000)
                .map(millis -> pause.checkpointInterval(2000, TimeUnit.MILLISECONDS.toNanos(millis))).toList();
        assertEquals(List.of(10, 250, 2000, 100, Pause.NEVER, Pause.NEVER), intervals);
    }
}
