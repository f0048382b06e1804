// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.apache.storm.Config;
import org.apache.storm.executor.Executor;
import org.apache.storm.executor.ExecutorTransfer;
import org.apache.storm.messaging.TaskMessage;
import org.apache.storm.tuple.AddressedTuple;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.tuple.TupleImpl;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends an executor's tuples, from any thread. What does not fit goes to Storm's {@code pendingEmits}, and so does all that follows it. Storm
 * then stops the executor's input, and offers those tuples again through {@link #tryTransfer}.
 *
 * <p>A tuple for a worker that is away goes to that worker's {@link Link}, where its bytes are counted. The executor then pauses behind a
 * marker in {@code pendingEmits}, which holds up no other tuple. An emit blocks only if the worker keeps all that it may; see {@link Pressure}.
 */
final class Outbox extends ExecutorTransfer {
    private static final Logger LOG = LoggerFactory.getLogger(ExecutorTransfer.class);

    /** So many tuples in a row may pass the back-pressure of a task on the executor's own cycle. Tuples that multiply then stop it, as on Storm. */
    private static final int MAX_FORCED = 1 << 16;
    private static final long WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /** A tuple for another worker or for an acker that had to wait. No local tree counts it, so it holds its trees by itself. */
    private static final class Postponed extends TupleImpl {
        /** A tuple for another worker is serialized already, because its emitter may reuse the values. It is null for a local acker. */
        private final TaskMessage message;
        private final boolean isForAcker;
        private final List<Held.Message> holds;

        Postponed(Tuple tuple, TaskMessage message, boolean isForAcker, OpenTrees held) {
            super(tuple);
            this.message = message;
            this.isForAcker = isForAcker;
            holds = isForAcker ? List.of(held.hold(tuple.getLong(0))) : tuple.getMessageId().getAnchors().stream().map(held::hold).toList();
        }
    }

    private final FastWorker worker;
    private final ExecutorQueue ownQueue;
    private final Signal ownSignal;
    private final Queue<AddressedTuple> pending;
    /** Counts the tuples among {@code pending}, which are all entries but the marker. */
    private final AtomicInteger postponed = new AtomicInteger();
    private final AddressedTuple marker = new AddressedTuple(0, null);
    /** The marker is among {@code pending}, because of a tuple for the task {@code pausedFor}. */
    private final AtomicBoolean isPaused = new AtomicBoolean();
    private volatile int pausedFor;
    /** The tasks of the executor's cycle, or null. */
    private final int[] ownCycle;
    private final boolean hasCycles;
    /** Counts, by task of that cycle, the tuples that have passed its back-pressure since it last had room. */
    private final Map<Integer, Integer> forced = new ConcurrentHashMap<>();
    /** Counts the messages for ackers among {@code pending}. */
    private final AtomicInteger pendingForAckers = new AtomicInteger();
    private final Thread thread = Thread.currentThread();
    private final boolean debug;
    private final boolean alwaysSerialize;

    /** The executor's own thread calls this. */
    Outbox(Executor executor, ExecutorQueue queue) {
        super(executor.getWorkerData(), executor.getTopoConf());
        worker = queue.worker;
        ownQueue = queue;
        ownSignal = queue.signal;
        ownCycle = worker.cycleOf(queue.firstTask);
        hasCycles = worker.hasCycles();
        pending = executor.getPendingEmits();
        debug = executor.getIsDebug();
        alwaysSerialize = Boolean.TRUE.equals(executor.getTopoConf().get(Config.TOPOLOGY_TESTING_ALWAYS_TRY_SERIALIZE));
        executor.setLocalExecutorTransfer(this);
    }

    void send(TupleImpl tuple, int task) {
        if (debug || alwaysSerialize) {
            inspect(tuple, task);
        }
        ExecutorQueue queue = worker.queueOf(task);
        boolean isPressed = queue == null && worker.pressure(task) != Pressure.NONE;
        if (queue == null) {
            sendRemote(tuple, task, isPressed);
        } else if (postponed.get() > 0 || !offerLocal(queue, task, tuple)) {
            postpone(tuple, task);
        }
        boolean mayPause = isPressed || hasCycles;
        if (mayPause && mustPauseFor(task)) {
            pause(task);
        }
    }

    private boolean isInOwnCycle(int task) {
        return ownCycle != null && worker.cycleOf(task) == ownCycle;
    }

    /** Reports whether a tuple may pass a task's back-pressure, and counts it. */
    private boolean mayForce(int task) {
        if (!isInOwnCycle(task)) {
            return false;
        }
        if (!worker.isFull(task)) {
            forced.remove(task);
            return false;
        }
        return forced.merge(task, 1, (before, one) -> Math.min(before, MAX_FORCED) + one) <= MAX_FORCED;
    }

    private boolean offerLocal(ExecutorQueue queue, int task, Tuple tuple) {
        if (mayForce(task)) {
            queue.entries.add(new AddressedTuple(task, tuple));
            return true;
        }
        return queue.offer(task, tuple);
    }

    private boolean offerRemote(TaskMessage message) {
        return mayForce(message.task()) ? worker.offerRemoteRegardless(message) : worker.offerRemote(message);
    }

