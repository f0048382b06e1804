// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.github.guststream.internal.analysis.Traits;
import java.time.DayOfWeek;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Calendar;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.GregorianCalendar;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.DoubleAdder;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.storm.shade.com.google.common.collect.ArrayListMultimap;
import org.apache.storm.shade.com.google.common.collect.EvictingQueue;
import org.apache.storm.shade.com.google.common.collect.HashBasedTable;
import org.apache.storm.shade.com.google.common.collect.HashBiMap;
import org.apache.storm.shade.com.google.common.collect.HashMultiset;
import org.apache.storm.shade.com.google.common.collect.LinkedHashMultimap;
import org.apache.storm.shade.com.google.common.collect.MinMaxPriorityQueue;
import org.apache.storm.shade.com.google.common.collect.TreeMultimap;
import org.apache.storm.shade.com.google.common.collect.TreeMultiset;
import org.apache.storm.shade.com.google.common.util.concurrent.AtomicLongMap;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** Compares the data structures of real applications, in a task that crashes again and again, with the same ones in no task. */
class ApplicationsTest {
    private static final int TUPLES = 40;

    record Sale(String item, List<Integer> amounts) {}

    static class Holder<T> extends Task.Bolt {
        T state;

        Holder(T state) {
            this.state = state;
        }
    }

    static class Shop {
        int total;
        final List<Till> tills = new ArrayList<>();

        class Till {
            void ring(int amount) {
                total += amount;
            }
        }

        @Override
        public String toString() {
            return total + " in " + tills.size();
        }
    }

    static class Account {
        final long[] shared;
        int visits;

        Account(long[] shared) {
            this.shared = shared;
        }
    }

    private static String sorted(Stream<?> elements) {
        return elements.map(String::valueOf).sorted().toList().toString();
    }

    private static String entries(Map<?, ?> map) {
        return sorted(map.entrySet().stream());
    }

    private static <T> String run(Supplier<T> create, ObjIntConsumer<T> step, Function<T, String> show, int crashEvery) {
        Task task = new Task("state");
        Holder<T> bolt = task.start(new Holder<>(create.get()));
        for (int i = 0; i < TUPLES; i++) {
            Holder<T> current = bolt;
            int number = i;
            task.commit(() -> step.accept(current.state, number));
            bolt = i % crashEvery == 0 ? task.start(new Holder<>(create.get())) : bolt;
        }
        assertEquals(List.of(), task.errors);
        return show.apply(bolt.state);
    }

    /** Tests a structure as a field, and as the values of a tracked map. */
    private static <T> DynamicTest same(String name, Supplier<T> create, ObjIntConsumer<T> step, Function<T, String> show) {
        return DynamicTest.dynamicTest(name, () -> {
            T plain = create.get();
            for (int i = 0; i < TUPLES; i++) {
                step.accept(plain, i);
            }
            assertEquals(show.apply(plain), run(create, step, show, 7), name);
            assertEquals(show.apply(plain), ApplicationsTest.<Map<String, T>>run(HashMap::new,
                    (map, i) -> List.of("a", "b").forEach(key -> step.accept(map.computeIfAbsent(key, k -> create.get()), i)),
                    map -> show.apply(map.get("b")), 7), name + " in a map");
        });
    }

    private static <T> DynamicTest same(String name, Supplier<T> create, ObjIntConsumer<T> step) {
        return same(name, create, step, String::valueOf);
    }

    @TestFactory
    Stream<DynamicTest> guava() {
        return Stream.of(
                same("ArrayListMultimap", ArrayListMultimap::<Integer, Integer>create, (m, i) -> m.get(i % 3).add(i), m -> entries(m.asMap())),
                same("LinkedHashMultimap", LinkedHashMultimap::<Integer, Integer>create, (m, i) -> m.put(9 - i % 3, i % 11)),
                same("TreeMultimap", TreeMultimap::<Integer, Integer>create, (m, i) -> m.put(i % 3, -i)),
                same("Table", HashBasedTable::<Integer, String, Long>create, (t, i) -> t.row(i % 3).merge("c" + i % 2, 1L, Long::sum),
                        t -> sorted(t.cellSet().stream())),
                same("HashMultiset", HashMultiset::<String>create, (s, i) -> s.add("k" + i % 3, i), s -> sorted(s.entrySet().stream())),
                same("TreeMultiset", TreeMultiset::<Integer>create, (s, i) -> s.add(i % 3, i)),
                same("BiMap", HashBiMap::<Integer, Integer>create, (m, i) -> m.inverse().forcePut(i % 5, i), m -> entries(m) + entries(m.inverse())),
                same("EvictingQueue", () -> EvictingQueue.<Integer>create(9), (q, i) -> q.add(i)),
                same("MinMaxPriorityQueue", () -> MinMaxPriorityQueue.maximumSize(5).<Integer>create(), (q, i) -> q.add(i * 7 % 31), q -> sorted(q.stream())),
                same("AtomicLongMap", AtomicLongMap::<Integer>create, (m, i) -> m.addAndGet(i % 3, i), m -> entries(m.asMap())));
    }

