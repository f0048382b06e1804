// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Calendar;
import java.util.Comparator;
import java.util.GregorianCalendar;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Habits of bolts that were not written to have their fields stored. */
class IdiomsTest {
    static class Weighted extends HashMap<String, Integer> {
        @Override
        public Integer put(String key, Integer value) {
            return super.put(key, 10 * value);
        }
    }

    /** It has a field of a class that {@link #withoutDependency} cannot find. */
    public static class Library {
        Weighted optional;
    }

    static class Ranker extends Task.Bolt {
        static final Object NONE = new Object();
        Map<String, Integer> scores = new HashMap<>();
        Queue<String> lowest = new PriorityQueue<>((a, b) -> scores.get(a) - scores.get(b));
        Map<String, Integer> ranked = new TreeMap<>(Comparator.comparing(key -> scores.get(key)));
        Set<String> names = new TreeSet<>(Comparator.comparing(key -> scores.getOrDefault(key, 0)));
        Weighted weighted = new Weighted();
        Object extra;
    }

    private static Object restored(Object value) {
        Task task = new Task("extra");
        Ranker bolt = task.start(new Ranker());
        task.commit(() -> bolt.extra = value);
        return task.start(new Ranker()).extra;
    }

    private static Object withoutDependency() throws IOException, ReflectiveOperationException {
        try (InputStream in = Library.class.getResourceAsStream("IdiomsTest$Library.class")) {
            byte[] file = in.readAllBytes();
            return new ClassLoader(null) {
                final Class<?> type = defineClass(null, file, 0, file.length);
            }.type.getConstructor().newInstance();
        }
    }

    @Test
    void aComparatorMayConsultAnotherField() {
        Task task = new Task("scores", "lowest");
        Ranker bolt = task.start(new Ranker());
        task.commit(() -> {
            bolt.scores = new HashMap<>(Map.of("a", 2, "b", 1));
            bolt.lowest.addAll(bolt.scores.keySet());
        });
        assertEquals("[b, a]", task.start(new Ranker()).lowest.toString());
    }

    @Test
    void aTreeOutlivesWhatItWasSortedBy() {
        Task task = new Task("scores", "ranked", "names");
        Ranker bolt = task.start(new Ranker());
        task.commit(() -> {
            bolt.scores.putAll(Map.of("a", 2, "b", 1));
            bolt.ranked.putAll(bolt.scores);
            bolt.names.addAll(bolt.scores.keySet());
            bolt.scores.clear();
        });
        Ranker next = task.start(new Ranker());
        assertEquals("{b=1, a=2} [b, a]", next.ranked + " " + next.names);
    }

    @Test
    void anOverriddenPutDoesNotRunAgain() {
        Task task = new Task("weighted");
        Ranker bolt = task.start(new Ranker());
        task.commit(() -> bolt.weighted.put("a", 1));
        assertEquals(Map.of("a", 10), task.start(new Ranker()).weighted);
    }

    @Test
    void sublistsAndEntriesAreCopied() {
        assertEquals(List.of(Map.entry("a", 1)), restored(new ArrayList<>(new TreeMap<>(Map.of("a", 1, "b", 2)).entrySet()).subList(0, 1)));
    }

    @Test
    void anInvalidSublistIsNotBlamedOnAThread() {
        List<Integer> all = new ArrayList<>(List.of(1, 2));
        List<Integer> top = all.subList(0, 1);
        all.clear();
        Task.assertFatal(() -> restored(top), "field extra", "sublist");
    }

    @Test
    void aCommitDoesNotCompleteACalendar() {
        Task task = new Task("extra");
        Ranker bolt = task.start(new Ranker());
        Calendar calendar = new GregorianCalendar(2023, Calendar.JANUARY, 31);
        task.commit(() -> bolt.extra = calendar);
        task.commit(() -> calendar.set(Calendar.MONTH, Calendar.FEBRUARY));
        calendar.set(Calendar.DAY_OF_MONTH, 1);
        assertEquals(Calendar.FEBRUARY, calendar.get(Calendar.MONTH));
    }

    @Test
    void constantsKeepTheirIdentity() {
        assertSame(Ranker.NONE, restored(Ranker.NONE));
        assertSame("open", restored("open"));
    }

    @Test
    void autoSkipsAHelperThatIsSwitchedOff() {
        Task task = new Task("scores", "extra.inner.totals");
        task.settings = new FieldSettings(true, List.of(), false);
        Ranker bolt = task.start(new Ranker());
        task.commit(() -> bolt.scores.put("a", 1));
        assertEquals(Map.of("a", 1), task.start(new Ranker()).scores);
    }

    @Test
    void aLibraryMayLackAnOptionalDependency() throws IOException, ReflectiveOperationException {
        Task task = new Task("scores");
        Ranker bolt = new Ranker();
        bolt.extra = withoutDependency();
        task.start(bolt);
        task.commit(() -> bolt.scores.put("a", 1));
        assertEquals(Map.of("a", 1), task.start(new Ranker()).scores);
        Task.assertFatal(() -> new Task("extra.optional").start(bolt), "field extra.optional", "missing class");
    }
}
