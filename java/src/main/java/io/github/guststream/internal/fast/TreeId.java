// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import java.io.IOException;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import java.util.function.Consumer;
import org.apache.storm.tuple.MessageId;

/**
 * The id of a tuple that is counted in this worker's trees. The tracking is here because Storm copies and stores tuples as plain {@link TupleImpl}s.
 *
 * <p>To users it looks like Storm's id: it has the real roots, and edges that no other tuple has.
 */
public final class TreeId extends MessageId {
    private static final int OPEN = 0;
    private static final int ACKED = 1;
    /** The tuple was serialized while it was open. Any of its copies may be acked, so the ackers track it. */
    private static final int DETACHED = 2;
    private static final AtomicIntegerFieldUpdater<TreeId> STATE = AtomicIntegerFieldUpdater.newUpdater(TreeId.class, "state");

    /** A tuple holds a count of each {@code counted} tree. It descends from the {@code others} through acked anchors, and can only fail them. */
    record Trees(List<Tree> counted, List<Tree> others) {}

    /** The usual tuple is counted in one tree, and then {@code trees} is null. */
    private final Tree only;
    private final Trees trees;
    private volatile int state;
    private Map<Long, Long> shown;

    /** Takes over a count of the tree. */
    TreeId(Tree only) {
        super(null);
        this.only = only;
        trees = null;
    }

    TreeId(Trees trees) {
        super(null);
        this.trees = trees;
        only = null;
    }

    Trees trees() {
        return only == null ? trees : new Trees(List.of(only), List.of());
    }

    /** Records that a task keeps the tuple, if it has not acked it. */
    void noteHolder(int task) {
        if (isOpen() && only != null) {
            only.holder = task;
        } else if (isOpen()) {
            trees.counted.forEach(tree -> tree.holder = task);
        }
    }

    int prefetch() {
        return only == null ? 0 : (int) only.root;
    }

    /** Returns how many of the trees that count the tuple did not have a mark yet. */
    int mark(long mark) {
        if (only != null) {
            return only.mark(mark) ? 1 : 0;
        }
        int marked = 0;
        for (Tree tree : trees.counted) {
            marked += tree.mark(mark) ? 1 : 0;
        }
        return marked;
    }

    /** Reports whether the tuple still holds the counts of its trees. */
    public boolean isOpen() {
        return state == OPEN;
    }

    boolean isDetached() {
        return state == DETACHED;
    }

    /** Returns the id of a child in the usual case, and null if it takes {@link Anchors}. */
    TreeId child() {
        return only != null && isOpen() && only.retain() ? new TreeId(only) : null;
    }

    /** Counts only the first ack. It returns false if the ackers track the tuple. */
    boolean ack(Ackers ackers) {
        if (!STATE.compareAndSet(this, OPEN, ACKED)) {
            return !isDetached();
        }
        if (only != null) {
            only.release(ackers);
        } else {
            trees.counted.forEach(tree -> tree.release(ackers));
        }
        return true;
    }

    void forEachTree(Consumer<Tree> action) {
        Trees all = trees();
        all.counted.forEach(action);
        all.others.forEach(action);
    }

    /** Gives up this id, which nobody else has seen, and returns the one under which its tuple goes to another worker. */
    MessageId leave(Ackers ackers) {
        if (only == null) {
            return makeId(detach(ackers));
        }
        long edge = Tree.randomId();
        only.addEdge(edge, ackers);
        only.release(ackers);
        return makeId(Collections.singletonMap(only.root, edge));
    }

    @Override
    public void serialize(com.esotericsoftware.kryo.io.Output out) throws IOException {
        Trees all = trees();
        if (isOpen()) {
            all.counted.forEach(tree -> tree.origin.held().holdUntilTimeout(tree.root));
        }
        makeId(detach((all.counted.isEmpty() ? all.others : all.counted).get(0).origin.ackers())).serialize(out);
    }

    /** Exchanges the tuple's counts for edges, and returns its {@link #edges}. */
    private Map<Long, Long> detach(Ackers ackers) {
        // The ackers must know even the trees that the tuple can only fail.
        forEachTree(tree -> {
            if (tree.retain()) {
                tree.addEdge(0, ackers);
                tree.release(ackers);
            }
        });
        if (STATE.compareAndSet(this, OPEN, DETACHED)) {
            Map<Long, Long> unrecorded = edges();
            for (Tree tree : trees().counted) {
                tree.addEdge(unrecorded.put(tree.root, 0L), ackers); // In two trees of one root, an edge would cancel itself.
                tree.release(ackers);
            }
        }
        return edges();
    }

    /** Returns what an ack of the tuple owes the ackers for each root. */
    Map<Long, Long> edges() {
        Map<Long, Long> edges = new HashMap<>();
        forEachTree(tree -> edges.put(tree.root, 0L));
        if (isDetached()) {
            trees().counted.forEach(tree -> edges.put(tree.root, getAnchorsToIds().get(tree.root)));
        }
        return edges;
    }

    @Override
    public synchronized Map<Long, Long> getAnchorsToIds() {
        if (shown == null) {
            shown = new HashMap<>();
            forEachTree(tree -> shown.put(tree.root, Tree.randomId()));
        }
        return shown;
    }

    @Override
    public Set<Long> getAnchors() {
        return getAnchorsToIds().keySet();
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof MessageId id && getAnchorsToIds().equals(id.getAnchorsToIds());
    }

    @Override
    public int hashCode() {
        return getAnchorsToIds().hashCode();
    }

    @Override
    public String toString() {
        return getAnchorsToIds().toString();
    }
}
