// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import org.apache.storm.Config;
import org.apache.storm.daemon.StormCommon;
import org.apache.storm.generated.GlobalStreamId;
import org.apache.storm.generated.Grouping;
import org.apache.storm.grouping.CustomStreamGrouping;
import org.apache.storm.serialization.KryoTupleDeserializer;
import org.apache.storm.serialization.KryoTupleSerializer;
import org.apache.storm.spout.SpoutOutputCollector;
import org.apache.storm.task.OutputCollector;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.task.WorkerTopologyContext;
import org.apache.storm.topology.BoltDeclarer;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.topology.base.BaseRichBolt;
import org.apache.storm.topology.base.BaseRichSpout;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.tuple.TupleImpl;
import org.apache.storm.tuple.Values;
import org.apache.storm.utils.TupleUtils;

/** A random topology. What a component does with a tuple depends only on the tuple's name, so every correct engine gives the same {@link Trace}. */
final class Generated {
    private static final int ROOTS = 12;
    private static final List<String> STREAMS = List.of("default", "side", "direct");

    final TopologyBuilder builder = new TopologyBuilder();
    final Map<String, Object> conf = new HashMap<>();
    final List<String> spouts = new ArrayList<>();
    int roots;

    Generated(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        conf.put("seed", seed);
        conf.put(Config.TOPOLOGY_ACKER_EXECUTORS, random.nextInt(10) == 0 ? 0 : random.nextInt(1, 3));
        conf.put(Config.TOPOLOGY_EXECUTOR_RECEIVE_BUFFER_SIZE, random.nextBoolean() ? 1 << 14 : 8);
        conf.put(Config.TOPOLOGY_TRANSFER_BUFFER_SIZE, random.nextBoolean() ? 1000 : 16);
        conf.put(Config.TOPOLOGY_DEBUG, random.nextInt(10) == 0);
        conf.put(Config.TOPOLOGY_TESTING_ALWAYS_TRY_SERIALIZE, random.nextInt(10) == 0);
        for (int i = random.nextInt(2); i < 2; i++) {
            int tasks = random.nextInt(1, 3);
            builder.setSpout("s" + i, new Source(), random.nextInt(tasks) + 1).setNumTasks(tasks);
            spouts.add("s" + i);
            roots += tasks * ROOTS;
        }
        List<String> sources = new ArrayList<>(spouts);
        for (int i = random.nextInt(4); i < 5; i++) {
            int tasks = random.nextInt(1, 4);
            BoltDeclarer bolt = builder.setBolt("b" + i, new Step(), random.nextInt(tasks) + 1).setNumTasks(tasks);
            subscribe(bolt, sources.get(sources.size() - 1), "default", random);
            subscribe(bolt, sources.get(random.nextInt(sources.size())), STREAMS.get(random.nextInt(3)), random);
            sources.add("b" + i);
        }
    }

    private static void subscribe(BoltDeclarer bolt, String source, String stream, SplittableRandom random) {
        switch (stream.equals("direct") ? -1 : random.nextInt(8)) {
            case 0 -> bolt.shuffleGrouping(source, stream);
            case 1 -> bolt.localOrShuffleGrouping(source, stream);
            case 2 -> bolt.noneGrouping(source, stream);
            case 3 -> bolt.allGrouping(source, stream);
            case 4 -> bolt.globalGrouping(source, stream);
            case 5 -> bolt.fieldsGrouping(source, stream, new Fields("key"));
            case 6 -> bolt.fieldsGrouping(source, stream, new Fields("name", "key"));
            case 7 -> bolt.customGrouping(source, stream, new Subset());
            default -> bolt.directGrouping(source, stream);
        }
    }

    private static void declare(OutputFieldsDeclarer declarer) {
        STREAMS.forEach(stream -> declarer.declareStream(stream, stream.equals("direct"), new Fields("name", "key", "roots", "sequence")));
    }

    private static SplittableRandom dice(TopologyContext context, String name) {
        return new SplittableRandom((Long) context.getConf().get("seed") << 32 ^ name.hashCode());
    }

    private static Values values(String name, SplittableRandom dice, List<String> roots, int sequence) {
        Object[] keys = {null, dice.nextInt(), dice.nextLong(), "k" + dice.nextInt(9), new byte[] {(byte) dice.nextInt()}, new Values(1.5, name)};
        return new Values(name, keys[dice.nextInt(keys.length)], new ArrayList<>(roots), sequence);
    }

    private static List<Integer> directTarget(TopologyContext context, SplittableRandom dice) {
        List<Integer> tasks = context.getThisTargets().getOrDefault("direct", Map.of()).keySet().stream()
                .flatMap(component -> context.getComponentTasks(component).stream()).sorted().toList();
        return tasks.isEmpty() ? tasks : List.of(tasks.get(dice.nextInt(tasks.size())));
    }

    private static final class Subset implements CustomStreamGrouping {
        private List<Integer> tasks;

        @Override
        public void prepare(WorkerTopologyContext context, GlobalStreamId stream, List<Integer> targets) {
            tasks = targets;
        }

        @Override
        public List<Integer> chooseTasks(int task, List<Object> values) {
            return tasks.stream().filter(target -> (values.get(0).hashCode() >> target % 4 & 1) == 0).toList();
        }
    }

    private static final class Source extends BaseRichSpout {
        private transient Trace trace;
        private transient TopologyContext context;
        private transient SpoutOutputCollector collector;
        private int sequence;

        @Override
        public void open(Map<String, Object> conf, TopologyContext context, SpoutOutputCollector collector) {
            trace = Trace.current;
            this.context = context;
            this.collector = collector;
        }

