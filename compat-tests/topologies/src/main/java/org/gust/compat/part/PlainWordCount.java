// SPDX-License-Identifier: Apache-2.0

package org.gust.compat.part;

import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.storm.spout.SpoutOutputCollector;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.BasicOutputCollector;
import org.apache.storm.topology.IBasicBolt;
import org.apache.storm.topology.IRichSpout;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.topology.base.BaseBasicBolt;
import org.apache.storm.topology.base.BaseRichSpout;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.tuple.Values;

/** An acked word count as Storm's users write it, for measurements. Sentences have 8 words out of 10,000. The spout's ledger is a {@link Tally}. */
public final class PlainWordCount {
    private PlainWordCount() {}

    public static TopologyBuilder builder() {
        return builder(new Sentences());
    }

    /** The spout's last field is the sentence. With {@code bench.tally}, the last bolt has a ledger too, which counts words. */
    public static TopologyBuilder builder(IRichSpout spout) {
        return counting(spout, new Split(), 2);
    }

    /** Counts the field {@code word} of what a bolt makes of a spout's tuples. */
    static TopologyBuilder counting(IRichSpout spout, IBasicBolt first, int executors) {
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout("spout", spout);
        builder.setBolt("split", first, executors).shuffleGrouping("spout");
        builder.setBolt("count", new Count(), executors).fieldsGrouping("split", new Fields("word"));
        builder.setBolt("sum", new Sum(), executors).shuffleGrouping("count");
        return builder;
    }

    private static final class Sentences extends BaseRichSpout {
        private transient SpoutOutputCollector collector;
        private transient Tally tally;
        private transient String[] sentences;
        private transient long next;

        @Override
        public void open(Map<String, Object> conf, TopologyContext context, SpoutOutputCollector collector) {
            this.collector = collector;
            tally = new Tally(Ledger.open(conf, context), false);
            SplittableRandom random = new SplittableRandom(1);
            sentences = Stream.generate(() -> random.ints(8, 0, 10_000).mapToObj(i -> "word" + i).collect(Collectors.joining(" ")))
                    .limit(10_000).toArray(String[]::new);
        }

        @Override
        public void nextTuple() {
            collector.emit(new Values(sentences[(int) (next % sentences.length)]), next++);
        }

        @Override
        public void ack(Object id) {
            tally.one();
        }

        @Override
        public void fail(Object id) {
            tally.failed();
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("sentence"));
        }
    }

    private static final class Split extends BaseBasicBolt {
        @Override
        public void execute(Tuple tuple, BasicOutputCollector collector) {
            for (String word : tuple.getString(tuple.size() - 1).split(" ")) {
                collector.emit(new Values(word));
            }
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("word"));
        }
    }

    private static final class Count extends BaseBasicBolt {
        private final Map<String, Integer> counts = new HashMap<>();

        @Override
        public void execute(Tuple tuple, BasicOutputCollector collector) {
            String word = tuple.getString(0);
            int count = counts.getOrDefault(word, 0) + 1;
            counts.put(word, count);
            collector.emit(new Values(word, count));
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("word", "count"));
        }
    }

    private static final class Sum extends BaseBasicBolt {
        private long sum;
        private transient Tally tally;

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context) {
            tally = conf.containsKey("bench.tally") ? new Tally(Ledger.open(conf, context), false) : null;
        }

        @Override
        public void execute(Tuple tuple, BasicOutputCollector collector) {
            sum += tuple.getInteger(1);
            if (tally != null) {
                tally.one();
            }
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {}
    }
}
