// SPDX-License-Identifier: Apache-2.0

package org.gust.compat;

import java.util.List;
import java.util.Map;
import org.apache.storm.task.OutputCollector;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.BasicOutputCollector;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.topology.base.BaseBasicBolt;
import org.apache.storm.topology.base.BaseRichBolt;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.tuple.Values;
import org.apache.storm.utils.Utils;
import org.gust.compat.part.Ledger;
import org.gust.compat.part.OffsetSpout;

/**
 * Gives each number three leaves across two workers. The slow bolt {@code leaves} writes {@code done}, the number and the leaf before it acks.
 * With {@code compat.unanchored}, the numbers are acked without their leaves.
 */
public final class Trees {
    private Trees() {}

    public static void main(String[] args) throws Exception {
        Job job = Job.of(args);
        job.conf.setNumWorkers(2);
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout("numbers", new OffsetSpout());
        builder.setBolt("branches", new Branches(), 2).fieldsGrouping("numbers", new Fields("number"));
        builder.setBolt("leaves", new Leaves(), 2).fieldsGrouping("branches", new Fields("leaf"));
        job.submit(builder.createTopology());
    }

    private static final class Branches extends BaseRichBolt {
        private transient OutputCollector collector;
        private boolean unanchored;

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context, OutputCollector collector) {
            this.collector = collector;
            unanchored = conf.containsKey("compat.unanchored");
        }

        @Override
        public void execute(Tuple tuple) {
            for (int leaf = 0; leaf < 3; leaf++) {
                collector.emit(unanchored ? List.of() : List.of(tuple), new Values(tuple.getLong(0), leaf));
            }
            collector.ack(tuple);
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("number", "leaf"));
        }
    }

    private static final class Leaves extends BaseBasicBolt {
        private transient Ledger ledger;

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context) {
            ledger = Ledger.open(conf, context);
        }

        @Override
        public void execute(Tuple tuple, BasicOutputCollector collector) {
            Utils.sleep(2);
            ledger.line("done", tuple.getLong(0), tuple.getInteger(1));
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {}
    }
}
