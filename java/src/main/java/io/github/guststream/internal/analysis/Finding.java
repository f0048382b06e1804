// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

/** How a field would be kept, and why. */
public record Finding(String path, How how, String reason) {
    /** The three ways to keep a field, and the reasons not to. */
    public enum How {
        COMPACT_MAP, TRACKED_MAP, SNAPSHOT,
        /** It holds what only a running worker has, and the bolt's other fields may depend on it. */
        REFUSED,
        /** It is not selected, which does not affect the bolt's other fields. */
        NOT_COVERED,
        /** It could be kept as a snapshot or as a map, but is no state. It is selected only if it has been stored before. */
        LEFT_OUT, MAP_LEFT_OUT
    }

    public boolean isMap() {
        return how == How.COMPACT_MAP || how == How.TRACKED_MAP;
    }

    public boolean isLeftOut() {
        return how == How.LEFT_OUT || how == How.MAP_LEFT_OUT;
    }

    public boolean canBeKept() {
        return isMap() || how == How.SNAPSHOT;
    }
}
