// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/** What Nimbus asks before a topology continues kept state. */
class ContinuityTest {
    private static final String COUNTS = "Map<String, Long> m = new HashMap<>();";
    private static final String COUNT = "m.merge(k, 1L, Long::sum);";

    private final Bolts bolts = new Bolts();

    /** The bolt has the settings n, limit and host, and its tuple has the number v. */
    private void shapedBy(String name, String members, String prepare, String execute, String... shaping) {
        String report = " out.emit(t, new Values(host, k)); LOG.info(host); out.ack(t);";
        bolts.add(name, "int n; long limit; String host; " + members, prepare, "long v = t.getLong(1); " + execute + report, analysis ->
                assertEquals(List.of(shaping), new Continuity(analysis).shaping(List.of(), List.of("n", "limit", "host")), name));
    }

    @TestFactory
    Stream<DynamicTest> findsTheSettingsThatShapeKeptFields(@TempDir Path dir) throws IOException {
        String slots = "Map<String, long[]> m = new HashMap<>(); int at;";
        String gate = "if (v < limit) { out.ack(t); return; } ";
        shapedBy("Threshold", COUNTS, "", gate + "String key = k.isEmpty() ? \"none\" : k.trim(); m.merge(key, 1L, Long::sum);");
        shapedBy("ThresholdInHelper", COUNTS + " boolean passes(long v) { return v >= limit; }", "", "if (passes(v)) " + COUNT);
        shapedBy("ThresholdInLoop", COUNTS, "", "for (String w : k.split(\" \")) { if (w.length() < limit) continue; m.merge(w, 1L, Long::sum); }");
        shapedBy("ThresholdInStream", COUNTS, "", "Stream.of(k.split(\" \")).filter(w -> w.length() > limit).forEach(w -> m.merge(w, 1L, Long::sum));");
        shapedBy("Alarm", COUNTS, "", "long c = m.getOrDefault(k, 0L) + 1; if (c >= limit) m.remove(k); else m.put(k, c);");
        shapedBy("Weight", COUNTS, "", "m.merge(k, v * n, Long::sum);");
        shapedBy("HostBesideCounts", COUNTS, "", "for (String w : m.keySet()) out.emit(new Values(host, w, m.get(w))); " + COUNT);
        shapedBy("EntryLength", slots, "", gate + "m.computeIfAbsent(k, w -> new long[n])[0]++;", "n");
        shapedBy("Ring", "long[] a = new long[9]; int at;", "", gate + "at = (at + 1) % n; a[at]++;", "n");
        shapedBy("FirstValue", "long left;", "left = n;", gate + "out.emit(new Values(--left));", "n");
        shapedBy("FirstValueByBranch", "long left;", "if (n > 1) left = 5; else left = 7;", "out.emit(new Values(--left));", "n");
        shapedBy("Bucket", "Map<Long, Long> m = new HashMap<>();", "", gate + "m.merge(v / n, 1L, Long::sum);", "n");
        shapedBy("KeyByBranch", COUNTS, "", gate + "m.merge(v < n ? \"small\" : \"large\", 1L, Long::sum);", "n");
        shapedBy("KeyByVariable", COUNTS, "", gate + "String c = \"large\"; if (v < n) c = \"small\"; m.merge(c, 1L, Long::sum);", "n");
        shapedBy("KeyByHelper", COUNTS + " String of(long v) { if (v < n) return \"s\"; return \"l\"; }", "", gate + "m.merge(of(v), 1L, Long::sum);", "n");
        shapedBy("IndexByLoop", "long[] a = new long[9];", "", gate + "int i = 0; while (i < 8 && v > i * n) i++; a[i]++;", "n");
        shapedBy("IndexByBreak", "long[] a = new long[9];", "", gate + "for (int i = 0; i < 9; i++) if (v < i * n) { a[i]++; break; }", "n");
        shapedBy("TwoWays", "long[] a = new long[2];", "", gate + "if (v < n) a[0]++; else a[1]++;", "n");
        shapedBy("TwoFields", "long s, l;", "", gate + "if (v < n) s++; else l++; out.emit(new Values(s, l));", "n");
        shapedBy("InsideEntries", "static class W { int size; long sum; W(int s) { size = s; } } Map<String, W> m = new HashMap<>();", "",
                gate + "m.computeIfAbsent(k, w -> new W(n)).sum += v;", "n");
        bolts.add("OfConf", "extends Base { transient int n; transient long limit; Map<Long, Long> m = new HashMap<>();"
                + " public void prepare(Map<String, Object> conf, TopologyContext x, OutputCollector c) {"
                + " n = ((Number) conf.get(\"my.width\")).intValue(); limit = (Long) conf.get(\"my.limit\"); }"
                + " void run(Tuple t, String k) { if (k.length() > limit) m.merge(t.getLong(1) / n, 1L, Long::sum); } }", analysis -> assertEquals(
                List.of("conf:my.width"), new Continuity(analysis).shaping(List.of(), List.of("conf:my.width", "conf:my.limit", "conf:my.other"))));
        bolts.add("OwnFirstValues", "long[] a = new long[3]; long last = System.currentTimeMillis();", "",
                "a[0] += System.currentTimeMillis() - last; last = System.currentTimeMillis(); out.emit(new Values(a[0]));",
                analysis -> assertEquals(List.of("a"), new Continuity(analysis).shaping(List.of("a", "last"), List.of("a", "last"))));
        bolts.add("InHelper", "static class C { int width; long limit; } C c = new C(); Map<Long, Long> m = new HashMap<>();", "",
                "if (k.length() > c.limit) m.merge(t.getLong(1) / c.width, 1L, Long::sum);",
                analysis -> assertEquals(List.of("c.width"), new Continuity(analysis).shaping(List.of(), List.of("c.width", "c.limit"))));
        return bolts.tests(dir);
    }

