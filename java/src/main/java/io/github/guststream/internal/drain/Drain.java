// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.drain;

import io.github.guststream.internal.fast.FastPathNotice;
import io.github.guststream.internal.fast.LoadLimit;
import io.github.guststream.internal.notice.Notices;
import io.github.guststream.internal.watch.ExecutorWatch;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.storm.Constants;
import org.apache.storm.assignments.ILocalAssignmentsBackend;
import org.apache.storm.cluster.ClusterStateContext;
import org.apache.storm.cluster.ClusterUtils;
import org.apache.storm.cluster.IStormClusterState;
import org.apache.storm.generated.ClusterWorkerHeartbeat;
import org.apache.storm.generated.StormBase;
import org.apache.storm.generated.TopologyStatus;
import org.apache.storm.thrift.TException;
import org.apache.storm.thrift.protocol.TField;
import org.apache.storm.thrift.protocol.TProtocol;
import org.apache.storm.thrift.protocol.TType;
import org.apache.storm.utils.Utils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Follows the topology's status through the worker's connection to the cluster state, and adds the progress of its start and of a drain to its statistics. */
public final class Drain {
    /** The JVM has one worker, whose spouts find this as they are deserialized. */
    static final Drain OF_WORKER = new Drain();

    private static final Logger LOG = LoggerFactory.getLogger(Drain.class);
    /** The field of a heartbeat that Go's package thrift/monitor defines. Storm skips it. */
    private static final TField FIELD = new TField("drain", TType.STRING, (short) 1001);
    private static final long POLL_MILLIS = 5;
    private static final long MIGRATION_POLL_MILLIS = 50;

    final List<PausingSpout> spouts = new CopyOnWriteArrayList<>();
    /** Is true while there is a pause. */
    volatile boolean draining;
    volatile Pause pause;
    /** Is true while the spouts pause for a migration. */
    volatile boolean migrating;
    /** The topology has been removed, so the worker is about to end. */
    volatile boolean removed;
    /** The id of the last checkpoint of which a step has completed, or -1. */
    volatile long checkpoint = -1;

    private final Semaphore changed = new Semaphore(0);
    private final AtomicBoolean watching = new AtomicBoolean();
    private volatile Activity activity;
    private volatile boolean killed;
    private volatile Migration migration;
    private volatile boolean switchedIdle;
    /** Only the reporter uses these two. */
    private final Startup startup = new Startup();
    private final PauseReport pauseReport = new PauseReport();

    // The monitor guards the remaining fields, and keeps the reads and writes of the cluster state in order.
    private IStormClusterState cluster;
    private String topologyId;
    private Heartbeat last;
    /** The status that the worker was last shown is ACTIVE. */
    private boolean running;
    private boolean endArranged;
    private String progress = "{\"started\":false,\"drained\":false}";

    private record Heartbeat(String topologyId, String node, Long port, ClusterWorkerHeartbeat beat) {}

    private Drain() {}

    /** Must be called before the worker connects to the cluster state. That is the JVM's first connection. */
    public static void install() {
        AtomicBoolean first = new AtomicBoolean(true);
        ClusterUtils.setInstance(new ClusterUtils() {
            @Override
            public IStormClusterState mkStormClusterStateImpl(Object storage, ILocalAssignmentsBackend backend, ClusterStateContext context) throws Exception {
                IStormClusterState made = super.mkStormClusterStateImpl(storage, backend, context);
                return first.getAndSet(false) ? OF_WORKER.around(made) : made;
            }
        });
    }

    /** Reports whether a migration has switched without a pending tuple since this worker's start, so that nothing needs an early replay. */
    public static boolean hasSwitchedIdle() {
        return OF_WORKER.switchedIdle;
    }

