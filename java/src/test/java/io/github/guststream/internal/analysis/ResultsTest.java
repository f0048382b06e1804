// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/** Which fields may hold results, so that Nimbus waits for their worker on a silent machine. */
class ResultsTest {
    private final Bolts bolts = new Bolts();

    private void bolt(String name, String members, String execute, String... fields) {
        bolts.add(name, members, "", execute, analysis -> assertEquals(List.of(fields), analysis.results(), name));
    }

    private void spout(String name, String members, String nextTuple, String... fields) {
        bolts.add(name, ("extends BaseRichSpout { %2$s.SpoutOutputCollector out; %1$s public void declareOutputFields(OutputFieldsDeclarer d) {}"
                + " public void open(Map<String, Object> conf, TopologyContext context, %2$s.SpoutOutputCollector c) { out = c; }"
                + " public void nextTuple() { try { %3$s } catch (Exception e) { } } }").formatted(members, "org.apache.storm.spout", nextTuple),
                analysis -> assertEquals(List.of(fields), analysis.results(), name));
    }

    @TestFactory
    Stream<DynamicTest> findsTheFieldsWithResults(@TempDir Path dir) throws IOException {
        bolt("Counts", "Map<String, Long> m = new HashMap<>();", "out.emit(new Values(m.merge(k, 1L, Long::sum)));", "m");
        bolt("CountsInStatic", "static long n;", "out.emit(new Values(++n));", "CountsInStatic.n");
        bolt("Holds", "List<Tuple> held = new ArrayList<>();", "held.add(t);", "held");
        bolt("Logs", "long n;", "if (++n % 1000 == 0) System.out.println(n);");
        bolt("Temporary", "String[] words;", "words = k.split(\" \"); out.emit(new Values(words[0]));");
        String pending = "boolean pending; public void ack(Object id) { pending = false; }";
        spout("Paced", pending, "if (!pending) { pending = true; out.emit(new Values(), 1); }");
        spout("Once", "boolean done;", "if (!done) { done = true; out.emit(new Values(), 1); }", "done");
        spout("GoesOnAfterAcks", "long acked; public void ack(Object id) { acked++; }", "out.emit(new Values(acked), 1);", "acked");
        spout("OfFile", "java.io.BufferedReader in;", "out.emit(new Values(in.readLine()));", "in");
        String server = "java.net.Socket s = new java.net.Socket();";
        spout("OwnOffset", server + " long offset;", "s.getOutputStream().write((int) offset++);", "offset");
        spout("Queue", server + " Deque<Integer> open = new ArrayDeque<>();", "open.add(s.getInputStream().read()); out.emit(new Values(open.peek()));");
        return bolts.tests(dir);
    }
}
