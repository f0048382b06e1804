// SPDX-License-Identifier: Apache-2.0

import java.io.Serializable;
import java.util.HashMap;
import java.util.Map;
import org.apache.storm.Config;
import org.apache.storm.StormSubmitter;
import org.apache.storm.kafka.spout.FirstPollOffsetStrategy;
import org.apache.storm.kafka.spout.KafkaSpout;
import org.apache.storm.kafka.spout.KafkaSpoutConfig;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.BasicOutputCollector;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.topology.base.BaseBasicBolt;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.tuple.Values;
import org.apache.storm.utils.TupleUtils;

/** Counts words and their lengths. Each KEY=VALUE argument stands for an edit of the source, and one whose key has a dot is an entry of the conf. */
public final class Changing {
    private Changing() {}

    public static void main(String[] args) throws Exception {
        Map<String, String> edits = new HashMap<>();
        Config conf = new Config();
        for (String entry : args) {
            String[] parts = entry.split("=", 2);
            edits.put(parts[0], parts[1]);
            if (parts[0].contains(".")) {
                conf.put(parts[0], parts[1].matches("\\d+") ? Integer.valueOf(parts[1]) : parts[1]);
            }
        }
        StormSubmitter.submitTopology(edits.get("name"), conf, build(edits).createTopology());
    }

    private static TopologyBuilder build(Map<String, String> edits) {
        KafkaSpoutConfig<String, String> source = KafkaSpoutConfig.builder(edits.get("brokers"), edits.get("name"))
                .setProp("group.id", edits.get("group")).setProp("max.poll.records", number(edits, "poll"))
                .setFirstPollOffsetStrategy(FirstPollOffsetStrategy.valueOf(edits.get("strategy"))).build();
        TopologyBuilder builder = new TopologyBuilder();
        String spout = edits.get("spout");
        String split = edits.get("split");
        builder.setSpout(spout, new KafkaSpout<>(source), number(edits, "spouts"));
        builder.setBolt(split, edits.containsKey("fix") ? new FixedSplit() : new Split(), number(edits, "splits")).shuffleGrouping(spout);
        builder.setBolt(edits.get("count"), counter(edits), number(edits, "counts"))
                .fieldsGrouping(split, new Fields("word")).addConfiguration(Config.TOPOLOGY_TICK_TUPLE_FREQ_SECS, 1);
        builder.setBolt("lengths", new Lengths(edits)).globalGrouping(split).addConfiguration(Config.TOPOLOGY_TICK_TUPLE_FREQ_SECS, 1);
        if (edits.containsKey("sink")) {
            builder.setBolt(edits.get("sink"), new Split()).shuffleGrouping(spout);
        }
        return builder;
    }

    private static Count counter(Map<String, String> edits) {
        if (edits.containsKey("unstorable")) {
            return new CountWithItsThread(edits);
        } else if (edits.containsKey("threads")) {
            return new CountWithThreads(edits);
        }
        return edits.containsKey("times") ? new CountWithTimes(edits) : new Count(edits);
    }

    private static int number(Map<String, String> edits, String key) {
        return Integer.parseInt(edits.get(key));
    }

    static class Split extends BaseBasicBolt {
        String[] words(String line) {
            return line.split(" ");
        }

