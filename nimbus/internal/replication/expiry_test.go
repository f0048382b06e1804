// SPDX-License-Identifier: Apache-2.0

package replication

import (
	"context"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

func TestTheStateOfATaskWithoutASlotDoesNotExpire(t *testing.T) {
	waiting := &model.Topology{Base: &storm.StormBase{ComponentExecutors: map[string]int32{"count": 1}}}
	waiting.SetCode(&model.Code{User: storm.NewStormTopology(), System: storm.NewStormTopology(), Tasks: topology.Tasks{"count"}})
	for name, c := range map[string]struct {
		t              *model.Topology
		component      string
		expired, stays bool
	}{
		"the task waits":            {waiting, "count", true, true},
		"an operator removes it":    {waiting, "count", false, false},
		"the component was removed": {waiting, "gone", true, false},
		"the topology was killed":   {nil, "count", true, false},
	} {
		s := newRecordSet()
		s.wanted = func(d *stateapi.Definition) bool { return hasTask(c.t, d) }
		w := replica.SetRecord{Def: stateapi.Definition{Name: stateapi.Name{Component: c.component}, Shards: 1}, Config: replica.Config{Epoch: 2, Owner: "a", Opened: true}}
		report := statestore.Report{From: "a", Epoch: 2, Gone: true, Expired: c.expired}
		if next := s.nextRecord(w, replica.View{}, []statestore.Report{report}, false); next.Exists() != c.stays {
			t.Errorf("%s: %+v", name, next.Config)
		}
	}
}

func TestAnOrphanedStateDoesNotExpireUntilItsTopologyHasRunAgain(t *testing.T) {
	s := newRecordSet()
	running := false
	s.runs = func(string) bool { return running }
	w := replica.SetRecord{Def: stateapi.Definition{Shards: 1}, Config: replica.Config{Epoch: 2, Owner: "a", Opened: true}, Orphaned: true}
	expire := func() replica.SetRecord {
		report := replica.Report{From: "a", Epoch: w.Config.Epoch, Gone: true, Expired: true}
		return s.nextRecord(w, replica.View{}, []statestore.Report{{Report: report}}, false)
	}
	w = expire()
	if !w.Exists() || !w.Orphaned {
		t.Fatalf("without its topology, the record is %+v", w)
	}
	running = true
	if s.hasCurrentMarks(w) {
		t.Error("the mark outlasts the submit")
	}
	w = s.nextRecord(w, replica.View{}, nil, false)
	running = false
	w = expire()
	if w.Exists() {
		t.Errorf("after a kill, the record is %+v", w)
	}
}

func TestAStateInConflictDoesNotExpire(t *testing.T) {
	s := newRecordSet()
	s.runs = func(string) bool { return true }
	config := replica.Config{Epoch: 2, Owner: "a", Opened: true, History: replica.History{ID: 1}}
	w := replica.SetRecord{Def: stateapi.Definition{Shards: 1}, Config: config}
	expired := []statestore.Report{{From: "a", Epoch: 2, Gone: true, Expired: true}}
	if s.nextRecord(w, replica.View{}, expired, false).Exists() {
		t.Fatal("the state has not expired although it is in no conflict")
	}
	rivals := []replica.Claim{{Def: w.Def, From: "b", Stamp: replica.Stamp{History: 2}, Primary: true}}
	s.claims = map[stateapi.Name][]replica.Claim{w.Def.Name: rivals}
	if !s.nextRecord(w, replica.View{Claims: rivals}, expired, false).Exists() {
		t.Error("the state has expired although nobody has resolved its conflict")
	}
}

type forgetfulStates struct{ States }

func (forgetfulStates) ForgetRemoval(context.Context, stateapi.Name) error { return nil }

func TestARemovalOutlastsALongOutageOfTheCluster(t *testing.T) {
	const day = 24 * time.Hour
	removed := time.Unix(1e9, 0)
	now := removed.Add(30 * day)
	rc := New(Config{Conf: config.Conf{config.GustStateRetainSecs: int64(7 * day / time.Second)}})
	rc.States = forgetfulStates{}
	rc.Now = func() time.Time { return now }
	s := newRecordSet()
	s.survey.began = now
	s.removals[stateapi.Name{Component: "count"}] = statestore.Removal{Time: removed.UnixMilli()}
	if err := rc.dropSettled(t.Context(), s); err != nil || len(s.removals) != 1 {
		t.Fatalf("at the start of a term, the removals are %v, with the error %v", s.removals, err)
	}
	now = now.Add(8 * day)
	if err := rc.dropSettled(t.Context(), s); err != nil || len(s.removals) != 0 {
		t.Errorf("after the retention time, the removals are %v, with the error %v", s.removals, err)
	}
}
