// SPDX-License-Identifier: Apache-2.0

// This file tests Nimbus's decisions on the replica-set record.

package replica_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// scenario is a task whose record changes step by step.
type scenario struct {
	t      *testing.T
	record replica.SetRecord
	view   replica.View
}

func begin(t *testing.T, replicas int, live ...replica.Peer) *scenario {
	t.Helper()
	s := &scenario{t: t, view: replica.View{Copies: replicas, Home: live[0], After: 6}}
	s.live(live...)
	s.decide(replica.Report{From: live[0], Wanted: true})
	if epoch := s.record.Config.Epoch; epoch != 7 {
		t.Fatalf("the first record has the epoch %d, want 7", epoch)
	}
	if begun := s.record.Config.Begun; begun != 7 {
		t.Fatalf("the state began in epoch %d, want 7", begun)
	}
	if primary := s.record.Config.Owner; primary != live[0] {
		t.Fatalf("the first primary is %q, want %q", primary, live[0])
	}
	if !s.record.Config.Opened {
		t.Fatal("the first record is not Opened, want it Opened")
	}
	return s
}

func (s *scenario) live(peers ...replica.Peer) {
	s.view.Live = nil
	for _, p := range peers {
		s.view.Live = append(s.view.Live, replica.Candidate{Peer: p})
	}
}

// decide lets Nimbus decide after some reports. A report without an epoch gets the newest one.
func (s *scenario) decide(reports ...replica.Report) {
	for i := range reports {
		reports[i].Def = stateapi.Definition{Topology: "t", Shards: 2}
		if reports[i].Epoch == 0 {
			reports[i].Epoch = s.record.Config.Epoch
		}
	}
	s.record = s.record.Decide(s.view, reports)
}

// reportInSync lets the primary report that all learners are in sync.
func (s *scenario) reportInSync() {
	s.t.Helper()
	ready := map[int][]replica.Peer{}
	for i, peers := range s.record.Config.Learners {
		if len(peers) == 0 {
			s.t.Fatalf("shard %d has no learner: %+v", i, s.record)
		}
		ready[i] = peers
	}
	s.decide(replica.Report{From: s.record.Config.Owner, Ready: ready})
}

// expectPrimary checks the state's primary, the epoch in which the state began, and the hosts for which the task waits.
func (s *scenario) expectPrimary(primary replica.Peer, opened bool, begun uint64, missing ...replica.Peer) {
	s.t.Helper()
	c := s.record.Config
	if c.Owner != primary {
		s.t.Fatalf("the primary is %q, want %q", c.Owner, primary)
	}
	if c.Opened != opened {
		s.t.Fatalf("Opened is %v, want %v", c.Opened, opened)
	}
	if c.Begun != begun {
		s.t.Fatalf("the state began in epoch %d, want %d", c.Begun, begun)
	}
	if !cmp.Equal(s.record.Missing, missing) {
		s.t.Fatalf("the missing supervisors are %#v, want %#v", s.record.Missing, missing)
	}
}

func TestAStateFollowsItsTask(t *testing.T) {
	t.Parallel()
	s := begin(t, 1, "a", "b")
	s.reportInSync()
	s.view.Home = "c"
	s.live("b", "c")
	s.decide()
	s.expectPrimary("c", false, 7)
	epoch := s.record.Config.Epoch
	s.decide(replica.Report{From: "a", HasState: true}, replica.Report{From: "c", HasState: true, Epoch: epoch - 1})
	s.expectPrimary("c", false, 7)
	s.decide(replica.Report{From: "c", HasState: true})
	s.expectPrimary("c", true, 7)
	if w := s.record; !w.Decide(s.view, nil).Same(w) {
		t.Errorf("it changes again for nothing: %+v", w.Decide(s.view, nil))
	}
}

func TestAnOldReportOfReplicasDoesNotCount(t *testing.T) {
	t.Parallel()
	s := begin(t, 1, "a", "b")
	old := replica.Report{From: "a", Epoch: s.record.Config.Epoch, Ready: map[int][]replica.Peer{0: {"b"}, 1: {"b"}}}
	s.live("a")
	s.decide() // b goes
	s.live("a", "b")
	s.decide() // and becomes a learner again
	s.decide(old)
	if c := s.record.Config; len(c.Copies[0])+len(c.Joining[0]) > 0 || len(c.Learners[0]) != 1 {
		t.Errorf("b counts as a replica although its primary has started it from scratch: %+v", c)
	}
}

func TestATaskWaitsForItsState(t *testing.T) {
	t.Parallel()
	s := begin(t, 1, "a", "b")
	s.view.Home = "b"
	s.decide()
	s.expectPrimary("a", true, 7) // the replicas are being made, and a is alive
	s.live("b")
	s.decide()
	s.expectPrimary("a", true, 7, "a")
	s.live("a", "b")
	s.decide()
	s.reportInSync()
	s.expectPrimary("a", true, 7) // b's replicas are being rebuilt on a
	s.reportInSync()
	s.expectPrimary("b", false, 7)
	s.live("c")
	s.view.Home = "c"
	s.decide()
	s.expectPrimary("b", false, 7, "a", "b")
	s.decide(replica.Report{From: "", Gone: true})
	if c := s.record.Config; c.Owner != "" || c.Epoch < 8 {
		t.Fatalf("a state that was given up is %+v", c)
	}
}

