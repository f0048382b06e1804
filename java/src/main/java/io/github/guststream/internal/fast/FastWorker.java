// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.apache.storm.Config;
import org.apache.storm.Constants;
import org.apache.storm.daemon.StormCommon;
import org.apache.storm.daemon.worker.BackPressureTracker;
import org.apache.storm.daemon.worker.WorkerState;
import org.apache.storm.messaging.IConnectionCallback;
import org.apache.storm.messaging.TaskMessage;
import org.apache.storm.serialization.KryoTupleSerializer;
import org.apache.storm.task.WorkerTopologyContext;
import org.apache.storm.tuple.AddressedTuple;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.tuple.TupleImpl;
import org.apache.storm.utils.JCQueue;
import org.apache.storm.utils.ObjectReader;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What the executors of one worker share. The constructor changes nothing in Storm's worker, and {@link #install} changes everything. */
final class FastWorker {
    private static final Logger LOG = LoggerFactory.getLogger(FastWorker.class);
    private static final long ACTIVATION_POLL = TimeUnit.MILLISECONDS.toNanos(5);

    final Waker waker = new Waker();
    final Commits commits = new Commits(waker);
    /** The origin of trees that have begun in other workers. Its task is a local bolt's, in whose name anybody may write to the ackers. */
    final Tree.Origin elsewhere;
    final Stalls stalls;
    /** The message timeout in nanoseconds. */
    final long timeout;
    final OpenTrees held;
    /** It sends to the ackers without waiting for room, for callers that have no outbox. */
    final AckerMessages directAckers;
    final Operations operations = new Operations();
    /** It is null if the topology has no other worker, or if this worker sends as Storm does. */
    final Member member;
    /** It is null without a member, because only that keeps tuples. */
    private final Cycles cycles;
    private final WorkerState state;
    private final WorkerTopologyContext context;
    private final Map<List<Long>, ExecutorQueue> queues = new HashMap<>();
    /** The index is the task plus one, because Storm's system task is -1. */
    private final ExecutorQueue[] byTask;
    private final TransferQueue transfer;
    private final AtomicBoolean[] remoteBackPressure;
    private final ThreadLocal<KryoTupleSerializer> serializer;
    private final Thread timer = new Thread(this::run, "gust-waker");

    FastWorker(WorkerState state, boolean hasStormsTransport) {
        this.state = state;
        context = state.getWorkerTopologyContext();
        remoteBackPressure = Seam.REMOTE_BACK_PRESSURE.get(Seam.TRANSFER.get(state));
        byTask = new ExecutorQueue[remoteBackPressure.length + 1];
        serializer = ThreadLocal.withInitial(() -> new KryoTupleSerializer(state.getTopologyConf(), context));
        transfer = new TransferQueue(state.getTransferQueue().getQueueName(), setting(Config.TOPOLOGY_TRANSFER_BUFFER_SIZE), waker);
        state.getExecutorReceiveQueueMap().forEach((executor, stock) -> queues.put(executor, new ExecutorQueue(stock.getQueueName(),
                setting(Config.TOPOLOGY_EXECUTOR_RECEIVE_BUFFER_SIZE), setting(Config.TOPOLOGY_EXECUTOR_OVERFLOW_LIMIT), this, executor.get(0).intValue())));
        stalls = new Stalls(queues.values().stream().map(queue -> queue.stalls).toList());
        int bolt = state.getLocalTaskIds().stream().filter(this::isUsersBolt).findFirst().orElse(0); // Without one, no tree has local tuples.
        timeout = TimeUnit.SECONDS.toNanos(setting(Config.TOPOLOGY_MESSAGE_TIMEOUT_SECS));
        held = new OpenTrees(timeout);
        directAckers = new AckerMessages(context, bolt, this::sendRegardless);
        elsewhere = new Tree.Origin(bolt, null, directAckers, commits, held);
        member = hasStormsTransport && !state.isSingleWorker() ? makeMember() : null;
        cycles = member == null ? null : new Cycles(state.getTopology(), state.getTaskToComponent(), remoteBackPressure.length);
    }

    private Member makeMember() {
        try {
            Seam.checkForMember();
            NettyClient.reconnectMethod();
        } catch (IllegalStateException e) {
            LOG.warn("The tuples that are lost with another worker wait for their timeout, because this Storm's transport differs: {}", e.getMessage());
            return null;
        }
        boolean hasTimeouts = !Boolean.FALSE.equals(state.getTopologyConf().get(Config.TOPOLOGY_ENABLE_MESSAGE_TIMEOUTS));
        int boltTasks = (int) state.getLocalTaskIds().stream().filter(this::isUsersBolt).count();
        Map<Long, LateTuples> windows = new HashMap<>();
        queues.forEach((executor, queue) -> StormCommon.executorIdToTasks(executor).forEach(task -> windows.put((long) task, queue.late)));
        return new Member(state, transfer, held, hasTimeouts ? timeout : 0, operations, boltTasks, Map.copyOf(windows));
    }

