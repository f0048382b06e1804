// SPDX-License-Identifier: Apache-2.0

// This file says whether a spout's lost trees may fail before their timeout.

package inquiry

// Eligibility holds the settings that decide it.
type Eligibility struct {
	HasTimeouts bool
	// ReplaysEarly is gust.state.replay.early, and FollowsRebalances is gust.rebalance.replay.early.
	ReplaysEarly, FollowsRebalances bool
}

// MayFail decides for one loss.
func (e Eligibility) MayFail(isRebalance bool) bool {
	isExempt := isRebalance && !e.FollowsRebalances
	return e.HasTimeouts && e.ReplaysEarly && !isExempt
}
