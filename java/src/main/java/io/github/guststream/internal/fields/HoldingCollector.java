// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import io.github.guststream.internal.fast.Commits;
import io.github.guststream.internal.fast.TreeId;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.apache.storm.task.OutputCollector;
import org.apache.storm.tuple.Tuple;

/**
 * The collector that the bolt gets. No ack of an anchored tuple reaches its spout before a commit covers it. Any thread may use it.
 *
 * <p>On the fast path, the worker's {@link Commits} hold the tuple's tree, and the ack passes at once. This class holds the acks of all other
 * tuples, including those that have left their trees because they were serialized.
 */
final class HoldingCollector extends OutputCollector {
    private final OutputCollector storm;
    private final Thread executor = Thread.currentThread();
    /** It is null without the fast path. */
    private final Commits.Task tickets;
    /** Tuples to ack and {@link Failure}s, in the bolt's order. */
    private List<Object> held = new ArrayList<>();
    private volatile boolean waiting;
    private volatile boolean holding = true;
    /** These count since the last {@link #seal}. They only pace the commits, so a lost update by another thread does no harm. */
    private int acks;
    private int trees;

    private record Failure(Tuple tuple) {}

    HoldingCollector(OutputCollector storm, Commits worker) {
        super(storm);
        this.storm = storm;
        tickets = worker == null ? null : worker.join(this::wakeExecutor);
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
        boolean passes = !holding || !isAnchored(tuple) || holdTrees(tuple);
        if (passes || !hold(tuple)) {
            storm.ack(tuple);
        }
    }

    /** If the tuple is still open after its trees are marked, whoever finishes them sees the marks. */
    private boolean holdTrees(Tuple tuple) {
        acks++;
        if (tickets == null || !(tuple.getMessageId() instanceof TreeId id)) {
            trees++;
            return false;
        }
        trees += tickets.hold(id);
        if (!holding) {
            releaseAllTrees(); // Holding has ended meanwhile, so no commit will follow.
        }
        return id.isOpen();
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
            wakeExecutor();
        }
        return holding && held.add(outcome);
    }

    /** On the fast path, an idle executor does not poll. */
    private void wakeExecutor() {
        if (Thread.currentThread() != executor) {
            LockSupport.unpark(executor);
        }
    }

    boolean isWaiting() {
        boolean treesWait = tickets != null && tickets.isWaiting();
        return waiting || treesWait;
    }

    int acks() {
        return acks;
    }

    int trees() {
        return trees;
    }

    /** Must precede the encoding of a commit, which then covers all earlier acks. It returns how many outcomes are held here. */
    synchronized int seal() {
        acks = 0;
        trees = 0;
        if (tickets != null) {
            tickets.seal();
        }
        return held.size();
    }

    /** Lets the spouts go on for some further trees, which will queue up while a commit is encoded. */
    void expectBacklog(int backlog) {
        if (tickets != null) {
            tickets.expectBacklog(backlog);
        }
    }

    /** Lets go of the trees that the commit after the last {@link #seal} covers. It does not wait for the executor, which may be in a long call. */
    void releaseTrees() {
        if (tickets != null) {
            tickets.durable();
        }
    }

    private void releaseAllTrees() {
        seal();
        releaseTrees();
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
        releaseAllTrees();
        release(held.size());
    }
}
