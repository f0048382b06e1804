// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file pauses a machine for so long that it is replaced, and then lets it go on.

package dataflow

import (
	"slices"
	"syscall"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
)

func TestAReplacedWorkerThatResumesChangesNothing(t *testing.T) {
	j := submit(t, threeMachines(t, false), "sums", "")
	j.AwaitReplicas()
	// The supervisor is paused too, because it would kill a worker that sends no heartbeats.
	machine := j.WorkersNamed(j.name)[0].Supervisor
	paused := slices.DeleteFunc(j.WorkersNamed(j.name), func(w gustcluster.Worker) bool { return w.Supervisor != machine })
	signal := func(s syscall.Signal) {
		for _, w := range paused {
			j.Must(syscall.Kill(w.PID, s))
		}
	}
	j.Daemon(machine).Signal(syscall.SIGSTOP)
	t.Cleanup(func() { j.Daemon(machine).Signal(syscall.SIGCONT) })
	signal(syscall.SIGSTOP)
	j.progress()
	j.progress() // The first output may have been on its way.

	signal(syscall.SIGCONT)
	j.progress()
	j.Daemon(machine).Signal(syscall.SIGCONT)
	j.Await("the replaced workers to end", func() bool {
		return !slices.ContainsFunc(j.WorkersNamed(j.name), func(w gustcluster.Worker) bool { return slices.Contains(paused, w) })
	})
	j.progress()
	// A recovery shows that the checkpoint is intact, and removes any hidden file that the replaced worker has prepared.
	j.Must(j.WorkersNamed(j.name)[0].Kill())
	j.progress()
	j.expectExact()
}
