// SPDX-License-Identifier: Apache-2.0

package peer_test

// This file tests that loads, planned moves and expiry keep a state on two machines.

import (
	"errors"
	"maps"
	"slices"
	"testing"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/shard"
)

// stage stages the next content of a bolt's state on a primary and a replica host. It has committed txid 6 and prepared txid 7.
func (s *site) stage(b *bolt, primary, host replica.Peer) (hosts [][]replica.Peer, prepared map[string]string) {
	s.t.Helper()
	m := s.machines[primary]
	b.truth = values(5, 500)
	prepared = map[string]string{"prepared": "yes"}
	staged, err := m.store.BeginAdoption(shard.StagedAs("load", b.def))
	b.must(err)
	b.must(staged.Apply(batchOf(b.truth)))
	b.must(staged.Stage(s.t.Context(), shard.Finish{HasCommitted: true, CommittedTx: 6, Prepared: true, TxID: 7, Pending: batchOf(prepared)}))
	hosts = slices.Repeat([][]replica.Peer{{host}}, int(b.def.Shards))
	b.must(m.peers.ReplicateStaged(s.t.Context(), "load", b.def, hosts))
	return hosts, prepared
}

// commitLoad writes the record of the staged state, and notifies nobody.
func (s *site) commitLoad(b *bolt, primary replica.Peer, hosts [][]replica.Peer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.homes[b.def.Name] = primary
	s.records[b.def.Name] = s.records[b.def.Name].Loaded(replica.View{Term: s.term}, "load", b.def, primary, true).WithStagedReplicas(hosts)
}

func (b *bolt) commitStaged(m *machine, prepared map[string]string) {
	b.t.Helper()
	if found, txid := b.open(m); !found || txid != 7 {
		b.t.Fatalf("prepared: %t, with txid %d", found, txid)
	}
	b.check()
	b.commitPrepared(7)
	maps.Copy(b.truth, prepared)
	b.check()
}

func TestALoadSurvivesAPrimaryThatNeverOpensIt(t *testing.T) {
	t.Parallel()
	s, b := written(t, 3)
	hosts, prepared := s.stage(b, "m1", "m2")
	s.machines["m2"].stop()
	s.start("m2")
	s.forget()
	s.survey()
	if len(s.claims) > 0 {
		t.Errorf("staged replicas are claimed: %v", s.claims)
	}
	back := s.leave("m1")
	s.commitLoad(b, "m1", hosts)
	s.move(b.def, "m0")
	s.until("the state is recovered", func() bool { return s.record().Config.Opened })
	b.commitStaged(s.machines["m0"], prepared)
	b.commit(8, values(8, 100))
	if left := s.machines["m2"].host.Staged(); len(left) > 0 {
		t.Errorf("replicas are still staged: %v", left)
	}

	// What the first primary has staged is out of date when it gets the task back.
	back()
	s.awaitReplicated(b.def)
	s.move(b.def, "m1")
	s.until("the state is recovered", func() bool { return s.record().Config.Opened })
	b.open(s.machines["m1"])
	b.check()
}

func TestALoadedStateCommitsOnItsStagedReplicas(t *testing.T) {
	t.Parallel()
	s, b := written(t, 2)
	hosts, prepared := s.stage(b, "m0", "m1")
	s.commitLoad(b, "m0", hosts)
	s.machines["m0"].peers.Configure(s.record())
	s.until("the state has its name", func() bool { return len(s.machines["m0"].store.Staged()) == 0 })
	b.commitStaged(s.machines["m0"], prepared)
	s.machines["m1"].stop() // It must find the renamed replicas in its journal.
	s.start("m1")
	s.lose("m0")
	s.move(b.def, "m1")
	b.open(s.machines["m1"])
	b.check()
}

func TestTheReplicasOfAnAbortedLoadAreDeleted(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1, 2)
	b := &bolt{t: t, m: s.machines["m0"], def: definition()}
	s.stage(b, "m0", "m1")
	host := s.machines["m1"]
	if host.images(t) == 0 {
		t.Fatal("nothing is staged")
	}
	b.must(host.host.DropStaged(t.Context(), host.host.Staged()))
	s.until("the files are gone", func() bool { return host.images(t) == 0 })
}

func TestAPlannedMoveKeepsTwoReplicas(t *testing.T) {
	t.Parallel()
	s, b := written(t, 2)
	s.move(b.def, "m1")
	s.until("the state is recovered", func() bool { return s.record().Config.Opened })
	s.lose("m1")
	s.move(b.def, "m0")
	b.open(s.machines["m0"])
	b.check()
}

// TestAClientWaitsForAPlannedMove has a primary that Nimbus takes for alive, and that builds no replicas.
func TestAClientWaitsForAPlannedMove(t *testing.T) {
	t.Parallel()
	s, b := written(t, 2)
	s.machines["m0"].stop()
	s.mu.Lock()
	s.homes[b.def.Name] = "m1"
	s.mu.Unlock()
	s.decide(b.def.Name)
	store := s.machines["m1"].store
	if _, err := store.Open(t.Context(), b.def, 0); !errors.Is(err, stateapi.ErrNotReady) {
		t.Fatalf("the state opens before its replicas are rebuilt: %v", err)
	}
	s.until("the client sees progress", func() bool { return store.Progress(b.def.Name).Steps > 1 })
	s.start("m0")
	b.open(s.machines["m1"])
	b.check()
}

func TestAnExpiryIsLeftToNimbus(t *testing.T) {
	t.Parallel()
	s, b := written(t, 2)
	store := s.machines["m0"].store
	expire := func(deaf bool) {
		s.mu.Lock()
		s.surveying = deaf
		s.mu.Unlock()
		if err := store.Remove(shard.Expiring(t.Context()), b.def.Name); !errors.Is(err, shard.ErrLeftToNimbus) {
			t.Fatal(err)
		}
	}
	expire(true)
	b.check()
	expire(false)
	s.until("the primary has deleted the state", func() bool { return len(store.Namespaces()) == 0 })
}
