// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.storm.Config;
import org.apache.storm.cluster.IStormClusterState;
import org.apache.storm.generated.ClusterWorkerHeartbeat;
import org.apache.storm.generated.ComponentObject;
import org.apache.storm.generated.Credentials;
import org.apache.storm.generated.DebugOptions;
import org.apache.storm.generated.JavaObject;
import org.apache.storm.generated.ShellComponent;
import org.apache.storm.generated.StormTopology;
import org.apache.storm.hooks.ITaskHook;
import org.apache.storm.hooks.info.EmitInfo;
import org.apache.storm.metrics2.StormMetricRegistry;
import org.apache.storm.stats.BoltExecutorStats;
import org.apache.storm.task.OutputCollector;
import org.apache.storm.task.ShellBolt;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.tuple.TupleImpl;
import org.apache.storm.tuple.Values;
import org.apache.storm.utils.MutableLong;
import org.apache.storm.utils.Utils;
import org.junit.jupiter.api.Test;

/** Tests what generated topologies do not reach: time, back-pressure, statistics and start-up. */
@SuppressWarnings("try") // Some tests only need their workers to run.
class WorkerTest {
    private static final BiConsumer<Tuple, OutputCollector> PASS = (tuple, collector) -> {
        collector.emit(tuple, tuple.getValues());
        collector.ack(tuple);
    };

    private Scripted script = new Scripted();

    @Test
    void pendingTuplesAreLimitedAndALocalTreeNeedsNoAcker() throws Exception {
        try (Workers workers = script.start(Map.of(Config.TOPOLOGY_MAX_SPOUT_PENDING, 1), true)) {
            script.emit(1);
            script.emits.add(collector -> script.results.add("pending " + collector.getPendingCount()));
            Tuple tuple = script.take();
            assertEquals(TupleImpl.class, tuple.getClass());
            assertTrue(heartbeat(workers, "spout").contains("{\"task\":" + queue(workers, "spout").firstTask + ",\"pending\":1,\"acked\":0}"));
            script.collectors.get("first").ack(tuple);
            script.expect("ack 1", "pending 0");
            assertEquals(0, queue(workers, "__acker").entries.added());
            assertEquals(1, Seam.SPOUT_EMITTED.<MutableLong>get(workers.executor("spout")).get());
        }
    }

    @Test
    void ticksTimeTreesOutButStayBehindAcksAndResets() throws Exception {
        try (Workers workers = script.start(Map.of(), true)) {
            Semaphore resume = new Semaphore(0);
            List.of(1, 2, 3).forEach(script::emit);
            script.emits.add(collector -> resume.acquireUninterruptibly());
            Workers.await("the spout blocks", resume::hasQueuedThreads);
            OutputCollector first = script.collectors.get("first");
            workers.tick("spout");
            first.ack(script.take());
            Tuple slow = script.take();
            first.resetTimeout(slow);
            workers.tick("spout");
            first.ack(slow);
            resume.release();
            script.expect("ack 1", "fail 3", "ack 2");
        }
    }

    @Test
    void aResetInAnotherWorkerReachesTheSpout() throws Exception {
        try (Workers workers = script.start(Map.of(), true, false)) {
            script.bolts.put("first", PASS);
            List.of(1, 2, 3).forEach(script::emit);
            List<Tuple> tuples = List.of(script.take(), script.take(), script.take());
            OutputCollector second = script.collectors.get("second");
            workers.tick("spout");
            second.resetTimeout(tuples.get(0));
            second.ack(tuples.get(1));
            script.expect("ack 2"); // The reset has taken the same way before it.
            workers.tick("spout");
            second.ack(tuples.get(0));
            script.expect("ack 2", "fail 3", "ack 1");
        }
    }

    @Test
    void anInactiveSpoutAndAnotherThreadsEmitGetTheirAck() throws Exception {
        try (Workers workers = script.start(Map.of(), true)) {
            workers.states.get(0).getIsTopologyActive().set(false);
            script.spout.emit(new Values(1), 1);
            script.collectors.get("first").ack(script.take());
            script.expect("ack 1");
        }
    }

    @Test
    void withoutAckersTheAckComesInsideEmit() throws Exception {
        try (Workers workers = script.start(Map.of(Config.TOPOLOGY_ACKER_EXECUTORS, 0), true)) {
            script.emits.add(collector -> script.results.add("sent to " + collector.emit(new Values(1), 1).size()));
            script.expect("ack 1", "sent to 1");
        }
    }

