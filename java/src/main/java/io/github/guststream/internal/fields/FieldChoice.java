// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import io.github.guststream.internal.analysis.Traits;

/**
 * A field to keep.
 *
 * @param obstacle why it cannot be kept by key, or null if it can
 * @param pin why its mutable values must stay on the heap, or null if they may leave
 * @param sharing what else refers to its mutable values
 * @param leftOut whether it is kept only if it has been stored before
 * @param internsStrings whether the bolt compares strings with ==, so that decoded ones must be interned
 * @param traits what else the analysis has found out
 */
record FieldChoice(String path, String obstacle, String pin, Sharing sharing, boolean leftOut, boolean internsStrings, Traits traits) {
    enum Sharing {
        NONE,
        /** Other bolts read them, or fields hold them during one call. */
        LENT,
        /** Fields of the snapshot hold them. */
        HELD
    }

    FieldChoice(String path, String obstacle) {
        this(path, obstacle, null, Sharing.NONE, false, false, Traits.NONE);
    }

    /** Returns what {@code auto} chooses while the workers of a version may run the topology. Each worker must select the fields that another stores. */
    FieldChoice inVersion(int version) {
        boolean unknownToOlder = version < FieldSettings.KEYS_VERSION && has(Traits.Flag.NEWLY_SELECTED);
        boolean statistic = version >= FieldSettings.PIECES_VERSION && leftOut;
        return new FieldChoice(path, obstacle, pin, sharing, unknownToOlder || statistic, internsStrings, traits);
    }

    boolean has(Traits.Flag flag) {
        return traits.flags().contains(flag);
    }
}
