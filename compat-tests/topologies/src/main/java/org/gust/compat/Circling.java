// SPDX-License-Identifier: Apache-2.0

package org.gust.compat;

import java.util.Map;
import org.apache.storm.spout.SpoutOutputCollector;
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
 * Sends each row of 10 KB three times round the cycle of the bolts {@code near} and {@code far}, of which the latter is slow. {@code near}
 * then writes a line {@code done} with the row's number to its ledger. The spout replays nothing.
 */
public final class Circling {
    private static final int LAPS = 3;
    private static final Fields FIELDS = new Fields("row", "lap", "payload");

    private Circling() {}

    public static void main(String[] args) throws Exception {
        Job job = Job.of(args);
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout("rows", new Source(job.rows(1000)), 1);
        builder.setBolt("near", new Near(), 1).shuffleGrouping("rows").shuffleGrouping("far");
        builder.setBolt("far", new Far(), 1).shuffleGrouping("near");
        job.submit(builder.createTopology());
    }

    private static final class Source extends BaseRichSpout {
        private final int rows;
        private transient SpoutOutputCollector collector;
        private int next;

        Source(int rows) {
            this.rows = rows;
        }

        @Override
        public void open(Map<String, Object> conf, TopologyContext context, SpoutOutputCollector collector) {
            this.collector = collector;
        }

        @Override
        public void nextTuple() {
            if (next < rows) {
                collector.emit(new Values(next, 0, new byte[10_000]), next);
                next++;
            }
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(FIELDS);
        }
    }

    private static final class Near extends BaseBasicBolt {
        private transient Ledger ledger;

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context) {
            ledger = Ledger.open(conf, context);
        }

        @Override
        public void execute(Tuple tuple, BasicOutputCollector collector) {
            if (tuple.getInteger(1) == LAPS) {
                ledger.line("done", tuple.getInteger(0));
            } else {
                collector.emit(tuple.getValues());
            }
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(FIELDS);
        }
    }

    private static final class Far extends BaseBasicBolt {
        @Override
        public void execute(Tuple tuple, BasicOutputCollector collector) {
            Utils.sleep(1);
            collector.emit(new Values(tuple.getInteger(0), tuple.getInteger(1) + 1, tuple.getValue(2)));
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(FIELDS);
        }
    }
}
