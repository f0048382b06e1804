// SPDX-License-Identifier: Apache-2.0

package org.gust.compat.part;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.apache.storm.state.KeyValueState;
import org.apache.storm.task.OutputCollector;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.BasicOutputCollector;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.base.BaseBasicBolt;
import org.apache.storm.topology.base.BaseStatefulBolt;
import org.apache.storm.tuple.Tuple;

/**
 * Bolts that count words in a large state, for measurements. Each tuple adds keys until the state has all {@code bench.words}, with counts
 * below 1,000. From then on the ledger is a {@link Tally}, whose times are each second's longest pause between two tuples.
 */
public final class ManyKeys {
    private static final int STEP = 5000;
    private static final long SECOND = 1_000_000_000L;

    private final Tally tally;
    private final int words;
    /** A file that exists once all keys are committed. */
    private final String filled;
    private int added;
    private long last;
    private long longest;

    private ManyKeys(Map<String, Object> conf, TopologyContext context) {
        tally = new Tally(Ledger.open(conf, context), true);
        words = WordStateBolt.words(conf);
        filled = (String) conf.get("bench.filled");
    }

    private void count(String word, Function<String, Integer> get, BiConsumer<String, Integer> put) {
        if (added == 0 && get.apply(WordStateBolt.word(words - 1, false)) != null) {
            added = words;
        } else if (added == 0 && filled != null && Files.exists(Path.of(filled))) {
            throw new IllegalStateException("the state is lost");
        }
        for (int end = Math.min(words, added + STEP); added < end; added++) {
            put.accept(WordStateBolt.word(added, false), added % 1000);
        }
        if (added < words) {
            return;
        }
        put.accept(word, get.apply(word) + 1);
        long now = System.nanoTime();
        longest = last == 0 ? 0 : Math.max(longest, now - last);
        if (now / SECOND != last / SECOND) {
            tally.took(longest);
            longest = 0;
        }
        last = now;
        tally.one();
    }

    private abstract static class InField extends BaseBasicBolt {
        private final Map<String, Integer> counts;
        private transient ManyKeys keys;

        InField(Map<String, Integer> counts) {
            this.counts = counts;
        }

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context) {
            keys = new ManyKeys(conf, context);
        }

        @Override
        public void execute(Tuple tuple, BasicOutputCollector collector) {
            keys.count(tuple.getString(0), word -> counts.get(word), (word, count) -> counts.put(word, count));
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {}
    }

    /** Its field becomes a compact map. */
    public static final class InHashMap extends InField {
        public InHashMap() {
            super(new HashMap<>());
        }
    }

    /** Its field needs snapshots. */
    public static final class InLinkedHashMap extends InField {
        public InLinkedHashMap() {
            super(new LinkedHashMap<>());
        }
    }

    /** The base of the bolts whose field {@code counts} has another shape. */
    private abstract static class InShape extends BaseBasicBolt {
        private transient ManyKeys keys;

        abstract Integer get(String word);

        abstract void put(String word, Integer count);

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context) {
            keys = new ManyKeys(conf, context);
        }

        @Override
        public void execute(Tuple tuple, BasicOutputCollector collector) {
            keys.count(tuple.getString(0), this::get, this::put);
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {}
    }

    /** Its values are mutable objects with two numbers. */
    public static final class InCells extends InShape {
        private final Map<String, Cell> counts = new HashMap<>();

        private static final class Cell {
            long count;
            long changes;
        }

        @Override
        Integer get(String word) {
            Cell cell = counts.get(word);
            return cell == null ? null : (int) cell.count;
        }

        @Override
        void put(String word, Integer count) {
            Cell cell = counts.computeIfAbsent(word, unused -> new Cell());
            cell.count = count;
            cell.changes++;
        }
    }

    /** Its values are lists of two numbers. */
    public static final class InLists extends InShape {
        private final Map<String, List<Long>> counts = new HashMap<>();

        @Override
        Integer get(String word) {
            List<Long> list = counts.get(word);
            return list == null ? null : list.get(0).intValue();
        }

        @Override
        void put(String word, Integer count) {
            List<Long> list = counts.computeIfAbsent(word, unused -> new ArrayList<>());
            list.clear();
            list.add((long) count);
            list.add(1000L + count);
        }
    }

    /** Its field is a ConcurrentHashMap. */
    public static final class InConcurrentMap extends InShape {
        private final ConcurrentHashMap<String, Long> counts = new ConcurrentHashMap<>();

        @Override
        Integer get(String word) {
            Long count = counts.get(word);
            return count == null ? null : count.intValue();
        }

        @Override
        void put(String word, Integer count) {
            counts.put(word, (long) count);
        }
    }

    /** Its keys are objects of a class with its own method equals. Records are stored in the same way, but this JAR is for Java 11. */
    public static final class ByObjects extends InShape {
        private final Map<Word, Integer> counts = new HashMap<>();

        private static final class Word {
            private final String text;
            private final int language;

            Word(String text, int language) {
                this.text = text;
                this.language = language;
            }

            @Override
            public boolean equals(Object other) {
                return other instanceof Word && text.equals(((Word) other).text) && language == ((Word) other).language;
            }

            @Override
            public int hashCode() {
                return 31 * text.hashCode() + language;
            }
        }

        @Override
        Integer get(String word) {
            return counts.get(new Word(word, 1));
        }

        @Override
        void put(String word, Integer count) {
            counts.put(new Word(word, 1), count);
        }
    }

    /** Its values are not plain data, and so stay on the heap. */
    public static final class InBuilders extends InShape {
        private final Map<String, StringBuilder> counts = new HashMap<>();

        @Override
        Integer get(String word) {
            StringBuilder digits = counts.get(word);
            return digits == null ? null : Integer.valueOf(digits.toString());
        }

        @Override
        void put(String word, Integer count) {
            StringBuilder digits = counts.computeIfAbsent(word, unused -> new StringBuilder());
            digits.setLength(0);
            digits.append(count.intValue());
        }
    }

    /** It only remembers the words. */
    public static final class InSet extends InShape {
        private final Set<String> counts = new HashSet<>();

        @Override
        Integer get(String word) {
            return counts.contains(word) ? 0 : null;
        }

        @Override
        void put(String word, Integer count) {
            counts.add(word);
        }
    }

    /** The same bolt with Storm's API for state. */
    public static final class InKeyedState extends BaseStatefulBolt<KeyValueState<String, Integer>> {
        private transient KeyValueState<String, Integer> counts;
        private transient ManyKeys keys;
        private transient OutputCollector collector;

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context, OutputCollector collector) {
            this.collector = collector;
            keys = new ManyKeys(conf, context);
        }

        @Override
        public void initState(KeyValueState<String, Integer> state) {
            counts = state;
        }

        @Override
        public void execute(Tuple tuple) {
            keys.count(tuple.getString(0), counts::get, counts::put);
            collector.ack(tuple);
        }
    }
}
