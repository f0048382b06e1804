// SPDX-License-Identifier: Apache-2.0

// This file tests what Nimbus says next.

package replica_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// story is a task whose word changes step by step.
type story struct {
	t    *testing.T
	word replica.Word
	view replica.View
}

func begin(t *testing.T, copies int, live ...replica.Peer) *story {
	t.Helper()
	s := &story{t: t, view: replica.View{Copies: copies, Home: live[0], After: 6}}
	s.live(live...)
	s.told(replica.Report{From: live[0], Wanted: true})
	if c := s.word.Config; c.Epoch != 7 || c.Begun != 7 || c.Owner != live[0] || !c.Opened {
		t.Fatalf("the first word is %+v", c)
	}
	return s
}

func (s *story) live(peers ...replica.Peer) {
	s.view.Live = nil
	for _, p := range peers {
		s.view.Live = append(s.view.Live, replica.Candidate{Peer: p})
	}
}

// told has Nimbus decide after reports that name the newest epoch, where they name none.
func (s *story) told(reports ...replica.Report) {
	for i := range reports {
		reports[i].Def = stateapi.Definition{Name: stateapi.Name{Topology: "t"}, Shards: 2}
		if reports[i].Epoch == 0 {
			reports[i].Epoch = s.word.Config.Epoch
		}
	}
	s.word = s.word.Decide(s.view, reports)
}

// copied has the owner report all learners in step.
func (s *story) copied() {
	s.t.Helper()
	ready := map[int][]replica.Peer{}
	for i, peers := range s.word.Config.Learners {
		if len(peers) == 0 {
			s.t.Fatalf("shard %d has no learner: %+v", i, s.word)
		}
		ready[i] = peers
	}
	s.told(replica.Report{From: s.word.Config.Owner, Ready: ready})
}

// owner checks who owns the state, in which epoch it began, and whom the task waits for.
func (s *story) owner(owner replica.Peer, opened bool, begun uint64, missing ...replica.Peer) {
	s.t.Helper()
	c := s.word.Config
	if c.Owner != owner || c.Opened != opened || c.Begun != begun || !cmp.Equal(s.word.Missing, missing) {
		s.t.Fatalf("want %s, opened %v, begun %d, missing %v; have %+v", owner, opened, begun, missing, s.word)
	}
}

func TestAStateFollowsItsTask(t *testing.T) {
	t.Parallel()
	s := begin(t, 1, "a", "b")
	s.copied()
	s.view.Home = "c"
	s.live("b", "c")
	s.told()
	s.owner("c", false, 7)
	epoch := s.word.Config.Epoch
	s.told(replica.Report{From: "a", HasState: true}, replica.Report{From: "c", HasState: true, Epoch: epoch - 1})
	s.owner("c", false, 7)
	s.told(replica.Report{From: "c", HasState: true})
	s.owner("c", true, 7)
	if w := s.word; !w.Decide(s.view, nil).Same(w) {
		t.Errorf("it changes again for nothing: %+v", w.Decide(s.view, nil))
	}
}

func TestAnOldReportOfCopiesDoesNotCount(t *testing.T) {
	t.Parallel()
	s := begin(t, 1, "a", "b")
	old := replica.Report{From: "a", Epoch: s.word.Config.Epoch, Ready: map[int][]replica.Peer{0: {"b"}, 1: {"b"}}}
	s.live("a")
	s.told() // b goes
	s.live("a", "b")
	s.told() // and is to learn anew
	s.told(old)
	if c := s.word.Config; len(c.Copies[0])+len(c.Joining[0]) > 0 || len(c.Learners[0]) != 1 {
		t.Errorf("b counts as a copy though its owner has begun anew with it: %+v", c)
	}
}

func TestATaskWaitsForItsState(t *testing.T) {
	t.Parallel()
	s := begin(t, 1, "a", "b")
	s.view.Home = "b"
	s.told()
	s.owner("a", true, 7) // copies are on their way, and a lives
	s.live("b")
	s.told()
	s.owner("a", true, 7, "a")
	s.live("a", "b")
	s.told()
	s.copied()
	s.owner("b", false, 7)
	s.live("c")
	s.view.Home = "c"
	s.told()
	s.owner("b", false, 7, "a", "b")
	s.told(replica.Report{From: "", Gone: true})
	if c := s.word.Config; c.Owner != "" || c.Epoch < 8 {
		t.Fatalf("a state that was given up is %+v", c)
	}
}

