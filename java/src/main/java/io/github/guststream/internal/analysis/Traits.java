// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import java.io.Serializable;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What the worker must know of a field beyond the way in which it is kept.
 *
 * @param comparedTypes the classes of strings, numbers or dates in the field that the bolt may compare with ==
 * @param namedTypes the classes whose objects the bolt can tell from copies, so that only an object from a source may leave the heap
 * @param changingTypes the classes of the objects in a map's values that may change
 * @param needs the paths of the fields without which a restore of this one is inexact
 */
public record Traits(Set<Flag> flags, List<Source> sources, List<String> comparedTypes, List<String> namedTypes, List<String> changingTypes,
        List<String> needs) implements Serializable {
    public static final Traits NONE = of();

    /** The facts that are either true or false. */
    public enum Flag {
        /** The method {@code execute} assigns a new map or set to the field, and drops the previous one. */
        ASSIGNED,
        /** A gauge refers to the map itself, and reads only its size. */
        SIZE_WATCHED,
        /** The bolt calls the method {@code keySet} that returns a ConcurrentHashMap's own class. */
        KEY_SET,
        /** The bolt may compare the map's strings or numbers with ==. */
        COMPARED,
        /** A call may hold a part of a value through an object that does not refer to that part, such as the entry of an inner map. */
        HELD_UNSEEN,
        /** A key may change after it has been put. */
        CHANGING_KEYS,
        /** The map may hold a formatter or a logger from {@code prepare} that no other field has, and that therefore gets no name from a source. */
        UNNAMED_TOOLS,
        /** The method {@code execute} goes through the entries. */
        SCANNED,
        /** The elements of the set are objects with parts, or the values of the map hold mutable objects from {@code prepare}. */
        COMPOUND_ENTRIES
    }

    /** Returns the traits that consist of some flags. */
    public static Traits of(Flag... flags) {
        return new Traits(Set.of(flags), List.of(), List.of(), List.of(), List.of(), List.of());
    }

    /** Returns the traits that consist of some sources and compared classes. */
    public static Traits of(List<Source> sources, List<String> comparedTypes) {
        return new Traits(Set.of(), sources, comparedTypes, List.of(), List.of(), List.of());
    }

    static Traits needing(List<String> paths) {
        return new Traits(Set.of(), List.of(), List.of(), List.of(), List.of(), paths);
    }

    Traits and(Traits other) {
        return new Traits(Set.copyOf(union(flags, other.flags)), union(sources, other.sources), union(comparedTypes, other.comparedTypes),
                union(namedTypes, other.namedTypes), union(changingTypes, other.changingTypes), union(needs, other.needs));
    }

    Traits andIf(boolean holds, Flag flag) {
        return holds ? and(of(flag)) : this;
    }

    private static <T> List<T> union(Collection<T> some, Collection<T> others) {
        return Stream.concat(some.stream(), others.stream()).distinct().toList();
    }
}
