// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The source of a bolt that a grammar has made of a holder, a type of key, a type of value and some operations. Each tuple runs one operation with the
 * keys {@code a} and {@code b} and the number {@code n}. No result depends on the order of a hash map.
 */
record GeneratedBolt(String name, Holder holder, Key key, Wrapping wrapping, JdkType type, Habit habit, String source) {
    static final int OPERATIONS = 12;
    static final String COMMON = Program.COMMON + """
            record Pair(String text, int number) {}
            record Doubled(int number) { Doubled { number *= 2; } }
            record Plan(String name) { static final Plan FREE = new Plan("free"), PAID = new Plan("paid"); }
            class Rule { final int number; Rule(int n) { number = n; } }
            class Tariff { int rate; Tariff(int r) { rate = r; } }
            class Name {
                String text; Name(String t) { text = t; }
                public boolean equals(Object o) { return o instanceof Name other && Objects.equals(text, other.text); }
                public int hashCode() { return Objects.hash(text); }
            }
            class Word {
                final String text; Word(String t) { text = t; }
                public boolean equals(Object o) { return o instanceof Word other && text.equalsIgnoreCase(other.text); }
                public int hashCode() { return text.toLowerCase().hashCode(); }
            }
            class Edge {
                final int x, y; Edge(int a, int b) { x = a; y = b; }
                public boolean equals(Object o) { return o instanceof Edge e && (x == e.x && y == e.y || x == e.y && y == e.x); }
                public int hashCode() { return x + y; }
            }
            class Stamped {
                final int id, seen; Stamped(int i, int s) { id = i; seen = s; }
                public boolean equals(Object o) { return o instanceof Stamped other && id == other.id; }
                public int hashCode() { return id; }
            }
            """;
    private static final List<JdkType> TYPES = JdkType.all();
    private static final List<String> OF_MAP = List.of(
            "say(m.containsKey(a) + \" \" + (m.remove(b) != null) + \" \" + m.size());",
            "W w = m.remove(a); if (w != null) m.put(b, w);",
            "m.putIfAbsent(a, wrap(make(n)));",
            "long sum = 0; for (K k : m.keySet()) sum += show(k); say(\"\" + sum);",
            "m.keySet().removeIf(k -> show(k) % 11 == n);",
            "m.entrySet().removeIf(e -> show(e.getKey()) % 13 == n);",
            "m.replaceAll((k, w) -> show(k) % 5 == n ? wrap(make(n)) : w);",
            "List<K> keys = new ArrayList<>(m.keySet()); m.get(a); m.get(b); int j = 0; boolean same = true;"
                    + " for (Map.Entry<K, W> e : m.entrySet()) same &= e.getKey().equals(keys.get(j++)); say(\"\" + same);");

    /** A field with its map, and the code at the start of each call. */
    enum Holder {
        HASH_MAP("Map<K, W> m = new HashMap<>();", ""),
        CONCURRENT("Map<K, W> m = new ConcurrentHashMap<>();", ""),
        DECLARED_CONCURRENT("final ConcurrentHashMap<K, W> m = new ConcurrentHashMap<>();", ""),
        LINKED("Map<K, W> m = new LinkedHashMap<>();", ""),
        LAZY("Map<K, W> m;", "if (m == null) m = new HashMap<>();"),
        BEHIND_FLAG("Map<K, W> m; boolean initialized;", "if (!initialized) { m = new HashMap<>(); initialized = true; }"),
        BEHIND_TOOL("Map<K, W> m; java.text.Format format;", "if (format == null) { format = new java.text.DecimalFormat(); m = new HashMap<>(); }"),
        REPLACED("Map<K, W> m = new HashMap<>();", "if (i == 7 && n == 1) m = new HashMap<>();"),
        COPIED("Map<K, W> m = new HashMap<>();", "if (i == 7) m = new HashMap<>(m);");

        private final String members;
        private final String start;

        Holder(String members, String start) {
            this.members = members;
            this.start = start;
        }
    }

    /** A type of key, with the code that makes one from {@code i} and {@code n}, and the code that gives a number for the key {@code k}. */
    enum Key {
        STRING("String", "\"k\" + i", "k.hashCode()"),
        LONG("Long", "1000L * i", "k"),
        SOMETIMES_LONG("String", "\"k\".repeat(i == 3 ? 40000 : 1) + i", "k.hashCode()"),
        RECORD("Pair", "new Pair(\"k\" + i % 3, i)", "k.number()"),
        COMPUTING_RECORD("Doubled", "new Doubled(i)", "k.number()"),
        OBJECT("Name", "new Name(\"k\" + i)", "k.text.hashCode()"),
        LIST("List<Object>", "n == 1 ? List.of(\"k\", i) : n == 2 ? Arrays.asList(\"k\", i) : new Values(\"k\", i)",
                "k.hashCode() + (k instanceof Values ? 1 : 0)"),
        IGNORING_CASE("Word", "new Word((n > 3 ? \"k\" : \"K\") + i)", "k.text.hashCode()"),
        UNORDERED("Edge", "new Edge(i % 5, i / 5)", "7 * k.x + k.y"),
        PARTLY_COMPARED("Stamped", "new Stamped(i, n)", "7 * k.id + k.seen"),
        FROM_PREPARE("Rule", "rules.get(i)", "rules.indexOf(k)"),
        DATE("Date", "new Date(i)", "k.getTime()");

        private final String type;
        private final String make;
        private final String show;

        Key(String type, String make, String show) {
            this.type = type;
            this.make = make;
            this.show = show;
        }
    }

