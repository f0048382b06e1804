// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import java.util.function.BooleanSupplier;
import org.apache.storm.Constants;
import org.apache.storm.daemon.Task;
import org.apache.storm.executor.bolt.BoltExecutor;
import org.apache.storm.task.IBolt;
import org.apache.storm.task.OutputCollector;
import org.apache.storm.topology.BasicBoltExecutor;
import org.apache.storm.tuple.AddressedTuple;
import org.apache.storm.tuple.TupleImpl;
import org.apache.storm.tuple.Values;
import org.apache.storm.utils.ConfigUtils;
import org.apache.storm.utils.JCQueue;
import org.apache.storm.utils.Time;

/** Gives an executor's tuples to its bolts. Storm's executor delivers the ticks, and all tuples where hooks or the debug log watch. */
final class BoltReceiver implements ExecutorQueue.Receiver {
    private static final int PREFETCH = 32;

    private record Member(IBolt bolt, Task task, BoltStatistics statistics) {}

    private final BoltExecutor executor;
    private final ExecutorQueue queue;
    private final Outbox outbox;
    private final Member[] members;
    private final BooleanSupplier sampler;
    private final boolean debug;
    /** It keeps the compiler from dropping the reads of {@link #prefetch}. */
    private int prefetched;
    /** The bolts have returned from prepare, whose time is no load. */
    private boolean prepared;

    private BoltReceiver(BoltExecutor executor, ExecutorQueue queue) {
        this.executor = executor;
        this.queue = queue;
        outbox = new Outbox(executor, queue);
        members = new Member[executor.getTaskIds().size()];
        sampler = ConfigUtils.mkStatsSampler(executor.getTopoConf());
        debug = executor.getIsDebug();
        Waiting waiting = new Waiting(executor, queue);
        Seam.BOLT_WAIT.set(executor, waiting.forInput(Seam.BOLT_WAIT.get(executor)));
        Seam.BOLT_BACK_PRESSURE_WAIT.set(executor, waiting.forRoom(Seam.BOLT_BACK_PRESSURE_WAIT.get(executor)));
    }

    /** Adds a task to the receiver of its executor, and returns the collector that it gets in place of Storm's. */
    static OutputCollector attach(IBolt bolt, OutputCollector storm) {
        Object inner = Seam.BOLT_COLLECTOR.get(storm);
        BoltExecutor executor = Seam.BOLT_EXECUTOR.get(inner);
        Task task = Seam.BOLT_TASK.get(inner);
        ExecutorQueue queue = (ExecutorQueue) executor.getReceiveQueue();
        BoltReceiver receiver = (BoltReceiver) queue.receiver(() -> new BoltReceiver(executor, queue));
        int index = task.getTaskId() - queue.firstTask;
        BoltStatistics statistics = new BoltStatistics(executor, task, index == 0 ? task : receiver.members[0].task);
        receiver.members[index] = new Member(bolt, task, statistics);
        return new BoltCollector(storm, executor, task, receiver.outbox, statistics);
    }

    @Override
    public int receive(JCQueue.ExitCondition condition) {
        if (!prepared) {
            prepared = true;
            queue.utilization.begin(Utilization.Activity.BUSY, System.nanoTime());
        }
        int limit = Math.min(queue.size(), WakingQueue.BATCH);
        int count = 0;
        for (; count < limit && condition.keepRunning() && !Thread.currentThread().isInterrupted(); count++) {
            Object entry = queue.entries.take();
            if (count % PREFETCH == 0) {
                prefetch(Math.min(limit - count - 1, PREFETCH));
            }
            if (entry instanceof AddressedTuple addressed) {
                deliver(addressed.dest, (TupleImpl) addressed.tuple);
            } else {
                deliver(queue.firstTask, (TupleImpl) entry);
            }
        }
        return count;
    }

    /** Reads the next tuples, which are in another core's cache. In a loop of their own, the waits for them overlap. */
    private void prefetch(int count) {
        int sum = 0;
        for (int i = 0; i < count; i++) {
            if (queue.entries.peek(i) instanceof TupleImpl tuple) {
                sum += tuple.getValues() instanceof Values ? 1 : 0;
                sum += tuple.getMessageId() instanceof TreeId id ? id.prefetch() : 0;
            }
        }
        prefetched = sum;
    }

    private void deliver(int task, TupleImpl tuple) {
        Member member = tuple.getSourceTask() == Constants.SYSTEM_TASK_ID ? null : members[task - queue.firstTask];
        if (member == null || debug || member.statistics.hasHooks()) {
            executor.accept(new AddressedTuple(task, tuple));
            return;
        }
        long start = -1;
        if (sampler.getAsBoolean()) {
            start = Time.currentTimeMillis();
            tuple.setProcessSampleStartTime(start);
        }
        try {
            member.bolt.execute(tuple);
        } catch (Exception e) {
            throw new RuntimeException(e); // Storm reports the error in this form.
        }
        boolean mayHold = !(member.bolt instanceof BasicBoltExecutor);
        if (mayHold && tuple.getMessageId() instanceof TreeId id) {
            id.noteHolder(task);
        }
        if (start >= 0) {
            member.statistics.executed(tuple, start, Math.max(Time.deltaMs(start), 0));
        }
    }
}
