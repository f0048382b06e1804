// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.apache.storm.Config;
import org.apache.storm.Constants;
import org.apache.storm.StormTimer;
import org.apache.storm.cluster.IStateStorage;
import org.apache.storm.cluster.IStormClusterState;
import org.apache.storm.daemon.StormCommon;
import org.apache.storm.daemon.worker.WorkerState;
import org.apache.storm.executor.Executor;
import org.apache.storm.generated.Assignment;
import org.apache.storm.generated.ClusterWorkerHeartbeat;
import org.apache.storm.generated.NodeInfo;
import org.apache.storm.generated.StormTopology;
import org.apache.storm.messaging.IContext;
import org.apache.storm.metrics2.StormMetricRegistry;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.tuple.AddressedTuple;
import org.apache.storm.tuple.TupleImpl;
import org.apache.storm.tuple.Values;
import org.apache.storm.utils.ConfigUtils;
import org.apache.storm.utils.Utils;

/** Runs a topology on Storm's real worker state and executors in this JVM, without daemons. Workers exchange serialized tuples in memory. */
final class Workers implements AutoCloseable {
    private static final Map<String, Object> DEFAULTS = Utils.readDefaultConfig();
    private static final AtomicInteger NUMBER = new AtomicInteger();

    final List<WorkerState> states = new ArrayList<>();
    final Map<Integer, Executor> executors = new HashMap<>();
    final List<Throwable> errors = new CopyOnWriteArrayList<>();
    final List<ClusterWorkerHeartbeat> heartbeats = new CopyOnWriteArrayList<>();
    final AtomicBoolean crashed = new AtomicBoolean();
    private final Deque<AutoCloseable> stops = new ArrayDeque<>();
    private final String id = "test-" + NUMBER.incrementAndGet();

    /** {@code fast} has an element for each worker, and {@code placement} gives the worker of each executor from its component. */
    Workers(TopologyBuilder builder, Map<String, Object> settings, Function<String, Integer> placement, boolean... fast) throws Exception {
        StormTopology topology = builder.createTopology();
        Map<String, Object> conf = new HashMap<>(DEFAULTS);
        conf.putAll(Map.of(Config.STORM_LOCAL_DIR, Path.of("target/storm").toAbsolutePath().toString(), Config.TOPOLOGY_TASKS, 1, Config.STORM_ID, id,
                Config.STORM_MESSAGING_TRANSPORT, MemoryTransport.class.getName(), Config.TOPOLOGY_ACKER_EXECUTORS, 1,
                Config.TOPOLOGY_MESSAGE_TIMEOUT_SECS, 3600, Config.TOPOLOGY_MAX_ERROR_REPORT_PER_INTERVAL, 1000,
                Config.TOPOLOGY_BOLT_WAIT_PROGRESSIVE_LEVEL2_COUNT, 0, Config.TOPOLOGY_BACKPRESSURE_WAIT_PROGRESSIVE_LEVEL2_COUNT, 0));
        conf.putAll(settings);
        StormCommon.allComponents(topology).values().stream().map(StormCommon::getComponentCommon).forEach(common -> {
            if (!String.valueOf(common.get_json_conf()).contains(Config.TOPOLOGY_TASKS)) {
                common.set_json_conf("{\"topology.tasks\":" + Math.max(common.get_parallelism_hint(), 1) + "}");
            }
        });
        Assignment assignment = assign(topology, conf, placement);
        ConfigUtils before = ConfigUtils.setInstance(new ConfigUtils() {
            @Override
            public StormTopology readSupervisorTopologyImpl(Map<String, Object> c, String name, org.apache.storm.daemon.supervisor.AdvancedFSOps ops) {
                return topology.deepCopy();
            }
        });
        for (int port = 0; port < fast.length; port++) {
            states.add(listen(fast[port] ? FastTransport.configure(conf) : new HashMap<>(conf), assignment, port));
            assertEquals(fast[port], states.get(port).getTransferQueue() instanceof WakingQueue);
        }
        ConfigUtils.setInstance(before);
        for (int port = 0; port < fast.length; port++) {
            start(states.get(port), fast[port]);
        }
    }

