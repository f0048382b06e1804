// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file injects a fault at each step of a checkpoint and of a recovery.

package kafka

import (
	"testing"

	"github.com/gust-stream/gust/compat-tests/e2e/dataflow/rig"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
)

// The power of the broker stays on, because Kafka relies on its replicas and does not sync.
func TestPowerIsCut(t *testing.T) {
	c, broker := start(t, true)
	j := submit(t, c, broker, "power")
	for _, step := range []rig.Step{"after-sink-prepare", "before-sink-commit"} {
		j.StopAt(step)
		j.CutPower()
		j.progress()
	}
	j.expectExact()
}

// Each step gets a job of its own, because a supervisor waits ever longer before it restarts a worker that keeps dying.
func TestProcessesDie(t *testing.T) {
	c, broker := start(t, false)
	run := func(name string, fault func(*job)) {
		t.Run(name, func(t *testing.T) {
			j := submit(t, c, broker, name)
			fault(j)
			j.expectExact()
		})
	}
	for _, step := range rig.CheckpointSteps() {
		run("worker-"+string(step), func(j *job) { j.Must(j.StopAt(step).Kill()) })
	}
	for _, step := range []rig.Step{"before-sink-open", "after-sink-open", "after-recovery-commit", "after-recovery-rollback"} {
		run("recovery-"+string(step), func(j *job) { j.Must(j.StopInRecovery(step, j.outputs).Kill()) })
	}
	for _, step := range []rig.Step{"after-sink-prepare", "before-sink-commit", "after-sink-commit"} {
		run("broker-"+string(step), func(j *job) {
			worker := j.StopAt(step)
			broker.Kill()
			j.Must(worker.Kill())
			j.Must(broker.Restart(j.t.Context()))
		})
	}
	run("machine", func(j *job) {
		j.AwaitReplicas()
		lost := j.StopAt("before-sink-commit").Supervisor
		j.Lose(lost)
		j.progress()
		j.Must(j.StartDaemon(t.Context(), lost))
	})
	run("nimbus", func(j *job) {
		j.Daemon(gustcluster.Nimbus).Kill()
		j.Must(j.StopAt("before-sink-commit").Kill())
		j.progress()
		j.Must(j.StartDaemon(t.Context(), gustcluster.Nimbus))
	})
}
