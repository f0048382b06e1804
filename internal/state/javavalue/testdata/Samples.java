// SPDX-License-Identifier: Apache-2.0

import io.github.guststream.internal.codec.Codec;
import io.github.guststream.internal.codec.StableHash;
import io.github.guststream.internal.codec.PreparedObjects;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.Date;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.storm.tuple.Values;

/**
 * Prints values as the library encodes them; samples.txt is its output for the argument 0, which is the number of random rounds. A line has the
 * use ("value", "key", or a key's hash code in a fields grouping), the expected JSON, the bytes and the table of classes.
 */
public final class Samples {
    record Point(int x, Object y) {}

    record Unit(String name) {
        static final Unit METRE = new Unit("m");
    }

    static final class Link {
        private Object next = this;
        private final transient Thread thread = Thread.currentThread();
    }

    static final class Cache extends LinkedHashMap<Object, Object> {
        private static final long serialVersionUID = 1;
    }

    public static void main(String[] args) {
        Thread.currentThread().setContextClassLoader(Samples.class.getClassLoader());
        keys();
        values();
        graphs();
        Random random = new Random(1);
        for (int i = Integer.parseInt(args[0]); i > 0; i--) {
            long n = random.nextLong() >> random.nextInt(64);
            int[] points = random.ints(random.nextInt(140), 'a', random.nextBoolean() ? 'z' : 0x2000).toArray();
            String text = new String(points, 0, points.length);
            for (Object key : List.of(text, new UUID(n, random.nextLong()), BigInteger.valueOf(n).pow(3))) {
                grouped(key, "'" + key + "'");
            }
            for (Object key : List.of(n, (int) n, (short) n, (byte) n)) {
                grouped(key, key.toString());
            }
            grouped(new Values(text, n), "['" + text + "'," + n + "]");
            LocalDateTime time = LocalDate.ofEpochDay(n % 500_000).atTime(random.nextInt(24), 0, 1, 1);
            print("key", time, "'" + time + "'");
        }
    }

    private static void keys() {
        for (Object key : new Object[] {null, true, false, (byte) -3, (short) 300, -70000, Long.MIN_VALUE, 0.1f, -2.5}) {
            grouped(key, String.valueOf(key));
        }
        for (Object key : List.of("", "moon", "w\u00f6rt \ud83c\udf19", "x".repeat(126), "x".repeat(127), '\u00e9', new UUID(-5, 77), BigInteger.TEN.pow(30))) {
            grouped(key, "'" + key + "'");
        }
        grouped(new byte[] {0, -1}, "'0x00ff'");
        grouped(new ArrayList<>(List.of("eu", -7)), "['eu',-7]");
        grouped(new LinkedList<>(List.of("eu", -7L)), "['eu',-7]");
        for (Object key : List.of(new BigDecimal("1.50"), Instant.ofEpochSecond(-9, 1), LocalDate.of(1960, 2, 29), LocalDateTime.of(1960, 1, 2, 3, 4, 5))) {
            print("key", key, "'" + key + "'");
        }
        print("key", new Date(1001), "'1970-01-01T00:00:01.001Z'");
        print(String.valueOf(List.of(StableHash.standIn(DayOfWeek.MONDAY)).hashCode()), DayOfWeek.MONDAY, "'java.time.DayOfWeek.MONDAY'");
    }

    private static void values() {
        List<Integer> two = List.of(1, 2);
        for (Object value : List.of(new Values(1, 2), new ArrayDeque<>(two), new ConcurrentLinkedQueue<>(two), new HashSet<>(two), new LinkedHashSet<>(two),
                new TreeSet<>(two), new PriorityQueue<>(two), new Integer[] {1, 2}, new short[] {1, 2}, new int[] {1, 2}, new long[] {1, 2},
                new float[] {1, 2}, new double[] {1, 2}, Arrays.asList(1, 2), Collections.unmodifiableList(new ArrayList<>(two)))) {
            print("value", value, "[1,2]");
        }
        Map<String, Long> one = new HashMap<>(Map.of("a", 1L));
        for (Object value : List.of(one, new LinkedHashMap<>(one), new TreeMap<>(one), new ConcurrentHashMap<>(one), Collections.synchronizedMap(one))) {
            print("value", value, "{'a':1}");
        }
        for (Object value : List.of(IntStream.of(1, 4).summaryStatistics(), LongStream.of(1, 4).summaryStatistics(),
                DoubleStream.of(1, 4).summaryStatistics())) {
            print("value", value, "{'count':2,'min':1,'max':4,'sum':5}");
        }
        print("value", new Values(new char[] {'a'}, new boolean[] {true, false}, Double.NaN, "a\ud800"), "[['a'],[true,false],'NaN','a\ufffd']");
        print("value", new Values(Duration.ofMillis(-1500), OptionalInt.of(1), OptionalLong.empty(), OptionalDouble.of(2), Optional.of("a")),
                "['PT-1.5S',[1],[],[2],'a']");
        print("value", new Values(StandardCharsets.UTF_8, new AtomicInteger(1), new AtomicLong(2), new AtomicBoolean(), new StringBuilder("b")),
                "['UTF-8',1,2,false,'b']");
        print("value", new Values(BitSet.valueOf(new byte[] {5}), ByteBuffer.allocate(1), Unit.METRE), "['0x05',['0x00',0,1,true],'Samples$Unit.METRE']");
    }

    private static void graphs() {
        Point point = new Point(1, new int[] {2});
        String shown = "{'@class':'Samples$Point','x':1,'y':[2]}";
        print("value", new Values(Instant.EPOCH, new byte[0], point, point, point.y), "['1970-01-01T00:00:00Z','0x'," + shown + "," + shown + ",[2]]");
        print("value", new Link(), "{'@class':'Samples$Link','next':'(the enclosing Samples$Link)','thread':'(not stored)'}");
        Map<Integer, String> reversed = new TreeMap<>(Collections.reverseOrder());
        reversed.putAll(Map.of(1, "a", 2, "b"));
        print("value", reversed, "[[2,'b'],[1,'a']]");
        Cache cache = new Cache();
        cache.put("a", point);
        cache.put("b", point);
        cache.put("c", new Values(Arrays.asList(new AtomicLong(3), 4)));
        print("value", new Values(cache, Arrays.asList(point), 5), "[{'a':" + shown + ",'b':" + shown + ",'c':[[3,4]]},[" + shown + "],5]");

        Object bolt = new Samples();
        Runnable lambda = () -> { };
        Map<String, Object> fields = new TreeMap<>(Map.of("a", new Values(bolt, lambda, point), "b", point, "total", 7));
        Codec codec = new Codec(null, new PreparedObjects(bolt), mutable -> { });
        fields.forEach(codec::survey);
        print("value", "{'a':['(the bolt)','(a lambda or a logger)'," + shown + "],'b':" + shown + ",'total':7}", codec.snapshot(fields), codec);
    }

    private static void grouped(Object key, String json) {
        print(Integer.toString(Arrays.deepHashCode(new Object[] {key})), key, json);
    }

    private static void print(String use, Object value, String json) {
        Codec codec = new Codec(null);
        print(use, json, codec.encode(value), codec);
    }

    private static void print(String use, String json, byte[] bytes, Codec codec) {
        String line = String.join("\t", use, json.replace('\'', '"'), HexFormat.of().formatHex(bytes), HexFormat.of().formatHex(codec.classes()));
        System.out.writeBytes((line.strip() + "\n").getBytes(StandardCharsets.UTF_8));
    }
}
