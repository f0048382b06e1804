// SPDX-License-Identifier: Apache-2.0

package org.gust.compat.part;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.BasicOutputCollector;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.base.BaseBasicBolt;
import org.apache.storm.tuple.Tuple;

/**
 * Bolts that add {@code bench.words} keys to their field {@code counts}, and then visit all entries once. The ledger is a {@link Tally}, whose only
 * time is the worker's CPU from the start of that scan until its commit and the compiler have come to rest.
 */
public abstract class Scans extends BaseBasicBolt {
    private static final int STEP = 5000;
    private static final long REST = Duration.ofSeconds(3).toNanos();

    private transient Tally tally;
    private transient int words;
    private transient int added;
    private transient long restsUntil;
    private transient Duration cpuBefore;
    private transient boolean measured;

    abstract void put(String word, long count);

    abstract void scan();

    @Override
    public void prepare(Map<String, Object> conf, TopologyContext context) {
        tally = new Tally(Ledger.open(conf, context), true);
        words = WordStateBolt.words(conf);
    }

    private static Duration cpu() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow();
    }

    @Override
    public void execute(Tuple tuple, BasicOutputCollector collector) {
        if (measured) {
            tally.one();
        } else if (added < words) {
            for (int end = Math.min(words, added + STEP); added < end; added++) {
                put(WordStateBolt.word(added, false), added * 7919L % 1000);
            }
            restsUntil = System.nanoTime() + REST;
        } else if (System.nanoTime() - restsUntil > 0) {
            afterRest();
        }
    }

    private void afterRest() {
        if (cpuBefore == null) {
            cpuBefore = cpu();
            scan();
            restsUntil = System.nanoTime() + REST;
        } else {
            tally.took(cpu().minus(cpuBefore).toNanos());
            measured = true;
        }
    }

    @Override
    public void declareOutputFields(OutputFieldsDeclarer declarer) {}

    /** It removes a hundredth of its mutable values. */
    public static final class Expiring extends Scans {
        private final Map<String, long[]> counts = new HashMap<>();

        @Override
        void put(String word, long count) {
            counts.put(word, new long[] {count});
        }

        @Override
        void scan() {
            counts.values().removeIf(count -> count[0] < 10);
        }
    }

    /** It sorts its entries to find the highest counts. */
    public static final class Sorting extends Scans {
        private final Map<String, Long> counts = new HashMap<>();

        @Override
        void put(String word, long count) {
            counts.put(word, count);
        }

        @Override
        void scan() {
            counts.entrySet().stream().sorted(Map.Entry.<String, Long>comparingByValue().reversed()).limit(10).forEach(entry -> System.out.println(entry));
        }
    }
}
