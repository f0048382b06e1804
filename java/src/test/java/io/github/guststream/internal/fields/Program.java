// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/** The source of a generated bolt. Its map {@code m} has mutable values, and each tuple runs one of its statements with the keys {@code a} and {@code b}. */
record Program(String name, String map, Value value, Habit habit, List<String> statements) {
    static final String COMMON = """
            package app;
            import java.util.*; import java.util.concurrent.*; import java.util.concurrent.atomic.*;
            import org.apache.storm.task.*; import org.apache.storm.topology.*; import org.apache.storm.topology.base.*; import org.apache.storm.tuple.*;
            class Box { List<String> items = new ArrayList<>(); long n; }
            abstract class Base extends BaseRichBolt {
                OutputCollector out;
                public void prepare(Map<String, Object> conf, TopologyContext context, OutputCollector c) { out = c; }
                public void declareOutputFields(OutputFieldsDeclarer d) {}
                void say(String text) { out.emit(new Values(text)); }
            }
            class Reader extends Base { public void execute(Tuple t) { say("" + ((Box) t.getValue(0)).items.size()); } }
            class Writer extends Base { public void execute(Tuple t) { ((Box) t.getValue(0)).n++; } }
            class Forwarder extends Base { public void execute(Tuple t) { out.emit(t.getValues()); } }
            """;
    /** These numbers of a tuple select no statement. The bolt then shows all entries, or forgets what a crash would erase. */
    static final int SHOW = -1;
    static final int FORGET = -2;

    private static final List<String> MAPS = List.of("Map<String, V> m = new HashMap<>();", "Map<String, V> m = new ConcurrentHashMap<>();",
            "final ConcurrentHashMap<String, V> m = new ConcurrentHashMap<>();");
    private static final List<String> HARMLESS = List.of(
            "say(m.containsKey(a) ? \"\" + read(m.get(a)) : \"none\");",
            "say(m.remove(a) == null ? \"none\" : \"\" + m.size());",
            "m.put(a, make()); change(m.get(a));",
            "V v = m.remove(a); if (v != null) m.put(b, v);",
            "m.merge(a, make(), (old, unused) -> { change(old); return old; });",
            "V v = at(a); V w = at(b); change(v); change(w); say(read(v) + \" \" + read(w));",
            "int n = 0; for (String key : m.keySet()) n += key.hashCode(); say(\"\" + n);",
            "if (a.endsWith(\"3\")) m.values().forEach(v -> change(v));",
            "if (a.endsWith(\"5\")) m.entrySet().removeIf(e -> read(e.getValue()) % 7 == 3);",
            "if (a.endsWith(\"9\")) { List<String> passed = new ArrayList<>(); m.forEach((key, v) -> { change(v); passed.add(key);"
                    + " if (passed.size() == 2) { for (String k : passed) change(m.get(k)); passed.clear(); } });"
                    + " for (String k : passed) change(m.get(k)); }",
            "if (a.endsWith(\"7\")) { V v = at(b); long n = 0; for (V each : m.values()) n += read(each); change(v); say(\"\" + n); }");
    private static final String PART_ACROSS_A_SCAN = "if (a.endsWith(\"7\")) { List<String> l = at(b).items; for (V v : m.values()) v.n++; l.add(a); }";

    /** A type of value, with the code that makes, changes and reads one. */
    enum Value {
        ARRAY("long[]", "new long[1]", "v[0]++", "v[0]"),
        COUNTER("AtomicLong", "new AtomicLong()", "v.incrementAndGet()", "v.get()"),
        LIST("List<String>", "new ArrayList<>()", "v.add(\"x\")", "v.size()"),
        BOX("Box", "new Box()", "v.n++; v.items.add(\"x\")", "1000 * v.n + v.items.size()");

        private final String methods;
        private final String type;

        Value(String type, String make, String change, String read) {
            this.type = type;
            methods = "static V make() { return %s; } static void change(V v) { %s; } static long read(V v) { return %s; }".formatted(make, change, read);
        }
    }

