// SPDX-License-Identifier: Apache-2.0

// What packages migration and replication share about a migration in progress.

package model

import (
	"slices"
	"sync/atomic"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// Migration is a migration in progress, as far as it concerns keyed state. Package migration creates it and waits for its Progress,
// which package replication updates.
type Migration struct {
	// Before is the topology when the migration was announced, and after is the topology as the migration will leave it.
	Before, After *Topology
	// Progress is nil until the replica-set records have been checked for the first time.
	Progress atomic.Pointer[MigrationProgress]
	// Copied is how many bytes the targets have fetched or saved in their current work. Any change shows that the migration advances.
	Copied atomic.Int64
}

// MigrationProgress describes how far the keyed states of a migration have come.
type MigrationProgress struct {
	// Begun is true if the records of all states name the target.
	Begun bool
	// Mirrored is true if all states are mirrored on the target, so that the assignment may change.
	Mirrored bool
	// HandedOver is true if the target is the primary of all states.
	HandedOver bool
	// Learners counts the replicas that are still being built for these states.
	Learners int
	// Fault is the reason why a state cannot be handed over, or "".
	Fault string
}

// TargetOf returns the migration target of a keyed state, or "" if the migration does not affect it. The receiver may be nil.
func (h *Migration) TargetOf(d *stateapi.Definition) replica.Peer {
	if h == nil || d.Topology != h.Before.Base.Name || d.Owner != h.Before.Code.Submitter() {
		return ""
	}
	if to := h.After.NodeOfState(d); to != h.Before.NodeOfState(d) {
		return to
	}
	return ""
}

// Targets returns the supervisors that gain executors.
func (h *Migration) Targets() []string {
	before := SlotsByExecutor(h.Before.Assignment)
	var nodes []string
	for id, slot := range SlotsByExecutor(h.After.Assignment) {
		if slot.Node != before[id].Node && !slices.Contains(nodes, slot.Node) {
			nodes = append(nodes, slot.Node)
		}
	}
	return nodes
}
