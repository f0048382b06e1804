// SPDX-License-Identifier: Apache-2.0

// This file tests when a replica host whose disk is full stays in the record.

package replica_test

import (
	"slices"
	"testing"

	"github.com/gust-stream/gust/stateapi/replica"
)

func TestAFullHostWaitsForItsSuccessorOnlyIfThePrimaryCanBuildOne(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		live []replica.Candidate
		kept bool
	}{
		"a current primary":          {[]replica.Candidate{{Peer: "a"}, {Peer: "b", Full: true, Legacy: true}, {Peer: "c", Legacy: true}}, true},
		"a legacy primary":           {[]replica.Candidate{{Peer: "a", Legacy: true}, {Peer: "b", Full: true}, {Peer: "c"}}, false},
		"a legacy primary, no room":  {[]replica.Candidate{{Peer: "a", Legacy: true}, {Peer: "b", Full: true}}, true},
		"a legacy primary, not full": {[]replica.Candidate{{Peer: "a", Legacy: true}, {Peer: "b"}, {Peer: "c"}}, true},
	} {
		w := stateOn(1, "a", "b")
		v := replica.View{Live: c.live, Home: "a", Copies: 1}
		next := w.Decide(v, nil)
		if kept := slices.Contains(next.Config.Copies[0], "b"); kept != c.kept {
			t.Errorf("%s: b keeps its replica: %v, want %v", name, kept, c.kept)
		}
		if !c.kept && !next.Config.Names("c", 0) {
			t.Errorf("%s: the configuration is %+v, want it to name c in place of b", name, next.Config)
		}
		if err := w.CheckSafety(next, v, nil); (err == nil) != c.kept {
			t.Errorf("%s: the check for lost copies gives %v", name, err)
		}
	}
}

func TestAStateLeavesAFullDiskOnlyIfItKeepsItsReplicas(t *testing.T) {
	full := []replica.Candidate{{Peer: "a", Full: true}, {Peer: "b"}}
	migrating := stateOn(1, "a", "b")
	migrating.Config.Heir = replica.MigrationTarget{Peer: "b", Since: 4, Stage: replica.Yielding}
	complete := []replica.Report{{From: "b", Heir: replica.MigrationTarget{Since: 4, Stage: replica.Complete}}}
	for name, c := range map[string]struct {
		w       replica.SetRecord
		reports []replica.Report
	}{"a recovery": {w: stateOn(1, "a", "b")}, "a migration": {migrating, complete}} {
		v := replica.View{Live: full, Home: "b", Heir: c.w.Config.Heir.Peer, Copies: 1}
		waiting := c.w.Decide(v, c.reports)
		if err := c.w.CheckSafety(waiting, v, c.reports); err != nil || !waiting.AwaitsRoom(full) {
			t.Errorf("%s: %v, %+v", name, err, waiting.Config)
		}
		for remedy, live := range map[string][]replica.Candidate{"room": liveHosts("a", "b"), "another supervisor": append(liveHosts("c"), full...)} {
			v.Live = live
			if next := waiting.Decide(v, c.reports); next.AwaitsRoom(live) || len(next.Config.Learners[0]) != 1 {
				t.Errorf("%s builds no replica after %s: %+v", name, remedy, next.Config)
			}
		}
		v.Live = liveHosts("b")
		if next := waiting.Decide(v, c.reports); next.Config.Owner != "b" {
			t.Errorf("%s still waits after the full supervisor has stopped: %+v", name, next.Config)
		}
	}
}
