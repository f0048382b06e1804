// SPDX-License-Identifier: Apache-2.0

import com.codahale.metrics.MetricSet;
import io.github.guststream.internal.fields.FieldSettings;
import io.github.guststream.internal.offsets.KafkaPositions;
import java.lang.reflect.Method;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.apache.storm.generated.StormTopology;
import org.apache.storm.metric.api.IMetric;
import org.apache.storm.spout.ISpout;
import org.apache.storm.spout.SpoutOutputCollector;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.BasicOutputCollector;
import org.apache.storm.topology.IRichSpout;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.topology.base.BaseBasicBolt;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.utils.Utils;

/** One life of a spout task, wrapped as a worker wraps it. The test takes the place of the executor and the bolts. A run that is not closed has crashed. */
final class Run {
    private static final AtomicInteger TASKS = new AtomicInteger();

    final ISpout spout;
    final List<String> notices = new ArrayList<>();
    /** The message ids of the tuples that have got no ack, by their values. */
    final Map<String, Object> open = new HashMap<>();
    private final Deque<Map.Entry<String, Object>> emitted = new ArrayDeque<>();

    Run(IRichSpout user, String topologyId, Map<String, Object> more) {
        this(user, topologyId, more, Map.of());
    }

    /** The topology also has the other spouts, which do not run. */
    Run(IRichSpout user, String topologyId, Map<String, Object> more, Map<String, IRichSpout> others) {
        Map<String, Object> conf = new HashMap<>(Map.of("topology.name", "words", "gust.state.fields", "auto"));
        conf.put("gust.kafka.position.prompt", Map.of("lines", true));
        conf.putAll(more);
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout("lines", user);
        others.forEach(builder::setSpout);
        builder.setBolt("count", new Idle()).shuffleGrouping("lines");
        StormTopology topology = builder.createTopology();
        wrap(conf, topology);
        spout = (ISpout) Utils.javaDeserialize(topology.get_spouts().get("lines").get_spout_object().get_serialized_java(), Object.class);
        spout.open(conf, contextOf(topology, conf, topologyId), new SpoutOutputCollector(null) {
            @Override
            public List<Integer> emit(String stream, List<Object> values, Object messageId) {
                emitted.add(Map.entry((String) values.get(values.size() - 1), messageId));
                return List.of();
            }

            @Override
            public void reportError(Throwable notice) {
                notices.add(notice.toString());
            }
        });
        spout.activate();
    }

    /** Uses reflection, because the library of release 0.6.0 takes no predicate. */
    private static void wrap(Map<String, Object> conf, StormTopology topology) {
        Predicate<String> keepsFields = id -> FieldSettings.of(conf, id) != null;
        Method wrap = Arrays.stream(KafkaPositions.class.getMethods()).filter(method -> method.getName().equals("wrap")).findFirst().orElseThrow();
        try {
            wrap.invoke(null, Arrays.copyOf(new Object[] {conf, topology, keepsFields}, wrap.getParameterCount()));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    private static TopologyContext contextOf(StormTopology topology, Map<String, Object> conf, String id) {
        int task = TASKS.incrementAndGet();
        return new TopologyContext(topology, conf, Map.of(task, "lines"), Map.of("lines", List.of(task)), Map.of(), Map.of(), id, "", "", task, 1,
                List.of(task), Map.of(), Map.of(), Map.of(), Map.of(), null, null) {
            @Override
            public void registerMetricSet(String prefix, MetricSet set) {}

            @Override
            @SuppressWarnings("deprecation")
            public <T extends IMetric> T registerMetric(String name, T metric, int seconds) {
                return metric;
            }
        };
    }

    static void await(String what, Callable<Boolean> holds) throws Exception {
        long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(2);
        while (!holds.call()) {
            if (System.nanoTime() - deadline > 0) {
                throw new AssertionError("waited in vain for " + what);
            }
            Thread.sleep(1);
        }
    }

    /** Returns the values that the spout emits up to and including the last one. It acks those that do not stay open. */
    List<String> readThrough(String last, Predicate<String> staysOpen) throws Exception {
        List<String> values = new ArrayList<>();
        await("the record " + last, () -> {
            for (Map.Entry<String, Object> tuple = next(); tuple != null; tuple = next()) {
                values.add(tuple.getKey());
                if (staysOpen.test(tuple.getKey())) {
                    open.put(tuple.getKey(), tuple.getValue());
                } else {
                    spout.ack(tuple.getValue());
                }
                if (tuple.getKey().equals(last)) {
                    return true;
                }
            }
            return false;
        });
        return values;
    }

    private Map.Entry<String, Object> next() {
        spout.nextTuple();
        return emitted.poll();
    }

    List<String> readThrough(String last) throws Exception {
        return readThrough(last, value -> false);
    }

    /** Reads through a record, and closes the spout. */
    List<String> finish(String last, Predicate<String> staysOpen) throws Exception {
        List<String> values = readThrough(last, staysOpen);
        spout.close();
        return values;
    }

    List<String> finish(String last) throws Exception {
        return finish(last, value -> false);
    }

    private static final class Idle extends BaseBasicBolt {
        @Override
        public void execute(Tuple tuple, BasicOutputCollector collector) {}

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {}
    }
}