        @Override
        public void execute(Tuple tuple, BasicOutputCollector collector) {
            for (String word : words(tuple.getStringByField("value"))) {
                collector.emit(new Values(word));
            }
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("word"));
        }
    }

    static final class FixedSplit extends Split {
        @Override
        String[] words(String line) {
            return line.strip().split("\\s+");
        }
    }

    static class Count extends BaseBasicBolt {
        private final Map<String, Long> counts = new HashMap<>();
        private final int shortest;
        private final String host;
        private final String built;
        private final String out;
        private String file;

        Count(Map<String, String> edits) {
            shortest = number(edits, "shortest");
            host = edits.get("host");
            built = edits.get("built");
            out = edits.get("out");
        }

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context) {
            file = out + "/counts-" + context.getThisTaskIndex();
            System.out.println("The build of " + built + " reports to " + host + " and " + conf.get("report.url"));
        }

        @Override
        public void execute(Tuple tuple, BasicOutputCollector collector) {
            if (TupleUtils.isTick(tuple)) {
                StringBuilder text = new StringBuilder();
                counts.forEach((word, count) -> text.append(word).append(' ').append(count).append('\n'));
                Words.write(file, text);
            } else if (tuple.getString(0).length() >= shortest) {
                counts.merge(tuple.getString(0), 1L, Long::sum);
            }
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {}
    }

    static final class CountWithTimes extends Count {
        private final Map<String, Long> lastSeen = new HashMap<>();

        CountWithTimes(Map<String, String> edits) {
            super(edits);
        }

        @Override
        public void execute(Tuple tuple, BasicOutputCollector collector) {
            if (!TupleUtils.isTick(tuple) && lastSeen.put(tuple.getString(0), System.currentTimeMillis()) == null) {
                collector.emit(new Values(tuple.getString(0)));
            }
            super.execute(tuple, collector);
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("novelty"));
        }
    }

    /** The analysis finds a field that holds results and cannot be stored, so auto keeps none. */
    static final class CountWithItsThread extends Count {
        private final Map<String, Object> notes = new HashMap<>();

        CountWithItsThread(Map<String, String> edits) {
            super(edits);
        }

        @Override
        public void execute(Tuple tuple, BasicOutputCollector collector) {
            if (notes.put(tuple.getSourceStreamId(), tuple.size() > 0 ? Thread.currentThread() : "none") == null) {
                System.out.println("The stream is new");
            }
            super.execute(tuple, collector);
        }
    }

    /** The word "thread" gives it a value that cannot be stored, which no analysis foresees. */
    static final class CountWithThreads extends Count {
        private final Map<String, Object> notes = new HashMap<>();

        CountWithThreads(Map<String, String> edits) {
            super(edits);
        }

        private static Object threadByReflection() {
            try {
                return Class.forName("java.lang.Thread").getMethod("currentThread").invoke(null);
            } catch (ReflectiveOperationException e) {
                throw new IllegalStateException(e);
            }
        }

        @Override
        public void execute(Tuple tuple, BasicOutputCollector collector) {
            if (!TupleUtils.isTick(tuple)) {
                String word = tuple.getString(0);
                if (notes.put(word, word.equals("thread") ? threadByReflection() : word) == null) {
                    System.out.println("The word " + word + " is new");
                }
            }
            super.execute(tuple, collector);
        }
    }

    static final class Weighted implements Serializable {
        private final int weight;
        private long sum;

        Weighted(int weight) {
            this.weight = weight;
        }

        void add(int length) {
            sum += (long) weight * length;
        }
    }

    /** Its settings shape its fields in each way: as a first value, as an index, through a branch, from the conf and inside a kept object. */
    static final class Lengths extends BaseBasicBolt {
        private final Map<String, Long> kinds = new HashMap<>();
        private final int slots;
        private final int width;
        private final int longest;
        private final Weighted letters;
        private final String out;
        private long[] histogram;
        private String prefix;

        Lengths(Map<String, String> edits) {
            slots = number(edits, "slots");
            width = number(edits, "width");
            longest = number(edits, "longest");
            letters = new Weighted(number(edits, "weight"));
            out = edits.get("out");
        }

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context) {
            histogram = new long[slots];
            prefix = (String) conf.get("kinds.prefix");
        }

        @Override
        public void execute(Tuple tuple, BasicOutputCollector collector) {
            if (TupleUtils.isTick(tuple)) {
                report();
                return;
            }
            int length = tuple.getString(0).length();
            histogram[length / width % histogram.length]++;
            kinds.merge(prefix + (length > longest ? "long" : "short"), 1L, Long::sum);
            letters.add(length);
        }

        private void report() {
            StringBuilder text = new StringBuilder("letters " + letters.sum + "\n");
            for (int slot = 0; slot < histogram.length; slot++) {
                text.append("slot/").append(slot).append(' ').append(histogram[slot]).append('\n');
            }
            kinds.forEach((kind, count) -> text.append(kind).append(' ').append(count).append('\n'));
            Words.write(out + "/lengths", text);
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {}
    }
}
