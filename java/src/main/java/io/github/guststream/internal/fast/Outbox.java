// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import java.util.Queue;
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
 * Sends an executor's tuples, from any thread and without blocking. What does not fit goes to Storm's {@code pendingEmits}, and so does all that
 * follows it. Storm then stops the executor's input, and offers those tuples again through {@link #tryTransfer}.
 */
final class Outbox extends ExecutorTransfer {
    private static final Logger LOG = LoggerFactory.getLogger(ExecutorTransfer.class);

    /** A tuple for another worker that had to wait. It is serialized already, because its emitter may reuse the values. */
    private static final class Serialized extends TupleImpl {
        private final TaskMessage message;

        Serialized(Tuple tuple, TaskMessage message) {
            super(tuple);
            this.message = message;
        }
    }

    private final FastWorker worker;
    private final Signal ownSignal;
    private final Queue<AddressedTuple> pending;
    private final Thread thread = Thread.currentThread();
    private final boolean debug;
    private final boolean alwaysSerialize;

    /** The executor's own thread calls this. */
    Outbox(Executor executor, ExecutorQueue queue) {
        super(executor.getWorkerData(), executor.getTopoConf());
        worker = queue.worker;
        ownSignal = queue.signal;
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
        if (queue == null) {
            sendRemote(tuple, task);
        } else if (!pending.isEmpty() || !queue.offer(task, tuple)) {
            postpone(tuple, task);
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

    private void sendRemote(TupleImpl tuple, int task) {
        TaskMessage message = worker.serialize(tuple, task);
        if (!pending.isEmpty() || !worker.offerRemote(message)) {
            postpone(new Serialized(tuple, message), task);
        }
    }

    private void postpone(Tuple tuple, int task) {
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
        return addressed.tuple instanceof Serialized remote ? worker.offerRemote(remote.message) : worker.queueOf(addressed.dest).tryPublish(addressed);
    }

    boolean isOwnThread() {
        return Thread.currentThread() == thread;
    }

    /** Ends a call of a collector. Nothing tells when another thread runs out of work, so its wake-ups are not deferred. */
    void endCall() {
        if (!isOwnThread()) {
            flush();
        }
    }

    @Override
    public void flush() {
        worker.waker.wakeAll();
    }
}
