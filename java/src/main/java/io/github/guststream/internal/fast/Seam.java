// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import java.lang.reflect.Field;
import java.util.EnumSet;
import java.util.LinkedList;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.storm.cluster.IStormClusterState;
import org.apache.storm.daemon.Task;
import org.apache.storm.daemon.worker.BackPressureTracker;
import org.apache.storm.daemon.worker.WorkerState;
import org.apache.storm.daemon.worker.WorkerTransfer;
import org.apache.storm.executor.bolt.BoltExecutor;
import org.apache.storm.executor.bolt.BoltOutputCollectorImpl;
import org.apache.storm.executor.spout.SpoutExecutor;
import org.apache.storm.executor.spout.SpoutOutputCollectorImpl;
import org.apache.storm.messaging.DeserializingConnectionCallback;
import org.apache.storm.messaging.IConnection;
import org.apache.storm.messaging.IConnectionCallback;
import org.apache.storm.messaging.netty.Client;
import org.apache.storm.policy.IWaitStrategy;
import org.apache.storm.shade.io.netty.bootstrap.Bootstrap;
import org.apache.storm.shade.io.netty.channel.group.ChannelGroup;
import org.apache.storm.spout.ISpoutOutputCollector;
import org.apache.storm.spout.SpoutOutputCollector;
import org.apache.storm.task.IOutputCollector;
import org.apache.storm.task.OutputCollector;
import org.apache.storm.utils.JCQueue;
import org.apache.storm.utils.MutableLong;
import org.apache.storm.utils.RotatingMap;

/** Every private field of Storm that the fast path uses. All are checked before any is changed. */
enum Seam {
    LOCAL_TRANSFER(DeserializingConnectionCallback.class, "cb", WorkerState.ILocalTransferCallback.class),
    TASK_QUEUES(WorkerState.class, "taskToExecutorQueue", Map.class),
    CLUSTER_STATE(WorkerState.class, "stormClusterState", IStormClusterState.class),
    TRACKER(WorkerState.class, "bpTracker", BackPressureTracker.class),
    TRACKED_QUEUE(BackPressureTracker.BackpressureState.class, "queue", JCQueue.class),
    TRANSFER(WorkerState.class, "workerTransfer", WorkerTransfer.class),
    TRANSFER_QUEUE(WorkerTransfer.class, "transferQueue", JCQueue.class),
    REMOTE_BACK_PRESSURE(WorkerTransfer.class, "remoteBackPressureStatus", AtomicBoolean[].class),
    BOLT_COLLECTOR(OutputCollector.class, "delegate", IOutputCollector.class),
    BOLT_EXECUTOR(BoltOutputCollectorImpl.class, "executor", BoltExecutor.class),
    BOLT_TASK(BoltOutputCollectorImpl.class, "task", Task.class),
    BOLT_WAIT(BoltExecutor.class, "consumeWaitStrategy", IWaitStrategy.class),
    BOLT_BACK_PRESSURE_WAIT(BoltExecutor.class, "backPressureWaitStrategy", IWaitStrategy.class),
    SPOUT_COLLECTOR(SpoutOutputCollector.class, "delegate", ISpoutOutputCollector.class),
    SPOUT_EXECUTOR(SpoutOutputCollectorImpl.class, "executor", SpoutExecutor.class),
    SPOUT_TASK(SpoutOutputCollectorImpl.class, "taskData", Task.class),
    SPOUT_PENDING(SpoutExecutor.class, "pending", RotatingMap.class),
    SPOUT_MAX_PENDING(SpoutExecutor.class, "maxSpoutPending", Integer.class),
    SPOUT_EMITTED(SpoutExecutor.class, "emittedCount", MutableLong.class),
    SPOUT_WAIT(SpoutExecutor.class, "spoutWaitStrategy", IWaitStrategy.class),
    SPOUT_BACK_PRESSURE_WAIT(SpoutExecutor.class, "backPressureWaitStrategy", IWaitStrategy.class),
    // Only a Member needs the remaining fields.
    TASK_SLOTS(WorkerState.class, "cachedTaskToNodePort", AtomicReference.class),
    TRACKER_WORKER(BackPressureTracker.class, "workerId", String.class),
    PENDING_BUCKETS(RotatingMap.class, "buckets", LinkedList.class),
    SERVER_CHANNELS(serverClass(), "allChannels", ChannelGroup.class),
    CLIENT_BOOTSTRAP(Client.class, "bootstrap", Bootstrap.class),
    CLIENT_CHANNEL(Client.class, "channelRef", AtomicReference.class),
    CLIENT_SENT(Client.class, "messagesSent", AtomicInteger.class),
    CLIENT_LOST(Client.class, "messagesLost", AtomicInteger.class),
    CLIENT_PENDING(Client.class, "pendingMessages", AtomicLong.class);

    private final Class<?> owner;
    private final String fieldName;
    private final Class<?> type;

    Seam(Class<?> owner, String fieldName, Class<?> type) {
        this.owner = owner;
        this.fieldName = fieldName;
        this.type = type;
    }

    /** Storm's server is not a public class. If it is missing, its field counts as missing. */
    private static Class<?> serverClass() {
        try {
            return Class.forName("org.apache.storm.messaging.netty.Server", false, Client.class.getClassLoader());
        } catch (ClassNotFoundException e) {
            return IConnection.class;
        }
    }

    /** Throws an {@link IllegalStateException} that names the first field that is missing. */
    static void checkAll() {
        EnumSet.range(LOCAL_TRANSFER, SPOUT_BACK_PRESSURE_WAIT).forEach(Seam::field);
    }

    /** Does the same for the fields that only a {@link Member} needs. */
    static void checkForMember() {
        EnumSet.range(TASK_SLOTS, CLIENT_PENDING).forEach(Seam::field);
    }

    /** Returns the worker for which a connection's callback queues tuples. The callback holds a method reference that has captured it. */
    static WorkerState workerOf(IConnectionCallback callback) {
        Object reference = LOCAL_TRANSFER.get(callback);
        return (WorkerState) read(find(reference.getClass(), "arg$1", WorkerState.class), reference);
    }

    @SuppressWarnings("unchecked") // The field's type has been checked.
    <T> T get(Object holder) {
        return (T) read(field(), holder);
    }

    void set(Object holder, Object value) {
        try {
            field().set(holder, value);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    private Field field() {
        return find(owner, fieldName, type);
    }

    private static Object read(Field field, Object holder) {
        try {
            return field.get(holder);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    private static Field find(Class<?> owner, String name, Class<?> type) {
        for (Field field : owner.getDeclaredFields()) {
            if (field.getName().equals(name) && field.getType() == type && field.trySetAccessible()) {
                return field;
            }
        }
        throw new IllegalStateException(owner.getName() + " has no accessible field " + name + " of type " + type.getSimpleName());
    }
}
