// SPDX-License-Identifier: Apache-2.0

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import org.apache.storm.Config;
import org.apache.storm.StormSubmitter;
import org.apache.storm.bolt.JoinBolt;
import org.apache.storm.spout.SpoutOutputCollector;
import org.apache.storm.state.KeyValueState;
import org.apache.storm.task.OutputCollector;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.BasicOutputCollector;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.topology.base.BaseBasicBolt;
import org.apache.storm.topology.base.BaseRichSpout;
import org.apache.storm.topology.base.BaseStatefulWindowedBolt;
import org.apache.storm.topology.base.BaseWindowedBolt;
import org.apache.storm.topology.base.BaseWindowedBolt.Duration;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.tuple.Values;
import org.apache.storm.windowing.TupleWindow;

/** Event-time windows that know nothing of sites. Each component appends the ids that it has handled to a file with its name. */
public class EventTime {
    private static final int STEP_MILLIS = 20;
    private static final Duration LENGTH = Duration.seconds(2);
    private static final Duration LAG = Duration.seconds(5);

    private static Path fileOf(Map<String, Object> conf, TopologyContext context) {
        Path file = Path.of((String) conf.get("test.out"), context.getThisComponentId());
        append(file.resolveSibling("started"), context.getThisTaskId());
        return file;
    }

    private static void append(Path file, Object line) {
        try {
            Files.writeString(file, line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Emits an event for each step of the clock from the time in the file "go", and notes those that are acked. */
    static class Events extends BaseRichSpout {
        private transient SpoutOutputCollector out;
        private transient Path file;
        private transient int task;
        private long time;

        @Override
        public void open(Map<String, Object> conf, TopologyContext context, SpoutOutputCollector collector) {
            out = collector;
            file = fileOf(conf, context);
            task = context.getThisTaskId();
        }

        @Override
        public void nextTuple() {
            if (time == 0) {
                time = file.resolveSibling("go").toFile().lastModified();
            } else if (time < System.currentTimeMillis()) {
                time += STEP_MILLIS;
                fail(new Values(task + "-" + time, time));
            }
        }

        @Override
        public void ack(Object values) {
            append(file, ((Values) values).get(0));
        }

        @Override
        public void fail(Object values) {
            out.emit((Values) values, values);
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("id", "time"));
        }
    }

    static class Pass extends BaseBasicBolt {
        private transient Path file;

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context) {
            file = fileOf(conf, context);
        }

        @Override
        public void execute(Tuple input, BasicOutputCollector out) {
            append(file, input.getValue(0));
            out.emit(input.getValues());
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("id", "time"));
        }
    }

    static class Window extends BaseWindowedBolt {
        private transient Path file;

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context, OutputCollector collector) {
            file = fileOf(conf, context);
        }

        @Override
        public void execute(TupleWindow window) {
            window.get().forEach(tuple -> append(file, tuple.getValue(0)));
        }
    }

    static class KeptWindow extends BaseStatefulWindowedBolt<KeyValueState<String, Long>> {
        private transient Path file;

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context, OutputCollector collector) {
            file = fileOf(conf, context);
        }

        @Override
        public void initState(KeyValueState<String, Long> state) {}

        @Override
        public void execute(TupleWindow window) {
            window.get().forEach(tuple -> append(file, tuple.getValue(0)));
        }
    }

    private static BaseWindowedBolt timed(BaseWindowedBolt bolt) {
        return bolt.withTumblingWindow(LENGTH).withTimestampField("time").withLag(LAG);
    }

    /** Gives every event of "near" the time of a day earlier or of a day later. */
    private static long erratic(Tuple tuple) {
        long time = tuple.getLong(1);
        return time + (time / STEP_MILLIS % 2 == 0 ? 86_400_000 : -86_400_000);
    }

    public static void main(String[] args) throws Exception {
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout("near", new Events());
        builder.setSpout("far", new Events());
        builder.setSpout("both", new Events(), 2);
        builder.setBolt("plain", new Pass()).shuffleGrouping("both");
        builder.setBolt("window", timed(new Window()), 2).fieldsGrouping("both", new Fields("id"));
        builder.setBolt("divided", timed(new Window()), 2).fieldsGrouping("both", new Fields("id"));
        builder.setBolt("relay", new Pass()).shuffleGrouping("both");
        builder.setBolt("clock", new Window().withTumblingWindow(LENGTH)).globalGrouping("far");
        builder.setBolt("relayed", timed(new Window())).globalGrouping("relay");
        builder.setBolt("remote", timed(new Window())).globalGrouping("far");
        builder.setBolt("kept", (KeptWindow) timed(new KeptWindow().withMessageIdField("time"))).globalGrouping("both");
        builder.setBolt("join", timed(new JoinBolt("near", "time").join("far", "time", "near").select("far:id,time")), 2)
                .fieldsGrouping("near", new Fields("time")).fieldsGrouping("far", new Fields("time"));
        builder.setBolt("joined", new Pass()).shuffleGrouping("join");
        builder.setBolt("lossy", new Window().withTumblingWindow(LENGTH).withTimestampExtractor(EventTime::erratic)).globalGrouping("near");
        Config conf = new Config();
        conf.put("test.out", args[0]);
        conf.setMessageTimeoutSecs(20);
        StormSubmitter.submitTopology("events", conf, builder.createTopology());
    }
}
