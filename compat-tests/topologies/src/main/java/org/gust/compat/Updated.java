// SPDX-License-Identifier: Apache-2.0

package org.gust.compat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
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
import org.gust.compat.part.Ledger;
import org.gust.compat.part.OffsetSpout;

/**
 * Counts how often each number arrives, in a bolt whose name and number of tasks are {@code compat.bolt} and {@code compat.tasks}. With
 * {@code compat.fields}, the counts are in a kept field. With {@code compat.broken}, the bolt cannot start, and with
 * {@code compat.failing}, it fails every tuple.
 *
 * <p>Each task writes one line {@code has} to its ledger, with the topology's id and the entries that it has found, as NUMBER:COUNT between commas.
 */
public final class Updated {
    private Updated() {}

    public static void main(String[] args) throws Exception {
        Job job = Job.of(args);
        job.conf.put(Config.TOPOLOGY_MAX_SPOUT_PENDING, 5000);
        String name = job.given("compat.bolt", "counts");
        int tasks = job.given("compat.tasks", 2L).intValue();
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout("numbers", new OffsetSpout(), 1);
        if (job.given("compat.fields", false)) {
            job.conf.put("gust.state.fields", Map.of(name, List.of("counts")));
            builder.setBolt(name, new InField(), tasks).fieldsGrouping("numbers", new Fields("number"));
        } else {
            builder.setBolt(name, new InState(job.given("compat.broken", false), job.given("compat.failing", false)), tasks)
                .fieldsGrouping("numbers", new Fields("number"));
        }
        job.submit(builder.createTopology());
    }

    private static void report(Ledger ledger, String topologyId, Iterable<Map.Entry<Long, Long>> counts) {
        StringJoiner all = new StringJoiner(",");
        counts.forEach(entry -> all.add(entry.getKey() + ":" + entry.getValue()));
        ledger.line("has", topologyId, all.setEmptyValue("none"));
    }

    private static final class InState extends BaseStatefulBolt<KeyValueState<Long, Long>> {
        private final boolean broken;
        private final boolean failing;
        private transient OutputCollector collector;
        private transient Ledger ledger;
        private transient String topologyId;
        private transient KeyValueState<Long, Long> counts;

        InState(boolean broken, boolean failing) {
            this.broken = broken;
            this.failing = failing;
        }

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context, OutputCollector collector) {
            if (broken) {
                throw new IllegalStateException("this build is broken");
            }
            this.collector = collector;
            ledger = Ledger.open(conf, context);
            topologyId = context.getStormId();
        }

        @Override
        public void initState(KeyValueState<Long, Long> state) {
            counts = state;
            report(ledger, topologyId, state);
        }

        @Override
        public void execute(Tuple tuple) {
            if (failing) {
                collector.fail(tuple);
                return;
            }
            counts.put(tuple.getLong(0), counts.get(tuple.getLong(0), 0L) + 1);
            collector.ack(tuple);
        }
    }

    private static final class InField extends BaseBasicBolt {
        private final Map<Long, Long> counts = new HashMap<>();
        private transient Ledger ledger;
        private transient String topologyId;

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context) {
            ledger = Ledger.open(conf, context);
            topologyId = context.getStormId();
        }

        @Override
        public void execute(Tuple tuple, BasicOutputCollector collector) {
            if (topologyId != null) {
                report(ledger, topologyId, counts.entrySet());
                topologyId = null;
            }
            counts.merge(tuple.getLong(0), 1L, Long::sum);
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {}
    }
}
