// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.protobuf.Timestamp;
import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Classes whose own way of writing themselves changes them. */
class WriteMethodsTest {
    /** It adds up what is pending before it is written, as sketches do. */
    static class Buffered implements Serializable {
        final transient List<Integer> pending = new ArrayList<>();
        final long[] sum = {0};

        private void writeObject(ObjectOutputStream out) throws IOException {
            pending.forEach(amount -> sum[0] += amount);
            pending.clear();
            out.defaultWriteObject();
        }
    }

    static class Counting implements Serializable {
        int copies;

        private Object writeReplace() {
            copies++;
            return this;
        }
    }

    static class Harmless implements Serializable {
        long total = 1000;
        final List<String> names = new ArrayList<>(List.of("a"));
        transient List<String> cachedCopy;

        private void writeObject(ObjectOutputStream out) throws IOException {
            cachedCopy = cachedCopy == null ? List.copyOf(names) : cachedCopy;
            out.defaultWriteObject();
        }
    }

    static class Keeper extends Task.Bolt {
        Map<String, Object> map = new HashMap<>();
        Object single;
    }

    private static List<String> errorsAfter(Consumer<Keeper> change) {
        Task task = new Task("map", "single");
        Keeper bolt = task.start(new Keeper());
        task.commit(() -> change.accept(bolt));
        task.commit(() -> change.accept(bolt));
        return task.errors;
    }

    private static void assertFails(String method, Consumer<Keeper> change) {
        Task.assertFatal(() -> errorsAfter(change), "Bolt count", method, "differ from those on Storm");
    }

    private static Buffered withPending() {
        Buffered buffered = new Buffered();
        buffered.pending.add(1);
        return buffered;
    }

    @Test
    void aChangeOfAPartFailsTheCommit() {
        assertFails("Buffered.writeObject", bolt -> bolt.single = withPending());
        assertFails("Buffered.writeObject", bolt -> bolt.map.put("a", withPending()));
    }

    @Test
    void aChangeInsideOneOfTheJdksHoldersFailsTheCommit() {
        assertFails("Counting.writeReplace", bolt -> bolt.single = List.of(new Counting()));
    }

    @Test
    void aMethodThatChangesNothingIsNotReported() {
        assertEquals(List.of(), errorsAfter(bolt -> bolt.single = new Buffered()));
        assertEquals(List.of(), errorsAfter(bolt -> bolt.single = new Harmless()));
    }

    @Test
    void whatTheSerialFormOmitsIsUndone() {
        Harmless harmless = new Harmless();
        assertEquals(List.of(), errorsAfter(bolt -> bolt.single = harmless));
        assertNull(harmless.cachedCopy);
        assertEquals(List.of(), errorsAfter(bolt -> bolt.single = Timestamp.newBuilder().setSeconds(1).build()));
    }

    @Test
    void theReplacementOfAMapIsNotReported() {
        assertEquals(List.of(), errorsAfter(bolt -> {
            bolt.map.put("a", new long[1]);
            bolt.single = bolt.map;
        }));
    }
}