    /** What is around the JDK's value {@code v} in the map's value {@code w}, with the code that makes, reads and changes that. */
    enum Wrapping {
        NONE("V", "v", "w", "m.replace(k, v);"),
        ARRAY("V[]", "new V[] {v}", "w[0]", "w[0] = v;"),
        LIST("List<V>", "new ArrayList<>(List.of(v))", "w.get(0)", "w.set(0, v);"),
        REFERENCE("AtomicReference<V>", "new AtomicReference<>(v)", "w.get()", "w.set(v);"),
        ENTRY("Map.Entry<V, Integer>", "new AbstractMap.SimpleEntry<>(v, 0)", "w.getKey()", "say(\"\" + w.setValue(n));"),
        OBJECT("Cell", "new Cell(v)", "w.v", "w.v = v; say(++w.uses + \" \" + (w.plan == Plan.FREE) + (w.tariff == tariff));"
                + " w.plan = n > 3 ? Plan.FREE : Plan.PAID; w.tariff = n > 2 ? tariff : null;"),
        RECORD("Frozen", "new Frozen(v, 1)", "w.v()", "say(\"\" + w.age()); m.replace(k, new Frozen(v, w.age()));");

        private final String type;
        private final String wrap;
        private final String unwrap;
        private final String store;

        Wrapping(String type, String wrap, String unwrap, String store) {
            this.type = type;
            this.wrap = wrap;
            this.unwrap = unwrap;
            this.store = store;
        }
    }

    /** A way in which the bolt holds a value across calls or across a scan. */
    enum Habit {
        NONE("", "use(a, n);"),
        FIELD("W last;", "if (last != null) first(unwrap(last), n); last = at(a, n);"),
        TO_LIST("List<W> held = List.of();", "for (W w : held) first(unwrap(w), n); held = java.util.stream.Stream.of(at(a, n), at(b, n)).toList();"),
        QUEUE("Queue<W> held = new LinkedBlockingQueue<>();", "held.add(at(a, n)); if (held.size() > 2) first(unwrap(held.remove()), n);"),
        OPTIONAL("Optional<W> held = Optional.empty();", "if (held.isPresent()) first(unwrap(held.get()), n); held = Optional.of(at(a, n));"),
        ACROSS_SCAN("", "V v = unwrap(at(a, n)); for (W w : m.values()) unwrap(w); first(v, n);"),
        TWO_KEYS("", "m.put(b, at(a, n));");

        private final String members;
        private final String statement;

        Habit(String members, String statement) {
            this.members = members;
            this.statement = statement;
        }
    }

    private static <T> T any(List<T> choices, Random random) {
        return choices.get(random.nextInt(choices.size()));
    }

    static GeneratedBolt generate(int seed) {
        Random random = new Random(new SplittableRandom(seed).nextLong());
        String name = "Generated" + seed;
        Holder holder = any(List.of(Holder.values()), random);
        Key key = random.nextInt(3) == 0 ? Key.STRING : any(List.of(Key.values()), random);
        Wrapping wrapping = any(List.of(Wrapping.values()), random);
        Habit habit = random.nextInt(3) == 0 ? Habit.NONE : any(List.of(Habit.values()), random);
        JdkType type = TYPES.get(seed % TYPES.size());
        String calls = IntStream.range(0, 8).mapToObj(i -> "case %d: %s break;".formatted(i, any(type.calls(), random))).collect(Collectors.joining("\n"));
        String operations = IntStream.range(0, OPERATIONS).mapToObj(i -> "case %d: { %s } break;".formatted(i,
                i < 3 ? any(OF_MAP, random) : i < 5 ? habit.statement : "use(a, n);")).collect(Collectors.joining("\n"));
        String source = """
                class %s extends Base {
                    static class Cell { V v; int uses; Plan plan; Tariff tariff; Cell(V given) { v = given; } }
                    record Frozen(V v, int age) { Frozen { age++; } }
                    List<Rule> rules = new ArrayList<>(); Tariff tariff; %s %s
                    public void prepare(Map<String, Object> conf, TopologyContext context, OutputCollector c) {
                        out = c; tariff = new Tariff(3); for (int i = 0; i < 64; i++) rules.add(new Rule(i));
                    }
                    K key(int i, int n) { return %s; }
                    long show(K k) { return Math.abs(%s); }
                    static V make(int n) { return %s; }
                    static W wrap(V v) { return %s; }
                    static V unwrap(W w) { return %s; }
                    W at(K k, int n) { return m.computeIfAbsent(k, unused -> wrap(make(n))); }
                    V call(V v, int which, int n) { switch (which) { %s } return v; }
                    void first(V v, int n) { call(v, n, n); }
                    int which;
                    void use(K k, int n) { W w = at(k, n); V v = call(unwrap(w), which++ %% 8, n); %s }
                    public void execute(Tuple t) {
                        int i = t.getInteger(0), n = t.getInteger(2); K a = key(i, n), b = key(t.getInteger(1), n); %s
                        try { switch (t.getInteger(3)) { %s } } catch (RuntimeException e) { say(e.getClass().getName()); }
                        out.ack(t);
                    }
                }
                """.formatted(name, holder.members, habit.members, key.make, key.show, any(type.creations(), random), wrapping.wrap, wrapping.unwrap, calls,
                wrapping.store, holder.start, operations);
        return new GeneratedBolt(name, holder, key, wrapping, type, habit,
                source.replaceAll("\\bW\\b", wrapping.type).replaceAll("(?<!\")\\bK\\b", key.type).replaceAll("\\bV\\b", type.name()));
    }

    @Override
    public String toString() {
        return String.join(" ", name, holder.name(), key.name(), wrapping.name(), type.name(), habit.name());
    }
}
