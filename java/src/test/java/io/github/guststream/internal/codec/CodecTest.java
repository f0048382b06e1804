// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.Serializable;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.util.AbstractMap;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.Date;
import java.util.DoubleSummaryStatistics;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.LinkedList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;
import org.apache.storm.tuple.Values;
import org.junit.jupiter.api.Test;

class CodecTest {
    record Point(int x, Object label) {}

    static class Node {
        String name;
        Object other;
        Set<Node> peers = new HashSet<>();
        transient Object scratch;

        Node(String name) {
            this.name = name;
        }

        @Override
        public int hashCode() {
            return name.hashCode();
        }

        @Override
        public boolean equals(Object o) {
            return o instanceof Node node && node.name.equals(name);
        }
    }

    static class Unreadable implements Serializable {
        private void readObject(ObjectInputStream in) throws IOException {
            throw new IOException("never readable");
        }
    }

    static final Comparator<Object> BY_TEXT = (a, b) -> a.toString().compareTo(b.toString());
    static final Comparator<String> BY_LENGTH = (a, b) -> a.length() - b.length();

    @SuppressWarnings("unchecked")
    static <T> T copy(T value) {
        Codec writer = new Codec(null);
        byte[] bytes = writer.encode(value);
        return (T) new Codec(writer.classes()).decode(bytes);
    }

    static Object generate(Random random, int depth) {
        List<Object> parts = Stream.generate(() -> generate(random, depth - 1)).limit(depth == 0 ? 0 : random.nextInt(4)).toList();
        Map<Object, Object> map = new HashMap<>();
        parts.forEach(part -> map.put(generate(random, 0), part));
        long n = random.nextLong() >> random.nextInt(64);
        String text = new String(random.ints(140, 0, 1 << 6 + random.nextInt(12)).toArray(), 0, random.nextInt(140));
        Map<Object, Object> sorted = new TreeMap<>(BY_TEXT);
        sorted.put(text, parts);
        List<Object> choices = depth == 0
                ? List.of(n, (int) n, (short) n, (byte) n, (char) n, n > 0, Double.longBitsToDouble(n), Float.intBitsToFloat((int) n), text, new Date(n),
                        BigDecimal.valueOf(n, (byte) n), BigInteger.valueOf(n).pow(3), new UUID(n, ~n), Instant.ofEpochMilli(n), Duration.ofNanos(n),
                        Instant.ofEpochSecond((int) n).atZone(ZoneId.of("Asia/Kolkata")), LocalDate.ofEpochDay((int) n), TimeUnit.DAYS, Locale.FRANCE,
                        LocalDate.EPOCH.atStartOfDay().plusNanos(n), OptionalLong.of(n), OptionalInt.empty(), BitSet.valueOf(new long[] {n}), String.class,
                        ByteBuffer.allocate(9).putLong(n).flip(), EnumSet.of(TimeUnit.HOURS), new java.sql.Timestamp((int) n), StandardCharsets.UTF_8)
                : List.of(parts, new ArrayList<>(parts), new LinkedList<>(parts), new HashSet<>(parts), new LinkedHashSet<>(parts), new Values(parts.toArray()),
                        Arrays.asList(parts.toArray()), Collections.unmodifiableList(new ArrayList<>(parts)), new CopyOnWriteArrayList<>(parts), map,
                        new LinkedHashMap<>(map), new ConcurrentHashMap<>(map), Map.copyOf(map), Collections.synchronizedMap(map), Set.copyOf(parts),
                        Optional.of(parts), new Point((int) n, parts), new AbstractMap.SimpleEntry<>(n, map), sorted,
                        org.apache.storm.shade.com.google.common.collect.ImmutableList.copyOf(parts));
        return choices.get(random.nextInt(choices.size()));
    }

    @Test
    void generatedValuesComeBackEqual() {
        for (int seed = 0; seed < 3000; seed++) {
            Object value = generate(new Random(seed), seed % 4);
            Object back = copy(value);
            assertEquals(value, back, "seed " + seed);
            assertEquals(value.getClass(), back.getClass(), "seed " + seed);
        }
    }

    @Test
    void theBytesAreThoseOfTheFormat() {
        Object value = new ArrayList<>(Arrays.asList("ab", -2, 300L, null, "\u00e9", new byte[] {7}, new HashMap<>(Map.of(true, new AtomicLong(1)))));
        assertEquals("10 00 07 82 61 62 06 03 07 d8 04 00 0a 02 c3 a9 0e 42 01 07 10 09 01 02 0d 0e 07 02",
                HexFormat.ofDelimiter(" ").formatHex(new Codec(null).encode(value)));
    }

    @Test
    void statisticsOfInfiniteValuesComeBack() {
        DoubleSummaryStatistics statistics = DoubleStream.of(1, Double.POSITIVE_INFINITY, Double.NEGATIVE_INFINITY).summaryStatistics();
        Codec codec = new Codec(null);
        assertEquals(statistics.toString(), codec.decode(codec.encode(statistics)).toString());
    }

