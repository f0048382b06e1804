// SPDX-License-Identifier: Apache-2.0

// Keyed state that has outlived the cluster state, and whose topology has not been submitted again.

package replication

import (
	"maps"
	"slices"

	"github.com/gust-stream/gust/stateapi/replica"
)

// staysOrphaned reports whether a record has the mark Orphaned, and its topology is still missing.
func (s *recordSet) staysOrphaned(w replica.SetRecord) bool {
	return w.Orphaned && !s.runs(w.Def.Topology)
}

// isOrphaned returns the mark Orphaned for the record that follows old. A kill leaves the records in place, so it never sets the mark.
func (s *recordSet) isOrphaned(old, next replica.SetRecord, claims []replica.Claim) bool {
	if wasRebuilt(old, next, claims) {
		return !s.runs(old.Def.Topology)
	}
	return s.staysOrphaned(old)
}

// orphans returns the names of the topologies that have an orphaned state, in order.
func (s *recordSet) orphans() []string {
	names := map[string]bool{}
	for name, k := range s.records {
		if k.Orphaned {
			names[name.Topology] = true
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// Vanished returns the topologies that were lost with the cluster state, until they run again or their keyed state is removed.
func (rc *Controller) Vanished() []string {
	return slices.DeleteFunc(slices.Clone(rc.currentSnapshot().orphans), rc.runs)
}

func (rc *Controller) runs(topology string) bool { return rc.Model.ByName(topology) != nil }
