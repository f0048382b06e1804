// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import java.util.concurrent.atomic.AtomicLongFieldUpdater;
import java.util.function.Consumer;

/**
 * The part of a tuple tree that is in this worker. It counts its open tuples, and whoever makes it holds the first count.
 *
 * <p>A spout's tree that never leaves the worker reports to the spout. Any other sends its acker one ack, which is the XOR of the edges that
 * entered and left. Besides its tuples, only its spout and the bounded {@link OpenTrees} refer to a tree.
 */
final class Tree implements Held {
    /** The count of a tree whose result is queued for its spout or its acker. */
    private static final int REPORTED = -1;
    private static final AtomicIntegerFieldUpdater<Tree> OPEN = AtomicIntegerFieldUpdater.newUpdater(Tree.class, "open");
    private static final AtomicLongFieldUpdater<Tree> MARK = AtomicLongFieldUpdater.newUpdater(Tree.class, "mark");

    /**
     * Where trees begin. {@code spout} takes their {@link Result}s, and is null for trees that arrive from elsewhere. {@code ackers} serves callers
     * that have no collector.
     */
    record Origin(int task, Consumer<Result> spout, Ackers ackers, Commits commits, OpenTrees held) {}

    enum Event { ACK, FAIL, RESET_TIMEOUT }

    /** An ack must wait until its mark is durable. */
    record Result(long root, Event event, long mark) {}

    final long root;
    final Origin origin;
    /** The last task that has returned from execute without acking a tuple of this tree, or 0. Only reports read it, without a lock. */
    int holder;
    private volatile int open;
    /** The {@link Commits} that it waits for. A task sets it before its tuple gives up its count. */
    private volatile long mark;
    private volatile boolean failed;
    // These two change under the tree's lock while a count is held, so whoever releases the last count sees them.
    private boolean knownToAcker;
    private long edges;

    Tree(Origin origin, long root, long enteringEdge) {
        this.origin = origin;
        this.root = root;
        edges = enteringEdge;
        knownToAcker = origin.spout == null;
        OPEN.lazySet(this, 1);
    }

    static long randomId() {
        return KeyStream.next();
    }

    /** Takes a count, unless the tree is finished. If it were opened again, its second ack would cancel its first. */
    boolean retain() {
        for (int count = open; count > 0; count = open) {
            if (OPEN.compareAndSet(this, count, count + 1)) {
                return true;
            }
        }
        return false;
    }

    void release(Ackers ackers) {
        if (OPEN.decrementAndGet(this) == 0 && !failed) {
            if (!knownToAcker) {
                origin.spout.accept(new Result(root, Event.ACK, mark));
                OPEN.lazySet(this, REPORTED);
            } else if (mark == 0) {
                report(ackers);
            } else {
                origin.commits.ack(this, mark, ackers);
            }
        }
    }

    /** Sends the ack of a finished tree. */
    void report(Ackers ackers) {
        ackers.ack(root, edges);
        OPEN.lazySet(this, REPORTED);
    }

    @Override
    public long root() {
        return root;
    }

    /** A tree that has failed may fail early too, because Storm's spout would not wait for its other tuples. */
    @Override
    public boolean isHeld() {
        return open != REPORTED && !failed;
    }

    /** Makes the tree wait for a further mark, and reports whether it did not already. */
    boolean mark(long more) {
        while (true) {
            long before = mark;
            long after = Commits.combine(before, more);
            if (after == before) {
                return false;
            } else if (MARK.compareAndSet(this, before, after)) {
                return true;
            }
        }
    }

    /** Records an edge that enters or leaves, for a caller that holds a count. The first announces a spout's tree, with an edge for the local part. */
    void addEdge(long edge, Ackers ackers) {
        long localPart;
        synchronized (this) {
            edges ^= edge;
            if (knownToAcker) {
                return;
            }
            knownToAcker = true;
            localPart = randomId();
            edges ^= localPart;
        }
        if (origin.spout instanceof SampledTuple sampled) {
            sampled.announce();
        }
        ackers.init(origin.task, root, localPart);
    }

    void fail(Ackers ackers) {
        if (failed) {
            return;
        }
        failed = true;
        if (origin.spout == null) {
            ackers.fail(root);
        } else {
            origin.spout.accept(new Result(root, Event.FAIL, 0));
        }
    }

    void resetTimeout(Ackers ackers) {
        if (origin.spout != null) {
            origin.spout.accept(new Result(root, Event.RESET_TIMEOUT, 0));
        }
        if (isKnownToAcker()) {
            ackers.resetTimeout(root);
        }
    }

    private synchronized boolean isKnownToAcker() {
        return knownToAcker;
    }
}