    @TestFactory
    Stream<DynamicTest> findsTheFieldsThatNamedOnesLack(@TempDir Path dir) throws IOException {
        bolts.add("Minimum", "long lowest; boolean any; Set<String> seen = new HashSet<>();", "",
                "lowest = any ? Math.min(lowest, k.length()) : k.length(); any = true; if (seen.add(k)) out.emit(new Values(lowest));", analysis -> {
                    assertEquals(List.of("any"), new Continuity(analysis).lacking(List.of("lowest")));
                    assertEquals(List.of(), new Continuity(analysis).lacking(List.of("lowest", "any")));
                });
        String members = "Map<String, List<Long>> all = new HashMap<>(); boolean later;";
        String add = "all.computeIfAbsent(k, x -> new ArrayList<>()).add(1L);";
        Map<String, Boolean> uses = Map.of("all.forEach((key, list) -> out.emit(new Values(key, list)));", false, "all.clear();", true,
                "List<String> keys = new ArrayList<>(all.keySet()); keys.sort(null); out.emit(new Values(keys));", false, "all.get(k).add(2L);", true);
        uses.forEach((use, lacks) -> bolts.add("Flagged" + Math.abs(use.hashCode()), members, "", add + " if (!later) { " + use + " } later = true;",
                analysis -> assertEquals(lacks ? List.of("later") : List.of(), new Continuity(analysis).lacking(List.of("all")), use)));
        return bolts.tests(dir);
    }

    private void replays(String name, String members, String open, String nextTuple, String input) {
        bolts.add(name, ("extends BaseRichSpout { %1$s.SpoutOutputCollector out; String f; %2$s public void declareOutputFields(OutputFieldsDeclarer d) {}"
                + " public void open(Map<String, Object> conf, TopologyContext x, %1$s.SpoutOutputCollector c) {"
                + " out = c; try { %3$s } catch (Exception e) { } }"
                + " public void nextTuple() { try { %4$s } catch (Exception e) { } } }").formatted("org.apache.storm.spout", members, open, nextTuple),
                analysis -> assertEquals(input, new Continuity(analysis).replayed(), name));
    }

