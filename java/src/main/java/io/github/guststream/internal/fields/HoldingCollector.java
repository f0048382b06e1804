// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import io.github.guststream.internal.fast.TreeId;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.apache.storm.task.OutputCollector;
import org.apache.storm.tuple.Tuple;

/** The collector that the bolt gets. It holds the acks of anchored tuples until a commit covers them. Any thread may use it. */
final class HoldingCollector extends OutputCollector {
    private final OutputCollector storm;
    private final Thread executor = Thread.currentThread();
    /** Tuples to ack and {@link Failure}s, in the bolt's order. */
    private List<Object> held = new ArrayList<>();
    private volatile boolean waiting;
    private boolean holding = true;

    private record Failure(Tuple tuple) {}

    HoldingCollector(OutputCollector storm) {
        super(storm);
        this.storm = storm;
    }

    static boolean isAnchored(Tuple tuple) {
        return tuple.getMessageId() instanceof TreeId || !tuple.getMessageId().getAnchorsToIds().isEmpty();
    }

    @Override
    public List<Integer> emit(String stream, Tuple anchor, List<Object> values) {
        return storm.emit(stream, anchor, values); // This spares the list of anchors.
    }

    @Override
    public void ack(Tuple tuple) {
        if (!isAnchored(tuple) || !hold(tuple)) {
            storm.ack(tuple);
        }
    }

    // A failure must not overtake an ack of the same tuple, after which Storm may ignore it.
    @Override
    public void fail(Tuple tuple) {
        if (!waiting || !hold(new Failure(tuple))) {
            storm.fail(tuple);
        }
    }

    private synchronized boolean hold(Object outcome) {
        if (holding && !waiting) {
            waiting = true;
            if (Thread.currentThread() != executor) {
                LockSupport.unpark(executor); // On the fast path, an idle executor does not poll.
            }
        }
        return holding && held.add(outcome);
    }

    boolean isWaiting() {
        return waiting;
    }

    /** Returns how many outcomes are held. A commit that begins afterwards covers them. */
    synchronized int count() {
        return held.size();
    }

    /** Passes on the oldest outcomes. */
    void release(int count) {
        List<Object> covered;
        synchronized (this) {
            covered = held.subList(0, count);
            held = new ArrayList<>(held.subList(count, held.size()));
            waiting = !held.isEmpty();
        }
        for (Object outcome : covered) {
            if (outcome instanceof Failure failure) {
                storm.fail(failure.tuple);
            } else {
                storm.ack((Tuple) outcome);
            }
        }
    }

    /** Passes on everything, now and in future. */
    synchronized void stopHolding() {
        holding = false;
        release(held.size());
    }
}
