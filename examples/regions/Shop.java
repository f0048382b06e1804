// SPDX-License-Identifier: Apache-2.0

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.storm.Config;
import org.apache.storm.StormSubmitter;
import org.apache.storm.bolt.JoinBolt;
import org.apache.storm.kafka.spout.KafkaSpout;
import org.apache.storm.kafka.spout.KafkaSpoutConfig;
import org.apache.storm.task.OutputCollector;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.BasicOutputCollector;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.topology.base.BaseBasicBolt;
import org.apache.storm.topology.base.BaseWindowedBolt;
import org.apache.storm.topology.base.BaseWindowedBolt.Duration;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.tuple.Values;
import org.apache.storm.windowing.TupleWindow;

/**
 * An ordinary Storm topology that knows nothing of sites; docs/multi-site/regions.md runs it in several. It reads the topics "clicks" and
 * "orders", whose records are "USER,MILLISECONDS". For each ten seconds of event time, it counts the clicks and joins them with the same
 * user's orders. Its argument is the file to which it appends the results.
 */
public class Shop {
    /** Splits a record into its user and its time. */
    public static class Parse extends BaseBasicBolt {
        @Override
        public void execute(Tuple record, BasicOutputCollector out) {
            String[] cells = record.getStringByField("value").split(",");
            out.emit(new Values(cells[0], Long.parseLong(cells[1])));
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("user", "time"));
        }
    }

    /** Emits the number of clicks in each window. */
    public static class Count extends BaseWindowedBolt {
        private OutputCollector out;

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context, OutputCollector collector) {
            out = collector;
        }

        @Override
        public void execute(TupleWindow window) {
            out.emit(new Values(window.getEndTimestamp(), window.get().size()));
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("end", "clicks"));
        }
    }

    /** Appends each result to a file. */
    public static class Write extends BaseBasicBolt {
        private final String file;

        Write(String file) {
            this.file = file;
        }

        @Override
        public void execute(Tuple result, BasicOutputCollector out) {
            String values = result.getValues().stream().map(String::valueOf).collect(Collectors.joining(" "));
            try {
                Files.writeString(Path.of(file), result.getSourceComponent() + " " + values + "\n", CREATE, APPEND);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {}
    }

    private static BaseWindowedBolt byEventTime(BaseWindowedBolt bolt) {
        return bolt.withTumblingWindow(Duration.seconds(10)).withTimestampField("time").withLag(Duration.seconds(5));
    }

    public static void main(String[] args) throws Exception {
        TopologyBuilder builder = new TopologyBuilder();
        for (String topic : new String[] {"clicks", "orders"}) {
            builder.setSpout(topic, new KafkaSpout<>(KafkaSpoutConfig.builder("localhost:9092", topic).setProp("group.id", "shop").build()));
            builder.setBolt("parse-" + topic, new Parse(), 2).shuffleGrouping(topic);
        }
        builder.setBolt("count", byEventTime(new Count())).globalGrouping("parse-clicks");
        JoinBolt join = new JoinBolt("parse-clicks", "user").join("parse-orders", "user", "parse-clicks").select("user,time");
        builder.setBolt("join", byEventTime(join)).fieldsGrouping("parse-clicks", new Fields("user")).fieldsGrouping("parse-orders", new Fields("user"));
        builder.setBolt("write", new Write(args[0])).globalGrouping("count").globalGrouping("join");
        Config conf = new Config();
        conf.setMessageTimeoutSecs(60);
        StormSubmitter.submitTopology("shop", conf, builder.createTopology());
    }
}
