// SPDX-License-Identifier: Apache-2.0

package org.gust.compat.part;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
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

/**
 * Topologies whose bolt {@code count} has its state in the field {@code counts}, in the shapes that applications use, for measurements.
 * The spout emits lines of text, one bolt parses them, the stateful one emits a result for each, and a last one takes those.
 */
public final class StateShapes {
    private static final int LINES = 200_000;

    private StateShapes() {}

    /** The shape is {@code counters}, {@code lists}, {@code windows} or {@code sketch}. */
    public static TopologyBuilder builder(String shape) {
        switch (shape) {
            case "counters":
                return builder(10_000, new Counters(), 2);
            case "lists":
                return builder(30_000, new ShortLists(), 2);
            case "windows":
                return builder(54, new Windows(), 2);
            case "sketch":
                return builder(LINES, new Sketch(), 1);
            default:
                throw new IllegalArgumentException("unknown shape " + shape);
        }
    }

    private static TopologyBuilder builder(int keys, Stateful stateful, int executors) {
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout("spout", new Readings(keys));
        builder.setBolt("parse", new Parse(), 2).shuffleGrouping("spout");
        builder.setBolt("count", stateful, executors).fieldsGrouping("parse", new Fields("key"));
        builder.setBolt("sum", new Sink(), 2).shuffleGrouping("count");
        return builder;
    }

    private static final class Readings extends BaseRichSpout {
        private final int keys;
        private transient SpoutOutputCollector collector;
        private transient Tally tally;
        private transient String[] lines;
        private transient long next;

        Readings(int keys) {
            this.keys = keys;
        }

        @Override
        public void open(Map<String, Object> conf, TopologyContext context, SpoutOutputCollector collector) {
            this.collector = collector;
            tally = new Tally(Ledger.open(conf, context), false);
            SplittableRandom random = new SplittableRandom(1);
            lines = new String[LINES];
            for (int i = 0; i < LINES; i++) {
                lines[i] = "key" + random.nextInt(keys) + ",E" + random.nextInt(18) + "," + random.nextInt(400_000) / 10_000.0;
            }
        }

        @Override
        public void nextTuple() {
            collector.emit(new Values(lines[(int) (next % LINES)]), next++);
        }

        @Override
        public void ack(Object id) {
            tally.one();
        }

        @Override
        public void fail(Object id) {
            tally.failed();
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("line"));
        }
    }

    private static final class Parse extends BaseBasicBolt {
        @Override
        public void execute(Tuple tuple, BasicOutputCollector collector) {
            String[] parts = tuple.getString(0).split(",");
            collector.emit(new Values(parts[0], parts[1], Double.valueOf(parts[2])));
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("key", "event", "reading"));
        }
    }

    private abstract static class Stateful extends BaseBasicBolt {
        abstract double update(String key, String event, Double reading);

        @Override
        public void execute(Tuple tuple, BasicOutputCollector collector) {
            collector.emit(new Values(tuple.getString(0), update(tuple.getString(0), tuple.getString(1), tuple.getDouble(2))));
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("key", "result"));
        }
    }

    /** A mutable counter for each key. */
    private static final class Counters extends Stateful {
        private final Map<String, AtomicLong> counts = new HashMap<>();

        @Override
        double update(String key, String event, Double reading) {
            return counts.computeIfAbsent(key, unused -> new AtomicLong()).incrementAndGet();
        }
    }

    /** The last five events of each key. The result is how many of them are like the newest. */
    private static final class ShortLists extends Stateful {
        private final Map<String, List<String>> counts = new HashMap<>();

        @Override
        double update(String key, String event, Double reading) {
            List<String> events = counts.computeIfAbsent(key, unused -> new ArrayList<>());
            events.add(event);
            if (events.size() > 5) {
                events.remove(0);
            }
            int same = 0;
            for (String earlier : events) {
                same += earlier.equals(event) ? 1 : 0;
            }
            return same;
        }
    }

    /** The last thousand readings of each key. The result is the change over that window. */
    private static final class Windows extends Stateful {
        private final Map<String, LinkedList<Double>> counts = new HashMap<>();

        @Override
        double update(String key, String event, Double reading) {
            LinkedList<Double> window = counts.computeIfAbsent(key, unused -> new LinkedList<>());
            window.add(reading);
            return reading - (window.size() > 1000 ? window.removeFirst() : window.getFirst());
        }
    }

    /** About 15 MB in 110,000 arrays. Each tuple changes one cell. */
    private static final class Sketch extends Stateful {
        private transient double[][] counts;

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context) {
            counts = new double[110_000][16];
        }

        @Override
        double update(String key, String event, Double reading) {
            double[] row = counts[Math.floorMod(key.hashCode(), counts.length)];
            int cell = event.hashCode() & row.length - 1;
            row[cell] += reading;
            return row[cell];
        }
    }

    private static final class Sink extends BaseBasicBolt {
        private double sum;

        @Override
        public void execute(Tuple tuple, BasicOutputCollector collector) {
            sum += tuple.getDouble(1);
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {}
    }
}