    /** What a bolt does with its values besides, which field it then keeps too, and how the catalog's description of its map begins. */
    enum Habit {
        NONE("", "", "", "map"),
        TEMPORARY("V temporary;", "temporary = at(a); change(temporary);", "", "map"),
        CURRENT("V current;", "if (current != null) change(current); if (a.hashCode() % 3 == 0) current = at(b);", "current", "map"),
        LEADERS("List<V> leaders = new ArrayList<>();", "leaders.forEach(v -> change(v)); leaders.add(at(a)); if (leaders.size() > 3) leaders.remove(0);",
                "leaders", "map"),
        UNKEPT("V unkept;", "if (unkept != null) change(unkept); unkept = at(a);", "", "snapshot"),
        STATIC("static Object[] all = new Object[2];", "if (all[side] != null) change((V) all[side]); all[side] = at(a);", "", "snapshot"),
        LAMBDA("Runnable later;", "if (later != null) later.run(); V v = at(a); later = () -> change(v);", "", "snapshot"),
        PART("List<String> part;", "if (part != null) part.add(a); part = at(a).items;", "part", "snapshot"),
        EMITTED_TO_READER("", "out.emit(new Values(at(a)));", "", "map"),
        EMITTED_TO_WRITER("", "out.emit(new Values(at(a)));", "", "snapshot"),
        TWO_KEYS("", "m.put(b, at(a));", "", "snapshot"),
        SHARED_PART("", "at(b).items = at(a).items;", "", ""),
        FROM_TUPLE("", "if (a.hashCode() % 2 == 0) m.put(\"given\", (V) t.getValue(4)); change(at(\"given\"));", "", "map, whose values stay");

        final String kept;
        final String how;
        private final String members;
        private final String statement;

        Habit(String members, String statement, String kept, String how) {
            this.members = members;
            this.statement = statement;
            this.kept = kept;
            this.how = how;
        }
    }

    static Program generate(int number) {
        Random random = new Random(number * 7919L);
        Habit habit = Habit.values()[number % Habit.values().length];
        boolean needsBox = habit == Habit.PART || habit == Habit.SHARED_PART;
        Value value = needsBox ? Value.BOX : Value.values()[random.nextInt(Value.values().length)];
        List<String> harmless = new ArrayList<>(HARMLESS);
        Collections.shuffle(harmless, random);
        List<String> statements = new ArrayList<>(harmless.subList(0, 5));
        statements.addAll(Collections.nCopies(4, "change(at(a));"));
        statements.add(habit.statement);
        statements.add(value == Value.BOX ? PART_ACROSS_A_SCAN : "");
        return new Program("Program" + number, MAPS.get(random.nextInt(MAPS.size())), value, habit, statements);
    }

    /** A restart gives each value of a tracked map its own copy of what it has shared, as the manual says. */
    boolean survivesCrashes() {
        return habit != Habit.FROM_TUPLE && !(habit == Habit.SHARED_PART && !map.contains("Concurrent"));
    }

    String source() {
        StringBuilder cases = new StringBuilder();
        for (int i = 0; i < statements.size(); i++) {
            cases.append("case ").append(i).append(": { ").append(statements.get(i)).append(" } break;\n");
        }
        String forget = switch (habit) {
            case UNKEPT -> "unkept = null;";
            case STATIC -> "all[side] = null;";
            case LAMBDA -> "later = null;";
            default -> "";
        };
        return """
                class %s extends Base implements java.util.function.Supplier<Object>, java.util.function.Consumer<Object> {
                    %s %s %s
                    V at(String key) { return m.computeIfAbsent(key, unused -> make()); }
                    public Object get() { return make(); }
                    public void accept(Object value) { change((V) value); }
                    public void execute(Tuple t) {
                        String a = t.getString(0); String b = t.getString(1); int side = t.getInteger(3);
                        switch (t.getInteger(2)) {
                            case %d: { Map<String, Long> shown = new TreeMap<>(); m.forEach((key, v) -> shown.put(key, read(v))); say("" + shown); } break;
                            case %d: %s break;
                            %s
                        }
                        out.ack(t);
                    }
                }
                """.formatted(name, map, habit.members, value.methods, SHOW, FORGET, forget, cases).replaceAll("\\bV\\b", value.type);
    }
}
