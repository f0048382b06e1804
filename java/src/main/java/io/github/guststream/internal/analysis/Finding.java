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
        NOT_COVERED
    }

    public boolean isMap() {
        return how == How.COMPACT_MAP || how == How.TRACKED_MAP;
    }

    public boolean canBeKept() {
        return isMap() || how == How.SNAPSHOT;
    }
}
