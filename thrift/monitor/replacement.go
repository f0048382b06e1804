// SPDX-License-Identifier: Apache-2.0

// This file has the answer on when the workers of a silent machine are replaced.

package monitor

import "github.com/gust-stream/gust/thrift/extension"

// GetReplacement needs the topology's id. It may wait some seconds for the analysis of the topology's code.
const GetReplacement = Call[Replacement](extension.GetReplacement)

// Replacement says how long a silent machine keeps each worker of a topology.
type Replacement struct {
	// EarlySecs is the time for a worker whose components are all Early, and LateSecs the time for any other.
	EarlySecs int64 `json:"early_secs"`
	LateSecs  int64 `json:"late_secs"`
	// Reason is set if all components are Early whatever their code is, and is then that of each.
	Reason string `json:"reason,omitempty"`
	// Components has the user's spouts and bolts.
	Components map[string]Stake `json:"components"`
}

// Stake says whether a component may be replaced early, because it loses no results with its worker.
type Stake struct {
	Early bool `json:"early"`
	// Reason completes "because".
	Reason string `json:"reason"`
}