func TestAStateWithoutReplicas(t *testing.T) {
	t.Parallel()
	s := begin(t, 0, "a", "b")
	if len(s.record.Config.Learners[0]) > 0 {
		t.Fatalf("replicas are made that nobody wants: %+v", s.record)
	}
	s.view.Home = "b"
	s.decide() // through a replica, since a is alive
	s.reportInSync()
	s.expectPrimary("b", false, 7)
	s.decide(replica.Report{From: "b", HasState: true})
	s.decide()
	if c := s.record.Config; len(c.Copies[0])+len(c.Learners[0]) > 0 {
		t.Fatalf("the replica through which it came is still wanted: %+v", c)
	}
	s.live("c")
	s.view.Home = "c"
	s.decide()
	s.expectPrimary("c", true, s.record.Config.Epoch) // as its submitter was told
}

func TestADataflowWithoutReplicasWaitsForItsMachine(t *testing.T) {
	t.Parallel()
	s := begin(t, 0, "a", "b")
	s.record.Def.Encoder, s.view.Home = stateapi.DataflowEncoder, "b"
	s.live("b")
	if s.decide(); s.record.Config.Owner != "a" || !slices.Equal(s.record.Missing, []replica.Peer{"a"}) {
		t.Fatalf("the record is %+v", s.record)
	}
	s.live("a", "b")
	s.decide()
	s.reportInSync()
	s.expectPrimary("b", false, 7)
}

func TestALostDiskIsRecoveredFromReplicasIfThereAreAny(t *testing.T) {
	t.Parallel()
	s := begin(t, 1, "a")
	s.decide(replica.Report{From: "a", Lost: true})
	s.expectPrimary("a", true, 8) // nobody else ever had it
	s.live("a", "b")
	s.decide()
	s.reportInSync()
	s.decide(replica.Report{From: "a", Lost: true})
	s.expectPrimary("a", false, 8)
	if c := s.record.Config; !cmp.Equal(c.Sources, [][]replica.Peer{{"b"}, {"b"}}) {
		t.Errorf("it comes from %v", c.Sources)
	}
}

func TestReportsWithInvalidInput(t *testing.T) {
	t.Parallel()
	s := begin(t, 1, "a", "b")
	before := s.record
	if s.decide(replica.Report{From: "a", Ready: map[int][]replica.Peer{-1: {"b"}, 2: {"b"}}}); !s.record.Same(before) {
		t.Errorf("shards that there are not: %+v", s.record)
	}
	for _, shards := range []int32{-1, 0, replica.MaxShards + 1} {
		r := replica.Report{Def: stateapi.Definition{Shards: shards}, From: "a", Wanted: true}
		if w := (replica.SetRecord{}).Decide(s.view, []replica.Report{r}); w.Config.Epoch != 0 {
			t.Errorf("a state of %d shards begins", shards)
		}
	}
}

// A new epoch would restart the recovery.
func TestTheEndOfAMoveLeavesARecoveryAlone(t *testing.T) {
	t.Parallel()
	s := begin(t, 1, "a", "b")
	s.decide(replica.Report{From: "a", Ready: map[int][]replica.Peer{0: {"b"}, 1: {"b"}}})
	s.view.Heir = "b"
	s.decide()
	s.view.Home = "b"
	s.live("b")
	s.decide()
	named := s.record.Config.Epoch
	s.view.Heir = ""
	s.decide()
	s.decide(replica.Report{From: "b", Epoch: named, HasState: true})
	if primary := s.record.Config.Owner; primary != "b" {
		t.Errorf("the primary is %q, want b", primary)
	}
	if !s.record.Config.Opened {
		t.Error("the record is not Opened, want it Opened")
	}
	if target := s.record.Config.Heir; target != (replica.MigrationTarget{}) {
		t.Errorf("the migration target is %+v, want none", target)
	}
}

func TestALearnerThatDiesAsItJoinsIsNotWaitedFor(t *testing.T) {
	t.Parallel()
	s := begin(t, 1, "a", "b")
	s.live("a")
	s.decide(replica.Report{From: "a", Ready: map[int][]replica.Peer{0: {"b"}, 1: {"b"}}})
	s.decide(replica.Report{From: "a", Without: []replica.Peer{"b"}})
	if replicas, joining, learners := s.record.Config.Members(0); len(replicas)+len(joining)+len(learners) > 0 {
		t.Errorf("the primary still sends changes to a host: %+v", s.record.Config)
	}
}

func TestAStateGoesBackToItsFormerPrimary(t *testing.T) {
	t.Parallel()
	unsound := replica.Report{From: "c", Unsound: map[int][]replica.Peer{1: {"b"}}}
	for name, then := range map[string]func(*scenario){
		"ItsHostIsLost":       func(s *scenario) { s.live("a", "c") },
		"ItsReplicaIsDamaged": func(s *scenario) { s.live("a", "b", "c"); s.decide(unsound) },
		"ItsTaskIsBack":       func(s *scenario) { s.view.Home = "a" },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := begin(t, 1, "a", "b")
			s.reportInSync()
			s.view.Home = "c"
			s.live("b", "c")
			s.decide()
			s.decide(unsound) // that is no reason to give the state back while a is unreachable
			s.expectPrimary("c", false, 7, "a", "b")
			then(s)
			s.decide()
			s.expectPrimary("a", true, 7)
		})
	}
}

func TestAHostIsWaitedForIfTheFormerPrimaryHasNothing(t *testing.T) {
	t.Parallel()
	s := begin(t, 1, "a", "b")
	s.reportInSync()
	s.view.Home = "c"
	s.live("a", "b", "c")
	s.decide()
	s.live("a", "c")
	s.decide()
	s.decide(replica.Report{From: "a", Lost: true})
	s.live("a", "b", "c")
	s.decide()
	s.expectPrimary("c", false, 7)
	if c := s.record.Config; !c.Names("b", 0) {
		t.Errorf("the only replica is given up: %+v", c)
	}
}
