// SPDX-License-Identifier: Apache-2.0

package com.example;

import java.util.Map;
import org.apache.storm.Config;
import org.apache.storm.StormSubmitter;
import org.apache.storm.spout.SpoutOutputCollector;
import org.apache.storm.state.KeyValueState;
import org.apache.storm.task.OutputCollector;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.topology.base.BaseRichSpout;
import org.apache.storm.topology.base.BaseStatefulBolt;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.tuple.Values;
import org.slf4j.LoggerFactory;

/** The app.jar of the manual: a stateful word count that knows nothing of gust. The tests read its log lines. */
public final class WordCount {
    public static void main(String[] args) throws Exception {
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout("words", new Words());
        builder.setBolt("count", new Count()).fieldsGrouping("words", new Fields("word"));
        Config conf = new Config();
        conf.setMaxSpoutPending(30);
        StormSubmitter.submitTopology(args[0], conf, builder.createTopology());
    }

    static final class Words extends BaseRichSpout {
        private transient SpoutOutputCollector collector;
        private int sent;
        private int acked;

        @Override
        public void open(Map<String, Object> conf, TopologyContext context, SpoutOutputCollector collector) {
            this.collector = collector;
        }

        @Override
        public void nextTuple() {
            collector.emit(new Values(new String[] {"the", "cow", "jumped"}[sent % 3]), sent++);
        }

        @Override
        public void ack(Object id) {
            if (++acked % 30 == 0) {
                LoggerFactory.getLogger(WordCount.class).info("words acked: {}", acked);
            }
        }

        @Override
        public void close() {
            LoggerFactory.getLogger(WordCount.class).info("spout closed");
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("word"));
        }
    }

    static final class Count extends BaseStatefulBolt<KeyValueState<String, Long>> {
        private transient OutputCollector collector;
        private transient KeyValueState<String, Long> counts;

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context, OutputCollector collector) {
            this.collector = collector;
        }

        @Override
        public void initState(KeyValueState<String, Long> state) {
            counts = state;
            LoggerFactory.getLogger(WordCount.class).info("cows restored: {}", state.get("cow", 0L));
        }

        @Override
        public void execute(Tuple tuple) {
            counts.put(tuple.getString(0), counts.get(tuple.getString(0), 0L) + 1);
            collector.ack(tuple);
        }
    }
}
