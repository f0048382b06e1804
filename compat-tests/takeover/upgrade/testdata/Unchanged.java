// SPDX-License-Identifier: Apache-2.0

import java.io.IOException;
import java.io.Serializable;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntUnaryOperator;
import org.apache.storm.StormSubmitter;
import org.apache.storm.spout.SpoutOutputCollector;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.BasicOutputCollector;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.topology.base.BaseBasicBolt;
import org.apache.storm.topology.base.BaseRichSpout;
import org.apache.storm.trident.TridentTopology;
import org.apache.storm.trident.operation.BaseFilter;
import org.apache.storm.trident.operation.TridentCollector;
import org.apache.storm.trident.operation.builtin.Sum;
import org.apache.storm.trident.spout.IBatchSpout;
import org.apache.storm.trident.testing.MemoryMapState;
import org.apache.storm.trident.tuple.TridentTuple;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.tuple.Values;

/**
 * Two topologies that know nothing of keyed state. The argument is "fields" or "trident", and is also the topology's name.
 *
 * <p>They add to their state only if the directory UPGRADE_OUT has the file "write", and note there what the state holds.
 */
public final class Unchanged {
    private static final int NUMBERS = 6;
    private static final int BLOCK = 24 << 10;

    private Unchanged() {}

    public static void main(String[] args) throws Exception {
        Map<String, Object> conf = new HashMap<>(Map.of("gust.state.shards", 2));
        if (args[0].equals("fields")) {
            conf.put("gust.state.fields", Map.of(
                "keep", List.of("sets", "counts", "order", "total", "large", "seen", "squares"),
                "forms", List.of("byObject", "byList", "byLongText", "path", "sorted", "low", "shift")));
            TopologyBuilder builder = new TopologyBuilder();
            builder.setSpout("numbers", new Numbers());
            builder.setBolt("keep", new Keep()).shuffleGrouping("numbers");
            builder.setBolt("forms", new Forms()).shuffleGrouping("numbers");
            StormSubmitter.submitTopology(args[0], conf, builder.createTopology());
            return;
        }
        conf.put("gust.state.trident", true);
        conf.put("topology.trident.batch.emit.interval.millis", 100);
        TridentTopology topology = new TridentTopology();
        topology.newStream("batches", new Batches())
            .groupBy(new Fields("key"))
            .persistentAggregate(new MemoryMapState.Factory(), new Fields("amount"), new Sum(), new Fields("sum"))
            .newValuesStream()
            .filter(new NoteSums());
        StormSubmitter.submitTopology(args[0], conf, topology.build());
    }

    static Path file(String name) {
        return Path.of(System.getenv("UPGRADE_OUT"), name);
    }

