// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What the worker must know of a field beyond the way in which it is kept.
 *
 * @param sources the paths and the static fields whose objects exist after {@code prepare}, and may come to be in this field
 * @param changingSources the sources whose objects the bolt changes
 * @param namedTypes the classes whose objects the bolt can tell from copies, so that only an object from a source may leave the heap
 * @param guards the fields that decide whether {@code execute} sets this field up
 */
public record Traits(Set<Flag> flags, List<String> sources, List<String> changingSources, List<String> namedTypes, List<String> guards) {
    public static final Traits NONE = new Traits(Set.of(), List.of(), List.of(), List.of(), List.of());
    /** It begins the source that is a static field. */
    public static final String STATIC = "static:";
    /** It begins an item of the sources that names a class of strings, numbers or dates which the bolt compares with ==. */
    public static final String COMPARED = "compared:";
    /** It begins a source of which only the objects of those classes get names. */
    public static final String VALUES = "values:";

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
        /** Releases up to 0.5.0 have advised the bolt's fields, although keeping them may fail because of this field. */
        UNADVISED,
        /** Releases up to 0.5.0 have not selected the field. */
        NEWLY_SELECTED,
        /** Releases up to 0.5.0 have judged that the map needs snapshots. */
        NEWLY_BY_KEY
    }

    /** Returns the traits that consist of some flags. */
    public static Traits of(Flag... flags) {
        return new Traits(Set.of(flags), List.of(), List.of(), List.of(), List.of());
    }

    /** Reverses {@link #toLists}. */
    public static Traits ofLists(List<String> flags, List<String> sources, List<String> changingSources, List<String> namedTypes, List<String> guards) {
        return new Traits(flags.stream().map(Flag::valueOf).collect(Collectors.toSet()), sources, changingSources, namedTypes, guards);
    }

    /** Returns the components as lists of words. */
    public List<List<String>> toLists() {
        return List.of(flags.stream().sorted().map(Flag::name).toList(), sources, changingSources, namedTypes, guards);
    }

    Traits and(Traits other) {
        return new Traits(Set.copyOf(union(flags, other.flags)), union(sources, other.sources), union(changingSources, other.changingSources),
                union(namedTypes, other.namedTypes), union(guards, other.guards));
    }

    Traits andIf(boolean holds, Flag flag) {
        return holds ? and(of(flag)) : this;
    }

    private static <T extends Comparable<T>> List<T> union(Collection<T> some, Collection<T> others) {
        return Stream.concat(some.stream(), others.stream()).distinct().sorted().toList();
    }
}
