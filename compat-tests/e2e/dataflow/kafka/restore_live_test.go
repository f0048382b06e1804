// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file copies, restores and resets a job that writes to Kafka.

package kafka

import (
	"slices"
	"testing"
)

func TestCopyRestoreAndReset(t *testing.T) {
	c, broker := start(t, false)
	j, dir := submit(t, c, broker, "sums"), t.TempDir()
	settings := map[string]string{"BROKER": broker.Plain, "NAME": j.name}
	j.StateCommand("export", j.name, dir)
	j.progress()

	clone := &job{Cluster: c, t: t, broker: broker, name: "copy"}
	j.Must(broker.CreateTopic(t.Context(), "copy-out", 1))
	j.StateCommand("import", clone.name, dir)
	j.Must(j.Submit(clone.name, map[string]string{"BROKER": broker.Plain, "NAME": j.name, "OUT": clone.name}))
	clone.progress()
	j.Kill(clone.name)
	j.expectExact()
	want := j.output()

	// The restored job is killed with a transaction open, which would hide the output of its successor for 15 minutes.
	j.StateCommand("import", j.name, dir, "--force")
	caught := j.Trap("after-sink-prepare")
	j.Must(j.Submit(j.name, settings))
	j.Await("the restored job to write", func() bool {
		_, ok := caught()
		return ok
	})
	j.Kill(j.name)
	before := j.outputs()
	j.StateCommand("rm", j.name, "--all-machines")
	j.Must(j.Submit(j.name, settings))
	j.Await("all results once more", func() bool { return j.outputs() == before+len(want) })
	if got := slices.Compact(j.output()); !slices.Equal(got, want) {
		t.Errorf("there are %d distinct results in place of %d", len(got), len(want))
	}
}