        @Override
        public void nextTuple() {
            if (sequence == ROOTS) {
                return;
            }
            String name = context.getThisTaskId() + "-" + sequence++;
            SplittableRandom dice = dice(context, name);
            String id = dice.nextInt(8) == 0 ? null : name;
            List<String> roots = id == null ? List.of() : List.of(id);
            Values values = values(name, dice, roots, sequence);
            List<Integer> direct = dice.nextInt(5) == 0 ? directTarget(context, dice) : List.of();
            trace.update(roots, root -> { });
            trace.emit(name, roots, () -> {
                direct.forEach(task -> collector.emitDirect(task, "direct", values, id));
                return direct.isEmpty() ? collector.emit(dice.nextInt(4) == 0 ? "side" : "default", values, id) : direct;
            });
            trace.unfinished.decrementAndGet();
        }

        @Override
        public void ack(Object id) {
            trace.result((String) id, "ack", StormCommon.hasAckers(context.getConf()));
        }

        @Override
        public void fail(Object id) {
            trace.result((String) id, "fail", true);
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declare(declarer);
        }
    }

    private static final class Step extends BaseRichBolt {
        private transient Trace trace;
        private transient TopologyContext context;
        private transient OutputCollector collector;
        private transient ExecutorService background;
        private transient List<Tuple> held;
        private transient KryoTupleSerializer serializer;
        private transient KryoTupleDeserializer deserializer;
        private int sequence;

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context, OutputCollector collector) {
            trace = Trace.current;
            this.context = context;
            this.collector = collector;
            background = Executors.newSingleThreadExecutor();
            held = new ArrayList<>();
        }

        @Override
        public void execute(Tuple input) {
            if (TupleUtils.isTick(input)) {
                join();
                return;
            }
            Grouping grouping = context.getThisSources().get(input.getSourceGlobalStreamId());
            boolean anyTask = grouping.is_set_shuffle() || grouping.is_set_none() || grouping.is_set_local_or_shuffle();
            String receiver = context.getThisComponentId() + (anyTask ? "" : "#" + context.getThisTaskId());
            trace.arrived(input, context.getThisTaskId(), receiver);
            String name = input.getString(0) + "/" + receiver;
            SplittableRandom dice = dice(context, name);
            Tuple tuple = dice.nextInt(12) == 0 ? store(input, dice.nextBoolean()) : dice.nextInt(12) == 0 ? new TupleImpl(input) : input;
            if (!anyTask && dice.nextInt(10) == 0) {
                held.add(tuple);
                trace.unfinished.decrementAndGet();
            } else if (dice.nextInt(6) == 0) {
                background.execute(() -> handle(tuple, name, dice));
            } else {
                handle(tuple, name, dice);
            }
        }

        /** Does what a persistent window does, which later uses either the original or the copy. */
        private Tuple store(Tuple tuple, boolean evicted) {
            if (serializer == null) {
                serializer = new KryoTupleSerializer(context.getConf(), context);
                deserializer = new KryoTupleDeserializer(context.getConf(), context);
            }
            serializer.serialize(tuple);
            Tuple copy = deserializer.deserialize(serializer.serialize(tuple));
            return evicted ? copy : tuple;
        }

        private void join() {
            if (!held.isEmpty()) {
                String name = "join" + context.getThisTaskId();
                emit(name, held, held.stream().flatMap(tuple -> rootsOf(tuple).stream()).distinct().toList(), dice(context, name));
                held.forEach(this::ack);
            }
            trace.unfinished.decrementAndGet();
        }

        private void handle(Tuple tuple, String name, SplittableRandom dice) {
            List<String> roots = rootsOf(tuple);
            for (int i = dice.nextInt(3); i > 0; i--) {
                boolean anchored = dice.nextInt(8) > 0;
                emit(name + "." + i, anchored ? List.of(tuple) : null, anchored ? roots : List.of(), dice);
            }
            int kind = dice.nextInt(120);
            trace.update(roots, root -> root.racy |= kind >= 2 && kind <= 5);
            trace.update(roots, root -> root.failed |= kind == 1);
            switch (kind) {
                case 1, 2 -> collector.fail(tuple);
                case 6 -> LockSupport.parkNanos(2_000_000);
                case 7 -> collector.resetTimeout(tuple);
                case 8 -> assertThrows(IllegalArgumentException.class, () -> collector.emit("direct?", tuple, new Values()));
                default -> { }
            }
            if (kind > 1) {
                ack(tuple);
            }
            switch (kind) {
                case 3 -> collector.ack(tuple);
                case 4 -> collector.fail(tuple);
                case 5 -> emit(name + ".late", List.of(tuple), List.of(), dice);
                default -> { }
            }
            trace.unfinished.decrementAndGet();
        }

        private void ack(Tuple tuple) {
            trace.update(rootsOf(tuple), root -> root.open--);
            collector.ack(tuple);
        }

        private synchronized void emit(String name, List<Tuple> anchors, List<String> roots, SplittableRandom dice) {
            Values values = values(name, dice, roots, sequence++);
            List<Integer> direct = dice.nextInt(5) == 0 ? directTarget(context, dice) : List.of();
            String stream = dice.nextInt(4) == 0 ? "side" : "default";
            trace.emit(name, roots, () -> {
                direct.forEach(task -> collector.emitDirect(task, "direct", anchors, values));
                if (!direct.isEmpty()) {
                    return direct;
                }
                return anchors != null && anchors.size() == 1 ? collector.emit(stream, anchors.get(0), values) : collector.emit(stream, anchors, values);
            });
        }

        private static List<String> rootsOf(Tuple tuple) {
            return ((List<?>) tuple.getValue(2)).stream().map(String.class::cast).toList();
        }

        @Override
        public void cleanup() {
            background.shutdown();
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declare(declarer);
        }
    }
}
