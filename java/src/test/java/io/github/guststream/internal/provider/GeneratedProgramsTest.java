// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.provider;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.net.URI;
import java.time.ZonedDateTime;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Date;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.apache.storm.generated.GlobalStreamId;
import org.apache.storm.state.InMemoryKeyValueState;
import org.apache.storm.state.KeyValueState;
import org.apache.storm.tuple.Values;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the same random programs on Storm's default state and on gust's. */
class GeneratedProgramsTest {
    private record Name(String text) {
        @Override
        public boolean equals(Object other) {
            return other instanceof Name name && text.equalsIgnoreCase(name.text);
        }

        @Override
        public int hashCode() {
            return text.length();
        }
    }

    private record Basket(List<Object> items) {}

    /** One run of a program. Each step returns what the bolt has seen. */
    private static final class Program {
        final Random random;
        final Object[] kept = new Object[4];
        KeyValueState<Object, Object> state;

        Program(long seed, KeyValueState<Object, Object> state) {
            random = new Random(seed);
            this.state = state;
        }

        Object key() {
            int n = random.nextInt(3);
            Object[] keys = {"k" + n, n, (long) n, new UUID(n, n), new Date(n), List.of("a", n), Arrays.asList("a", n), new Values("a", n),
                new LinkedList<>(List.of("a", n)), new Name("a" + n), new Name("A" + n), Set.of(n, 9), new TreeSet<>(Set.of(n, 9)), Map.of(n, 1),
                new HashMap<>(Map.of(n, 1)), URI.create("x://a/" + n), URI.create("X://A/" + n), new GlobalStreamId("a", "s" + n)};
            return keys[random.nextInt(keys.length)];
        }

        Object value() {
            Object[] values = {random.nextLong(), new ArrayList<>(), new TreeSet<>(), new ArrayDeque<>(), new Basket(new ArrayList<>()),
                Optional.of(new LinkedList<>()), Collections.synchronizedList(new ArrayList<>()), new AtomicLong(), new LongAdder(), Locale.UK,
                new StringBuilder(), ZonedDateTime.parse("2020-01-01T00:00Z[UTC]"), new ArrayList<>(List.of(1, 2, 3)).subList(0, 2)};
            return values[random.nextInt(values.length)];
        }

        static Object inner(Object value) {
            return value instanceof Basket basket ? basket.items : value instanceof Optional<?> optional ? optional.get() : value;
        }

        @SuppressWarnings("unchecked")
        static Object change(Object value, int n) {
            if (inner(value) instanceof Collection<?> collection) {
                ((Collection<Object>) collection).add(n);
            } else if (value instanceof AtomicLong number) {
                number.addAndGet(n);
            } else if (value instanceof LongAdder adder) {
                adder.add(n);
            } else if (value instanceof StringBuilder text) {
                text.append(n);
            }
            return value;
        }

        String step(int n) {
            int slot = random.nextInt(kept.length);
            switch (random.nextInt(12)) {
                case 0, 1 -> state.put(key(), value());
                case 2 -> state.put(key(), kept[slot] = value());
                case 3 -> kept[slot] = state.get(key(), "absent");
                case 4 -> kept[slot] = inner(state.get(key()));
                case 5 -> kept[slot] = state.delete(key());
                case 6, 7 -> change(kept[slot], n);
                case 8 -> iterate(key(), key(), n);
                case 9 -> {
                    Object key = key();
                    state.put(key, change(state.get(key, value()), n));
                }
                case 10 -> checkpoint(n);
                default -> {
                    return String.valueOf(change(state.get(key()), n));
                }
            }
            return Arrays.toString(kept);
        }

        void checkpoint(int txid) {
            state.prepareCommit(txid);
            state.commit(txid);
            if (random.nextBoolean()) {
                state.put("undone", new ArrayList<>());
                state.rollback();
            }
        }

        void iterate(Object removed, Object replaced, int n) {
            for (Iterator<Map.Entry<Object, Object>> entries = state.iterator(); entries.hasNext();) {
                Map.Entry<Object, Object> entry = entries.next();
                if (entry.getKey().equals(removed)) {
                    entries.remove();
                    assertThrows(IllegalStateException.class, entries::remove);
                } else if (entry.getKey().equals(replaced)) {
                    entry.setValue(new ArrayList<>());
                }
                change(entry.getValue(), n);
            }
        }

        Map<Object, String> content() {
            Map<Object, String> all = new HashMap<>();
            state.forEach(entry -> assertNull(all.put(entry.getKey(), entry.getValue().toString())));
            return all;
        }
    }

    private static void compare(long seed, long maxFollowedBytes) {
        MemoryCheckpoints store = new MemoryCheckpoints();
        Program storm = new Program(seed, new InMemoryKeyValueState<>());
        Program gust = new Program(seed, store.open("", maxFollowedBytes));
        for (int n = 1; n <= 300; n++) {
            assertEquals(storm.step(n), gust.step(n), "seed " + seed + ", step " + n);
            if (n % 100 == 0) {
                for (Program program : List.of(storm, gust)) {
                    program.state.commit();
                    Arrays.fill(program.kept, null);
                }
                gust.state = store.open("", maxFollowedBytes);
                assertEquals(storm.content(), gust.content(), "seed " + seed + ", restart after step " + n);
            }
        }
    }

    // Storm's default state throws, but Redis and gust's releases accept them.
    @Test
    void nullsAreStored() {
        MemoryCheckpoints store = new MemoryCheckpoints();
        KeyValueState<Object, Object> state = store.open("", Long.MAX_VALUE);
        state.put("a", new ArrayList<>());
        state.put("a", null);
        state.put(null, 1);
        assertNull(state.get("a"));
        state.commit();
        Map<Object, Object> stored = new HashMap<>();
        store.open("", Long.MAX_VALUE).forEach(entry -> stored.put(entry.getKey(), entry.getValue()));
        assertEquals("{null=1, a=null}", stored.toString());
    }

    @Test
    @Tag("long")
    void programsSeeTheSame() {
        for (int seed = 0; seed < 100; seed++) {
            compare(seed, Long.MAX_VALUE);
        }
    }

    @Test
    @Tag("long")
    void programsSeeTheSameWhileValuesAreReleased() {
        for (int seed = 0; seed < Integer.getInteger("seeds", 2); seed++) {
            compare(seed, 5000);
        }
    }
}
