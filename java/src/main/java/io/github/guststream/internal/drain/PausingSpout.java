// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.drain;

import io.github.guststream.internal.worker.ForwardingSpout;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.storm.Config;
import org.apache.storm.spout.CheckpointSpout;
import org.apache.storm.spout.ISpout;
import org.apache.storm.spout.SpoutOutputCollector;
import org.apache.storm.task.TopologyContext;

/**
 * Deactivates a user's spout during a drain, and counts its pending tuples. For a migration it only withholds {@code nextTuple}, because some
 * subclasses of the Kafka spout take a deactivation for a shutdown. It does the same during a {@link PeerWait}.
 */
final class PausingSpout extends ForwardingSpout {
    /** A multi-site topology has this spout, whose tasks run in the gateways. */
    private static final String BORDER = "$border";
    /** How long a pause waits for a broker that does not take the last position. */
    private static final long STORE_PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Drain drain;
    /** The pending tuples are the sum of the two. The executor's own thread, which does nearly all the counting, needs no atomic operation. */
    private final AtomicLong ofOthers = new AtomicLong();
    private final AtomicLong own = new AtomicLong();
    /** It is null unless gust stores the spout's position. */
    private final StoresPosition position;
    private Thread executor;
    private PeerWait peers;
    private boolean paused;
    /** Storm itself has deactivated the spout, and so does not call {@code nextTuple}. */
    private boolean inactive;
    /** The pause has no tuple pending any more, since {@code finishedAt}. */
    private volatile boolean finished;
    private long finishedAt;
    private volatile boolean pausesForMigrations;
    private volatile boolean done;
    private volatile boolean unstored;

    PausingSpout(ISpout spout, Drain drain) {
        super(spout);
        this.drain = drain;
        position = spout instanceof StoresPosition stores ? stores : null;
    }

    static boolean applies(String component) {
        return !CheckpointSpout.CHECKPOINT_COMPONENT_ID.equals(component) && !BORDER.equals(component);
    }

    /** Reports whether the spout is paused, and has had the result of each of its tuples. */
    boolean isDone() {
        return done;
    }

    /** Reports, during a pause, whether the spout has no tuple pending but has not stored its position. It may be blocked in a call to the brokers. */
    boolean isUnstored() {
        boolean blocked = position != null && !finished && pending() == 0;
        return unstored || blocked;
    }

    boolean pausesForMigrations() {
        return pausesForMigrations;
    }

    long pending() {
        return Math.max(own.getOpaque() + ofOthers.get(), 0);
    }

    @Override
    public void open(Map<String, Object> conf, TopologyContext context, SpoutOutputCollector collector) {
        executor = Thread.currentThread();
        spout.open(conf, context, new SpoutOutputCollector(collector) {
            @Override
            public List<Integer> emit(String stream, List<Object> values, Object messageId) {
                count(messageId, 1); // Without ackers, the ack comes within the call.
                try {
                    return collector.emit(stream, values, messageId);
                } catch (RuntimeException e) {
                    count(messageId, -1);
                    throw e;
                }
            }

            @Override
            public void emitDirect(int task, String stream, List<Object> values, Object messageId) {
                count(messageId, 1);
                try {
                    collector.emitDirect(task, stream, values, messageId);
                } catch (RuntimeException e) {
                    count(messageId, -1);
                    throw e;
                }
            }
        });
        pausesForMigrations = position != null && position.pausesForMigrations();
        long timeoutSeconds = conf.get(Config.TOPOLOGY_MESSAGE_TIMEOUT_SECS) instanceof Number seconds ? seconds.longValue() : 0;
        peers = new PeerWait(drain::reachesPeers, TimeUnit.SECONDS.toNanos(timeoutSeconds), System.nanoTime());
        drain.spouts.add(this);
    }

    private void count(Object messageId, int change) {
        if (messageId == null) {
            return;
        }
        if (Thread.currentThread() == executor) {
            own.setOpaque(own.getPlain() + change);
        } else {
            ofOthers.addAndGet(change);
        }
    }

    @Override
    public void nextTuple() {
        if (drain.draining) {
            pause();
            finish();
            return;
        }
        if (paused) {
            activate();
        }
        if (pausesForMigrations && drain.migrating) {
            finish();
            return;
        }
        resume();
        if (pausesForMigrations && peers.holds(System.nanoTime())) {
            position.commitIfDue();
            return;
        }
        spout.nextTuple();
    }

    /** Takes one step towards the end of a pause, which is the commit that follows the last result. */
    private void finish() {
        if (pending() > 0) {
            resume();
            if (position != null) {
                position.commitIfDue();
            }
            return;
        }
        if (!finished) {
            finished = true;
            finishedAt = System.nanoTime();
        }
        unstored = position != null && !position.storePosition();
        done = !unstored || System.nanoTime() - finishedAt > STORE_PATIENCE_NANOS;
    }

    private void resume() {
        if (finished) {
            finished = false;
            done = false;
            unstored = false;
        }
    }

    @Override
    public void activate() {
        paused = false;
        inactive = false;
        resume();
        spout.activate();
    }

    @Override
    public void deactivate() {
        pause();
        inactive = true;
        storeIfLast();
    }

    /** An inactive spout gets no further call after its last result, so it must wait for the commit. No ack is left that this could delay. */
    private void storeIfLast() {
        if (inactive && position != null && pending() == 0) {
            position.awaitPosition();
        }
    }

    private void pause() {
        if (!paused) {
            paused = true;
            spout.deactivate();
        }
    }

    @Override
    public void ack(Object messageId) {
        spout.ack(messageId);
        count(messageId, -1);
        storeIfLast();
    }

    @Override
    public void fail(Object messageId) {
        spout.fail(messageId);
        count(messageId, -1);
        storeIfLast();
    }
}
