// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

/** One kept field. It has a replacement, or else an obstacle that says why it is part of the snapshot. */
final class Kept {
    final FieldChoice choice;
    final FieldPath field;
    String obstacle;
    Replacement replacement;
    SharedParts parts;

    Kept(FieldChoice choice, FieldPath field) {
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
        return Shape.of(field.get()) == Shape.MAP && choice.sharing() == FieldChoice.Sharing.NONE;
    }

    void replace(MapTable table) {
        replacement = table.shape().present(table, field);
        field.set(replacement);
    }

    String how() {
        if (replacement == null) {
            return "snapshot, because " + obstacle;
        }
        String pin = table().pin();
        return table().shape().word + (pin == null ? "" : ", whose values stay on the heap, because " + pin.replaceAll("\\p{Cntrl}", " "));
    }

    Catalog.Line line(String cost) {
        return new Catalog.Line(field.path(), replacement == null ? Catalog.SNAPSHOT : table().number(), field.typeArguments(), how(), cost);
    }
}
