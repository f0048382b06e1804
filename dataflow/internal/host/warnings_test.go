// SPDX-License-Identifier: Apache-2.0

package host

// This file checks when a keyed stage reports its late records and its warnings.

import (
	"slices"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/graph"
)

func TestAKeyedStageReportsItsLateRecords(t *testing.T) {
	t.Parallel()
	g := &graph.Graph{Stages: []graph.Stage{{Kind: graph.Source}, {Kind: graph.Keyed}}}
	var w warnings
	for _, step := range []struct {
		name                string
		secs                int64
		source, one, second int64
		want                []warning
	}{
		{"only the source has late records", 0, 5, 0, 0, nil},
		{"two tasks have some", 5, 5, 1, 2, []warning{{taskID{1, 0}, lateText}}},
		{"more follow soon", 10, 5, 1, 3, nil},
		{"those are reported after a minute", 65, 5, 1, 3, []warning{{taskID{1, 1}, lateText}}},
		{"none has followed", 200, 9, 1, 3, nil},
	} {
		tasks := []engine.TaskStats{
			{Late: step.source},
			{Stage: 1, Late: step.one},
			{Stage: 1, Index: 1, Late: step.second},
		}
		if got := w.due(g, tasks, time.Unix(step.secs, 0)); !slices.Equal(got, step.want) {
			t.Errorf("%s: the reports are of %v, want %v", step.name, got, step.want)
		}
	}
	tasks := []engine.TaskStats{{Stage: 1, Warning: "shared"}}
	if got := w.due(g, tasks, time.Unix(300, 0)); !slices.Equal(got, []warning{{taskID{1, 0}, "shared"}}) {
		t.Errorf("the reports of a warning are %v", got)
	}
}
