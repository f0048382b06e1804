// SPDX-License-Identifier: Apache-2.0

package peer_test

// This file wipes and restores the cluster state under machines that hold a state.

import (
	"context"
	"errors"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/shard"
)

// replaceClusterState starts a Nimbus on a cluster state with one record, or with none. It decides nothing until survey is called.
func (s *site) replaceClusterState(w replica.SetRecord) {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.homes)
	clear(s.claims)
	s.records = map[stateapi.Name]replica.SetRecord{definition().Name: w}
	s.term, s.surveying = s.term+1, true
}

// survey makes every machine audit its data, and then lets Nimbus decide again.
func (s *site) survey() {
	s.t.Helper()
	s.mu.Lock()
	machines := slices.Collect(maps.Values(s.machines))
	s.mu.Unlock()
	for _, m := range machines {
		if err := errors.Join(m.peers.Reread(s.t.Context()), m.peers.Survey(s.t.Context())); err != nil {
			s.t.Fatalf("%s: %v", m.id, err)
		}
	}
	s.mu.Lock()
	s.surveying = false
	s.mu.Unlock()
	s.decide(definition().Name)
}

func (s *site) record() replica.SetRecord {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.records[definition().Name]
}

func (s *site) rivals() []replica.Claim {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.records[definition().Name].Rivals(slices.Collect(maps.Values(s.claims)))
}

// leave takes machines away, and returns a function that brings them back with their disks.
func (s *site) leave(ids ...replica.Peer) (back func()) {
	var offline []*machine
	for _, id := range ids {
		offline = append(offline, s.machines[id])
		s.lose(id)
	}
	return func() {
		for _, m := range offline {
			s.mu.Lock()
			s.machines[m.id] = m
			s.mu.Unlock()
			s.start(m.id)
		}
		s.survey()
	}
}

// written returns a site whose state has its primary on m0, and all its replicas.
func written(t *testing.T, machines int) (*site, *bolt) {
	t.Helper()
	s := newSite(t, 1, machines)
	b := &bolt{t: t, def: definition(), truth: map[string]string{}}
	b.open(s.machines["m0"])
	b.commit(1, values(1, 500))
	s.awaitReplicated(b.def)
	b.commit(2, values(2, 500))
	return s, b
}

func (s *site) holdNothing(ids ...replica.Peer) {
	s.t.Helper()
	s.until("the data is deleted", func() bool {
		s.survey()
		return !slices.ContainsFunc(ids, func(id replica.Peer) bool {
			return len(s.machines[id].store.Namespaces()) > 0 || s.machines[id].images(s.t) > 0
		})
	})
}

func TestAWipedRecordIsRebuilt(t *testing.T) {
	t.Parallel()
	for name, lost := range map[string][]replica.Peer{"all holders return": nil, "the primary is lost too": {"m0"}, "the replicas are lost too": {"m1", "m2"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, b := written(t, 3)
			s.leave(lost...)
			back := s.leave(slices.Collect(maps.Keys(s.machines))...)
			s.replaceClusterState(replica.SetRecord{})
			s.start("new")
			back()
			s.mu.Lock()
			s.homes[b.def.Name] = "new"
			s.mu.Unlock()
			s.until("the state follows its task", func() bool {
				s.repair()
				return s.record().Config.Owner == "new"
			})
			b.open(s.machines["new"])
			b.check()
			b.commit(3, values(3, 10))
		})
	}
}

func TestReplicasOutlastAMissingRecord(t *testing.T) {
	t.Parallel()
	s, b := written(t, 3)
	s.lose("m0")
	s.replaceClusterState(replica.SetRecord{})
	s.forget()
	s.survey()
	s.move(b.def, "m1")
	b.open(s.machines["m1"])
	b.check()
}

func TestAnOlderBackupIsBroughtUpToDate(t *testing.T) {
	t.Parallel()
	s, b := written(t, 4)
	backup := s.record()
	s.move(b.def, "m3")
	b.open(s.machines["m3"])
	b.commit(3, values(3, 500))
	s.awaitReplicated(b.def)
	s.replaceClusterState(backup)
	for _, m := range s.machines { // as the notifications in the backup would
		m.peers.Configure(backup)
	}
	s.forget()
	s.survey()
	if w := s.record(); w.Config.Owner != "m3" || len(s.rivals()) > 0 {
		t.Fatalf("the record is %+v, with the rivals %+v", w, s.rivals())
	}
	b.commit(4, values(4, 500))
	s.awaitReplicated(b.def)
	s.lose("m3")
	s.move(b.def, "m0")
	b.open(s.machines["m0"])
	b.check()
}

