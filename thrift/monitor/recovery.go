// SPDX-License-Identifier: Apache-2.0

// This file describes what a topology's workers do about another worker that is lost or away.

package monitor

// Delivery is what one worker reports of that.
type Delivery struct {
	// Inquires says that the worker takes part in the inquiries that find lost trees. A Java worker that has no peer does not.
	Inquires bool `json:"inquires,omitempty"`
	// Dropped counts the tuples that it has dropped since its start, because the worker of their task was away. DroppedAgoSecs is the age
	// of the last drop.
	Dropped        int64 `json:"dropped,omitempty"`
	DroppedAgoSecs int64 `json:"dropped_ago_secs,omitempty"`
	// FailedEarly and FailedEarlyAgoSecs say the same of the trees that its spouts have failed before their timeout.
	FailedEarly        int64 `json:"failed_early,omitempty"`
	FailedEarlyAgoSecs int64 `json:"failed_early_ago_secs,omitempty"`
	// DelaysReplay says that lost trees wait, because workers keep crashing.
	DelaysReplay bool `json:"delays_replay,omitempty"`
	// Held counts its spouts' trees from before the last loss of which some worker still holds a tuple. HeldSecs is the age of that loss.
	Held     int64 `json:"held,omitempty"`
	HeldSecs int64 `json:"held_secs,omitempty"`
	// Holders are its own tasks that hold such tuples.
	Holders []int32 `json:"holders,omitempty"`
}

// Recovery sums that up for the workers of a topology that have reported.
type Recovery struct {
	// Fallback has host:port of the workers that take no part in inquiries. With any of them, the whole topology has the fall-back.
	Fallback           []string `json:"fallback,omitempty"`
	Dropped            int64    `json:"dropped,omitempty"`
	DroppedAgoSecs     int64    `json:"dropped_ago_secs,omitempty"`
	FailedEarly        int64    `json:"failed_early,omitempty"`
	FailedEarlyAgoSecs int64    `json:"failed_early_ago_secs,omitempty"`
	DelaysReplay       bool     `json:"delays_replay,omitempty"`
	Held               int64    `json:"held,omitempty"`
	HeldSecs           int64    `json:"held_secs,omitempty"`
	// Holders has the ids of the bolts.
	Holders []string `json:"holders,omitempty"`
}
