// SPDX-License-Identifier: Apache-2.0

// What packages migration and replication share about a migration in progress.

package model

import (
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
}

// MigrationProgress describes how far the keyed states of a migration have come.
type MigrationProgress struct {
	// Begun is true if the records of all states name the target.
	Begun bool
	// Mirrored is true if all states are mirrored on the target, so that the assignment may change.
	Mirrored bool
	// HandedOver is true if the target is the primary of all states.
	HandedOver bool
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
