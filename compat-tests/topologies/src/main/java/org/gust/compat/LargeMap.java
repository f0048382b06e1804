// SPDX-License-Identifier: Apache-2.0

package org.gust.compat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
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
import org.gust.compat.part.Ledger;

/**
 * Fills a map in each of four tasks with {@code compat.entries} entries of 100 bytes, and then checks and changes 2,000 random entries a second.
 * Every tuple goes to all tasks, so an ack shows that all have committed. Its output has the form of the Go package largeflow.
 */
public final class LargeMap {
    private static final int TASKS = 4;
    private static final int STEP = 2000;
    private static final int FILLER_BYTES = 90;
    private static final String ENTRIES = "compat.entries";

    private LargeMap() {}

    public static void main(String[] args) throws Exception {
        Job job = Job.of(args);
        job.conf.put("gust.state.fields", Map.of("keep", List.of("values")));
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout("keys", new Keys());
        builder.setBolt("keep", new Keep(), TASKS).allGrouping("keys");
        job.submit(builder.createTopology());
    }

    private static int entries(Map<String, Object> conf) {
        return ((Number) conf.get(ENTRIES)).intValue();
    }

    /** Writes a file that is complete when it appears. */
    private static void report(String dir, boolean right) {
        try {
            Path hidden = Files.createTempFile(Path.of(dir), ".", "");
            Files.writeString(hidden, "0 " + System.currentTimeMillis() + " " + right + "\n");
            Files.move(hidden, Path.of(dir, "part-" + hidden.getFileName()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static final class Keys extends BaseRichSpout {
        private static final long PAUSE_NANOS = 1_000_000_000L * TASKS / 2000;
        private static final long REPORT_MILLIS = 50;
        private static final int FILLS_AT_ONCE = 10;
        private final Random random = new Random();
        private transient SpoutOutputCollector out;
        private transient String dir;
        private transient int entries;
        private transient int emitted;
        private transient int filled;
        private transient long due;
        private transient long reported;

        @Override
        public void open(Map<String, Object> conf, TopologyContext context, SpoutOutputCollector collector) {
            out = collector;
            dir = (String) conf.get(Ledger.OUT);
            entries = entries(conf);
            filled = Files.exists(Path.of(dir, "full")) ? entries : 0;
            emitted = filled;
        }

        @Override
        public void nextTuple() {
            if (emitted < entries && emitted - filled < FILLS_AT_ONCE * STEP) {
                out.emit(new Values(emitted, true), true);
                emitted += STEP;
            } else if (filled >= entries && System.nanoTime() >= due) {
                due = Math.max(due, System.nanoTime() - 5 * PAUSE_NANOS) + PAUSE_NANOS;
                out.emit(new Values(random.nextInt(entries), false), false);
            }
        }

        @Override
        public void ack(Object fills) {
            if ((Boolean) fills) {
                filled += STEP;
            } else if (System.currentTimeMillis() - reported >= REPORT_MILLIS) {
                reported = System.currentTimeMillis();
                try {
                    Files.writeString(Path.of(dir, "full"), "");
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
                report(dir, true);
            }
        }

        @Override
        public void fail(Object fills) {
            report(dir, false);
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("key", "fills"));
        }
    }

    private static final class Keep extends BaseBasicBolt {
        private final Map<Long, String> values = new HashMap<>();
        private transient String dir;
        private transient int entries;

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context) {
            dir = (String) conf.get(Ledger.OUT);
            entries = entries(conf);
        }

        @Override
        public void execute(Tuple tuple, BasicOutputCollector collector) {
            long key = tuple.getInteger(0);
            if (tuple.getBoolean(1)) {
                for (long end = Math.min(key + STEP, entries); key < end; key++) {
                    values.put(key, "a" + filler(key));
                }
                return;
            }
            String value = values.get(key);
            if (value == null || !value.endsWith(filler(key))) {
                report(dir, false);
            } else {
                values.put(key, (value.charAt(0) == 'a' ? "b" : "a") + value.substring(1));
            }
        }

        private static String filler(long key) {
            SplittableRandom random = new SplittableRandom(key);
            char[] filler = new char[FILLER_BYTES];
            for (int i = 0; i < filler.length; i++) {
                filler[i] = (char) (' ' + random.nextInt(64));
            }
            return new String(filler);
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {}
    }
}
