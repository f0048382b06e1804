// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.state;

import io.github.guststream.internal.drain.Drain;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.storm.Config;
import org.apache.storm.generated.Assignment;
import org.apache.storm.spout.CheckpointSpout;
import org.apache.storm.task.TopologyContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has the spouts replay what was lost with the previous worker, where there are no checkpoints that {@link Rejoin} could follow.
 *
 * <p>A spout fails the tuples that are pending at two consecutive ticks. The ticks are far enough apart that most tuples which are merely on
 * their way complete in between. They go on until input arrives, because tuples are lost until the other workers have found this one.
 */
final class EarlyReplay {
    private static final Logger LOG = LoggerFactory.getLogger(EarlyReplay.class);
    private static final long FIRST_PAUSE_MS = 1000;

    private final AtomicBoolean begun = new AtomicBoolean();
    private volatile boolean input;

    /** Starts the work in a thread that ends by itself. Only the first call does. */
    void begin(Map<String, Object> conf, TopologyContext context) {
        if (begun.getAndSet(true) || !Rejoin.isWanted(conf, context)) {
            return;
        }
        Thread thread = new Thread(() -> {
            try {
                run(conf, context);
            } catch (Exception | LinkageError e) {
                LOG.warn("The tuples that were lost with the previous worker wait for their timeout", e);
            }
        }, "gust-early-replay");
        thread.setDaemon(true);
        thread.start();
    }

    void inputArrived() {
        input = true;
    }

    private void run(Map<String, Object> conf, TopologyContext context) throws Exception {
        Assignment assignment = Rejoin.assignmentIfReplacing(conf, context, "fields.opened");
        List<Integer> spouts = Rejoin.javaSpouts(conf, context);
        if (assignment == null || spouts.isEmpty()) {
            return;
        }
        long deadline = System.nanoTime() + KeyValueStateProvider.patience(conf);
        // Stateful bolts hold their acks until the next checkpoint.
        boolean checkpoints = !context.getComponentTasks(CheckpointSpout.CHECKPOINT_COMPONENT_ID).isEmpty();
        long pause = FIRST_PAUSE_MS + (checkpoints && conf.get(Config.TOPOLOGY_STATE_CHECKPOINT_INTERVAL) instanceof Number n ? 2 * n.longValue() : 0);
        try (Ticks ticks = new Ticks(conf, context, assignment)) {
            ticks.send(spouts, 1);
            boolean last = false;
            while (!last && deadline - System.nanoTime() > 0) {
                last = input;
                Thread.sleep(pause);
                if (Drain.hasSwitchedIdle()) {
                    return; // Nothing was lost, and a tick could only fail the tuples that follow the pause.
                }
                ticks.send(spouts, 1);
                pause += pause / 2;
            }
        }
        LOG.info("Spout tasks {} replay what was lost with the previous worker", spouts);
    }
}
