// SPDX-License-Identifier: Apache-2.0

package replication

import (
	"testing"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/stateapi"
)

func TestTheProgressOfTasksAddsUpByComponent(t *testing.T) {
	t.Parallel()
	topology := stateapi.Name{Topology: "words", Owner: "alice"}
	work := func(task int32, phase stateapi.Phase, done, total int64) statestore.StateWork {
		name := stateapi.Name{Topology: "words", Owner: "alice", Component: "count", Task: task}
		return statestore.StateWork{State: name, Phase: phase, Done: done << 20, Total: total << 20}
	}
	progress := describeWork([]statestore.StateWork{
		work(0, stateapi.PhaseSaving, 70, 300), work(1, stateapi.PhaseFetching, 100, 300), work(2, stateapi.PhaseFetching, 50, 300),
	})
	rc := New(Config{})
	rc.progress.Store(&progress)
	got := rc.withProgress(topology, []problems.State{{Component: "count"}, {Component: "other"}})
	if want := "150 MiB of 600 MiB fetched, 70 MiB of 300 MiB written to disk"; got[0].Progress != want || got[1].Progress != "" {
		t.Errorf("got %+v, want %q for the first", got, want)
	}
}
