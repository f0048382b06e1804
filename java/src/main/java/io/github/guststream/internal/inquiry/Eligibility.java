// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.inquiry;

/**
 * Says whether a spout's lost trees may fail before their timeout.
 *
 * @param replaysEarly the value of {@code gust.state.replay.early}
 * @param followsRebalances the value of {@code gust.rebalance.replay.early}
 * @param isCoordinator whether the spout holds back the acks of the trees that were pending at a loss, because these have to fail
 */
public record Eligibility(boolean hasTimeouts, boolean replaysEarly, boolean followsRebalances, boolean isCoordinator) {
    public boolean mayFail(boolean isRebalance) {
        if (isCoordinator) {
            return replaysEarly || !hasTimeouts; // Without timeouts, nothing else would end its trees.
        }
        boolean isExempt = isRebalance && !followsRebalances;
        return hasTimeouts && replaysEarly && !isExempt;
    }
}
