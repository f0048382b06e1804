// SPDX-License-Identifier: Apache-2.0

package org.gust.compat.part;

import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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
 * Parses JSON objects of 8 text fields with Storm's parser, and counts them by one field. The spout's ledger is a {@link Tally}.
 *
 * <p>{@code bench.rate} limits the objects a second, and the ledger then has their latencies. If it is negative, the spout emits only one.
 * {@code bench.rounds} adds so many rounds of arithmetic for each object.
 */
public final class PlainJsonCount {
    private PlainJsonCount() {}

    public static TopologyBuilder builder(int executors) {
        return PlainWordCount.counting(new Events(), new Parse(), executors);
    }

    private static final class Events extends BaseRichSpout {
        private transient SpoutOutputCollector collector;
        private transient Tally tally;
        private transient String[] objects;
        private long gap;
        private long due;
        private long next;

        @Override
        public void open(Map<String, Object> conf, TopologyContext context, SpoutOutputCollector collector) {
            this.collector = collector;
            long rate = ((Number) conf.getOrDefault("bench.rate", 0)).longValue();
            gap = rate > 0 ? TimeUnit.SECONDS.toNanos(1) / rate : rate;
            due = System.nanoTime();
            tally = new Tally(Ledger.open(conf, context), gap > 0);
            SplittableRandom random = new SplittableRandom(1);
            objects = Stream.generate(() -> Stream.of("user", "page", "ad", "kind", "event", "time", "ip", "key")
                    .map(field -> "\"" + field + "\":\"v" + random.nextInt(10_000) + "\"").collect(Collectors.joining(",", "{", "}")))
                    .limit(10_000).toArray(String[]::new);
        }

        @Override
        public void nextTuple() {
            long id = gap > 0 ? System.nanoTime() : next;
            if (gap > 0 && id < due || gap < 0 && next > 0) {
                return;
            }
            due = Math.max(due + gap, id - 100 * gap); // It does not make up for a long pause.
            collector.emit(new Values(objects[(int) (next++ % objects.length)]), id);
        }

        @Override
        public void ack(Object id) {
            if (gap > 0) {
                tally.took(System.nanoTime() - (Long) id);
            }
            tally.one();
        }

        @Override
        public void fail(Object id) {
            tally.failed();
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("json"));
        }
    }

    private static final class Parse extends BaseBasicBolt {
        private int rounds;
        private long mixed;

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context) {
            rounds = ((Number) conf.getOrDefault("bench.rounds", 0)).intValue();
        }

        @Override
        public void execute(Tuple tuple, BasicOutputCollector collector) {
            for (int i = 0; i < rounds; i++) {
                mixed = (mixed ^ mixed >>> 29) * 0x9E3779B97F4A7C15L + 1;
            }
            Map<?, ?> object = (Map<?, ?>) org.apache.storm.shade.net.minidev.json.JSONValue.parse(tuple.getString(0));
            collector.emit(new Values(object.get("key")));
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("word"));
        }
    }
}