func TestAStateWithoutCopies(t *testing.T) {
	t.Parallel()
	s := begin(t, 0, "a", "b")
	if len(s.word.Config.Learners[0]) > 0 {
		t.Fatalf("copies are made that nobody wants: %+v", s.word)
	}
	s.view.Home = "b"
	s.told() // by a copy, since a lives
	s.copied()
	s.owner("b", false, 7)
	s.told(replica.Report{From: "b", HasState: true})
	s.told()
	if c := s.word.Config; len(c.Copies[0])+len(c.Learners[0]) > 0 {
		t.Fatalf("the copy by which it came is still wanted: %+v", c)
	}
	s.live("c")
	s.view.Home = "c"
	s.told()
	s.owner("c", true, s.word.Config.Epoch) // as its submitter was told
}

func TestALostDisk(t *testing.T) {
	t.Parallel()
	s := begin(t, 1, "a")
	s.told(replica.Report{From: "a", Lost: true})
	s.owner("a", true, 8) // nobody else ever had it
	s.live("a", "b")
	s.told()
	s.copied()
	s.told(replica.Report{From: "a", Lost: true})
	s.owner("a", false, 8)
	if c := s.word.Config; !cmp.Equal(c.Sources, [][]replica.Peer{{"b"}, {"b"}}) {
		t.Errorf("it comes from %v", c.Sources)
	}
}

func TestReportsWithNonsense(t *testing.T) {
	t.Parallel()
	s := begin(t, 1, "a", "b")
	before := s.word
	if s.told(replica.Report{From: "a", Ready: map[int][]replica.Peer{-1: {"b"}, 2: {"b"}}}); !s.word.Same(before) {
		t.Errorf("shards that there are not: %+v", s.word)
	}
	for _, shards := range []int32{-1, 0, replica.MaxShards + 1} {
		r := replica.Report{Def: stateapi.Definition{Shards: shards}, From: "a", Wanted: true}
		if w := (replica.Word{}).Decide(s.view, []replica.Report{r}); w.Config.Epoch != 0 {
			t.Errorf("a state of %d shards begins", shards)
		}
	}
}

// With a new epoch the successor would fetch all again.
func TestTheEndOfAMoveLeavesARecoveryAlone(t *testing.T) {
	t.Parallel()
	s := begin(t, 1, "a", "b")
	s.told(replica.Report{From: "a", Ready: map[int][]replica.Peer{0: {"b"}, 1: {"b"}}})
	s.view.Heir = "b"
	s.told()
	s.view.Home = "b"
	s.live("b")
	s.told()
	named := s.word.Config.Epoch
	s.view.Heir = ""
	s.told()
	s.told(replica.Report{From: "b", Epoch: named, HasState: true})
	if c := s.word.Config; c.Owner != "b" || !c.Opened || c.Heir != (replica.Heir{}) {
		t.Errorf("%+v", c)
	}
}

func TestALearnerThatDiesAsItJoinsIsNotWaitedFor(t *testing.T) {
	t.Parallel()
	s := begin(t, 1, "a", "b")
	s.live("a")
	s.told(replica.Report{From: "a", Ready: map[int][]replica.Peer{0: {"b"}, 1: {"b"}}})
	if c := s.word.Config; c.Names("b", 0) {
		t.Errorf("%+v", c)
	}
}

func TestAStateGoesBackToItsFormerOwner(t *testing.T) {
	t.Parallel()
	unsound := replica.Report{From: "c", Unsound: map[int][]replica.Peer{1: {"b"}}}
	for name, then := range map[string]func(*story){
		"ItsKeeperIsLost":  func(s *story) { s.live("a", "c") },
		"ItsCopyIsDamaged": func(s *story) { s.live("a", "b", "c"); s.told(unsound) },
		"ItsTaskIsBack":    func(s *story) { s.view.Home = "a" },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := begin(t, 1, "a", "b")
			s.copied()
			s.view.Home = "c"
			s.live("b", "c")
			s.told()
			s.told(unsound) // which is no reason while a is away
			s.owner("c", false, 7)
			then(s)
			s.told()
			s.owner("a", true, 7)
		})
	}
}

func TestAKeeperIsWaitedForIfTheFormerOwnerHasNothing(t *testing.T) {
	t.Parallel()
	s := begin(t, 1, "a", "b")
	s.copied()
	s.view.Home = "c"
	s.live("a", "b", "c")
	s.told()
	s.live("a", "c")
	s.told()
	s.told(replica.Report{From: "a", Lost: true})
	s.live("a", "b", "c")
	s.told()
	s.owner("c", false, 7)
	if c := s.word.Config; !c.Names("b", 0) {
		t.Errorf("the only copy is given up: %+v", c)
	}
}