    @TestFactory
    Stream<DynamicTest> jdk() {
        return Stream.of(
                same("EnumMap", () -> new EnumMap<DayOfWeek, Integer>(DayOfWeek.class), (m, i) -> m.merge(DayOfWeek.of(1 + i % 7), i, Integer::sum)),
                same("EnumSet", () -> EnumSet.noneOf(DayOfWeek.class), (s, i) -> s.add(DayOfWeek.of(1 + i / 10))),
                same("ConcurrentHashMap", ConcurrentHashMap<Integer, LongAdder>::new, (m, i) -> m.computeIfAbsent(i % 3, k -> new LongAdder()).add(i)),
                same("newKeySet", ConcurrentHashMap::<Integer>newKeySet, (s, i) -> s.add(i % 13), s -> sorted(s.stream())),
                same("ConcurrentSkipListMap", () -> new ConcurrentSkipListMap<Integer, Integer>(Comparator.reverseOrder()), (m, i) -> m.put(i % 9, i)),
                same("AtomicLong", AtomicLong::new, (n, i) -> n.addAndGet(i)),
                same("AtomicLongArray", () -> new AtomicLongArray(3), (a, i) -> a.addAndGet(i % 3, i)),
                same("LongAdder", LongAdder::new, (n, i) -> n.add(i)),
                same("DoubleAdder", DoubleAdder::new, (n, i) -> n.add(i)),
                same("BitSet", BitSet::new, (b, i) -> b.flip(i * i)),
                same("StringBuilder", StringBuilder::new, (b, i) -> b.append(i)),
                same("PriorityQueue", () -> new PriorityQueue<Integer>(Comparator.reverseOrder()), (q, i) -> q.add(i % 4 == 3 ? q.remove() / 2 : i)),
                same("Calendar", () -> new GregorianCalendar(2020, 0, 31), (c, i) -> c.add(Calendar.MONTH, i), c -> c.toInstant().toString()),
                same("access order", () -> new LinkedHashMap<Integer, Integer>(4, 1, true), (m, i) -> m.merge(i * i % 7, 1, Integer::sum)),
                same("record", () -> new Sale("fig", new ArrayList<>()), (s, i) -> s.amounts().add(i)),
                same("record keys", HashMap<Sale, Integer>::new, (m, i) -> m.merge(new Sale("fig", List.of(i % 3)), 1, Integer::sum), m -> entries(m)),
                same("inner class", Shop::new, (shop, i) -> {
                    shop.tills.add(shop.new Till());
                    shop.tills.get(i / 2).ring(i);
                }));
    }

    @TestFactory
    Stream<DynamicTest> mapMethods() {
        return Stream.of(
                same("nulls", HashMap<Integer, Integer>::new, (m, i) -> {
                    m.put(i % 5 == 0 ? null : i % 9, i % 3 == 0 ? null : i);
                    m.putIfAbsent(i % 4, i);
                    m.computeIfPresent(i % 6, (k, v) -> v % 2 == 0 ? null : v + 1);
                    m.compute(i % 8, (k, v) -> v == null ? Integer.valueOf(1) : null);
                }, m -> entries(m)),
                same("views", HashMap<String, Integer>::new, (m, i) -> {
                    if (i == 15) {
                        m.clear();
                    }
                    m.merge("k" + i % 17, i, Integer::sum);
                    m.entrySet().forEach(e -> e.setValue(e.getValue() + 1));
                    m.entrySet().removeIf(e -> e.getValue() % 19 == 0);
                    m.values().remove(i + 5);
                    m.replaceAll((k, v) -> v + k.length());
                }, m -> entries(m)),
                same("nested", HashMap<Integer, Map<Integer, long[]>>::new, (m, i) -> {
                    m.computeIfAbsent(i % 3, k -> new TreeMap<>()).computeIfAbsent(i % 4, k -> new long[1]);
                    m.values().forEach(inner -> inner.values().forEach(n -> n[0]++));
                }, m -> sorted(m.values().stream().flatMap(inner -> inner.values().stream()).map(Arrays::toString))),
                same("one value under two keys", HashMap<Integer, List<Integer>>::new, (m, i) -> {
                    m.putIfAbsent(i % 4, m.getOrDefault(0, new ArrayList<>()));
                    m.get(i % 4).add(i);
                }, m -> entries(m)));
    }

    @Test
    void aLambdaComparatorFromPrepareKeepsItsOrder() {
        assertEquals("{2=38, 1=37, 0=39}", ApplicationsTest.<Map<Integer, Integer>>run(() -> new TreeMap<>((a, b) -> b - a), (m, i) -> m.put(i % 3, i),
                String::valueOf, 7));
    }

    /** Returns a task whose values hold one array, given the classes that the analysis has seen changing. */
    private static Task sharing(String changingType) {
        Task task = new Task("state");
        task.traits = new Traits(Set.of(), List.of(), List.of(), List.of(), List.of(changingType), List.of());
        Holder<Map<Integer, Account>> bolt = task.start(new Holder<>(new HashMap<>()));
        long[] shared = new long[1];
        task.commit(() -> List.of(1, 2).forEach(key -> bolt.state.put(key, new Account(shared))));
        task.commit(() -> bolt.state.get(1).visits++);
        return task;
    }

    @Test
    void aChangingObjectInsideSeveralValuesIsSharedAgain() {
        Holder<Map<Integer, Account>> restored = sharing("[J").start(new Holder<>(new HashMap<>()));
        assertSame(restored.state.get(1).shared, restored.state.get(2).shared);
    }

    @Test
    void anUnchangingObjectInsideSeveralValuesLeavesThemStoredByKey() {
        assertEquals("map, whose values stay on the heap, because several of them hold the same long[]", sharing(Account.class.getName()).how("state"));
    }
}
