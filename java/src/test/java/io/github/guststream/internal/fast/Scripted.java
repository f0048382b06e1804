// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.apache.storm.ICredentialsListener;
import org.apache.storm.spout.SpoutOutputCollector;
import org.apache.storm.task.OutputCollector;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.IRichBolt;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.topology.base.BaseRichBolt;
import org.apache.storm.topology.base.BaseRichSpout;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.tuple.Values;

/** A spout and a bolt that do what a test tells them. The test may also use their collectors from its own thread. */
final class Scripted {
    private static volatile Scripted current;

    final TopologyBuilder builder = new TopologyBuilder();
    final Queue<Consumer<SpoutOutputCollector>> emits = new ConcurrentLinkedQueue<>();
    final List<String> results = new CopyOnWriteArrayList<>();
    final List<String> secrets = new CopyOnWriteArrayList<>();
    final Map<String, OutputCollector> collectors = new ConcurrentHashMap<>();
    final Map<String, TopologyContext> contexts = new ConcurrentHashMap<>();
    final Map<String, BiConsumer<Tuple, OutputCollector>> bolts = new ConcurrentHashMap<>();
    /** The input of the bolts that have no entry in {@link #bolts}. */
    final Queue<Tuple> inbox = new ConcurrentLinkedQueue<>();
    volatile SpoutOutputCollector spout;

    /** The topology is the chain spout, first, second. */
    Scripted() {
        this(bolt -> bolt);
    }

    Scripted(UnaryOperator<IRichBolt> wrap) {
        current = this;
        builder.setSpout("spout", new Source());
        builder.setBolt("first", wrap.apply(new Step())).shuffleGrouping("spout");
        builder.setBolt("second", wrap.apply(new Step())).shuffleGrouping("first");
    }

    /** With two workers, the bolt second is alone in one of them. */
    Workers start(Map<String, Object> conf, boolean... fast) throws Exception {
        Workers workers = new Workers(builder, conf, component -> component.equals("second") ? fast.length - 1 : 0, fast);
        Workers.await("the components start", () -> contexts.size() == 3);
        return workers;
    }

    void emit(Object id) {
        emits.add(collector -> collector.emit(new Values(id), id));
    }

    Tuple take() {
        Workers.await("a tuple arrives", () -> !inbox.isEmpty());
        return inbox.remove();
    }

    void expect(String... wanted) {
        Workers.await("the spout hears " + List.of(wanted), () -> results.size() >= wanted.length);
        assertEquals(List.of(wanted), results);
    }

    private static final class Source extends BaseRichSpout implements ICredentialsListener {
        @Override
        public void open(Map<String, Object> conf, TopologyContext context, SpoutOutputCollector collector) {
            current.spout = collector;
            current.contexts.put("spout", context);
        }

        @Override
        public void nextTuple() {
            Optional.ofNullable(current.emits.poll()).ifPresent(emit -> emit.accept(current.spout));
        }

        @Override
        public void ack(Object id) {
            assertTrue(Thread.currentThread().getName().contains("spout-executor"));
            current.results.add("ack " + id);
        }

        @Override
        public void fail(Object id) {
            current.results.add("fail " + id);
        }

        @Override
        public void setCredentials(Map<String, String> credentials) {
            current.secrets.add(credentials.get("secret"));
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("value"));
        }
    }

    /** It is public so that a topology can describe it as a {@code JavaObject}. */
    public static final class Step extends BaseRichBolt implements ICredentialsListener {
        private String name;
        private long executed;

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context, OutputCollector collector) {
            name = context.getThisComponentId();
            current.collectors.put(name, collector);
            current.contexts.put(name, context);
        }

        @Override
        public void execute(Tuple tuple) {
            executed++;
            current.bolts.getOrDefault(name, (input, collector) -> current.inbox.add(input)).accept(tuple, current.collectors.get(name));
        }

        @Override
        public void setCredentials(Map<String, String> credentials) {
            current.secrets.add(credentials.get("secret"));
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("value"));
        }
    }
}
