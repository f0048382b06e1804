// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.drain;

import io.github.guststream.internal.worker.ForwardingSpout;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.storm.spout.CheckpointSpout;
import org.apache.storm.spout.ISpout;
import org.apache.storm.spout.SpoutOutputCollector;
import org.apache.storm.task.TopologyContext;

/** Deactivates a user's spout during a drain, and counts its pending tuples. */
final class PausingSpout extends ForwardingSpout {
    /** A multi-site topology has this spout, whose tasks run in the gateways. */
    private static final String BORDER = "$border";

    private final Drain drain;
    /** The pending tuples are the sum of the two. The executor's own thread, which does nearly all the counting, needs no atomic operation. */
    private final AtomicLong ofOthers = new AtomicLong();
    private long own;
    private Thread executor;
    private boolean paused;
    private volatile boolean done;

    PausingSpout(ISpout spout, Drain drain) {
        super(spout);
        this.drain = drain;
    }

    static boolean applies(String component) {
        return !CheckpointSpout.CHECKPOINT_COMPONENT_ID.equals(component) && !BORDER.equals(component);
    }

    /** Reports whether the spout is paused, and has had the result of each of its tuples. */
    boolean isDone() {
        return done;
    }

    @Override
    public void open(Map<String, Object> conf, TopologyContext context, SpoutOutputCollector collector) {
        executor = Thread.currentThread();
        drain.spouts.add(this);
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
    }

    private void count(Object messageId, int change) {
        if (messageId == null) {
            return;
        }
        if (Thread.currentThread() == executor) {
            own += change;
        } else {
            ofOthers.addAndGet(change);
        }
    }

    @Override
    public void nextTuple() {
        if (drain.draining) {
            deactivate();
            done = own + ofOthers.get() <= 0;
            return;
        }
        if (paused) {
            activate();
        }
        spout.nextTuple();
    }

    @Override
    public void activate() {
        paused = false;
        done = false;
        spout.activate();
    }

    @Override
    public void deactivate() {
        if (!paused) {
            paused = true;
            spout.deactivate();
        }
    }

    @Override
    public void ack(Object messageId) {
        spout.ack(messageId);
        count(messageId, -1);
    }

    @Override
    public void fail(Object messageId) {
        spout.fail(messageId);
        count(messageId, -1);
    }
}