    /** Tuples that are kept for a full task of the executor's own cycle must not stop the executor, which that task may be waiting for. */
    private Pressure pressureOf(int task) {
        Pressure pressure = worker.pressure(task);
        return pressure != Pressure.NONE && isInOwnCycle(task) && worker.isFull(task) ? Pressure.NONE : pressure;
    }

    private boolean mustPauseFor(int task) {
        if (pressureOf(task) != Pressure.NONE) {
            return true;
        }
        int[] cycle = worker.cycleOf(task);
        if (cycle != null && cycle != ownCycle) {
            for (int member : cycle) {
                if (worker.isFull(member)) {
                    return true;
                }
            }
        }
        return false;
    }

    private void pause(int task) {
        pausedFor = task;
        if (isPaused.compareAndSet(false, true)) {
            pending.add(marker);
            ownSignal.wakeNow();
        }
    }

    /** Reports whether the marker leaves the head of {@code pending}. It moves behind any tuples that follow it. */
    private boolean passMarker() {
        if (!mustPauseFor(pausedFor)) {
            isPaused.set(false);
            return true;
        }
        return postponed.get() > 0 && pending.add(marker);
    }

    /** Waits while this worker keeps all that it may for a task. It returns false if the tuple must be dropped instead. */
    private boolean awaitRoom(int task) {
        for (Pressure pressure = pressureOf(task); pressure.compareTo(Pressure.WAIT) >= 0; pressure = pressureOf(task)) {
            if (pressure == Pressure.WAIT_OR_DROP && !isOwnThread()) {
                return false;
            }
            if (Thread.currentThread().isInterrupted()) {
                break;
            }
            flush();
            LockSupport.parkNanos(WAIT_NANOS);
        }
        return true;
    }

    /** Sends to an acker. The message passes the tuples that wait for other tasks, but not an earlier message to an acker. */
    void sendToAcker(TupleImpl tuple, int task) {
        if (debug || alwaysSerialize) {
            inspect(tuple, task);
        }
        ExecutorQueue queue = worker.queueOf(task);
        TaskMessage message = queue == null ? worker.serialize(tuple, task) : null;
        boolean isSent = false;
        if (pendingForAckers.get() == 0) {
            isSent = queue == null ? worker.offerRemote(message) : queue.offer(task, tuple);
        }
        if (!isSent) {
            pendingForAckers.incrementAndGet();
            postpone(new Postponed(tuple, message, true, worker.held), task);
        } else if (worker.pressure(task) != Pressure.NONE) {
            pause(task);
        }
    }

    private void inspect(TupleImpl t, int task) {
        if (debug) {
            LOG.info("TRANSFERRING tuple {}", new AddressedTuple(task, t));
        }
        if (alwaysSerialize) {
            worker.serialize(new TupleImpl(t.getContext(), t.getValues(), t.getSourceComponent(), t.getSourceTask(), t.getSourceStreamId()), task);
        }
    }

    private void sendRemote(TupleImpl tuple, int task, boolean isPressed) {
        TaskMessage message = worker.serialize(tuple, task);
        if (isPressed && !awaitRoom(task)) {
            worker.member.links.dropped.add(); // An inquiry finds its trees to be lost.
        } else if (postponed.get() > 0 || !offerRemote(message)) {
            postpone(new Postponed(tuple, message, false, worker.held), task);
        }
    }

    private void postpone(Tuple tuple, int task) {
        postponed.incrementAndGet();
        pending.add(new AddressedTuple(task, tuple));
        ownSignal.wakeNow();
    }

    /** Storm passes its {@code pendingEmits} with a new tuple, such as metrics, and null with one that has waited there. */
    @Override
    public boolean tryTransfer(AddressedTuple addressed, Queue<AddressedTuple> pendingEmits) {
        if (pendingEmits != null) {
            send((TupleImpl) addressed.tuple, addressed.dest);
            return pending.isEmpty();
        }
        if (addressed == marker) {
            return passMarker();
        }
        boolean isSent = resend(addressed);
        if (isSent) {
            postponed.decrementAndGet();
        }
        return isSent;
    }

    private boolean resend(AddressedTuple addressed) {
        if (!(addressed.tuple instanceof Postponed waiting)) {
            return offerLocal(worker.queueOf(addressed.dest), addressed.dest, addressed.tuple);
        }
        boolean isSent = waiting.message == null ? worker.queueOf(addressed.dest).tryPublish(addressed) : offerRemote(waiting.message);
        if (isSent) {
            waiting.holds.forEach(Held.Message::release);
            pendingForAckers.addAndGet(waiting.isForAcker ? -1 : 0);
        }
        return isSent;
    }

    boolean isOwnThread() {
        return Thread.currentThread() == thread;
    }

    /** Ends a call of a collector. Nothing tells when another thread runs out of work, so its wake-ups are not deferred. */
    void endCall() {
        if (!isOwnThread()) {
            if (!ownQueue.hasOwnThreads) { // A write at each call would slow the senders to that queue down.
                ownQueue.hasOwnThreads = true;
            }
            flush();
        }
    }

    @Override
    public void flush() {
        worker.waker.wakeAll();
    }
}
