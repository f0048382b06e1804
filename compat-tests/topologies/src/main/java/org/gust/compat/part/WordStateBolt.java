// SPDX-License-Identifier: Apache-2.0

package org.gust.compat.part;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.apache.storm.hooks.BaseTaskHook;
import org.apache.storm.hooks.info.BoltAckInfo;
import org.apache.storm.spout.CheckpointSpout;
import org.apache.storm.state.KeyValueState;
import org.apache.storm.task.OutputCollector;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.base.BaseStatefulBolt;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.utils.TupleUtils;

/**
 * Counts words in keyed state, for measurements. A state without them gets all {@code bench.words} first, so that it has its
 * size from the beginning; counts of {@code bench.texts} begin at the word's number. The ledger is a {@link Tally} of words, with the times of some gets.
 */
public final class WordStateBolt extends BaseStatefulBolt<KeyValueState<String, Long>> {
    /** One get of so many is timed. A power of two. */
    private static final int TIMED = 32;

    private transient Map<String, Object> conf;
    private transient OutputCollector collector;
    private transient Tally tally;
    private transient KeyValueState<String, Long> counts;
    private transient int executed;
    private transient int index;
    private transient int tasks;

    static int words(Map<String, Object> conf) {
        return ((Number) conf.getOrDefault("bench.words", 0)).intValue();
    }

    /** A word of 8 characters, or with {@code bench.texts} of 8 to 24. */
    static String word(int number, boolean texts) {
        String word = Integer.toString(10_000_000 + number);
        return texts ? word.concat("abcdefghijklmnop".substring(0, number % 17)) : word;
    }

    static boolean texts(Map<String, Object> conf) {
        return (Boolean) conf.getOrDefault("bench.texts", false);
    }

    @Override
    public void prepare(Map<String, Object> conf, TopologyContext context, OutputCollector collector) {
        if (Boolean.TRUE.equals(conf.get("bench.broken"))) {
            throw new IllegalStateException("this build is broken");
        }
        this.collector = collector;
        this.conf = conf;
        index = context.getThisTaskIndex();
        tasks = context.getComponentTasks(context.getThisComponentId()).size();
        tally = new Tally(Ledger.open(conf, context), true);
        if (conf.containsKey("bench.filled")) {
            context.addTaskHook(new CommittedAcks(new Tally(Ledger.open(conf, "committed", context.getThisTaskId()), false)));
        }
    }

    /** Counts the acks that Storm sends. Storm holds a stateful bolt's acks back until their checkpoint is committed. */
    private static final class CommittedAcks extends BaseTaskHook {
        private final Tally acks;

        CommittedAcks(Tally acks) {
            this.acks = acks;
        }

        @Override
        public void boltAck(BoltAckInfo info) {
            if (!CheckpointSpout.isCheckpoint(info.tuple)) {
                acks.one();
            }
        }
    }

    @Override
    public void initState(KeyValueState<String, Long> state) {
        counts = state;
        ballast(((Number) conf.getOrDefault("bench.ballast.mb", 0)).intValue());
        int words = words(conf);
        boolean texts = texts(conf);
        String filled = (String) conf.get("bench.filled"); // a file that says that the words were committed
        int first = 0;
        while (!owns(word(first, texts))) {
            first++;
        }
        if (words > 0 && state.get(word(first, texts)) == null) {
            if (filled != null && Files.exists(Path.of(filled))) {
                throw new IllegalStateException("the state is lost");
            }
            for (int i = 0; i < words; i++) {
                String word = word(i, texts);
                if (owns(word)) {
                    state.put(word, texts ? i : 0L);
                }
            }
        }
    }

    private boolean owns(String word) {
        return tasks == 1 || TupleUtils.chooseTaskIndex(List.of(word), tasks) == index;
    }

    /** Gives a new state so many MB more, in values of 1 KB that nobody reads. */
    @SuppressWarnings("unchecked")
    private void ballast(int megabytes) {
        KeyValueState<String, byte[]> state = (KeyValueState<String, byte[]>) (KeyValueState<String, ?>) counts;
        int entries = megabytes << 10;
        if (entries == 0 || state.get("ballast-" + entries) != null) {
            return;
        }
        SplittableRandom random = new SplittableRandom();
        byte[] value = new byte[1 << 10];
        for (int i = 1; i <= entries; i++) {
            random.nextBytes(value);
            state.put("ballast-" + i, value.clone());
            if (i % 8192 == 0) {
                state.commit();
            }
        }
        state.commit();
    }

    @Override
    public void execute(Tuple tuple) {
        String word = tuple.getString(0);
        Long count;
        if (++executed % TIMED == 0) {
            long began = System.nanoTime();
            count = counts.get(word);
            tally.took(System.nanoTime() - began);
        } else {
            count = counts.get(word);
        }
        counts.put(word, count == null ? 1 : count + 1);
        collector.ack(tuple);
        tally.one();
    }

    @Override
    public void declareOutputFields(OutputFieldsDeclarer declarer) {
    }
}