    private synchronized IStormClusterState around(IStormClusterState storms) {
        cluster = storms;
        Thread reporter = new Thread(this::run, "gust-drain");
        reporter.setDaemon(true);
        reporter.start();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> QuickEnd.afterCrash(activity), "gust-quick-end"));
        return (IStormClusterState) Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {IStormClusterState.class}, (self, method, args) -> {
            if (method.getName().equals("stormBase")) {
                return readBase((String) args[0], (Runnable) args[1]);
            } else if (method.getName().equals("workerHeartbeat")) {
                write(new Heartbeat((String) args[0], (String) args[1], (Long) args[2], (ClusterWorkerHeartbeat) args[3]));
                return null;
            } else if (method.getName().equals("topologyLogConfig") && args[1] != null) {
                watchExecutors((Runnable) args[1]);
            }
            try {
                return method.invoke(storms, args);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        });
    }

    /** Storm first asks to be told of new log levels when it has started all executors. */
    private void watchExecutors(Runnable callback) {
        if (!watching.getAndSet(true)) {
            ExecutorWatch.start(callback, (component, error) -> {
                if (activity != null) {
                    QuickEnd.arrange(activity.state(), () -> true);
                }
                reportNotice(component, error);
            });
        }
    }

    /** Storm's callback only queues a task for a timer that sleeps for up to a second, so the reporter is woken too. */
    private synchronized StormBase readBase(String id, Runnable callback) {
        if (callback != null && activity == null) {
            activity = Activity.of(callback);
            if (activity != null) {
                Notices.sendThrough(this::reportNotice);
            }
            changed.release();
        }
        topologyId = id;
        StormBase base = cluster.stormBase(id, callback == null ? null : () -> {
            changed.release();
            callback.run();
        });
        removed = base == null;
        killed = removed || base.get_status() == TopologyStatus.KILLED;
        if (killed) {
            arrangeEnd();
        }
        if (removed) {
            return null;
        }
        LoadLimit.follow(base);
        long now = System.nanoTime();
        follow(Migration.of(base, migration, now), now);
        Pause next = Pause.of(base, pause, running, activity == null ? 0 : activity.deactivationMillis(), now);
        pause = next;
        boolean marked = next != null;
        if (marked != draining) {
            LOG.info(marked ? "The spouts pause until their tuples are done" : "The pause of the spouts has ended");
            draining = marked;
            changed.release();
        }
        if (marked && next.hidesStatus(now)) { // Storm reads the status again every task.refresh.poll.secs.
            arrangeEnd();
            if (base.get_status() != TopologyStatus.REBALANCING) {
                base.unset_prev_status(); // An active topology with a previous status is in a rebalance.
            }
            base.set_status(TopologyStatus.ACTIVE); // Storm would deactivate the checkpoints too.
        }
        running = base.get_status() == TopologyStatus.ACTIVE;
        return base;
    }

    /** The worker that has been replaced stays paused, because the mark may go before its supervisor has ended it. */
    private void follow(Migration marked, long now) {
        if (!isReplaced() || migration.hasExpired(now)) {
            migration = marked;
        }
        boolean pausing = migration != null && !migration.hasExpired(now);
        if (pausing && migration.hasSwitchedIdle()) {
            switchedIdle = true;
        }
        if (pausing != migrating) {
            LOG.info(pausing ? "The spouts pause for a migration" : "The pause for the migration has ended");
            migrating = pausing;
            changed.release();
        }
    }

    private boolean isReplaced() {
        return migration != null && migration.hasSwitched() && last != null && migration.leaves(last.node(), last.port());
    }

    boolean reachesPeers() {
        Activity worker = activity;
        return worker == null || worker.reachesPeers();
    }

    /** Reports whether a component has had an error under this topology id. */
    synchronized boolean hasError(String component) {
        return topologyId != null && cluster.lastError(topologyId, component) != null;
    }

    synchronized boolean knowsTopology() {
        return topologyId != null;
    }

    synchronized void reportNotice(String component, Throwable notice) {
        if (activity == null) {
            return;
        }
        try {
            cluster.reportError(topologyId, component, Utils.hostname(), (long) activity.state().getPort(), notice);
        } catch (UnknownHostException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void reportFastPath(FastPathNotice notice) {
        try {
            reportNotice(Constants.SYSTEM_COMPONENT_ID, notice);
        } catch (RuntimeException e) {
            LOG.warn("Nimbus has not been told that the fast path is off", e);
        }
    }

    private void arrangeEnd() {
        if (!endArranged && activity != null) {
            endArranged = true;
            QuickEnd.arrange(activity.state(), () -> draining || killed);
        }
    }

    private synchronized void write(Heartbeat heartbeat) {
        last = heartbeat;
        String text = progress;
        ClusterWorkerHeartbeat beat = heartbeat.beat();
        cluster.workerHeartbeat(heartbeat.topologyId(), heartbeat.node(), heartbeat.port(),
                new ClusterWorkerHeartbeat(beat) {
                    @Override
                    public void write(TProtocol out) throws TException {
                        out.writeFieldBegin(FIELD); // The binary protocol does not mark the beginning of a struct.
                        out.writeString(text);
                        out.writeFieldEnd();
                        beat.write(out);
                    }
                });
    }

    private void run() {
        try {
            for (int quiet = 0; ; ) {
                boolean woken = changed.tryAcquire(pollMillis(), TimeUnit.MILLISECONDS);
                if (!startup.isComplete() && activity != null && !isUpdating()) {
                    startup.poll(activity.executors());
                }
                // One look is not enough, because a tuple may be on its way to an executor that was asked earlier.
                quiet = isUpdating() && isIdle() ? quiet + 1 : 0;
                report(woken || migrating, quiet > 1); // Storm sets its watch again only after up to a second.
                if (activity != null) {
                    FastPathNotice.take().ifPresent(this::reportFastPath);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private long pollMillis() {
        if (isUpdating()) {
            return POLL_MILLIS;
        }
        return migrating ? MIGRATION_POLL_MILLIS : startup.pauseMillis();
    }

    /** Nimbus follows the progress of a drain only in an update. */
    private boolean isUpdating() {
        Pause current = pause;
        return current != null && current.waitMillis() == 0;
    }

    private boolean isIdle() {
        Activity worker = activity;
        return worker != null && spouts.size() >= worker.spoutTasks() && spouts.stream().allMatch(PausingSpout::isDone) && worker.isIdle();
    }

    private String describePause() {
        if (migrating && activity != null) {
            return pauseReport.ofMigration(migration, spouts, activity);
        }
        return isUpdating() ? pauseReport.ofUpdate(spouts) : "";
    }

    private synchronized void report(boolean reread, boolean idle) {
        String written = progress;
        try {
            if (reread && topologyId != null) {
                readBase(topologyId, null);
            }
            boolean paused = isUpdating() || migrating;
            progress = "{" + startup.report() + ",\"drained\":" + (isUpdating() && idle)
                    + (paused && checkpoint >= 0 ? ",\"checkpoint\":" + checkpoint : "") + describePause() + "}";
            if (!progress.equals(written) && last != null && !removed) {
                write(last);
            }
        } catch (RuntimeException e) {
            LOG.debug("The progress of the drain is not reported", e);
            progress = written;
        }
    }
}
