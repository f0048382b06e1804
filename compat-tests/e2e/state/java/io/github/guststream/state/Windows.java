// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.state;

import java.io.PrintStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.apache.storm.generated.StormTopology;
import org.apache.storm.metrics2.StormMetricRegistry;
import org.apache.storm.state.KeyValueState;
import org.apache.storm.state.State;
import org.apache.storm.state.StateProvider;
import org.apache.storm.task.IOutputCollector;
import org.apache.storm.task.OutputCollector;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.testing.TestWordSpout;
import org.apache.storm.topology.PersistentWindowedBoltExecutor;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.topology.base.BaseStatefulWindowedBolt;
import org.apache.storm.topology.base.BaseWindowedBolt.Count;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.TupleImpl;
import org.apache.storm.tuple.Values;
import org.apache.storm.utils.ConfigUtils;
import org.apache.storm.windowing.TupleWindow;

/**
 * Ends Storm's executor of persistent windows at each step of a checkpoint, and recovers as the checkpoint spout would. For each step it
 * prints the windows that the bolt has stored in its own state, and how often the provider ended the worker.
 */
public final class Windows implements StateProvider {
    private static final int LENGTH = 10;
    /** Each call goes to the window's three states, and then to the bolt's own. */
    private static final int STATES = 4;

    private static String socket;
    private static int callsLeft;

    /** Stands for the end of the worker. */
    private static final class Crash extends RuntimeException {}

    private static final class Bolt extends BaseStatefulWindowedBolt<KeyValueState<String, String>> {
        private KeyValueState<String, String> state;

        @Override
        public void initState(KeyValueState<String, String> state) {
            this.state = state;
        }

        @Override
        public void execute(TupleWindow window) {
            state.put("windows", state.get("windows", "") + window.get().stream().map(tuple -> tuple.getLong(0)).toList());
        }
    }

    @Override
    public State newState(String namespace, Map<String, Object> conf, TopologyContext context) {
        conf.put("topology.state.provider.config", "{\"kryo\": " + Boolean.getBoolean("kryo") + "}");
        State state = KeyValueStateProvider.open(socket, namespace, conf, context);
        return proxy(KeyValueState.class, (self, method, args) -> {
            if (List.of("prepareCommit", "commit", "rollback").contains(method.getName()) && callsLeft-- == 0) {
                throw new Crash();
            }
            try {
                return method.invoke(state, args);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        });
    }

    public static void main(String[] args) {
        PrintStream out = System.out;
        System.setOut(System.err); // logs go there too
        socket = args[0];
        WindowStates.exit = reason -> {
            throw new Crash();
        };
        for (int calls = 0; calls < 2 * STATES; calls++) {
            for (boolean commits : calls < STATES ? List.of(false) : List.of(false, true)) {
                for (int restarts = 1; restarts <= 2; restarts++) {
                    String topology = (commits ? "commit" : "rollback") + "-calls-" + calls + "-restarts-" + restarts;
                    out.println(topology + ": " + play(topology, calls, commits, restarts));
                }
            }
        }
    }

    private static String play(String topology, int calls, boolean commits, int restarts) {
        Task task = new Task(topology, Task::rollback);
        task.feed(1, 19);
        task.checkpoint(1);
        task.feed(20, 21);
        callsLeft = calls;
        try {
            task.prepare(2);
            task.finish(commits);
            throw new IllegalStateException("the task outlived " + calls + " calls");
        } catch (Crash expected) {
            // The task starts again below.
        }
        int exits = 0;
        try {
            task = new Task(topology, next -> next.finish(commits));
        } catch (Crash exit) {
            exits++;
            task = new Task(topology, next -> next.finish(commits));
        }
        if (restarts > 1) {
            task.checkpoint(3); // without new tuples, it stores only a part of what the executor has read
            task = new Task(topology, Task::rollback);
        }
        task.feed(commits ? 22 : 20, 50); // an upstream window sends its tuples again only after a rollback
        task.checkpoint(4);
        task.rollback(); // this one concerns no interrupted checkpoint, and must not end the worker
        return exits + " exits, " + task.own.get("windows");
    }

    /** One start of the bolt's task. */
    private static final class Task {
        private final PersistentWindowedBoltExecutor<KeyValueState<String, String>> executor;
        private final KeyValueState<String, String> own;
        private final TopologyContext context;

        @SuppressWarnings("unchecked")
        Task(String topology, Consumer<Task> recovery) {
            callsLeft = Integer.MAX_VALUE;
            Bolt bolt = new Bolt();
            bolt.withPersistence().withTumblingWindow(Count.of(LENGTH));
            Map<String, Object> conf = ConfigUtils.readStormConfig();
            conf.putAll(bolt.getComponentConfiguration());
            conf.putAll(Map.of("topology.name", topology, "topology.submitter.user", "alice", "topology.state.provider", Windows.class.getName()));
            TopologyBuilder builder = new TopologyBuilder();
            builder.setSpout("numbers", new TestWordSpout());
            StormTopology graph = builder.createTopology();
            context = new TopologyContext(graph, conf, Map.of(1, "recent", 2, "numbers"), Map.of("recent", List.of(1), "numbers", List.of(2)),
                    Map.of("numbers", Map.of("default", new Fields("word"))), Map.of(), "test-1", "", "", 1, 6700, List.of(1), new HashMap<>(),
                    new HashMap<>(), new HashMap<>(), new HashMap<>(), new AtomicBoolean(), new StormMetricRegistry());
            own = (KeyValueState<String, String>) new Windows().newState("recent-1", conf, context);
            executor = new PersistentWindowedBoltExecutor<>(bolt);
            executor.prepare(conf, context, new OutputCollector(proxy(IOutputCollector.class, (self, method, args) -> null)));
            recovery.accept(this);
            executor.initState(own);
        }

        void feed(long first, long last) {
            for (long number = first; number <= last; number++) {
                executor.execute(new TupleImpl(context, new Values(number), "numbers", 2, "default"));
            }
        }

        void checkpoint(long txid) {
            prepare(txid);
            commit(txid);
        }

        void prepare(long txid) {
            executor.prePrepare(txid);
            own.prepareCommit(txid);
        }

        void commit(long txid) {
            executor.preCommit(txid);
            own.commit(txid);
        }

        void finish(boolean commits) {
            if (commits) {
                commit(2);
            } else {
                rollback();
            }
        }

        void rollback() {
            executor.preRollback();
            own.rollback();
        }
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
