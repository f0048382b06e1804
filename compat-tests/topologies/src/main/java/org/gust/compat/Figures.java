// SPDX-License-Identifier: Apache-2.0

package org.gust.compat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.storm.metric.api.IMetricsConsumer;
import org.apache.storm.spout.SpoutOutputCollector;
import org.apache.storm.task.IErrorReporter;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.BasicOutputCollector;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.topology.base.BaseBasicBolt;
import org.apache.storm.topology.base.BaseRichSpout;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.tuple.Values;
import org.apache.storm.utils.Utils;
import org.gust.compat.part.Ledger;

/**
 * Three loads of a fixed size, whose statistics are compared between workers. They begin when the file "go" exists, and the file "metrics" gets
 * the built-in metrics. With {@code compat.unregistered}, Kryo lacks the classes of the metrics' tuples.
 */
public final class Figures {
    private Figures() {
    }

    public static void main(String[] args) throws Exception {
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout("blocking", new Source(40, 1, 400));
        builder.setBolt("quick", new Step(10)).shuffleGrouping("blocking");

        builder.setSpout("bursty", new Source(150, 50, 4000));
        builder.setBolt("relay", new Step(0)).shuffleGrouping("bursty");
        builder.setBolt("sink", new Step(20)).shuffleGrouping("relay");

        builder.setSpout("eager", new Source(300, 1, 0)).setMaxSpoutPending(5);
        builder.setBolt("slow", new Step(50)).shuffleGrouping("eager");

        Job job = Job.of(args);
        job.conf.put("topology.metrics.consumer.register", List.of(Map.of("class", Consumer.class.getName(), "parallelism.hint", 1)));
        if (!job.given("compat.unregistered", false)) {
            job.conf.put("topology.kryo.register", List.of("java.util.Collections$EmptyMap", "java.util.LinkedList"));
        }
        job.submit(builder.createTopology());
    }

    private static Path file(Map<String, Object> conf, String name) {
        return Path.of((String) conf.get(Ledger.OUT), name);
    }

    /** Blocks in {@code nextTuple} before each burst, as a consumer's poll does. */
    private static final class Source extends BaseRichSpout {
        private final int total;
        private final int burst;
        private final long blockMillis;
        private transient SpoutOutputCollector collector;
        private transient Path go;
        private transient int sent;

        Source(int total, int burst, long blockMillis) {
            this.total = total;
            this.burst = burst;
            this.blockMillis = blockMillis;
        }

        @Override
        public void open(Map<String, Object> conf, TopologyContext context, SpoutOutputCollector collector) {
            this.collector = collector;
            go = file(conf, "go");
        }

        @Override
        public void nextTuple() {
            Utils.sleep(blockMillis);
            for (int i = 0; i < burst && sent < total && Files.exists(go); i++) {
                sent++;
                collector.emit(new Values(sent), sent);
            }
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("n"));
        }
    }

    private static final class Step extends BaseBasicBolt {
        private final long millis;

        Step(long millis) {
            this.millis = millis;
        }

        @Override
        public void execute(Tuple input, BasicOutputCollector collector) {
            Utils.sleep(millis);
            collector.emit(input.getValues());
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("n"));
        }
    }

    /** Writes a line with the component, the name and the value of each metric. */
    public static final class Consumer implements IMetricsConsumer {
        private Path out;

        @Override
        public void prepare(Map<String, Object> conf, Object argument, TopologyContext context, IErrorReporter errors) {
            out = file(conf, "metrics");
        }

        @Override
        public void handleDataPoints(TaskInfo task, Collection<DataPoint> points) {
            List<String> lines = points.stream().map(point -> task.srcComponentId + "\t" + point.name + "\t" + point.value)
                .collect(Collectors.toList());
            try {
                Files.write(out, lines, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void cleanup() {
        }
    }
}
