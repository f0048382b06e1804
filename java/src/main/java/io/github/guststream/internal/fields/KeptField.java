// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import io.github.guststream.internal.analysis.OlderReleases;
import io.github.guststream.internal.analysis.Traits;
import java.util.Map;
import java.util.function.Function;

/** One kept field. It has a replacement, or else an obstacle that says why it is part of the snapshot. */
final class KeptField {
    static final String WHOLE = ", which stays on the heap, because execute scans it and the heap has room";
    static final String NO_ROOM = ", whose scans are slow, because the heap has no room for all of it";

    final FieldChoice choice;
    final FieldPath field;
    String obstacle;
    Replacement replacement;
    /** It is null unless a gauge reads the size of the object that has been replaced. */
    WatchedSize watched;
    /** The last object in the field that could not be kept by key. Only another one is tried again. */
    Object rejected;
    /** It finds the keys that {@link SnapshotLinks} have recorded as bytes. It is null outside a restore. */
    Function<byte[], Object> linkedKeys;

    KeptField(FieldChoice choice, FieldPath field) {
        this.choice = choice;
        this.field = field;
        obstacle = choice.obstacle();
    }

    /** Returns null for a field of the snapshot. */
    MapTable table() {
        return replacement == null ? null : replacement.table();
    }

    /** It must not have been replaced yet. */
    boolean isByKeyInAllVersions() {
        return !OlderReleases.usedSnapshotFor(choice.traits()) && Shape.of(field.get()) == Shape.MAP && !choice.sharesValues();
    }

    /** Reports whether the bolt has put a new map or set into the field, and has dropped the previous one. */
    boolean hasNewCollection() {
        if (choice.obstacle() != null || !choice.has(Traits.Flag.ASSIGNED)) {
            return false;
        }
        Object value = field.get();
        return value != replacement && value != rejected && Shape.of(value) != null;
    }

    /** Empties the JDK's collection that has been replaced, and lets it tell the table's size if a gauge reads that. */
    void retire(Object original) {
        if (original != null && choice.has(Traits.Flag.SIZE_WATCHED)) {
            watched = new WatchedSize(Shape.fill(original, Map.of()));
            watched.show(table().size());
        }
    }

    /** Puts the JDK's collection with all entries into the field again, unless the bolt has assigned another object. */
    void giveBack() {
        MapTable table = table();
        boolean reassigned = field.get() != replacement;
        if (reassigned && choice.has(Traits.Flag.ASSIGNED)) {
            table.abandon();
        } else if (reassigned) {
            table.detach();
        } else if (watched == null) {
            field.set(table.shape.plain(table.detach()));
        } else {
            watched.show(0);
            field.set(Shape.fill(watched.original, table.detach()));
        }
        watched = null;
        replacement = null;
        rejected = reassigned ? null : field.get();
    }

    void replace(MapTable table) {
        replacement = table.shape.present(table, field);
        field.set(replacement);
    }

    String how() {
        if (replacement == null) {
            return "snapshot, because " + obstacle;
        }
        String pin = table().cache.pin();
        if (pin != null) {
            return table().shape.word + ", whose values stay on the heap, because " + pin.replaceAll("\\p{Cntrl}", " ");
        } else if (table().whyNumbered() != null) {
            return table().shape.word + ", with entries that stay on the heap, because " + table().whyNumbered();
        } else if (choice.has(Traits.Flag.SCANNED)) {
            return table().shape.word + (table().staysWhole() ? WHOLE : NO_ROOM);
        }
        return table().shape.word;
    }

    Catalog.Line line(String cost) {
        return new Catalog.Line(field.path, replacement == null ? Catalog.SNAPSHOT : table().number, field.typeArguments(), how(), cost);
    }
}