    @Test
    void aPlainKeyHasTheBytesOfTheSameValue() {
        Codec codec = new Codec(null);
        for (Object key : List.of(Thread.State.NEW, BigDecimal.TEN, Instant.MAX, LocalDate.EPOCH, OptionalInt.empty(), OptionalDouble.of(1))) {
            byte[] bytes = codec.encode(1, key);
            assertArrayEquals(codec.encode(key), Arrays.copyOfRange(bytes, 1, bytes.length), key.toString());
        }
    }

    @Test
    void arraysComeBack() {
        Object[] arrays = {new long[] {Long.MIN_VALUE}, new int[][] {{-1}, {}}, new short[] {-3}, new char[] {'\uffff'}, new double[] {-0.0},
            new float[] {1.5f}, new boolean[] {true, false}, new String[] {"\ud800", null}};
        assertArrayEquals(arrays, copy(arrays));
        assertArrayEquals(arrays, Arrays.stream(arrays).map(array -> copy(array)).toArray());
    }

    @Test
    void sharedObjectsAndCyclesSurviveInsideJdkClasses() {
        Node a = new Node("a");
        Node b = new Node("b");
        a.peers.add(b);
        b.peers.add(a);
        Queue<Node> queue = new ArrayBlockingQueue<>(2, false, List.of(a, b));
        a.other = queue;
        b.other = new AtomicReference<>(a);
        Queue<Node> back = copy(queue);
        assertFalse(back.offer(a));
        Node first = back.remove();
        assertSame(back, first.other);
        assertSame(first, ((AtomicReference<?>) back.peek().other).get());
        assertTrue(back.peek().peers.contains(first));
    }

    @Test
    void ordersSurvive() {
        Map<String, Integer> recent = new LinkedHashMap<>(4, 1, true);
        recent.put("a", 1);
        recent.put("b", 2);
        Map<String, Integer> back = copy(recent);
        back.get("a");
        assertEquals("{b=2, a=1}", back.toString());
        TreeSet<String> sorted = copy(new TreeSet<>(BY_LENGTH.reversed()));
        sorted.addAll(List.of("z", "aa"));
        assertEquals("aa", sorted.first());
    }

    @Test
    void aLongChainDoesNotOverflowTheStack() {
        Node head = null;
        for (int i = 0; i < 30_000; i++) {
            Node node = new Node("n");
            node.other = head;
            head = node;
        }
        assertEquals(30_000, Stream.iterate(copy(head), Objects::nonNull, node -> (Node) node.other).count());
    }

    @Test
    void aTransientFieldIsKeptIfItCanBe() {
        Node node = new Node("a");
        node.scratch = List.of(1);
        assertEquals(List.of(1), copy(node).scratch);
        node.scratch = List.of(Thread.currentThread());
        assertNull(copy(node).scratch);
    }

    @Test
    void aValueThatCannotBeReadBackFailsAtOnce() {
        CodecException e = assertThrows(CodecException.class, () -> new Codec(null).encode(List.of(new Unreadable())));
        assertTrue(e.getMessage().contains("never readable"), e.getMessage());
    }

    private static Object decodeAs(String fields, Object... values) {
        String line = Node.class.getName() + fields;
        Output out = new Output().put(Tag.OBJECT).fixed(ClassTable.hash(line), Long.BYTES);
        Arrays.stream(values).forEach(out::scalar);
        return new Codec(line.getBytes(StandardCharsets.UTF_8)).decode(out.take());
    }

    @Test
    void addedFieldsAreAcceptedAndOtherChangesRefused() {
        assertEquals(new Node("a"), decodeAs("\tname:java.lang.String", "a"));
        Map.of("\ttitle:java.lang.String", "its field title is gone", "\tname:int", "was int and is now java.lang.String", "Gone", "no longer in")
                .forEach((fields, message) -> {
                    CodecException e = assertThrows(CodecException.class, () -> decodeAs(fields, "a"));
                    assertEquals(CodecException.Problem.CHANGED_CLASS, e.problem());
                    assertTrue(e.getMessage().contains(message), e.getMessage());
                });
    }

    @Test
    void damagedBytesGiveOnlyCodecExceptions() {
        Codec codec = new Codec(null);
        assertThrows(CodecException.class, () -> codec.decode(new Output().put(Tag.PRIMITIVES).put('J').unsigned(Integer.MAX_VALUE).take()));
        assertThrows(CodecException.class, () -> codec.decode(new Output().put(Tag.PRIMITIVES).put('X').unsigned(0).take()));
        Random random = new Random(1);
        int refused = 0;
        for (int i = 0; i < 2000; i++) {
            byte[] bytes = codec.encode(generate(random, 2));
            assertThrows(CodecException.class, () -> codec.decode(Arrays.copyOf(bytes, random.nextInt(bytes.length))));
            bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
            try {
                codec.decode(bytes);
            } catch (CodecException e) {
                refused++;
            }
        }
        assertTrue(refused > 500);
    }
}
