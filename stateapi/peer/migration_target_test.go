// SPDX-License-Identifier: Apache-2.0

package peer_test

// This file tests migrations, including machines that fail in the middle of one.

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// withhold keeps a target's report of Complete from Nimbus, if the test wants to act at that point.
func (s *site) withhold(r replica.Report) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.complete == nil || r.Heir.Stage != replica.Complete {
		return false
	}
	select {
	case s.complete <- r:
	default:
	}
	return true
}

// moving is a task on m0 that is to migrate to m1.
type moving struct {
	*site
	bolt *bolt
}

func newMoving(t *testing.T, replicas, machines int) moving {
	t.Helper()
	m := moving{newSite(t, replicas, machines), &bolt{t: t, def: definition(), truth: map[string]string{}}}
	m.assign("m0")
	m.bolt.open(m.machines["m0"])
	m.bolt.commit(1, values(1, 5000))
	m.awaitReplicated(m.bolt.def)
	return m
}

func (m moving) config() replica.Config {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.records[m.bolt.def.Name].Config
}

func (m moving) assign(to replica.Peer) {
	m.mu.Lock()
	m.homes[m.bolt.def.Name] = to
	m.mu.Unlock()
	m.repair()
}

func (m moving) setMigrationTarget(to replica.Peer) {
	m.mu.Lock()
	m.target = to
	m.mu.Unlock()
	m.repair()
}

func (m moving) ready(to replica.Peer) {
	m.t.Helper()
	m.until("the target is ready", func() bool { return m.config().ReadyFor(to) })
}

// yield assigns the task to the target, and returns the target's last report, which Nimbus has not received.
func (m moving) yield() (r replica.Report) {
	m.t.Helper()
	m.mu.Lock()
	m.complete = make(chan replica.Report, 1)
	m.mu.Unlock()
	m.assign("m1")
	select {
	case r = <-m.complete:
	case <-time.After(patience):
		m.t.Fatalf("the target never has all: %+v", m.config())
	}
	return r
}

// reboot starts a machine again with nothing but its disk.
func (m moving) reboot(id replica.Peer) {
	m.t.Helper()
	m.machines[id].stop()
	m.bolt.must(os.RemoveAll(m.machines[id].memory))
	m.start(id)
}

// worksOn checks that a machine has the complete state and accepts changes to it.
func (m moving) worksOn(id replica.Peer) {
	m.t.Helper()
	m.assign(id)
	m.bolt.open(m.machines[id])
	m.bolt.check()
	m.bolt.commit(9, values(9, 50))
	m.bolt.check()
}

// writeUntilFenced commits new keys, like a task that does not know that it is being moved.
func (b *bolt) writeUntilFenced() error {
	for {
		v := map[string]string{fmt.Sprintf("new-%d", len(b.truth)): "x", "key-1": fmt.Sprint("at ", len(b.truth))}
		if _, err := b.m.store.Write(b.t.Context(), b.session, batchOf(v)); err != nil {
			return err
		}
		maps.Copy(b.truth, v)
	}
}

func TestMoveWhileWriting(t *testing.T) {
	testbed.Long(t)
	for _, c := range []struct{ replicas, machines int }{{0, 2}, {1, 2}, {1, 3}, {2, 4}} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			m := newMoving(t, c.replicas, c.machines)
			b := m.bolt
			for i, to := range []replica.Peer{"m1", "m0", "m1"} {
				txid, aside, old := int64(i+2), values(i+100, 20), b.m
				b.must(b.m.store.Prepare(t.Context(), b.session, txid, batchOf(aside)))
				ended := make(chan error, 1)
				go func() { ended <- b.writeUntilFenced() }()
				m.setMigrationTarget(to)
				m.ready(to)
				m.assign(to)
				if err := <-ended; !errors.Is(err, stateapi.ErrFenced) {
					t.Fatalf("the old primary says %v", err)
				}
				if prepared, got := b.open(m.machines[to]); !prepared || got != txid {
					t.Fatalf("prepared %v under %d", prepared, got)
				}
				if now := m.config(); now.Heir != (replica.MigrationTarget{}) || len(now.Sources[0]) > 0 {
					t.Fatalf("the state came from its replicas: %+v", now)
				}
				b.check()
				b.commitPrepared(txid)
				maps.Copy(b.truth, aside)
				m.until("the old primary has let go", func() bool { return len(old.store.Namespaces()) == 0 })
			}
			m.setMigrationTarget("")
			m.reboot("m1")
			m.worksOn("m1")
			if c.replicas > 0 {
				m.lose("m1")
				m.worksOn("m0")
			}
		})
	}
}

