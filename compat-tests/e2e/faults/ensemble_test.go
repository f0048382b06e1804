// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs the faults of daemons on an ensemble of Apache ZooKeeper, and adds those of its members.

package faults

import (
	"context"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/zktest"
)

func TestOnAnEnsemble(t *testing.T) {
	zktest.Need(t)
	gustcluster.Need(t, testbed.JVMBudget)
	e, err := zktest.StartEnsemble(t.Context(), t.TempDir())
	testbed.Must(t, err)
	t.Cleanup(e.Stop)
	short := []string{"storm.zookeeper.session.timeout: 6000"}
	s := open(t, gustcluster.Options{
		Dir: t.TempDir(), Ensemble: e, Slots: 2,
		Supervisors: map[string]string{supA: "localhost", supB: "127.0.0.2"},
		MoreOf:      map[string][]string{supA: short, supB: short},
	})
	r := startRig(t, s)

	// recovered waits until Nimbus answers and knows all that it knew, and numbers flow. Storm's Java workers end themselves
	// when they cannot reach ZooKeeper for long, so the workers may be new.
	recovered := func(t *testing.T) {
		t.Helper()
		await(t, lostLimit, "nimbus to list both supervisors", func(ctx context.Context) (bool, error) {
			info, err := r.Info(ctx)
			return err == nil && len(info.Supervisors) == 2, nil // it refuses until it has a session
		})
		testbed.Must(t, r.steady.Flow(t.Context(), 600, lostLimit))
		r.whole(t)
	}
	ofLeader := func(fault func(int)) func(*testing.T) {
		return func(t *testing.T) {
			t.Helper()
			leader := 0
			await(t, jvmLimit, "a leader", func(ctx context.Context) (bool, error) {
				leader = (leader + 1) % zktest.Members
				return e.Mode(ctx, leader) == "leader", nil
			})
			fault(leader)
			r.killed(t, gustcluster.Nimbus) // it must find a session and take over without that member
			testbed.Must(t, e.Start(t.Context()))
			recovered(t)
		}
	}
	runFaults(t, []fault{
		{"LeaderKilled", ofLeader(e.Kill)},
		{"LeaderFrozen", ofLeader(e.Freeze)},
		{"QuorumLost", func(t *testing.T) {
			t.Helper()
			e.Kill(0)
			e.Kill(1)
			await(t, lostLimit, "nimbus to refuse", func(ctx context.Context) (bool, error) {
				_, err := r.Info(ctx)
				return err != nil && ctx.Err() == nil, nil
			})
			testbed.Must(t, e.Start(t.Context()))
			recovered(t)
		}},
		{"SupervisorKilled", r.supervisorKilled},
		{"NimbusKilled", r.nimbusKilled},
		{"ZnodeDamaged", r.znodeDamaged},
		{"KilledWhileWorkerStarts", r.killedWhileWorkerStarts},
		{"SupervisorLostWithWorkers", r.supervisorLostWithWorkers},
		{"AllKilled", r.allKilled},
	})
}
