// SPDX-License-Identifier: Apache-2.0

package org.gust.compat;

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

/** Four rows of components without an end, three of them with something wrong: for tests of monitoring. With {@code compat.crash} no bolt starts. */
public final class Ailing {
    private Ailing() {
    }

    public static void main(String[] args) throws Exception {
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout("steady", new Source(2, 1000));
        builder.setBolt("picky", new Step(0, true), 2).shuffleGrouping("steady");
        builder.setBolt("sink", new Step(0, false)).globalGrouping("picky");

        builder.setSpout("eager", new Source(0, 1000)).setMaxSpoutPending(40);
        builder.setBolt("slow", new Step(5, false)).shuffleGrouping("eager");

        builder.setSpout("patient", new Source(0, 2)); // so "busy" always has work, and never a line
        builder.setBolt("busy", new Step(20, false)).shuffleGrouping("patient");

        builder.setSpout("keys", new Source(0, 1000));
        builder.setBolt("lopsided", new Step(2, false), 3).fieldsGrouping("keys", new Fields("key"));
        Job.of(args).submit(builder.createTopology());
    }

    /** Emits numbers with a key, which is the same for two of three; one each so many milliseconds while not too many are out. */
    private static final class Source extends BaseRichSpout {
        private final long gap;
        private final int most;
        private transient SpoutOutputCollector collector;
        private transient long next;
        private transient long due;
        private transient int out;

        Source(long gap, int most) {
            this.gap = gap;
            this.most = most;
        }

        @Override
        public void open(Map<String, Object> conf, TopologyContext context, SpoutOutputCollector collector) {
            this.collector = collector;
        }

        @Override
        public void nextTuple() {
            long now = System.currentTimeMillis();
            if (out < most && now >= due) {
                due = Math.max(due + gap, now - 1000);
                out++;
                next++;
                collector.emit(new Values(next, next % 3 == 0 ? next / 3 : 0L), next);
            }
        }

        @Override
        public void ack(Object id) {
            out--;
        }

        @Override
        public void fail(Object id) {
            out--;
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("number", "key"));
        }
    }

    /** Takes so many milliseconds to pass a number on. A picky one fails each fourth, and reports the first. */
    private static final class Step extends BaseRichBolt {
        private final long millis;
        private final boolean picky;
        private transient OutputCollector collector;
        private transient boolean reported;

        Step(long millis, boolean picky) {
            this.millis = millis;
            this.picky = picky;
        }

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context, OutputCollector collector) {
            if (conf.containsKey("compat.crash")) {
                throw new IllegalStateException("cannot start");
            }
            this.collector = collector;
        }

        @Override
        public void execute(Tuple tuple) {
            Utils.sleep(millis);
            if (!picky || tuple.getLong(0) % 4 != 0) {
                collector.emit(tuple, new Values(tuple.getLong(0)));
                collector.ack(tuple);
                return;
            }
            if (!reported) {
                reported = true;
                collector.reportError(new IllegalArgumentException("not this one"));
            }
            collector.fail(tuple);
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("number"));
        }
    }
}
