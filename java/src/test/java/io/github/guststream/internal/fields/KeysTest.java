// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;

import io.github.guststream.internal.analysis.KeyObstacle;
import io.github.guststream.internal.analysis.Traits;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Keys of any class and length, and the notices of state that grows. */
class KeysTest {
    private static final int MANY = 200;
    private static final String STAY = "map, with entries that stay on the heap, because ";

    record Pair(String text, int number) {}

    static class WithoutEquals {
        int number;
    }

    static class Keeper extends Task.Bolt {
        Map<Object, Object> map = new HashMap<>();
        Map<Object, Object> concurrent = new ConcurrentHashMap<>();
        byte[] block;
    }

    private final Task task = new Task("map", "concurrent", "block");

    private Keeper start(int version) {
        task.conf = Map.of(FieldSettings.VERSION, version);
        task.cacheBytes = 2000;
        return task.start(new Keeper());
    }

    private static Map<Object, Object> entries(IntFunction<Object> key, IntFunction<Object> value) {
        return IntStream.range(0, MANY).boxed().collect(Collectors.toMap(key::apply, value::apply));
    }

    @Test
    void noKeyCausesASnapshot() {
        Map<Object, Object> expected = new HashMap<>(Map.of("x".repeat(70_000), 1, Set.of(1, 2), 2, new Date(3), 3, List.of("a", 4), 4, new Pair("b", 5), 5));
        Keeper bolt = start(FieldSettings.KEYS_VERSION);
        task.commit(() -> bolt.map.putAll(expected));
        assertEquals(expected, start(FieldSettings.KEYS_VERSION).map);
        assertEquals(STAY + KeyObstacle.LONG.reason + ", and " + KeyObstacle.JDK_TYPE.reason, describe());
    }

    /** Makes a key the only one of the map. The catalog shows the reason after a restart at the latest. */
    private void assertStays(KeyObstacle obstacle, Object key) {
        Keeper bolt = start(FieldSettings.KEYS_VERSION);
        task.commit(() -> {
            bolt.map.clear();
            bolt.map.put(key, 1);
        });
        assertEquals(obstacle.reason, ((Replacement) bolt.map).table().whyNumbered());
        start(FieldSettings.KEYS_VERSION);
        assertEquals(STAY + obstacle.reason, describe());
    }

    @Test
    void theWorkerSaysWhyAKeyStaysOnTheHeap() {
        assertStays(KeyObstacle.LONG, "x".repeat(70_000));
        assertStays(KeyObstacle.JDK_TYPE, new Pair[0]);
        assertStays(KeyObstacle.EQUALITY, new WithoutEquals());
        task.traits = new Traits(Set.of(), List.of(), List.of(), List.of(Pair.class.getName()), List.of(), List.of());
        assertStays(KeyObstacle.DISTINGUISHABLE, new Pair("a", 1));
        task.traits = Traits.of(Traits.Flag.CHANGING_KEYS);
        assertStays(KeyObstacle.CHANGING, new ArrayList<>(List.of("a")));
        task.traits = Traits.NONE;
        start(FieldSettings.KEYS_VERSION);
        assertEquals(STAY + KeyObstacle.STORED_EARLIER.reason, describe());
    }

    private String describe() {
        task.commit(() -> { });
        return task.how("map");
    }

    @Test
    void recordsLeaveTheHeap() {
        Keeper bolt = start(FieldSettings.KEYS_VERSION);
        Pair first = new Pair("a", 0);
        task.commit(() -> bolt.map.put(first, 0));
        task.commit(() -> bolt.map.putAll(entries(i -> new Pair("b", i), i -> i)));
        assertNotSame(first, bolt.map.keySet().stream().filter(first::equals).findAny().orElseThrow());
    }

    @Test
    void theSnapshotOfAnEarlierVersionBecomesAMap() {
        Map<Object, Object> expected = entries(i -> new Pair("a", i), i -> i);
        Keeper bolt = start(FieldSettings.SHAPES_VERSION);
        task.commit(() -> bolt.map.putAll(expected));
        Task.assertMentions(task.how("map"), "snapshot");
        start(FieldSettings.KEYS_VERSION);
        assertEquals("map", describe());
        assertEquals(expected, start(FieldSettings.KEYS_VERSION).map);
    }

    @Test
    void aSnapshotGivesNoticeLongBeforeItsLimit() {
        Keeper bolt = start(FieldSettings.KEYS_VERSION);
        task.commit(() -> bolt.block = new byte[15 << 20]);
        assertEquals(List.of(), task.errors);
        task.commit(() -> bolt.block = new byte[17 << 20]);
        Task.assertMentions(task.errors.get(0), "gust large: ", "block", "17 MiB");
    }

    @Test
    void valuesThatMustStayGiveNoticeBeforeTheHeapIsFull() {
        task.heapBytes = 1000L * MANY / 2;
        Keeper bolt = start(FieldSettings.KEYS_VERSION);
        task.commit(() -> bolt.map.putAll(entries(i -> i, i -> new long[1])));
        assertEquals(List.of(), task.errors);
        task.commit(() -> bolt.map.putAll(entries(i -> i, BitSet::new)));
        Task.assertMentions(task.errors.get(0), "gust large: ", "BitSet");
    }

    @Test
    void aGaugeSeesTheSizeOfTheReplacement() {
        task.traits = Traits.of(Traits.Flag.SIZE_WATCHED);
        Keeper bolt = new Keeper();
        List<IntSupplier> gauges = List.of(bolt.map::size, bolt.concurrent::size);
        task.conf = Map.of(FieldSettings.VERSION, FieldSettings.KEYS_VERSION);
        task.start(bolt);
        task.commit(() -> List.of(bolt.map, bolt.concurrent).forEach(map -> map.putAll(entries(i -> i, i -> i))));
        assertEquals("map", task.how("map"));
        assertEquals(List.of(MANY, MANY), gauges.stream().map(IntSupplier::getAsInt).toList());
    }

    @Test
    void aReaderDoesNotWaitForTheBoltsFunction() {
        Keeper bolt = start(FieldSettings.KEYS_VERSION);
        task.commit(() -> bolt.concurrent.put("a", 1));
        task.commit(() -> bolt.concurrent.compute("a", (key, old) -> CompletableFuture.supplyAsync(() -> bolt.concurrent.get(key) + " " + bolt.concurrent)
                .orTimeout(1, TimeUnit.MINUTES).join()));
        assertEquals("1 {a=1}", bolt.concurrent.get("a"));
    }
}