    @Test
    void completeLatencyIncludesTheTimeBeforeTheTreeLeaves() throws Exception {
        try (Workers workers = script.start(Map.of(Config.TOPOLOGY_STATS_SAMPLE_RATE, 1.0), true, false)) {
            script.bolts.put("first", (tuple, collector) -> {
                Utils.sleep(300);
                PASS.accept(tuple, collector);
            });
            script.bolts.put("second", PASS);
            script.emit(1);
            Workers.await("the latency is recorded", () -> workers.executor("spout").getStats().renderStats().get_specific().get_spout()
                    .get_complete_ms_avg().getOrDefault(":all-time", Map.of()).getOrDefault("default", 0.0) >= 300);
        }
    }

    @Test
    void aBlockedBoltStopsTheSpoutAndIsReported() throws Exception {
        for (boolean[] shape : new boolean[][] {{true}, {true, true}}) {
            script = new Scripted();
            Map<String, Object> conf = Map.of(Config.TOPOLOGY_EXECUTOR_RECEIVE_BUFFER_SIZE, 16, Config.TOPOLOGY_TRANSFER_BUFFER_SIZE, 16);
            try (Workers workers = script.start(conf, shape)) {
                Semaphore permits = new Semaphore(0);
                script.bolts.put("first", PASS);
                script.bolts.put("second", PASS.andThen((tuple, collector) -> permits.acquireUninterruptibly()));
                for (int i = 0; i < 500; i++) {
                    script.emit(i);
                }
                Workers.await("the sender waits", () -> (Long) gauge(workers, "first", "__gust-backpressure-ms") > 200
                        && gauge(workers, "second", "receive-queue-population").equals(16) && permits.hasQueuedThreads());
                assertTrue(script.emits.size() > 400, "the spout has " + script.emits.size() + " left");
                assertTrue(workers.executor("first").getPendingEmits().size() <= 3);
                Workers.await("a call that has not returned counts", () -> (Long) gauge(workers, "second", "__gust-busy-ms") > 200);
                assertTrue(heartbeat(workers, "second").contains("\"full\":true"));
                permits.release(500);
                Workers.await("all are acked", () -> script.results.stream().filter(result -> result.startsWith("ack")).count() == 500);
            }
        }
    }

    @Test
    void anotherThreadMayReuseTheValuesOfRemoteTuplesThatWait() throws Exception {
        try (Workers workers = script.start(Map.of(Config.TOPOLOGY_TRANSFER_BUFFER_SIZE, 2), true, true)) {
            Values values = new Values(0);
            for (int i = 0; i < 300; i++) {
                values.set(0, i);
                script.collectors.get("first").emit(values);
            }
            for (int i = 0; i < 300; i++) {
                assertEquals(i, script.take().getInteger(0));
            }
        }
    }

    @Test
    void componentsSeeTheirOwnConfigurationAndNewCredentials() throws Exception {
        try (Workers workers = script.start(Map.of(), true)) {
            Map<String, Object> conf = script.contexts.get("first").getConf();
            assertFalse(conf.toString().contains("FastTransport") || conf.toString().contains("gust.wrapped"));
            workers.states.get(0).setCredentials(new Credentials(Map.of("secret", "new")));
            List.of("spout", "first", "second").forEach(component -> workers.executor(component).setNeedToRefreshCreds());
            Workers.await("parked components get them", () -> script.secrets.equals(List.of("first", "first", "first", "new", "new", "new")));
        }
    }

    @Test
    void aComponentThatIsDescribedIsWrappedToo() {
        StormTopology topology = script.builder.createTopology();
        topology.get_bolts().get("first").set_bolt_object(ComponentObject.java_object(new JavaObject(Scripted.Step.class.getName(), List.of())));
        topology.get_bolts().get("second").set_bolt_object(ComponentObject.shell(new ShellComponent("python3", "bolt.py")));
        Components.wrap(topology);
        Map.of("first", Scripted.Step.class, "second", ShellBolt.class).forEach((bolt, type) -> assertTrue(
                Utils.getSetComponentObject(topology.get_bolts().get(bolt).get_bolt_object()).toString().startsWith("FastBolt around " + type.getName())));
    }

    @Test
    void countersHooksAndErrorsAreStorms() throws Exception {
        assertEquals(observe(false, false), observe(true, false));
        assertEquals(observe(false, true), observe(true, true));
    }

