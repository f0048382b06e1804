// SPDX-License-Identifier: Apache-2.0

package org.gust.compat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.storm.Config;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.BasicOutputCollector;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.topology.base.BaseBasicBolt;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.tuple.Values;
import org.apache.storm.utils.Utils;
import org.gust.compat.part.Ledger;
import org.gust.compat.part.OffsetSpout;

/** Makes 50 keys of each number, and enters each into a set, a concurrent map and a map of lists. {@code compat.tasks} is the number of their tasks. */
public final class LargeFields {
    private static final int KEYS_OF_A_NUMBER = 50;

    private LargeFields() {}

    public static void main(String[] args) throws Exception {
        Job job = Job.of(args);
        job.conf.put("gust.state.fields", Map.of("keep", List.of("seen", "counts", "lists")));
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout("numbers", new OffsetSpout(), 1);
        builder.setBolt("spread", new Spread(), 1).shuffleGrouping("numbers");
        builder.setBolt("keep", new Keep(), job.given("compat.tasks", 1L)).fieldsGrouping("spread", new Fields("key"));
        job.submit(builder.createTopology());
    }

    private static final class Spread extends BaseBasicBolt {
        @Override
        public void execute(Tuple tuple, BasicOutputCollector collector) {
            for (int i = 0; i < KEYS_OF_A_NUMBER; i++) {
                collector.emit(new Values(tuple.getLong(0) + "-" + i, tuple.getLong(0)));
            }
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("key", "number"));
        }
    }

    /** Once the file {@code OUT/check} exists, it writes a line {@code checked} with its three sizes and the number of keys on which its fields agree. */
    private static final class Keep extends BaseBasicBolt {
        private final Set<String> seen = new HashSet<>();
        private final ConcurrentHashMap<String, Integer> counts = new ConcurrentHashMap<>();
        private final Map<String, List<Long>> lists = new HashMap<>();
        private transient Ledger ledger;
        private transient String signal;
        private transient boolean checked;

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context) {
            ledger = Ledger.open(conf, context);
            signal = conf.get(Ledger.OUT) + "/check";
        }

        @Override
        public void execute(Tuple tuple, BasicOutputCollector collector) {
            if (!Utils.isSystemId(tuple.getSourceComponent())) {
                String key = tuple.getString(0);
                seen.add(key);
                counts.merge(key, 1, Integer::sum);
                lists.computeIfAbsent(key, unused -> new ArrayList<>()).add(tuple.getLong(1));
            } else if (!checked && Files.exists(Path.of(signal))) {
                checked = true;
                ledger.line("checked", seen.size(), counts.size(), lists.size(), agreeing());
            }
        }

        private int agreeing() {
            int agreeing = 0;
            for (Map.Entry<String, List<Long>> entry : lists.entrySet()) {
                String key = entry.getKey();
                List<Long> list = entry.getValue();
                agreeing += seen.contains(key) && counts.getOrDefault(key, 0) == list.size() && key.startsWith(list.get(0) + "-") ? 1 : 0;
            }
            return agreeing;
        }

        @Override
        public Map<String, Object> getComponentConfiguration() {
            return Map.of(Config.TOPOLOGY_TICK_TUPLE_FREQ_SECS, 1);
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {}
    }
}