    /** Says that a task has returned from prepare. */
    void countPrepared(int task) {
        if (member != null && isUsersBolt(task)) {
            member.countPrepared();
        }
    }

    private int setting(String key) {
        return ObjectReader.getInt(state.getTopologyConf().get(key));
    }

    private boolean isUsersBolt(int task) {
        return state.getTopology().get_bolts().containsKey(context.getComponentId(task));
    }

    /** Must be called before the worker listens, and before it makes its executors. */
    void install(IConnectionCallback callback) {
        queues.forEach((executor, queue) -> {
            state.getExecutorReceiveQueueMap().put(executor, queue).close();
            StormCommon.executorIdToTasks(executor).forEach(task -> replaceQueue(task, queue));
        });
        state.getTransferQueue().close();
        Seam.TRANSFER_QUEUE.set(Seam.TRANSFER.get(state), transfer);
        transfer.metrics.register(state.getMetricRegistry(), transfer.getQueueName(), Constants.SYSTEM_COMPONENT_ID, (int) Constants.SYSTEM_TASK_ID);
        Seam.LOCAL_TRANSFER.set(callback, new Arrivals(elsewhere, Seam.LOCAL_TRANSFER.get(callback), waker, this::ignoresTicks));
        Gauges gauges = new Gauges(state, queues.values().stream().filter(queue -> isUsersBolt(queue.firstTask)).toList(), queues.values(), member);
        Seam.CLUSTER_STATE.set(state, operations.watching(gauges.addedToHeartbeats(Seam.CLUSTER_STATE.get(state))));
        if (member != null) {
            member.install(state);
        }
        Components.wrap(state.getSystemTopology());
        timer.setDaemon(true);
        timer.start();
    }

    /** Ticks from other processes are the fall-back, which would also fail the trees that have not been lost. */
    private boolean ignoresTicks() {
        return member != null && !member.needsFallback();
    }

    private void replaceQueue(int task, ExecutorQueue queue) {
        byTask[task + 1] = queue;
        Seam.TASK_QUEUES.<Map<Integer, JCQueue>>get(state).put(task, queue);
        Seam.TRACKED_QUEUE.set(Seam.TRACKER.<BackPressureTracker>get(state).getBackpressureState(task), queue);
        queue.metrics.register(state.getMetricRegistry(), "receive-queue", context.getComponentId(task), task);
    }

    private void run() {
        // Storm looks at the connections only once a second. It has begun to open them by the time that it has an executor.
        while (state.getIsWorkerActive().getCount() > 0 && !timer.isInterrupted()) {
            if (!state.getLocalReceiveQueues().isEmpty() && state.areAllConnectionsReady()) {
                state.getIsWorkerActive().countDown();
            }
            LockSupport.parkNanos(ACTIVATION_POLL);
        }
        waker.run(() -> {
            long arrivals = transfer.metrics.countArrivals();
            for (ExecutorQueue queue : queues.values()) {
                arrivals += queue.metrics.countArrivals();
            }
            return arrivals;
        });
    }

    void stop() {
        timer.interrupt();
        if (member != null) {
            member.links.close();
        }
    }

    /** Returns null for a task of another worker. */
    ExecutorQueue queueOf(int task) {
        return byTask[task + 1];
    }

    TaskMessage serialize(Tuple tuple, int task) {
        return Outgoing.of(tuple, task, serializer.get().serialize(tuple));
    }

    boolean hasCycles() {
        return cycles != null && cycles.exist();
    }

    /** Returns the tasks of a task's cycle of bolts, or null. */
    int[] cycleOf(int task) {
        return cycles == null ? null : cycles.of(task);
    }

    /** Reports whether a task of this worker or of another is under back-pressure. */
    boolean isFull(int task) {
        ExecutorQueue queue = queueOf(task);
        return queue == null ? remoteBackPressure[task].get() : queue.size() >= queue.entries.capacity();
    }

    Pressure pressure(int task) {
        return member == null || queueOf(task) != null ? Pressure.NONE : member.links.pressure(task);
    }

    /** Sends to a task of another worker that is under back-pressure. */
    boolean offerRemoteRegardless(TaskMessage message) {
        return transfer.tryPublish(message);
    }

    /** Only the transfer thread sends, because it knows which worker has the task. */
    boolean offerRemote(TaskMessage message) {
        return !remoteBackPressure[message.task()].get() && transfer.tryPublish(message);
    }

    /** Sends to an acker for a caller that has no outbox in which the tuple could wait. */
    private void sendRegardless(TupleImpl tuple, int task) {
        ExecutorQueue queue = queueOf(task);
        if (queue == null) {
            transfer.entries.add(serialize(tuple, task));
        } else {
            queue.entries.add(new AddressedTuple(task, tuple));
        }
    }
}