    private List<String> observe(boolean fast, boolean hooked) throws Exception {
        script = new Scripted();
        List<String> seen = new CopyOnWriteArrayList<>();
        Workers workers = script.start(Map.of(Config.TOPOLOGY_STATS_SAMPLE_RATE, 1.0), fast);
        try (workers) {
            if (hooked) {
                script.contexts.forEach((name, context) -> context.addTaskHook(Workers.fake(ITaskHook.class, (method, args) ->
                        args != null && args[0] instanceof EmitInfo emit && emit.stream.startsWith("__ack") || seen.add(name + " " + method.getName()))));
            }
            script.bolts.put("first", PASS);
            script.bolts.put("second", (tuple, collector) -> {
                collector.reportError(new IllegalStateException("of " + 6 / tuple.getInteger(0)));
                (tuple.getInteger(0) == 2 ? (Consumer<Tuple>) collector::fail : (Consumer<Tuple>) collector::ack).accept(tuple);
            });
            List.of(1, 2, 3, 0).forEach(script::emit);
            Workers.await("the bolt throws", () -> workers.crashed.get() && script.results.size() == 3);
            script.bolts.remove("first");
            script.emit(9);
            Workers.await("the spout has counted it", () -> workers.executor("spout").getStats().renderStats().get_emitted().get(":all-time")
                    .get("__ack_init") == 5);
            Workers.await("it is counted", () -> workers.states.get(0).getMetricRegistry().getTaskCounters(script.contexts.get("first").getThisTaskId())
                    .get("__execute-count-spout:default").getCount() == 5);
        }
        workers.errors.forEach(error -> seen.add(error.toString()));
        script.contexts.forEach((name, context) -> {
            StormMetricRegistry registry = workers.states.get(0).getMetricRegistry();
            registry.getTaskCounters(context.getThisTaskId()).forEach((metric, counter) -> seen.add(name + metric + "=" + counter.getCount()));
            registry.getTaskGauges(context.getThisTaskId()).forEach((metric, gauge) -> seen.add(name + metric + " " + gauge.getValue().getClass()));
            org.apache.storm.stats.CommonStats stats = workers.executor(name).getStats();
            seen.add(name + stats.getAcked().getTimeCounts().get(":all-time") + stats.getFailed().getTimeCounts().get(":all-time")
                    + stats.renderStats().get_transferred().getOrDefault(":all-time", Map.of()).get("default")
                    + stats.renderStats().get_emitted().getOrDefault(":all-time", Map.of()).get("__ack_init")
                    + (stats instanceof BoltExecutorStats bolt ? bolt.getExecuted().getTimeCounts().get(":all-time") : ""));
        });
        return seen.stream().filter(line -> !line.matches(".*(__ack_|__skipped|__gust).*")).sorted().toList();
    }

    @Test
    void eventsAreLogged() throws Exception {
        Map<String, Object> conf = Map.of(Config.TOPOLOGY_EVENTLOGGER_EXECUTORS, 1,
                Config.STORM_WORKERS_ARTIFACTS_DIR, Path.of("target/storm").toAbsolutePath().toString());
        try (Workers workers = script.start(conf, true)) {
            DebugOptions all = new DebugOptions();
            all.set_enable(true);
            all.set_samplingpct(100);
            workers.states.get(0).getStormComponentToDebug().get().putAll(Map.of("spout", all, "first", all));
            script.bolts.put("first", PASS);
            script.emit(1);
            Workers.await("both emits reach the event logger", () -> queue(workers, "__eventlogger").entries.added() == 2);
        }
    }

    /** Returns the bytes of a heartbeat of a component's worker, which Storm must still be able to read. */
    private static String heartbeat(Workers workers, String component) {
        ClusterWorkerHeartbeat beat = new ClusterWorkerHeartbeat(); // No other constructor is the same in Storm 2 and 3.
        beat.set_storm_id("id");
        beat.set_executor_stats(Map.of());
        beat.set_time_secs_isSet(true);
        beat.set_uptime_secs(2);
        Seam.CLUSTER_STATE.<IStormClusterState>get(workers.executor(component).getWorkerData()).workerHeartbeat("id", "node", 0L, beat);
        ClusterWorkerHeartbeat sent = workers.heartbeats.remove(0);
        byte[] stored = Utils.serialize(sent);
        assertEquals(beat, Utils.deserialize(stored, ClusterWorkerHeartbeat.class));
        return new String(Utils.thriftSerialize(sent), StandardCharsets.ISO_8859_1);
    }

    private static ExecutorQueue queue(Workers workers, String component) {
        return (ExecutorQueue) workers.executor(component).getReceiveQueue();
    }

    private static Object gauge(Workers workers, String component, String name) {
        return workers.executor(component).getWorkerData().getMetricRegistry().getTaskGauges(queue(workers, component).firstTask).get(name).getValue();
    }
}
