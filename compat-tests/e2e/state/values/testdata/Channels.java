// SPDX-License-Identifier: Apache-2.0

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.apache.storm.Config;
import org.apache.storm.StormSubmitter;
import org.apache.storm.generated.StormTopology;
import org.apache.storm.spout.SpoutOutputCollector;
import org.apache.storm.state.KeyValueState;
import org.apache.storm.task.OutputCollector;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.BasicOutputCollector;
import org.apache.storm.topology.IBasicBolt;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.topology.base.BaseBasicBolt;
import org.apache.storm.topology.base.BaseRichSpout;
import org.apache.storm.topology.base.BaseStatefulBolt;
import org.apache.storm.trident.TridentTopology;
import org.apache.storm.trident.operation.BaseFilter;
import org.apache.storm.trident.operation.TridentCollector;
import org.apache.storm.trident.operation.builtin.Count;
import org.apache.storm.trident.spout.IBatchSpout;
import org.apache.storm.trident.testing.MemoryMapState;
import org.apache.storm.trident.tuple.TridentTuple;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.tuple.Values;

/**
 * Counts the constants of an enum. Its arguments are the topology's name, a directory, and the bolts or "trident". The file "round" in that
 * directory has each constant emitted once, and is deleted when all are acked. Each count goes into the file BOLT-CONSTANT.
 */
public final class Channels {
    /** The bolts in Kotlin and Scala use it too. */
    public enum Channel { WEB, SHOP, PHONE, MAIL, APP, FAIR, AGENT, KIOSK }

    /** Its hash code derives from that of the enum. */
    public record Sale(Channel channel, int year) implements java.io.Serializable {}

    private Channels() {}

    public static void main(String[] args) throws Exception {
        Config conf = new Config();
        conf.put(Config.TOPOLOGY_FALL_BACK_ON_JAVA_SERIALIZATION, true);
        conf.put(Config.TOPOLOGY_MESSAGE_TIMEOUT_SECS, 180);
        conf.registerSerialization(Channel.class);
        StormSubmitter.submitTopology(args[0], conf, args[2].equals("trident") ? trident(args[1]) : bolts(args[1], args[2].split(",")));
    }

    private static StormTopology bolts(String out, String[] names) throws ReflectiveOperationException {
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout("rounds", new Rounds(out));
        for (String name : names) {
            var declarer = switch (name) {
                case "provider" -> builder.setBolt(name, new InProvider(out), 3);
                case "fields", "records" -> builder.setBolt(name, new InFields(out, name), 3);
                default -> builder.setBolt(name, (IBasicBolt) Class.forName(name).getConstructor(String.class).newInstance(out), 3);
            };
            declarer.fieldsGrouping("rounds", new Fields(name.equals("records") ? "sale" : "channel"));
        }
        return builder.createTopology();
    }

    private static StormTopology trident(String out) {
        TridentTopology topology = new TridentTopology();
        topology.newStream("rounds", new Batches(out)).groupBy(new Fields("channel"))
                .persistentAggregate(new MemoryMapState.Factory(), new Count(), new Fields("count")).parallelismHint(3)
                .newValuesStream().filter(new Reporting(out));
        return topology.build();
    }

    public static void report(String out, String bolt, Object channel, long count) {
        try {
            Files.writeString(Path.of(out, bolt + "-" + channel), Long.toString(count));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Gives the thread's later objects other identity hash codes than those of an earlier JVM. */
    private static void shiftHashCodes() {
        for (long i = ProcessHandle.current().pid() % 1000; i >= 0; i--) {
            System.identityHashCode(new Object());
        }
    }

    static final class Rounds extends BaseRichSpout {
        private final File round;
        private transient SpoutOutputCollector collector;
        private int pending;

        Rounds(String out) {
            round = new File(out, "round");
        }

        @Override
        public void open(Map<String, Object> conf, TopologyContext context, SpoutOutputCollector output) {
            collector = output;
            shiftHashCodes();
        }

        @Override
        public void nextTuple() {
            if (pending == 0 && round.exists()) {
                pending = Channel.values().length;
                for (Channel channel : Channel.values()) {
                    collector.emit(new Values(channel, new Sale(channel, 2027)), channel.name());
                }
            }
        }

        @Override
        public void ack(Object id) {
            if (--pending == 0 && !round.delete()) {
                throw new IllegalStateException("cannot delete " + round);
            }
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("channel", "sale"));
        }
    }

    static final class InFields extends BaseBasicBolt {
        private final Map<Object, Long> counts = new HashMap<>();
        private final String out;
        private final String name;

        InFields(String out, String name) {
            this.out = out;
            this.name = name;
        }

        @Override
        public void execute(Tuple tuple, BasicOutputCollector collector) {
            report(out, name, tuple.getValue(0), counts.merge(tuple.getValue(name.equals("records") ? 1 : 0), 1L, Long::sum));
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {}
    }

    static final class InProvider extends BaseStatefulBolt<KeyValueState<Object, Long>> {
        private final String out;
        private transient KeyValueState<Object, Long> counts;
        private transient OutputCollector collector;

        InProvider(String out) {
            this.out = out;
        }

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context, OutputCollector output) {
            collector = output;
        }

        @Override
        public void initState(KeyValueState<Object, Long> state) {
            counts = state;
        }

        @Override
        public void execute(Tuple tuple) {
            long count = counts.get(tuple.getValue(0), 0L) + 1;
            counts.put(tuple.getValue(0), count);
            report(out, "provider", tuple.getValue(0), count);
            collector.ack(tuple);
        }
    }

    static final class Batches implements IBatchSpout {
        private final File round;
        private long pending = -1;

        Batches(String out) {
            round = new File(out, "round");
        }

        @Override
        public void open(Map<String, Object> conf, TopologyContext context) {
            shiftHashCodes();
        }

        @Override
        public void emitBatch(long batch, TridentCollector collector) {
            boolean isDue = pending < 0 && round.exists();
            if (isDue || batch == pending) {
                pending = batch;
                for (Channel channel : Channel.values()) {
                    collector.emit(new Values(channel));
                }
            }
        }

        @Override
        public void ack(long batch) {
            if (pending >= 0 && batch > pending && round.delete()) { // A crash would repeat the last batch under its txid.
                pending = -1;
            }
        }

        @Override
        public void close() {}

        @Override
        public Map<String, Object> getComponentConfiguration() {
            return null;
        }

        @Override
        public Fields getOutputFields() {
            return new Fields("channel");
        }
    }

    static final class Reporting extends BaseFilter {
        private final String out;

        Reporting(String out) {
            this.out = out;
        }

        @Override
        public boolean isKeep(TridentTuple tuple) {
            report(out, "trident", tuple.getValue(0), tuple.getLong(1));
            return true;
        }
    }
}
