// SPDX-License-Identifier: Apache-2.0

package org.gust.compat;

import java.util.Arrays;
import java.util.Map;
import org.apache.storm.Config;
import org.apache.storm.state.KeyValueState;
import org.apache.storm.task.OutputCollector;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.BasicOutputCollector;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.topology.base.BaseBasicBolt;
import org.apache.storm.topology.base.BaseStatefulBolt;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.tuple.Values;
import org.gust.compat.part.Ledger;
import org.gust.compat.part.OffsetSpout;

/** Counts the remainders of numbers in keyed state. The arguments are the number of tasks that count, and then those of {@link Job}. */
public final class MovedCount {
    private static final int KEYS = 100;

    private MovedCount() {
    }

    public static void main(String[] args) throws Exception {
        Job job = Job.of(Arrays.copyOfRange(args, 1, args.length));
        job.conf.put(Config.TOPOLOGY_STATE_CHECKPOINT_INTERVAL, 200);
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout("numbers", new OffsetSpout(), 1);
        builder.setBolt("keys", new KeyBolt(), 1).shuffleGrouping("numbers");
        builder.setBolt("word-count", new CountBolt(), Integer.parseInt(args[0])).fieldsGrouping("keys", new Fields("key"));
        job.submit(builder.createTopology());
    }

    /** Emits a number's remainder as one of several types of keys. */
    static final class KeyBolt extends BaseBasicBolt {
        private static final long serialVersionUID = 1;

        @Override
        public void execute(Tuple tuple, BasicOutputCollector collector) {
            long rest = tuple.getLong(0) % KEYS;
            Object[] keys = {"word " + rest, "w\u00f6rt \ud83d\ude00 " + rest, -(rest << 30), (int) -rest, new Values("pair", rest)};
            collector.emit(new Values(keys[(int) rest % keys.length]));
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("key"));
        }
    }

    /** Writes the ledger line {@code count} with each key and its new count. */
    static final class CountBolt extends BaseStatefulBolt<KeyValueState<Object, Long>> {
        private static final long serialVersionUID = 1;

        private transient OutputCollector collector;
        private transient Ledger ledger;
        private transient KeyValueState<Object, Long> counts;

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context, OutputCollector collector) {
            this.collector = collector;
            this.ledger = Ledger.open(conf, context);
        }

        @Override
        public void initState(KeyValueState<Object, Long> state) {
            counts = state;
            // This leaves a tombstone among the committed entries in Redis.
            state.delete("deleted");
            state.commit();
        }

        @Override
        public void execute(Tuple tuple) {
            long count = counts.get(tuple.getValue(0), 0L) + 1;
            counts.put(tuple.getValue(0), count);
            ledger.line("count", tuple.getValue(0), count);
            collector.ack(tuple);
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
        }
    }
}
