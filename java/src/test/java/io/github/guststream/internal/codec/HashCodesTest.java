// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import clojure.lang.PersistentArrayMap;
import clojure.lang.PersistentHashMap;
import com.google.protobuf.Timestamp;
import java.time.DayOfWeek;
import java.time.LocalDate;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.apache.storm.tuple.Values;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Checks which hash codes change for a grouping, and which keys and collections are refused. */
class HashCodesTest {
    private static final int MONDAY = "MONDAY".hashCode() & Integer.MAX_VALUE;

    record Pair(Object first, DayOfWeek day) {}

    record ByOrdinal(DayOfWeek day) {
        @Override
        public boolean equals(Object other) {
            return other instanceof ByOrdinal same && day == same.day;
        }

        @Override
        public int hashCode() {
            return day.ordinal();
        }
    }

    static final class Singleton {
        static final Singleton INSTANCE = new Singleton();
    }

    static final class Fixed {
        final Object part;
        final int hash;

        Fixed(Object part) {
            this.part = part;
            hash = Objects.hash(part);
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Fixed fixed && part.equals(fixed.part);
        }

        @Override
        public int hashCode() {
            return hash;
        }
    }

    /** Its number is no cache, because other methods read it. */
    static final class Numbered {
        int number;

        int number() {
            return number;
        }

        @Override
        public boolean equals(Object other) {
            return other == this;
        }

        @Override
        public int hashCode() {
            number = number == 0 ? 7 : number;
            return number;
        }
    }

    private static void assertRefused(String text, Executable action) {
        String message = assertThrows(CodecException.class, action).getMessage();
        assertTrue(message.contains(text), message);
    }

    private static Object copy(Object value) {
        Codec codec = new Codec(null);
        return codec.decode(codec.encode(value));
    }

    @Test
    void aHashThatDerivesFromNoIdentityStaysStorms() {
        for (Object value : List.of("a", 1.5, LocalDate.EPOCH, new Values("a", null, 1), Set.of(1, 2), Map.of("a", List.of(1)), Optional.of(1),
                new ByOrdinal(DayOfWeek.FRIDAY), List.of(new ByOrdinal(DayOfWeek.FRIDAY)), new Pair("a", null), new Fixed("a"))) {
            assertEquals(value.hashCode(), StableHash.standIn(value).hashCode(), value::toString);
        }
    }

    @Test
    void anEnumCountsByItsName() {
        assertEquals(MONDAY, StableHash.standIn(DayOfWeek.MONDAY).hashCode());
        assertEquals(List.of("a", MONDAY).hashCode(), StableHash.standIn(new Values("a", DayOfWeek.MONDAY)).hashCode());
        assertEquals(31 * "a".hashCode() + MONDAY, StableHash.standIn(new Pair("a", DayOfWeek.MONDAY)).hashCode());
        assertEquals(31 + MONDAY, Arrays.deepHashCode((Object[]) StableHash.standIn(new DayOfWeek[] {DayOfWeek.MONDAY})));
        assertNotEquals(MONDAY, DayOfWeek.MONDAY.hashCode());
        assertEquals(String.class.getName(), StableHash.standIn(String.class));
        assertEquals(Singleton.class.getName() + ".INSTANCE", StableHash.standIn(Singleton.INSTANCE));
    }

    @Test
    void aHashThatCannotBeMadeStableIsRefused() {
        assertRefused("has no method hashCode", () -> StableHash.standIn(new Singleton()));
        assertRefused("the identity of its field first", () -> StableHash.standIn(new Pair(Singleton.INSTANCE, null)));
        assertRefused("when it is created", () -> StableHash.standIn(new Fixed(DayOfWeek.MONDAY)));
        assertRefused("a class or a constant", () -> StableHash.standIn(Timestamp.getDefaultInstance()));
    }

    @Test
    void aKeyWithTheHashCodeOfThisJvmIsRefused() {
        Fixed key = new Fixed(List.of(DayOfWeek.MONDAY));
        assertRefused("Fixed computes its hash code", () -> copy(new HashSet<>(Set.of(key))));
        assertRefused("Fixed computes its hash code", () -> copy(new HashMap<>(Map.of(new Pair(key, null), 1))));
        assertEquals(Map.of(1, key), copy(new HashMap<>(Map.of(1, key))));
    }

    @Test
    void onlyACollectionThatCannotBeRebuiltIsRefused() {
        assertRefused("PersistentHashMap", () -> copy(PersistentHashMap.create(DayOfWeek.MONDAY, 1)));
        for (Object map : List.of(PersistentHashMap.create("a", DayOfWeek.MONDAY), new PersistentArrayMap(new Object[] {DayOfWeek.MONDAY, 1}))) {
            assertEquals(map, copy(map));
        }
    }

    @Test
    void aFieldThatIsMoreThanACacheIsStored() {
        Numbered numbered = new Numbered();
        numbered.number = 3;
        assertEquals(3, ((Numbered) copy(numbered)).number());
    }
}
