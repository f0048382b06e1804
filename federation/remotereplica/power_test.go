// SPDX-License-Identifier: Apache-2.0

// This file tests that a remote replica survives a power loss.

package remotereplica

import (
	"context"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/testbed"
)

// TestAStandbysReplicaSurvivesPowerLoss cuts the standby's power after a commit, and then has the standby take the task over.
func TestAStandbysReplicaSurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	disk := testbed.NewPowerDisk(t)
	eu, us := startPair(t, withStandby(multisite.Wait))
	us.stopStore()
	us.dir = disk.Dir
	stop := us.runDoomed(t)
	session := eu.open(t, "count")
	often.Until(t, "a whole replica", func() bool { return us.replicaStatus().Whole })
	testbed.Must(t, eu.write(t.Context(), session, put("a", "1")))
	reported := us.replicaStatus()
	disk.Cut()
	stop()
	disk.Reboot()

	// The takeover comes first, so that the primary cannot send the state again.
	next, err := us.topology().Slide("eu", multisite.Slide{From: "eu", To: "us", Away: []string{"eu"}, Copies: map[int32]multisite.Replica{1: reported}})
	testbed.Must(t, err)
	us.setPlacement(next)
	us.startStore(t, 1<<28)
	if got := us.get(t, us.open(t, "count"), "a"); got != "1" {
		t.Errorf("the committed value is %q after the power loss", got)
	}
}

// TestAHandedOverReplicaSurvivesPowerLoss cuts the active gateway's power when the standby has deleted its replica.
func TestAHandedOverReplicaSurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	disk := testbed.NewPowerDisk(t)
	eu, us, _ := replicatedOnA(t)
	eu.stopStore()
	testbed.Must(t, os.Symlink(disk.Dir, filepath.Join(us.dir, "b")))
	us.elect(t, "b")
	us.stopStore()
	stop := us.runDoomed(t)
	often.Until(t, "the store to be open", func() bool {
		d := us.remoteStore.Load()
		d.mu.Lock()
		defer d.mu.Unlock()
		return d.open
	})
	if stored, kept := us.handOver(t, "a"); stored != 1 || kept != 0 {
		t.Fatalf("%d replicas were handed over, and %d kept", stored, kept)
	}
	disk.Cut()
	stop()
	disk.Reboot()

	us.startStore(t, 1<<28)
	often.Until(t, "a whole replica", func() bool { return us.replicaStatus().Whole })
	takeOver(t, us)
	if got := us.get(t, us.open(t, "count"), "a"); got != "1" {
		t.Errorf("the committed value is %q after the power loss", got)
	}
}

// runDoomed runs a Store whose disk is about to lose power. It ends with an error, since it cannot write any more.
func (s *site) runDoomed(t *testing.T) (stop func()) {
	t.Helper()
	d := s.newStore(1 << 28)
	s.remoteStore.Store(d)
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = d.Run(ctx) })
	return func() { cancel(); running.Wait() }
}
