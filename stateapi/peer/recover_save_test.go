// SPDX-License-Identifier: Apache-2.0

package peer_test

// This file tests the time in which a recovered state is in memory but not yet on its new primary's disk.

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// blockSnapshots makes a machine's snapshots fail while its journal keeps working, by occupying the name of the next manifest.
func blockSnapshots(tb testing.TB, m *machine) (unblock func()) {
	tb.Helper()
	path := filepath.Join(m.dir, "own", "snapshot.json.new")
	if err := os.MkdirAll(filepath.Join(path, "occupied"), 0o700); err != nil {
		tb.Fatal(err)
	}
	return func() {
		if err := os.RemoveAll(path); err != nil {
			tb.Fatal(err)
		}
	}
}

// unsaved is a state that m0 has lost, and that m1 has recovered but cannot write to its disk.
type unsaved struct {
	*site
	bolt    *bolt
	unblock func()
}

// loseAndCommit fills the state on m0, loses that machine, and commits on m1 before the state is on its disk.
func loseAndCommit(t *testing.T, s *site) unsaved {
	t.Helper()
	b := &bolt{t: t, def: definition(), truth: map[string]string{}}
	b.open(s.machines["m0"])
	b.commit(1, values(1, 3000))
	if s.data > 0 {
		s.coded(b.def, s.data, s.replicas)
	}
	s.awaitReplicated(b.def)
	u := unsaved{site: s, bolt: b, unblock: blockSnapshots(t, s.machines["m1"])}
	s.lose("m0")
	s.move(b.def, "m1")
	b.open(s.machines["m1"])
	for txid := 2; txid < 6; txid++ {
		b.commit(int64(txid), values(100*txid, 300))
	}
	if c := s.record().Config; c.Opened {
		t.Fatalf("the state counts as written to disk: %+v", c)
	}
	return u
}

// finish lets the state reach m1's disk, and checks that it then has replicas from which it survives the loss of m1.
func (u unsaved) finish() {
	u.unblock()
	u.until("the state is on disk", func() bool { return u.record().Config.Opened })
	u.bolt.commit(10, values(10, 300))
	u.awaitReplicated(u.bolt.def)
	u.lose("m1")
	u.move(u.bolt.def, "m2")
	u.bolt.open(u.machines["m2"])
	u.bolt.check()
}

func TestCommitsGoOnWhileARecoveredStateIsWritten(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ replicas, data, machines int }{
		"OneReplica": {1, 0, 3}, "TwoReplicas": {2, 0, 4}, "ErasureCode": {3, 2, 5},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, c.replicas, c.machines)
			s.want(c.data, c.replicas)
			loseAndCommit(t, s).finish()
		})
	}
}

func TestEarlyCommitsSurviveTheLossOfTheNewPrimary(t *testing.T) {
	t.Parallel()
	u := loseAndCommit(t, newSite(t, 2, 4))
	u.lose("m1")
	u.move(u.bolt.def, "m2")
	u.bolt.open(u.machines["m2"])
	u.bolt.check()
}

func TestEarlyCommitsSurviveARestartOfTheNewPrimary(t *testing.T) {
	t.Parallel()
	u := loseAndCommit(t, newSite(t, 1, 3))
	before := u.record().Config.Epoch
	u.machines["m1"].stop()
	u.start("m1")
	u.bolt.open(u.machines["m1"])
	u.bolt.check()
	if now := u.record().Config.Epoch; now <= before {
		t.Errorf("the second recovery is in epoch %d, in which changes were already numbered", now)
	}
	u.bolt.commit(7, values(7, 300))
	u.finish()
}

// The new primary's disk also holds replicas, so its power loss hits both roles.
func TestEarlyCommitsSurviveAPowerLoss(t *testing.T) {
	t.Parallel()
	disk := testbed.NewPowerDisk(t)
	s := newSite(disk.Tolerant(), 1, 3)
	s.machines["m1"].stop()
	s.machines["m1"].dir = disk.Dir
	s.start("m1")
	u := loseAndCommit(t, s)
	disk.Cut()
	m := s.machines["m1"]
	m.stop()
	u.bolt.must(errors.Join(os.RemoveAll(m.memory), os.Mkdir(m.memory, 0o700)))
	disk.Reboot()
	s.start("m1")
	u.bolt.open(s.machines["m1"])
	u.bolt.check()
	u.finish()
}

// A reload from disk would find only the commits since the recovery.
func TestAnUnsavedStateIsRestoredFromItsSources(t *testing.T) {
	t.Parallel()
	u := loseAndCommit(t, newSite(t, 1, 3))
	b := u.bolt
	b.must(b.m.store.Restore(t.Context(), b.def.Name))
	b.open(b.m)
	b.check()
}

// The first commit would outdate the copy of a former primary that is still running.
func TestCommitsWaitForTheDiskWhileTheFormerPrimaryLives(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1, 3)
	b := &bolt{t: t, def: definition(), truth: map[string]string{}}
	b.open(s.machines["m0"])
	b.commit(1, values(1, 3000))
	s.awaitReplicated(b.def)
	unblock := blockSnapshots(t, s.machines["m1"])
	s.move(b.def, "m1")
	b.open(s.machines["m1"])
	c := s.record().Config
	if c.Opened || c.Owner != "m1" {
		t.Fatalf("the state is not being recovered: %+v", c)
	}
	s.decide(b.def.Name, replica.Report{Def: b.def, From: "m1", Epoch: c.Epoch, InMemory: true})
	if c := s.record().Config; c.Serves() || c.Former != "m0" {
		t.Errorf("the former primary was given up: %+v", c)
	}
	if _, err := b.m.store.Write(t.Context(), b.session, batchOf(values(2, 1))); !errors.Is(err, stateapi.ErrNotReady) {
		t.Errorf("a write before the state is on disk: %v", err)
	}
	unblock()
	b.commit(2, values(2, 300))
	b.check()
}

func TestChangesBehindASnapshotQueueUpInAFile(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1, 0)
	s.pace = 1 << 20
	s.start("m0")
	s.machines["m0"].peers.SetQueueMemory(10 << 10)
	b := &bolt{t: t, def: definition(), truth: map[string]string{}}
	b.def.Shards = 1
	b.open(s.machines["m0"])
	b.commit(1, severalChunks())
	s.start("m1")
	s.repair()
	txid := 1
	s.until("changes are queued in a file", func() bool {
		txid++
		b.commit(int64(txid), values(100*txid, 1000))
		return b.m.peers.SpilledBytes() > 50<<10
	})
	s.awaitReplicated(b.def)
	s.lose("m0")
	s.move(b.def, "m1")
	b.open(s.machines["m1"])
	b.check()
}
