// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

/**
 * A field to keep.
 *
 * @param obstacle why it cannot be kept by key, or null if it can
 * @param pin why its mutable values must stay on the heap, or null if they may leave
 * @param sharing what else refers to its mutable values
 * @param leftOut whether it is kept only if it has been stored before
 * @param internsStrings whether the bolt compares strings with ==, so that decoded ones must be interned
 */
record FieldChoice(String path, String obstacle, String pin, Sharing sharing, boolean leftOut, boolean internsStrings) {
    enum Sharing {
        NONE,
        /** Other bolts read them, or fields hold them during one call. */
        LENT,
        /** Fields of the snapshot hold them. */
        HELD
    }

    FieldChoice(String path, String obstacle) {
        this(path, obstacle, null, Sharing.NONE, false, false);
    }

    FieldChoice selected() {
        return new FieldChoice(path, obstacle, pin, sharing, false, internsStrings);
    }
}
