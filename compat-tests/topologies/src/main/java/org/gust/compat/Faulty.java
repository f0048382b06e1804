// SPDX-License-Identifier: Apache-2.0

package org.gust.compat;

import java.io.File;
import java.util.HashMap;
import java.util.Map;
import org.apache.storm.spout.SpoutOutputCollector;
import org.apache.storm.task.OutputCollector;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.topology.base.BaseRichBolt;
import org.apache.storm.topology.base.BaseRichSpout;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.tuple.Values;
import org.apache.storm.utils.Utils;
import org.gust.compat.part.Ledger;

/**
 * A spout and a bolt with the fault {@code compat.fault}. The spout blocks in {@code open} or is {@code idle}. The bolt crashes in
 * {@code prepare} or in {@code execute}, or it has to {@code hang} in prepare or to {@code fail} every tuple. With
 * {@code heap}, it needs 80 MB, and with {@code restored} it crashes on restored fields. With {@code restart}, its first worker ends as one
 * does that must read a window again.
 * {@code compat.bolt} chooses a build of the bolt with other fields.
 */
public final class Faulty {
    private static final String FAULT = "compat.fault";

    private Faulty() {}

    public static void main(String[] args) throws Exception {
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout("numbers", new Numbers(), 1);
        Job job = Job.of(args);
        Sink sink = Map.of("first", new First(), "retyped", new Retyped(), "grown", new Grown()).get(job.given("compat.bolt", "first"));
        builder.setBolt("sink", sink, 1).shuffleGrouping("numbers");
        job.submit(builder.createTopology());
    }

    private static final class Numbers extends BaseRichSpout {
        private transient SpoutOutputCollector collector;
        private transient boolean idle;
        private transient long last;

        @Override
        public void open(Map<String, Object> conf, TopologyContext context, SpoutOutputCollector collector) {
            this.collector = collector;
            idle = "idle".equals(conf.get(FAULT));
            if ("open".equals(conf.get(FAULT))) {
                Utils.sleep(3_600_000);
            }
        }

        @Override
        public void nextTuple() {
            Utils.sleep(5);
            if (!idle) {
                last++;
                collector.emit(new Values(last), last);
            }
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("number"));
        }
    }

    private static class First extends Sink {
        private final Map<String, Integer> counts = new HashMap<>();
        private int last;

        @Override
        long count() {
            last = counts.merge("all", 1, Integer::sum);
            return last;
        }
    }

    private static final class Grown extends First {
        private int added;
    }

    private static final class Retyped extends Sink {
        private final Map<String, Long> counts = new HashMap<>();
        private long last;

        @Override
        long count() {
            last = counts.merge("all", 1L, Long::sum);
            return last;
        }
    }

    private abstract static class Sink extends BaseRichBolt {
        private long origin;
        private transient boolean hasExecuted;
        private transient OutputCollector collector;
        private transient Object fault;
        private transient byte[] ballast;

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context, OutputCollector collector) {
            this.collector = collector;
            fault = conf.get(FAULT);
            if ("prepare".equals(fault)) {
                throw new IllegalStateException("this build is broken");
            } else if ("heap".equals(fault)) {
                ballast = new byte[80 << 20];
            } else if ("hang".equals(fault)) {
                Utils.sleep(3_600_000);
            } else if ("restart".equals(fault) && new File((String) conf.get(Ledger.OUT), "restarted").mkdirs()) {
                Runtime.getRuntime().halt(75);
            }
        }

        abstract long count();

        @Override
        public void execute(Tuple tuple) {
            origin = origin == 0 ? System.currentTimeMillis() : origin;
            if (count() > 1 && !hasExecuted && "restored".equals(fault)) {
                throw new IllegalStateException("this build cannot use what is stored");
            }
            hasExecuted = true;
            if ("fail".equals(fault)) {
                collector.fail(tuple);
                return;
            }
            collector.ack(tuple);
            if ("execute".equals(fault)) {
                throw new IllegalStateException("this build is broken");
            }
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {}
    }
}
