// SPDX-License-Identifier: Apache-2.0

package replication

import (
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// TestARecordThatWasNotWrittenIsProposedAgain loses a replica host while writes to the cluster state fail.
func TestARecordThatWasNotWrittenIsProposedAgain(t *testing.T) {
	t.Parallel()
	def := stateapi.Definition{Topology: "words", Component: "count", Tasks: 1, Shards: 1}
	record := statestore.Record{Def: def, Copies: 1, Config: replica.Config{
		Epoch: 3, Begun: 1, Owner: "a", Opened: true, Copies: [][]replica.Peer{{"b"}}, Joining: [][]replica.Peer{nil}, Learners: [][]replica.Peer{nil},
	}}
	s := newRecordSet()
	home := func(*stateapi.Definition) (replica.Peer, replica.Redundancy, bool) {
		return "a", replica.Redundancy{Copies: 1}, false
	}
	s.load([]statestore.Record{record}, 0, time.Time{})
	s.live = []replica.Candidate{{Peer: "a"}, {Peer: "b"}, {Peer: "c"}}
	if steps := s.decide(nil, home); len(steps) > 0 {
		t.Fatalf("without a loss: %+v", steps)
	}
	s.live = []replica.Candidate{{Peer: "a"}, {Peer: "c"}}
	for range 2 {
		steps := s.decide(nil, home)
		if len(steps) != 1 || steps[0].New.Config.Learners[0][0] != "c" {
			t.Fatalf("after the loss of b: %+v", steps)
		}
		s.load([]statestore.Record{record}, 0, time.Time{}) // the write failed
	}
}

// TestStatesOfOtherTasksAreForgotten resubmits a component with a different number of tasks, so that it starts from scratch while its old
// states are on other supervisors.
func TestStatesOfOtherTasksAreForgotten(t *testing.T) {
	t.Parallel()
	s := newRecordSet()
	home := func(d *stateapi.Definition) (replica.Peer, replica.Redundancy, bool) {
		return "a", replica.Redundancy{}, d.Dropped([]string{"count=6"})
	}
	s.live = []replica.Candidate{{Peer: "a"}, {Peer: "b"}}
	def := stateapi.Definition{Topology: "words", Component: "count", Tasks: 4, Shards: 1}
	s.load([]statestore.Record{{Def: def, Config: replica.Config{Epoch: 3, Begun: 1, Owner: "b", Opened: true}}}, 0, time.Time{})
	def.Tasks = 6
	wanted := []statestore.Report{{Def: def, From: "a", Wanted: true}}
	steps := s.decide(wanted, home)
	if len(steps) != 1 || steps[0].New.Config.Owner != "" || len(steps[0].Answers) != 1 || len(steps[0].Tell) != 1 {
		t.Fatalf("the state of four tasks: %+v", steps)
	}
	s.applied(steps)
	steps = s.decide(wanted, home)
	if len(steps) != 1 || steps[0].New.Def != def || steps[0].New.Config.Owner != "a" || steps[0].New.Config.Begun <= 4 {
		t.Fatalf("the state of six tasks: %+v", steps)
	}
	s.applied(steps)
	if steps = s.decide(nil, home); len(steps) > 0 {
		t.Fatalf("the new state: %+v", steps)
	}
}

// TestANewStateWaitsOnlyForThoseOfItsOwnComponent opens a state of three tasks while the bolt "count" has one of four tasks.
func TestANewStateWaitsOnlyForThoseOfItsOwnComponent(t *testing.T) {
	t.Parallel()
	for component, opens := range map[string]bool{"count/daily": true, "count/window": false} {
		s := newRecordSet()
		s.live = []replica.Candidate{{Peer: "a"}, {Peer: "b"}}
		s.sides = &sides{find: func(string) *model.Topology {
			return &model.Topology{FirstTask: map[string]int64{"count": 1, "count/daily": 5}}
		}}
		def := stateapi.Definition{Topology: "words", Component: "count", Tasks: 4, Shards: 1}
		s.load([]statestore.Record{{Def: def, Config: replica.Config{Epoch: 3, Begun: 1, Owner: "a", Opened: true}}}, 0, time.Time{})
		def.Component, def.Tasks = component, 3
		steps := s.decide([]statestore.Report{{Def: def, From: "a", Wanted: true}}, homeAt("a"))
		if got := slices.ContainsFunc(steps, func(u statestore.Update) bool { return u.New.Def == def && u.New.Config.Owner == "a" }); got != opens {
			t.Errorf("%s: opened is %v in %+v", component, got, steps)
		}
	}
}

// surveying is a Nimbus whose survey the given supervisors have answered.
func surveying(now time.Time, answered ...string) *recordSet {
	s := newRecordSet()
	s.survey = survey{
		term: 9, grace: time.Second, patience: time.Minute,
		answered: map[string]bool{}, expected: map[string]time.Time{}, rebuilding: map[stateapi.Name]time.Time{}, wanted: map[stateapi.Name]time.Time{},
	}
	for _, id := range answered {
		s.survey.answered[id], s.live = true, append(s.live, replica.Candidate{Peer: replica.Peer(id)})
	}
	s.updateSurvey(nil, now)
	return s
}

func homeAt(node replica.Peer) func(*stateapi.Definition) (replica.Peer, replica.Redundancy, bool) {
	return func(*stateapi.Definition) (replica.Peer, replica.Redundancy, bool) {
		return node, replica.Redundancy{Copies: 1}, false
	}
}

func TestARecordWithAbsentHoldersIsRebuiltOnlyOnDemand(t *testing.T) {
	t.Parallel()
	def := stateapi.Definition{Topology: "words", Component: "count", Tasks: 1, Shards: 1}
	now := time.Now()
	record := replica.SetRecord{Def: def, Config: replica.Config{Epoch: 3, Begun: 1, Owner: "a", Opened: true, Copies: [][]replica.Peer{{"b"}}}}
	s := surveying(now, "b")
	s.claims = map[stateapi.Name][]replica.Claim{def.Name: {{Def: def, From: "b", Stamp: record.Config.Stamp(), Record: &record, Replica: true}}}
	for _, c := range []struct {
		after time.Duration
		home  replica.Peer
		steps int
	}{{0, "", 0}, {time.Hour, "", 0}, {time.Hour, "b", 0}, {time.Hour + time.Minute, "b", 1}} {
		s.updateSurvey(nil, now.Add(c.after))
		if steps := s.decide(nil, homeAt(c.home)); len(steps) != c.steps {
			t.Fatalf("%+v: %+v", c, steps)
		}
	}
}

func TestTheReportOfADeadSupervisorHoldsNoTaskUp(t *testing.T) {
	t.Parallel()
	def := stateapi.Definition{Topology: "words", Component: "count", Tasks: 1, Shards: 1}
	now := time.Now()
	reports := []statestore.Report{{Def: def, From: "dead", Wanted: true}, {Def: def, From: "b", Wanted: true}}
	s := surveying(now, "b")
	if steps := s.decide(reports, homeAt("b")); len(steps) > 0 {
		t.Fatalf("before it could register: %+v", steps)
	}
	s.updateSurvey(nil, now.Add(time.Second))
	if steps := s.decide(reports, homeAt("b")); len(steps) != 1 || steps[0].New.Config.Owner != "b" {
		t.Fatalf("afterwards: %+v", steps)
	}
}

func TestNoComponentGetsStatesOfTwoTaskCounts(t *testing.T) {
	t.Parallel()
	old := stateapi.Definition{Topology: "words", Component: "count", Tasks: 6, Shards: 1}
	next := old
	next.Task, next.Tasks = 1, 4
	s := surveying(time.Now(), "b")
	s.load([]statestore.Record{{Def: old, Config: replica.Config{Epoch: 3, Begun: 1, Owner: "b", Opened: true}}}, 0, time.Time{})
	for _, step := range s.decide([]statestore.Report{{Def: next, From: "b", Wanted: true}}, homeAt("b")) {
		if step.New.Def == next && step.New.Exists() {
			t.Errorf("a state of 4 tasks begins beside one of 6: %+v", step.New)
		}
	}
}

func TestStatesThatAreUnwell(t *testing.T) {
	t.Parallel()
	type shards = [][]replica.Peer
	var records []statestore.Record
	for task, w := range []replica.SetRecord{
		{Config: replica.Config{Epoch: 1, Owner: "a", Opened: true, Copies: shards{{"b", "c"}, {"b", "c"}}}},
		{Config: replica.Config{Epoch: 1, Owner: "a"}}, // it begins with nothing
		{Config: replica.Config{Epoch: 1}},             // it was removed
		{Config: replica.Config{Epoch: 1, Owner: "a", Opened: true, Copies: shards{{"b", "c"}, {"b"}}}},
		{Config: replica.Config{Epoch: 1, Owner: "a", Opened: true, Copies: shards{{"b", "c"}, nil}}},
		{Config: replica.Config{Epoch: 1, Owner: "a", Sources: shards{{"b"}, {"c"}}}},
		{Config: replica.Config{Epoch: 1, Owner: "x", Opened: true}, Missing: []replica.Peer{"x"}},
	} {
		w.Copies, w.Def.Name = 2, stateapi.Name{Topology: "words", Owner: "ann", Component: "count", Task: int32(task)}
		records = append(records, statestore.Record{Word: w})
	}
	s := newRecordSet()
	s.load(records, 0, time.Time{})
	if diff := cmp.Diff(map[stateapi.Name][]problems.State{
		{Topology: "words", Owner: "ann"}: {{Component: "count", Waiting: 1, Recovering: 1, Missing: []string{"x"}, Bare: 1, Short: 1, Wanted: 2}},
	}, s.snapshot().degraded); diff != "" {
		t.Error(diff)
	}
}
