// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import java.util.List;

/**
 * How a field would be kept, and why. The holders and {@code emitted} are conditions, without which a shared map needs snapshots.
 *
 * @param holders the other fields that refer to its values, which must be kept in the snapshot. Those of a pinned map may also not be kept at all
 * @param emitted whether its values are emitted, so that no bolt which gets them may change them
 */
public record Finding(String path, How how, String reason, List<String> holders, boolean emitted, Traits traits) {
    /** This is a reason why entries stay on the heap, which both the analysis and the worker give. */
    public static final String COMPARED = "the bolt may compare their strings or numbers with ==";

    /** The ways to keep a field, and the reasons not to. A set counts as a compact map. */
    public enum How {
        COMPACT_MAP, TRACKED_MAP,
        /** It is a tracked map whose values are also in other fields or in tuples. */
        SHARED_MAP,
        /** It is a tracked map whose values must stay on the heap. */
        PINNED_MAP,
        SNAPSHOT,
        /** It holds what only a running worker has, and the bolt's other fields may depend on it. */
        REFUSED,
        /** It is not selected, which does not affect the bolt's other fields. */
        NOT_COVERED,
        /** It could be kept as a snapshot or as a map, but is no state. It is selected only if it has been stored before. */
        LEFT_OUT, MAP_LEFT_OUT
    }

    public Finding(String path, How how, String reason) {
        this(path, how, reason, List.of(), false, Traits.NONE);
    }

    /** Returns the finding with further traits. */
    public Finding with(Traits more) {
        return new Finding(path, how, reason, holders, emitted, traits.and(more));
    }

    Finding withRemark(String remark) {
        return new Finding(path, how, reason + remark, holders, emitted, traits);
    }

    public boolean has(Traits.Flag flag) {
        return traits.flags().contains(flag);
    }

    /** Returns the finding that holds if exactly some fields are kept. */
    public Finding among(List<Finding> kept) {
        return holders.stream().filter(holder -> !canBeLinkedWith(holder, kept)).findFirst()
                .map(holder -> new Finding(path, How.SNAPSHOT, whyNotLinkedWith(holder)))
                .map(snapshot -> snapshot.with(traits))
                .orElse(this);
    }

    /** The holders are fields of the bolt itself, so a holder may be the helper that has this map. */
    private String whyNotLinkedWith(String holder) {
        if (path.startsWith(holder + ".")) {
            return "its values are also held by another field within " + holder;
        }
        return "its values are also held by the field " + holder + ", which is not kept as a snapshot";
    }

    /** A pinned map shares only immutable objects, so a holder that is not kept does no harm. */
    private boolean canBeLinkedWith(String holder, List<Finding> kept) {
        if (kept.stream().anyMatch(other -> other.path.equals(holder) && other.how == How.SNAPSHOT)) {
            return true;
        }
        return how == How.PINNED_MAP && kept.stream().filter(Finding::canBeKept).noneMatch(other -> (other.path + ".").startsWith(holder + "."));
    }

    public boolean isConditional() {
        return how == How.SHARED_MAP;
    }

    public boolean isMap() {
        return how == How.COMPACT_MAP || how == How.TRACKED_MAP || how == How.SHARED_MAP || how == How.PINNED_MAP;
    }

    public boolean isLeftOut() {
        return how == How.LEFT_OUT || how == How.MAP_LEFT_OUT;
    }

    public boolean canBeKept() {
        return isMap() || how == How.SNAPSHOT;
    }
}