// twoHistories lets the task begin again on m2 and m3 while m0 and m1, which hold its first history, are down.
func twoHistories(t *testing.T) (s *site, first, second *bolt) {
	t.Helper()
	s, first = written(t, 2)
	back := s.leave("m0", "m1")
	s.replaceClusterState(replica.SetRecord{})
	s.start("m2")
	s.start("m3")
	s.survey()
	second = &bolt{t: t, def: definition(), truth: map[string]string{}}
	second.open(s.machines["m2"])
	for txid := range 5 { // further than the first
		second.commit(int64(txid+1), map[string]string{"second": "history"})
	}
	s.awaitReplicated(second.def)
	back()
	s.awaitReplicated(second.def)
	s.forget()
	second.commit(6, map[string]string{"still": "works"})
	if rivals := s.rivals(); len(rivals) != 2 {
		t.Fatalf("the rivals are %+v", rivals)
	}
	return s, first, second
}

func (s *site) keep(supervisor replica.Peer) {
	s.decide(definition().Name, replica.Report{Keep: supervisor, Seen: s.record().Config.Stamp()})
	s.survey()
}

func TestTheOtherHistoryCanBeChosen(t *testing.T) {
	t.Parallel()
	s, first, _ := twoHistories(t)
	s.keep("m0")
	first.open(s.machines["m0"])
	first.check()
	first.commit(3, values(3, 10))
	s.awaitReplicated(first.def)
	s.lose("m0")
	s.move(first.def, "m2")
	first.open(s.machines["m2"])
	first.check()
}

func TestTheCurrentHistoryCanBeChosen(t *testing.T) {
	t.Parallel()
	s, _, second := twoHistories(t)
	s.move(second.def, "m0")
	waiting, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
	defer cancel()
	if _, err := s.machines["m0"].store.Open(waiting, second.def, 0); !errors.Is(err, stateapi.ErrNotReady) {
		t.Fatalf("opening beside another history: %v", err)
	}
	s.keep(replica.KeepCurrent)
	second.open(s.machines["m0"])
	second.check()
	if rivals := s.rivals(); len(rivals) > 0 {
		t.Errorf("the rivals are %+v", rivals)
	}
}

// TestAReturningSupervisorWithNewerChangesCausesAConflict restores a backup while all supervisors with newer data are down.
func TestAReturningSupervisorWithNewerChangesCausesAConflict(t *testing.T) {
	t.Parallel()
	s, b := written(t, 2)
	backup, old := s.record(), maps.Clone(b.truth)
	replicaBack := s.leave("m1")
	s.repair()
	b.commit(3, values(3, 500))
	primaryBack := s.leave("m0")
	s.replaceClusterState(backup)
	replicaBack()
	s.move(b.def, "m1")
	fork := &bolt{t: t, def: b.def, truth: old}
	fork.open(s.machines["m1"])
	fork.check()
	for _, id := range []replica.Peer{"m2", "m3"} { // the epochs exceed the other history's epochs
		s.start(id)
		s.awaitReplicated(b.def)
		fork.commit(4, values(4, 5))
	}
	primaryBack()
	if rivals := s.rivals(); len(rivals) != 1 || !rivals[0].Primary {
		t.Fatalf("the rivals are %+v", rivals)
	}
	s.keep("m0")
	s.until("the state follows its task", func() bool {
		s.repair()
		return s.record().Config.Owner == "m1"
	})
	b.open(s.machines["m1"])
	b.check()
}

func TestSupervisorsThatReturnAfterARemovalDeleteTheirData(t *testing.T) {
	t.Parallel()
	s, b := written(t, 2)
	back := s.leave("m0", "m1")
	s.decide(b.def.Name, replica.Report{Gone: true})
	back()
	s.holdNothing("m0", "m1")
	if s.record().Exists() {
		t.Errorf("the state is back: %+v", s.record())
	}
}

func TestAConflictDoesNotExpire(t *testing.T) {
	t.Parallel()
	s, _, _ := twoHistories(t)
	store := s.machines["m0"].store
	if err := store.Remove(shard.Expiring(t.Context()), definition().Name); !errors.Is(err, shard.ErrLeftToNimbus) {
		t.Errorf("the expiry ends with %v, want %v", err, shard.ErrLeftToNimbus)
	}
	s.survey()
	if states := len(store.Namespaces()); states != 1 {
		t.Errorf("the primary of the other history has %d states, want 1", states)
	}
}
