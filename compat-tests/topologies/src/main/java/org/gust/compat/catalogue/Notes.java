// SPDX-License-Identifier: Apache-2.0

package org.gust.compat.catalogue;

import java.util.Map;
import org.apache.storm.state.KeyValueState;
import org.apache.storm.task.OutputCollector;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.base.BaseRichBolt;
import org.apache.storm.topology.base.BaseStatefulBolt;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Tuple;
import org.gust.compat.part.Ledger;

/** Bolts that write one line for each tuple, and ack it. */
public final class Notes {
    private Notes() {}

    /** A bolt with a ledger, and without output unless a subclass declares it. */
    abstract static class Base extends BaseRichBolt {
        transient OutputCollector collector;
        transient Ledger ledger;
        int index;

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context, OutputCollector output) {
            collector = output;
            ledger = Ledger.open(conf, context);
            index = context.getThisTaskIndex();
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {}

        void finish(Tuple tuple) {
            ledger.line(tuple.getValueByField("row"));
            collector.ack(tuple);
        }
    }

    /** Writes some fields. */
    public static final class Values extends Base {
        private final Fields fields;

        public Values(String... names) {
            fields = new Fields(names);
        }

        @Override
        public void execute(Tuple tuple) {
            ledger.line(tuple.select(fields).toArray());
            collector.ack(tuple);
        }
    }

    /** Writes the row, the task that got it, and where it came from. */
    public static final class Route extends Base {
        @Override
        public void execute(Tuple tuple) {
            ledger.line(tuple.getValueByField("row"), index, tuple.getSourceComponent(), tuple.getSourceStreamId());
            collector.ack(tuple);
        }
    }

    /** Counts keys in its state, and writes each key with its count. */
    public static final class Counts extends BaseStatefulBolt<KeyValueState<String, Long>> {
        private transient OutputCollector collector;
        private transient Ledger ledger;
        private transient KeyValueState<String, Long> counts;

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context, OutputCollector output) {
            collector = output;
            ledger = Ledger.open(conf, context);
        }

        @Override
        public void initState(KeyValueState<String, Long> state) {
            counts = state;
        }

        @Override
        public void execute(Tuple tuple) {
            String key = tuple.getStringByField("key");
            long count = counts.get(key, 0L) + 1;
            counts.put(key, count);
            ledger.line(key, count);
            collector.ack(tuple);
        }
    }
}