func TestMoveWithFaults(t *testing.T) {
	points := map[string]func(moving){
		"copying":   func(moving) {},
		"following": func(m moving) { m.ready("m1"); m.bolt.commit(2, values(2, 50)) },
		"yielded":   func(m moving) { m.ready("m1"); m.bolt.commit(2, values(2, 50)); m.yield() },
	}
	faults := map[string]struct {
		replicas int
		strike   func(moving)
		home     replica.Peer
	}{
		"target lost":     {0, func(m moving) { m.lose("m1") }, "m0"},
		"target restarts": {0, func(m moving) { m.reboot("m1") }, "m1"},
		"source restarts": {0, func(m moving) { m.reboot("m0") }, "m1"},
		"source lost":     {1, func(m moving) { m.lose("m0") }, "m1"},
		"nimbus forgets":  {0, func(m moving) { m.setMigrationTarget("") }, "m1"},
		"task stays":      {1, func(m moving) { m.setMigrationTarget("") }, "m0"},
	}
	for point, reach := range points {
		for _, lost := range [][]replica.Peer{{"m2"}, {"m2", "m3"}} {
			t.Run(fmt.Sprint(point, "/", len(lost), " hosts lost"), func(t *testing.T) {
				t.Parallel()
				m := newMoving(t, 1, 4)
				m.setMigrationTarget("m1")
				reach(m)
				for _, id := range lost {
					m.lose(id)
				}
				m.mu.Lock()
				m.complete = nil
				m.mu.Unlock()
				m.worksOn("m1")
				m.setMigrationTarget("")
				m.awaitReplicated(m.bolt.def)
				m.bolt.succeed(m.site, "m0")
			})
		}
		for name, fault := range faults {
			t.Run(point+"/"+name, func(t *testing.T) {
				t.Parallel()
				m := newMoving(t, fault.replicas, 2)
				m.setMigrationTarget("m1")
				reach(m)
				fault.strike(m)
				m.mu.Lock()
				m.complete = nil
				m.mu.Unlock()
				m.worksOn(fault.home)
				for id, other := range m.machines {
					m.until("nothing is left elsewhere", func() bool { return id == fault.home || fault.home == "m1" || len(other.store.Namespaces()) == 0 })
				}
			})
		}
	}
}

// What a target reports to have is on its disk, even if nothing has changed since the snapshot.
func TestTargetIsDurable(t *testing.T) {
	m := newMoving(t, 0, 2)
	m.setMigrationTarget("m1")
	m.ready("m1")
	r := m.yield()
	m.lose("m0")
	m.machines["m1"].stop()
	m.decide(r.Def.Name, r)
	m.reboot("m1")
	m.worksOn("m1")
}

// The only replica was on the target, so the source must have one by the time of the switch.
func TestTargetLostRightAfterMove(t *testing.T) {
	m := newMoving(t, 1, 2)
	m.setMigrationTarget("m1")
	m.ready("m1")
	m.bolt.commit(2, values(2, 50))
	r := m.yield()
	m.machines["m1"].stop()
	m.decide(r.Def.Name, r)
	if c := m.config(); c.Owner != "m1" {
		t.Fatalf("%+v", c)
	}
	m.lose("m1")
	m.worksOn("m0")
}

func TestTheSourceKeepsAStateWhoseTargetIsKnownToBeLost(t *testing.T) {
	m := newMoving(t, 1, 2)
	m.setMigrationTarget("m1")
	m.ready("m1")
	m.bolt.commit(2, values(2, 50))
	r := m.yield()
	m.lose("m1")
	m.decide(r.Def.Name, r)
	if c := m.config(); c.Owner != "m0" {
		t.Fatalf("%+v", c)
	}
	m.worksOn("m0")
}

func TestRecoveredStateIsDurable(t *testing.T) {
	m := newMoving(t, 1, 2)
	m.lose("m0")
	m.assign("m1")
	m.until("the new primary has the state", func() bool { return m.config().Opened })
	m.reboot("m1")
	m.worksOn("m1")
}
