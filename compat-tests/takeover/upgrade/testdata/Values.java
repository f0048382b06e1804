// SPDX-License-Identifier: Apache-2.0

import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.storm.StormSubmitter;
import org.apache.storm.spout.SpoutOutputCollector;
import org.apache.storm.state.KeyValueState;
import org.apache.storm.state.StateFactory;
import org.apache.storm.task.OutputCollector;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.topology.base.BaseRichSpout;
import org.apache.storm.topology.base.BaseStatefulBolt;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Tuple;

/**
 * A topology that keeps keys and values of many classes in keyed state. Its argument is its name.
 *
 * <p>It writes only if the directory UPGRADE_OUT has the file "write". After each checkpoint, it notes there what each state holds.
 */
public final class Values {
    private static final int TEN_YEARS = 10 * 365 * 24 * 3600;

    private Values() {}

    public static void main(String[] args) throws Exception {
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout("idle", new Idle());
        for (String bolt : List.of("plain", "lasting", "brief")) {
            builder.setBolt(bolt, new Keep()).shuffleGrouping("idle");
        }
        Map<String, Object> conf = new HashMap<>();
        conf.put("topology.state.provider", "io.github.guststream.state.KeyValueStateProvider");
        conf.put("gust.state.shards", 2);
        conf.put("gust.state.ttl.secs", Map.of("lasting", TEN_YEARS, "brief", 60));
        conf.put("gust.state.ttl.max.gap.secs", TEN_YEARS);
        StormSubmitter.submitTopology(args[0], conf, builder.createTopology());
    }

    /** Each sample is a value under a string, and also a key, which a get finds only if its bytes are the same as before. */
    static List<Object> samples() {
        return List.of("word", "", "gr\u00fc\u00df", "long ".repeat(40), 7, -1_234_567_890_123L, Long.MIN_VALUE, 2.5, true,
                new byte[] {0, 1, -1}, new byte[0], new long[] {1, 2}, new String[] {"a", "bc"},
                new ArrayList<>(List.of("a", 1L)), new LinkedList<>(List.of(1, 2)), List.of("x", "y", "z"),
                new HashSet<>(List.of("a", "b")), new TreeSet<>(List.of(3L, 4L)),
                new HashMap<>(Map.of("list", new ArrayList<>(List.of(1L)))), new LinkedHashMap<>(Map.of("b", 2)),
                new TreeMap<>(Map.of("c", 3.0)), new ConcurrentHashMap<>(Map.of("d", 4L)),
                new BigDecimal("12.50"), new Date(1_000_000), Instant.ofEpochSecond(5, 6),
                new Account("ann"), new ArrayList<>(List.of(new Account("bob"))));
    }

    static boolean same(Object want, Object got) {
        return Objects.deepEquals(want, got) && want.getClass() == got.getClass();
    }

    /** From release 0.3.0 on, a key that List.of has made comes back as an ArrayList. */
    static boolean sameKey(Object want, Object got) {
        return same(want, got) || want instanceof List && got instanceof ArrayList && want.equals(got);
    }

    /** Returns "empty", "complete", or what is wrong with a state. */
    static String describe(KeyValueState<Object, Object> state) {
        List<Map.Entry<Object, Object>> entries = new ArrayList<>();
        state.forEach(entries::add);
        if (entries.isEmpty() && state.get("value-0") == null) {
            return "empty";
        }
        List<Object> samples = samples();
        for (int i = 0; i < samples.size(); i++) {
            Object sample = samples.get(i);
            if (!same(sample, state.get("value-" + i))) {
                return "the value " + sample + " has become " + state.get("value-" + i);
            }
            if (!same(i, state.get(sample)) || entries.stream().noneMatch(entry -> sameKey(sample, entry.getKey()))) {
                return "the key " + sample + " is lost";
            }
        }
        return entries.size() == 2 * samples.size() ? "complete" : entries.size() + " entries";
    }

    static Path file(String name) {
        return Path.of(System.getenv("UPGRADE_OUT"), name);
    }

    /** A class of the user's. */
    public static final class Account {
        private final String name;
        private final Map<String, Long> totals = new HashMap<>();

        Account(String name) {
            this.name = name;
            totals.put(name, 42L);
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Account account && name.equals(account.name) && totals.equals(account.totals);
        }

        @Override
        public int hashCode() {
            return name.hashCode();
        }
    }

    static final class Keep extends BaseStatefulBolt<KeyValueState<Object, Object>> {
        private static final long serialVersionUID = 1;

        private transient Map<String, KeyValueState<Object, Object>> states;
        private transient TopologyContext context;
        private transient Map<String, Object> conf;
        private int checkpoints;

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context, OutputCollector collector) {
            this.conf = conf;
            this.context = context;
        }

        @Override
        public void initState(KeyValueState<Object, Object> state) {
            states = new HashMap<>(Map.of(context.getThisComponentId(), state));
            fill(state);
            if (context.getThisComponentId().equals("plain")) {
                openWith("registered", "topology.state.kryo.register", List.of(Account.class.getName(), "java.util.HashMap", "[B"));
                openWith("typed", "topology.state.provider.config", "{\"valueClass\": \"" + Account.class.getName() + "\"}");
            }
        }

        /** Opens a further state with a setting that changes the encoding. */
        @SuppressWarnings("unchecked")
        private void openWith(String name, String key, Object value) {
            Map<String, Object> changed = new HashMap<>(conf);
            changed.put(key, value);
            KeyValueState<Object, Object> state = (KeyValueState<Object, Object>) StateFactory.getState(name, changed, context);
            fill(state);
            state.commit();
            states.put(name, state);
        }

        private static void fill(KeyValueState<Object, Object> state) {
            if (Files.exists(file("write"))) {
                List<Object> samples = samples();
                for (int i = 0; i < samples.size(); i++) {
                    state.put("value-" + i, samples.get(i));
                    state.put(samples.get(i), i);
                }
            }
        }

        @Override
        public void prePrepare(long txid) {
            if (++checkpoints >= 2) { // The first one has been committed.
                states.forEach((name, state) -> note(conf.get("topology.name") + "." + name, describe(state)));
            }
        }

        private static void note(String name, String text) {
            try {
                Files.move(Files.writeString(file(name + ".new"), text), file(name), StandardCopyOption.ATOMIC_MOVE);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void execute(Tuple input) {}
    }

    /** Storm sends checkpoints only to bolts that have an input. */
    static final class Idle extends BaseRichSpout {
        private static final long serialVersionUID = 1;

        @Override
        public void open(Map<String, Object> conf, TopologyContext context, SpoutOutputCollector collector) {}

        @Override
        public void nextTuple() {}

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("nothing"));
        }
    }
}