    private static Assignment assign(StormTopology topology, Map<String, Object> conf, Function<String, Integer> placement) throws Exception {
        Assignment assignment = new Assignment();
        assignment.put_to_node_host("node", "localhost");
        Map<String, Object> components = StormCommon.allComponents(StormCommon.systemTopology(conf, topology));
        new TreeMap<>(Utils.reverseMap(StormCommon.stormTaskInfo(topology, conf))).forEach((component, tasks) -> {
            Collections.sort(tasks);
            for (List<Integer> part : Utils.partitionFixed(Math.max(StormCommon.getComponentCommon(components.get(component)).get_parallelism_hint(), 1),
                    tasks)) {
                assignment.put_to_executor_node_port(List.of((long) part.get(0), (long) part.get(part.size() - 1)),
                        new NodeInfo("node", Set.of((long) placement.apply(component))));
            }
        });
        return assignment;
    }

    private WorkerState listen(Map<String, Object> conf, Assignment assignment, int port) throws Exception {
        StormMetricRegistry registry = new StormMetricRegistry();
        registry.start(conf, port);
        stops.push(registry::stop);
        IStormClusterState cluster = fake(IStormClusterState.class, (method, args) -> {
            if (method.getName().equals("workerHeartbeat")) {
                heartbeats.add((ClusterWorkerHeartbeat) args[3]);
            }
            return method.getReturnType() == Assignment.class ? assignment : null;
        });
        WorkerState state = new WorkerState(conf, null, id, "node", () -> null, port, id + port, conf, fake(IStateStorage.class, (method, args) -> null),
                cluster, List.of(), registry, null);
        for (Field field : WorkerState.class.getDeclaredFields()) {
            field.setAccessible(true);
            if (field.get(state) instanceof StormTimer timer) {
                stops.push(timer::close);
            } else if (field.get(state) instanceof IContext transport) {
                stops.push(transport::term);
            }
        }
        stops.push(state::haltWorkerTransfer);
        set(WorkerState.class, "suicideCallback", state, (Runnable) () -> crashed.set(true));
        state.getStormComponentToDebug().set(new ConcurrentHashMap<>());
        state.getIsTopologyActive().set(true);
        return state;
    }

    private void start(WorkerState state, boolean fast) throws Exception {
        state.refreshConnections();
        List<Executor> own = state.getLocalExecutors().stream().map(each -> Executor.mkExecutor(state, each, Map.of("secret", "first"))).toList();
        for (Executor executor : own) {
            org.apache.storm.executor.error.IReportError report = errors::add;
            set(Executor.class, "reportError", executor, report);
            set(Executor.class, "reportErrorDie", executor, new org.apache.storm.executor.error.ReportErrorAndDie(report, state.getSuicideCallback()));
            executor.getTaskIds().forEach(task -> executors.put(task, executor));
            executor.getTaskIds().forEach(task -> state.getLocalReceiveQueues().put(task, executor.getReceiveQueue()));
        }
        Thread transfer = state.makeTransferThread();
        stops.push(transfer::join);
        stops.push(transfer::interrupt);
        stops.push(Utils.asyncLoop(() -> {
            state.refreshBackPressureStatus();
            return 2L;
        })::interrupt);
        for (Executor executor : own) {
            // Storm allows one system bolt in a JVM.
            stops.push(executor.getComponentId().equals("__system") ? executor.getReceiveQueue() : executor.execute()::shutdown);
        }
        if (!fast) {
            state.getIsWorkerActive().countDown(); // A fast worker must do without Storm's timer.
        }
    }

    Executor executor(String component) {
        return executors.get(states.get(0).getComponentToSortedTasks().get(component).get(0));
    }

    void tick(String component) {
        states.get(0).getComponentToSortedTasks().get(component).forEach(this::tick);
    }

    void tick(int task) {
        Executor executor = executors.get(task);
        try {
            executor.getReceiveQueue().publish(new AddressedTuple(task,
                    new TupleImpl(executor.getWorkerTopologyContext(), new Values(1), "__system", -1, Constants.SYSTEM_TICK_STREAM_ID)));
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    static void await(String what, BooleanSupplier condition) {
        for (long start = System.nanoTime(); !condition.getAsBoolean(); LockSupport.parkNanos(1_000_000)) {
            assertTrue(System.nanoTime() - start < TimeUnit.SECONDS.toNanos(30), what);
        }
    }

    private static void set(Class<?> owner, String name, Object holder, Object value) throws ReflectiveOperationException {
        Field field = owner.getDeclaredField(name);
        field.setAccessible(true);
        field.set(holder, value);
    }

    static <T> T fake(Class<T> type, BiFunction<Method, Object[], Object> answers) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (self, method, args) -> answers.apply(method, args)));
    }

    @Override
    public void close() {
        try {
            while (!stops.isEmpty()) {
                stops.pop().close();
            }
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }
}
