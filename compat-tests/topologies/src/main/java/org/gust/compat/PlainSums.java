// SPDX-License-Identifier: Apache-2.0

package org.gust.compat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.BasicOutputCollector;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.topology.base.BaseBasicBolt;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.tuple.Values;
import org.gust.compat.part.Ledger;
import org.gust.compat.part.RowSpout;
import org.gust.compat.part.Rows;

/** The same rows and ledgers as {@link Stateful}, with the sums in a field. */
public final class PlainSums {
    private PlainSums() {}

    public static void main(String[] args) throws Exception {
        Job job = Job.of(args);
        job.conf.put("gust.state.fields", Map.of("sum", List.of("sums")));
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout("words", new RowSpout(job.rows(400), new Fields("index", "word"), i -> new Values(i, Rows.word(i))), 1);
        builder.setBolt("sum", new Sum(), 2).fieldsGrouping("words", new Fields("word"));
        job.submit(builder.createTopology());
    }

    private static final class Sum extends BaseBasicBolt {
        private final Map<String, Long> sums = new HashMap<>();
        private transient Ledger ledger;

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context) {
            ledger = Ledger.open(conf, context);
        }

        @Override
        public void execute(Tuple tuple, BasicOutputCollector collector) {
            long index = tuple.getInteger(0);
            ledger.line("sum", tuple.getString(1), sums.merge(tuple.getString(1), index, Long::sum), index);
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {}
    }
}