    static void note(String name, String text) {
        try {
            Files.move(Files.writeString(file(name + ".new"), text), file(name), StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Emits each number when the one before it is acked. */
    static final class Numbers extends BaseRichSpout {
        private static final long serialVersionUID = 1;

        private transient SpoutOutputCollector collector;
        private int acked;
        private boolean pending;

        @Override
        public void open(Map<String, Object> conf, TopologyContext context, SpoutOutputCollector collector) {
            this.collector = collector;
        }

        @Override
        public void nextTuple() {
            if (!pending && acked < NUMBERS && Files.exists(file("write"))) {
                pending = true;
                collector.emit(new Values(acked), acked);
            }
        }

        @Override
        public void ack(Object id) {
            pending = false;
            acked++;
            note("acked", Integer.toString(acked));
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("number"));
        }
    }

    /**
     * Has a tracked map, a compact map, a set, a concurrent map and three fields that are stored as a snapshot, which is large enough to be
     * divided into pieces.
     */
    static final class Keep extends BaseBasicBolt {
        private static final long serialVersionUID = 1;

        private final Map<String, Set<Integer>> sets = new HashMap<>();
        private final Map<String, Integer> counts = new HashMap<>();
        private final Set<Integer> seen = new HashSet<>();
        private final Map<Integer, Integer> squares = new ConcurrentHashMap<>();
        private final List<Integer> order = new ArrayList<>();
        private long total;
        private final byte[] large = new byte[NUMBERS * BLOCK];

        @Override
        public void execute(Tuple tuple, BasicOutputCollector collector) {
            if (tuple.contains("number")) {
                int number = tuple.getInteger(0);
                String key = number % 2 == 0 ? "even" : "odd";
                sets.computeIfAbsent(key, absent -> new TreeSet<>()).add(number);
                counts.merge(key, 1, Integer::sum);
                seen.add(number);
                squares.put(number, number * number);
                order.add(number);
                total += number;
                fillBlock(large, number);
            }
            byte[] expected = new byte[large.length];
            order.forEach(number -> fillBlock(expected, number));
            if (!Arrays.equals(large, expected)) {
                note("fields", "the large field differs from what the numbers have written");
                return;
            }
            note("by-key", new TreeSet<>(seen) + " " + new TreeMap<>(squares));
            note("fields", new TreeMap<>(sets) + " " + new TreeMap<>(counts) + " " + order + " " + total);
        }

        private static void fillBlock(byte[] bytes, int number) {
            byte[] block = new byte[BLOCK];
            new Random(number).nextBytes(block);
            System.arraycopy(block, 0, bytes, number * BLOCK, BLOCK);
        }

        @Override
        public Map<String, Object> getComponentConfiguration() {
            return Map.of("topology.tick.tuple.freq.secs", 1);
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {}
    }

    /** A key of the topology's own class. */
    record Cell(String row, int column) {}

    /** Has maps whose keys are objects, lists and strings that are too long for the store, and a snapshot with a path, a view and a lambda. */
    static final class Forms extends BaseBasicBolt {
        private static final long serialVersionUID = 1;
        private static final String LONG_TEXT = "x".repeat(100_000);

        private final Map<Cell, Integer> byObject = new HashMap<>();
        private final Map<List<Object>, Integer> byList = new HashMap<>();
        private final Map<String, Integer> byLongText = new HashMap<>();
        private final TreeSet<Integer> sorted = new TreeSet<>();
        private transient SortedSet<Integer> low;
        private transient Path path;
        private IntUnaryOperator shift;

        @Override
        public void execute(Tuple tuple, BasicOutputCollector collector) {
            if (tuple.contains("number")) {
                int number = tuple.getInteger(0);
                byObject.put(new Cell("row", number), number);
                byList.put(List.of("row", number), 2 * number);
                byLongText.put(LONG_TEXT + number, 3 * number);
                sorted.add(number);
                low = sorted.headSet(3);
                path = Path.of("numbers", Integer.toString(number));
                shift = (IntUnaryOperator & Serializable) value -> value + number;
            }
            if (shift != null) {
                note("lambda", Integer.toString(shift.applyAsInt(100)));
            }
            // A look-up shows that a key still has the bytes under which it was stored, which a scan would not.
            List<String> found = new ArrayList<>();
            for (int number = 0; number < NUMBERS; number++) {
                found.add(byObject.get(new Cell("row", number)) + "/" + byList.get(List.of("row", number)) + "/" + byLongText.get(LONG_TEXT + number));
            }
            note("forms", found + " " + sorted + " " + low + " " + path);
        }

        @Override
        public Map<String, Object> getComponentConfiguration() {
            return Map.of("topology.tick.tuple.freq.secs", 1);
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {}
    }

    /** Has both keys in every batch. Only the first batches have amounts. */
    static final class Batches implements IBatchSpout {
        private static final long serialVersionUID = 1;

        @Override
        public void emitBatch(long txid, TridentCollector collector) {
            long amount = txid <= NUMBERS && Files.exists(file("write")) ? txid : 0;
            collector.emit(new Values("once", amount));
            collector.emit(new Values("twice", 2 * amount));
            if (txid > NUMBERS + 1) { // One batch is pending at a time.
                note("committed", "yes");
            }
        }

        @Override
        public Fields getOutputFields() {
            return new Fields("key", "amount");
        }

        @Override
        public void open(Map<String, Object> conf, TopologyContext context) {}

        @Override
        public void ack(long txid) {}

        @Override
        public void close() {}

        @Override
        public Map<String, Object> getComponentConfiguration() {
            return null;
        }
    }

    static final class NoteSums extends BaseFilter {
        private static final long serialVersionUID = 1;

        private final Map<Object, Object> sums = new TreeMap<>();

        @Override
        public boolean isKeep(TridentTuple tuple) {
            sums.put(tuple.get(0), tuple.get(1));
            note("trident", sums.toString());
            return true;
        }
    }
}