    @TestFactory
    Stream<DynamicTest> findsTheSpoutsThatBeginAgain(@TempDir Path dir) throws IOException {
        String words = "String[] words = {\"a\", \"b\"}; int i;";
        String reader = "in = new java.io.BufferedReader(new java.io.FileReader(f));";
        String lines = "java.nio.file.Files.readAllLines(java.nio.file.Paths.get(f))";
        String write = "java.nio.file.Files.write(java.nio.file.Paths.get(\"at\"), (\"\" + i).getBytes());";
        replays("Array", words, "", "if (i < words.length) out.emit(new Values(words[i++]), i);", "a fixed list");
        replays("OfIterator", "List<String> all; Iterator<String> it;", "it = all.iterator();", "if (it.hasNext()) out.emit(new Values(it.next()));",
                "a fixed list");
        replays("OfReader", "java.io.BufferedReader in;", reader, "out.emit(new Values(in.readLine()));", "a file");
        replays("AllAtOnce", "boolean done;", "", "if (done) return; for (String l : " + lines + ") out.emit(new Values(l)); done = true;", "a file");
        replays("Follows", "int i;", "", "List<String> l = " + lines + "; if (i < l.size()) out.emit(new Values(l.get(i++))); " + write, "a file");
        replays("Cycles", words, "", "out.emit(new Values(words[i++ % words.length]));", null);
        replays("Wraps", words, "", "out.emit(new Values(words[i++])); if (i == words.length) i = 0;", null);
        replays("Counts", "long i;", "", "out.emit(new Values(i++));", null);
        replays("AtRandom", words + " Random r = new Random();", "", "out.emit(new Values(words[r.nextInt(2)]), i++);", null);
        replays("Skips", "java.io.BufferedReader in; long at;", reader + " in.skip(at);", "out.emit(new Values(in.readLine()));", null);
        replays("Remembers", words, "i = Integer.parseInt(" + lines + ".get(0));", "out.emit(new Values(words[i++])); " + write, null);
        replays("OfConsole", "Scanner in;", "in = new Scanner(System.in);", "out.emit(new Values(in.nextLine()));", null);
        return bolts.tests(dir);
    }

    private void holds(String name, String members, String execute, String deferred, String... fields) {
        bolts.add(name, members, "", execute, analysis -> {
            assertEquals(List.of(fields), new Continuity(analysis).inputHolders(), name);
            assertEquals(deferred, new Continuity(analysis).deferredCall(), name);
        });
    }

    @TestFactory
    Stream<DynamicTest> findsTheBoltsThatHoldAckedInput(@TempDir Path dir) throws IOException {
        String ack = " out.ack(t);";
        holds("Batch", "List<String> b = new ArrayList<>();", "b.add(k); if (b.size() > 9) { out.emit(new Values(b.toString())); b.clear(); }" + ack,
                null, "b");
        holds("AcksItsBatch", "List<Tuple> b = new ArrayList<>();", "b.add(t); if (b.size() > 9) { for (Tuple each : b) out.ack(each); b.clear(); }", null);
        holds("Numbers", "long n;", "out.emit(new Values(k, ++n));" + ack, null);
        holds("Pool", "ExecutorService pool;", "pool.execute(() -> System.out.println(k));" + ack, "ExecutorService.execute");
        holds("WaitsForPool", "ExecutorService pool;", "pool.submit(() -> System.out.println(k)).get();" + ack, null);
        holds("FlushesLater", "java.io.BufferedWriter w;", "w.write(k); if (k.isEmpty()) w.flush();" + ack, "BufferedWriter.write");
        holds("Flushes", "java.io.BufferedWriter w;", "w.write(k); w.flush();" + ack, null);
        holds("Statement", "java.sql.PreparedStatement s;", "s.setString(1, k); s.executeUpdate();" + ack, null);
        holds("StatementBatch", "java.sql.PreparedStatement s;", "s.setString(1, k); s.addBatch(); if (k.isEmpty()) s.executeBatch();" + ack,
                "PreparedStatement.setString");
        return bolts.tests(dir);
    }
}
