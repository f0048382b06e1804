// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import io.github.guststream.internal.inquiry.Asker;
import io.github.guststream.internal.inquiry.Eligibility;
import io.github.guststream.internal.inquiry.Note;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.apache.storm.Config;
import org.apache.storm.spout.CheckpointSpout;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fails the trees of a spout's executor that were lost with another worker, without waiting for their timeout. Its {@link Asker} decides which.
 * Other threads than the executor's may only call {@link #inform}, {@link #workerLost} and {@link #tick}, and read its figures.
 *
 * <p>Trident's coordinator and the checkpoint spout are coordinators: their bolts ack a part of a batch or a checkpoint, and keep its effect in
 * memory. Such a tree could complete on a new worker that has seen only the rest of it. The loss of a worker therefore dooms all their pending
 * trees, and they begin no new one until the next round has completed.
 */
final class EarlyFailure implements Asker.Spout {
    private static final Logger LOG = LoggerFactory.getLogger(EarlyFailure.class);
    private static final String TRIDENT_COORDINATOR = "$mastercoord-";

    private final SpoutReceiver receiver;
    private final FastWorker worker;
    private final Member member;
    private final Asker asker;
    private final boolean isCoordinator;
    private final Eligibility eligibility;
    /** When the asker must be called again. */
    private volatile long due = Asker.NEVER;
    /** A coordinator waits for a round, and has done so since {@code waitingSince}. */
    private boolean waits;
    private long waitingSince;
    /** The latest loss is one whose trees may fail early. */
    private boolean mayFail;
    private int failed;
    /** The reports to Nimbus read these three fields. */
    private volatile boolean isDelaying;
    private volatile int held;
    private volatile long lostAt;

    EarlyFailure(SpoutReceiver receiver) {
        this.receiver = receiver;
        worker = receiver.queue.worker;
        member = worker.member;
        String component = receiver.executor.getComponentId();
        isCoordinator = component.startsWith(TRIDENT_COORDINATOR) || CheckpointSpout.CHECKPOINT_COMPONENT_ID.equals(component);
        Map<String, Object> conf = receiver.executor.getTopoConf();
        eligibility = new Eligibility(isOn(conf, Config.TOPOLOGY_ENABLE_MESSAGE_TIMEOUTS), isOn(conf, "gust.state.replay.early"),
                isOn(conf, "gust.rebalance.replay.early"), isCoordinator);
        // A coordinator has no retries to use up, and the whole topology waits for it.
        asker = new Asker(member, this, receiver.queue.firstTask, isCoordinator ? 0 : worker.timeout, Tree::randomId);
    }

    private static boolean isOn(Map<String, Object> conf, String key) {
        return !Boolean.FALSE.equals(conf.get(key));
    }

    private void post(Runnable action) {
        receiver.queue.entries.add(action);
        receiver.queue.signal.wakeNow();
    }

    void inform(Note note) {
        if (note.kind() != Note.Kind.REPORT) {
            Operations.Kind operation = worker.operations.recent(System.nanoTime());
            post(() -> takeLoss(note.kind() == Note.Kind.JOINED, operation));
        } else if (note.asker() == receiver.queue.firstTask) {
            post(() -> asker.report(note));
        }
    }

    void workerLost() {
        if (isCoordinator) {
            post(this::doom);
        }
    }

    void tick(long now) {
        if (now >= due) {
            due = Asker.NEVER;
            post(this::advance);
        }
    }

    private void takeLoss(boolean isNewWorker, Operations.Kind operation) {
        if (isCoordinator && isNewWorker && !member.needsFallback()) {
            doom();
        }
        mayFail = eligibility.mayFail(operation == Operations.Kind.REBALANCE);
        if (mayFail || isCoordinator) {
            lostAt = System.nanoTime();
            asker.suspect(lostAt, operation != Operations.Kind.NONE);
            advance();
        }
    }

    boolean isDelaying() {
        return isDelaying;
    }

    /** Returns how many trees from before the last loss a bolt still holds. */
    int held() {
        return held;
    }

    long secondsSinceLoss() {
        return TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - lostAt);
    }

    private void doom() {
        receiver.pending.all().forEach(tuple -> tuple.doomed = true);
        waits = true;
        waitingSince = System.nanoTime();
    }

    /** Reports whether the spout must not begin a tree. It does not wait longer than the links do. */
    boolean holdsBack() {
        if (waits) {
            waits = !member.needsFallback() && System.nanoTime() - waitingSince < Outage.PATIENCE;
        }
        return waits;
    }

    /** Takes an acker's answer for a tree that is not pending. */
    void answer(long root) {
        if (asker.answer(root, System.nanoTime())) {
            advance();
        }
    }

    private void advance() {
        long now = System.nanoTime();
        due = asker.advance(now);
        held = asker.held();
        if (asker.isDelaying(now) && !isDelaying) {
            LOG.info("A worker has crashed again, so the lost tuples of {} fail later and in small groups", receiver.executor.getComponentId());
        }
        isDelaying = asker.isDelaying(now);
        if (failed > 0 && !isDelaying) {
            LOG.info("{} tuples of {} were lost with another worker, and have failed before their timeout", failed, receiver.executor.getComponentId());
            failed = 0;
        }
    }

    /** The parts of the trees that are in this worker are listed only now, which spares all trees that are never suspected. */
    @Override
    public Collection<Long> pending() {
        if (!mayFail) {
            return List.of();
        }
        List<SpoutTuple> all = receiver.pending.all();
        worker.held.addAll(all.stream().map(tuple -> tuple.tree).filter(Objects::nonNull).filter(Tree::isHeld).toList());
        return all.stream().map(SpoutTuple::getRootId).toList();
    }

    @Override
    public boolean isPending(long root) {
        return receiver.pending.find(root) != null;
    }

    @Override
    public Collection<Long> probe() {
        AckerMessages ackers = worker.directAckers;
        Map<Integer, Long> roots = new HashMap<>();
        while (roots.size() < ackers.count()) {
            long root = Tree.randomId();
            roots.putIfAbsent(ackers.ackerOf(root), root);
        }
        roots.values().forEach(root -> ackers.init(receiver.queue.firstTask, root, 0));
        worker.waker.wakeAll();
        return roots.values();
    }

    @Override
    public void fail(long root) {
        failed++;
        member.failedEarly.add();
        receiver.fail(receiver.pending.take(root), "LOST");
    }

    @Override
    public boolean isDoomed(long root) {
        return receiver.pending.find(root).doomed;
    }

    @Override
    public boolean awaitsRound() {
        return waits;
    }

    @Override
    public void resume() {
        waits = false;
    }
}
