// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file kills workers, machines and Nimbus, and cuts the power, at the steps of checkpoints and recoveries.

package dataflow

import (
	"testing"

	"github.com/gust-stream/gust/compat-tests/e2e/dataflow/rig"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
)

func threeMachines(t *testing.T, power bool) *rig.Cluster {
	t.Helper()
	return rig.Start(t, rig.Options{Supervisors: []string{"one", "two", "three"}, Power: power})
}

// Each step gets a job of its own, because a supervisor waits ever longer before it restarts a worker that keeps dying.

func TestWorkerDiesAtEachStepOfACheckpoint(t *testing.T) {
	c := threeMachines(t, false)
	for _, step := range rig.CheckpointSteps() {
		t.Run(string(step), func(t *testing.T) {
			j := submit(t, c, string(step), "")
			j.Must(j.StopAt(step).Kill())
			j.progress()
			j.expectExact()
		})
	}
}

func TestWorkerDiesAtEachStepOfARecovery(t *testing.T) {
	c := threeMachines(t, false)
	for _, step := range rig.RecoverySteps() {
		t.Run(string(step), func(t *testing.T) {
			j := submit(t, c, string(step), "")
			j.Must(j.StopInRecovery(step, j.outputs).Kill())
			j.progress()
			j.expectExact()
		})
	}
}

func TestTheCheckerCanFail(t *testing.T) {
	j := submit(t, threeMachines(t, false), "eager", "eager")
	j.Must(j.StopAt("after-sink-prepare").Kill())
	if j.finish() == "" {
		t.Error("a sink that commits too early has passed as exact")
	}
}

func TestMachinesAreLost(t *testing.T) {
	j := submit(t, threeMachines(t, false), "sums", "")
	for _, step := range rig.CheckpointSteps() {
		t.Logf("losing a machine %s", step)
		j.AwaitReplicas()
		lost := j.StopAt(step).Supervisor
		j.Lose(lost)
		j.progress()
		j.Must(j.StartDaemon(t.Context(), lost))
	}
	j.AwaitReplicas()
	j.Lose(j.StopInRecovery("after-state-verify", j.outputs).Supervisor)
	j.progress()
	j.expectExact()
}

func TestNimbusIsDown(t *testing.T) {
	j := submit(t, threeMachines(t, false), "sums", "")
	j.Daemon(gustcluster.Nimbus).Kill()
	j.progress()
	for _, step := range []rig.Step{"after-state-prepare", "before-sink-commit"} {
		j.Must(j.StopAt(step).Kill())
		j.progress()
	}
	if difference := j.finish(); difference != "" {
		t.Error(difference)
	}
}

func TestPowerIsCut(t *testing.T) {
	j := submit(t, threeMachines(t, true), "sums", "")
	for _, step := range []rig.Step{"after-sink-prepare", "after-state-prepare", "before-state-commit", "after-state-commit", "after-sink-commit"} {
		t.Logf("cutting the power %s", step)
		j.StopAt(step)
		j.CutPower()
		j.progress()
	}
	j.StopInRecovery("after-recovery-rollback", j.outputs)
	j.CutPower()
	j.progress()
	j.expectExact()
}

// TestSupervisorsRestart also shows that the resource-aware scheduler can place a dataflow's default requests.
func TestSupervisorsRestart(t *testing.T) {
	c := rig.Start(t, rig.Options{
		Supervisors: []string{"one", "two"}, More: []string{`storm.scheduler: "org.apache.storm.scheduler.resource.ResourceAwareScheduler"`},
	})
	j := submit(t, c, "sums", "")
	for name := range j.Supervisors {
		j.Daemon(name).Kill()
		j.Must(j.StartDaemon(t.Context(), name))
		j.progress()
	}
	j.expectExact()
}
