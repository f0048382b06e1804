// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.guststream.internal.store.Keys;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.AbstractMap;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.ConcurrentModificationException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class StoredMapTest {
    static class Holder extends Task.Bolt {
        HashMap<Object, Object> map = new HashMap<>();
    }

    /** About a hundred such values fill the cache. */
    private static final String LARGE = "x".repeat(80_000);

    private static Object operate(Map<Object, Object> map, long seed, int keys) {
        Random random = new Random(seed);
        int n = random.nextInt(keys);
        Object key = n == 0 ? null : List.of(n / 3, (long) n / 3, "k" + n).get(n % 3);
        Object value = Arrays.asList(null, n, LARGE, LARGE, LARGE, n % 9 == 0 ? new ArrayList<>() : LARGE).get(random.nextInt(6));
        Predicate<Object> some = k -> Objects.hashCode(k) % 41 == n % 41;
        return switch (random.nextInt(random.nextInt(20) == 0 ? 24 : 16)) {
            case 0 -> map.get(key) instanceof List<?> list ? list.add(null) : map.get(key);
            case 1 -> map.remove(key);
            case 2 -> List.of(map.containsKey(key), map.size(), map.isEmpty());
            case 3 -> map.getOrDefault(key, "none");
            case 4 -> map.putIfAbsent(key, value);
            case 5 -> map.computeIfAbsent(key, k -> value);
            case 6 -> map.computeIfPresent(key, (k, old) -> value);
            case 7 -> map.compute(key, (k, old) -> value);
            case 8 -> map.merge(key, 1, (old, one) -> value);
            case 9 -> Arrays.asList(map.replace(key, LARGE, 1), map.replace(key, value), map.remove(key, n));
            case 10 -> map.entrySet().remove(new AbstractMap.SimpleEntry<>(key, value));
            case 16 -> map.keySet().removeIf(some);
            case 17 -> new ArrayList<>(map.entrySet()).stream().filter(e -> some.test(e.getKey())).map(e -> e.setValue(n)).collect(Collectors.toSet());
            case 18 -> map.containsValue(n);
            case 19 -> ((HashMap<?, ?>) map).clone();
            case 20 -> {
                map.keySet().forEach(k -> map.put(k, some.test(k) ? LARGE : map.get(k)));
                yield map.values().stream().filter(Objects::isNull).count();
            }
            case 21 -> {
                if (n % 4 == 0) {
                    map.clear();
                }
                yield map.keySet().remove(key);
            }
            default -> map.put(key, value);
        };
    }

    @Test
    void generatedProgramsGiveTheResultsOfAHashMap() {
        for (int keys : new int[] {5, 40, 400}) {
            Random random = new Random(keys);
            Task task = new Task("map");
            Map<Object, Object> stored = task.start(new Holder()).map;
            Map<Object, Object> plain = new HashMap<>();
            for (int step = 0; step < 5000; step++) {
                long seed = random.nextLong();
                assertTrue(Objects.equals(operate(plain, seed, keys), operate(stored, seed, keys)), keys + " keys, step " + step);
                if (random.nextInt(50) == 0) {
                    task.commit(() -> { });
                    stored = random.nextInt(8) == 0 ? task.start(new Holder()).map : stored;
                }
            }
            assertTrue(plain.equals(stored) && stored.equals(plain));
            assertEquals("map", task.how("map"));
        }
    }

    @Test
    void noMethodOfHashMapIsInherited() throws NoSuchMethodException {
        for (Method method : HashMap.class.getDeclaredMethods()) {
            if (Modifier.isPublic(method.getModifiers()) && !Modifier.isStatic(method.getModifiers())) {
                assertEquals(StoredMap.class, StoredMap.class.getMethod(method.getName(), method.getParameterTypes()).getDeclaringClass(), method.toString());
            }
        }
    }

    @Test
    void immutableValuesAreEvictedAndMutableOnesAreFollowed() {
        Task task = new Task("map");
        Map<Object, Object> map = task.start(new Holder()).map;
        long[] kept = {0};
        task.commit(() -> map.putAll(Map.of("kept", kept, "text", LARGE)));
        task.commit(() -> Stream.iterate(0, i -> i + 1).limit(300).forEach(i -> map.putAll(Map.of(i, LARGE, "other" + i, new long[1]))));
        assertNotSame(LARGE, map.get("text"));
        task.commit(() -> kept[0]++);
        task.idle();
        task.commit(() -> kept[0]++);
        assertSame(kept, map.get("kept"));
        assertArrayEquals(new long[] {2}, (long[]) task.start(new Holder()).map.get("kept"));
    }

    @Test
    void aMapWithoutAStoredSizeIsCounted() {
        Task task = new Task("map");
        Map<Object, Object> map = task.start(new Holder()).map;
        task.commit(() -> map.putAll(Map.of(1, 1, 2, 2)));
        task.store.delete(Keys.size(1));
        task.store.commit();
        Map<Object, Object> next = task.start(new Holder()).map;
        assertEquals(2, next.size());
        assertThrows(ConcurrentModificationException.class, () -> next.keySet().forEach(next::remove));
    }
}
