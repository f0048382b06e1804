// SPDX-License-Identifier: Apache-2.0

package org.gust.compat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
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
import org.gust.compat.part.IdsBolt;
import org.gust.compat.part.Ledger;
import org.gust.compat.part.OffsetSpout;

/**
 * The same numbers and ledgers as {@link KeyedState}, with the state in ordinary fields: a tracked map, a compact map and a snapshot.
 * {@code compat.amounts=2} gives the compact map two tasks.
 */
public final class PlainFields {
    private PlainFields() {}

    public static void main(String[] args) throws Exception {
        Job job = Job.of(args);
        job.conf.put("gust.state.fields", Map.of("ids", List.of("ids"), "amounts", List.of("amounts"), "recent", List.of("window", "total")));
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout("numbers", new OffsetSpout(), 1);
        builder.setBolt("ids", new Ids(), 2).fieldsGrouping("numbers", new Fields("number"));
        builder.setBolt("amounts", new Amounts(), List.of(args).contains("compat.amounts=2") ? 2 : 1).fieldsGrouping("ids", new Fields("key"));
        builder.setBolt("recent", new Recent(), 1).shuffleGrouping("numbers");
        job.submit(builder.createTopology());
    }

    /** Writes what it holds to its ledger at its first tuple or tick, because fields are restored after {@code prepare}. */
    private abstract static class Reporting extends BaseBasicBolt {
        transient Ledger ledger;
        private transient boolean reported;

        abstract void report();

        abstract void add(Tuple tuple, BasicOutputCollector collector);

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context) {
            ledger = Ledger.open(conf, context);
        }

        @Override
        public void execute(Tuple tuple, BasicOutputCollector collector) {
            if (!reported) {
                report();
                ledger.line("init");
                reported = true;
            }
            if (!Utils.isSystemId(tuple.getSourceComponent())) {
                add(tuple, collector);
            }
        }

        @Override
        public Map<String, Object> getComponentConfiguration() {
            return Map.of(Config.TOPOLOGY_TICK_TUPLE_FREQ_SECS, 1);
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("key"));
        }
    }

    private static final class Ids extends Reporting {
        private final Map<String, Set<Long>> ids = new HashMap<>();

        @Override
        void report() {
            ids.forEach((key, numbers) -> {
                StringJoiner all = new StringJoiner(",");
                for (long number : numbers) {
                    all.add(Long.toString(number));
                }
                ledger.line("has", key, all.toString());
            });
        }

        @Override
        void add(Tuple tuple, BasicOutputCollector collector) {
            String key = "key" + tuple.getLong(0) % IdsBolt.KEYS;
            ids.computeIfAbsent(key, k -> new HashSet<>()).add(tuple.getLong(0));
            collector.emit(new Values(key));
        }
    }

    private static final class Amounts extends Reporting {
        private final Map<String, Integer> amounts = new HashMap<>();

        @Override
        void report() {
            amounts.forEach((key, amount) -> ledger.line("has", key, amount));
        }

        @Override
        void add(Tuple tuple, BasicOutputCollector collector) {
            amounts.merge(tuple.getString(0), 1, Integer::sum);
        }
    }

    private static final class Recent extends Reporting {
        private final List<String> window = new ArrayList<>();
        private long total;

        @Override
        void report() {
            ledger.line("has", total);
        }

        @Override
        void add(Tuple tuple, BasicOutputCollector collector) {
            window.add(tuple.getLong(0).toString());
            if (window.size() == 10) {
                ledger.line("window", String.join(",", window));
                total += window.size();
                window.clear();
            }
        }
    }
}
