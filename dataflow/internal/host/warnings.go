// SPDX-License-Identifier: Apache-2.0

package host

// This file decides when the warnings and the dropped records of keyed operators are reported as problems. Sources report their own.

import (
	"cmp"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/graph"
)

// warnEvery is the least time between two reports of one stage.
const warnEvery = time.Minute

const lateText = "late records are dropped, because this operator has finished their period. " +
	"They are beyond its allowed lateness, or come from a source or a site that was added afterwards"

type warning struct {
	taskID
	text string
}

// warnings holds each task's count of late records at the last report, and the time of each stage's last report.
type warnings struct {
	late     map[taskID]int64
	reported map[int]time.Time
}

// due returns at most one report for each keyed stage and inbox. An operator's own warning is repeated for as long as the operator has it.
func (w *warnings) due(g *graph.Graph, tasks []engine.TaskStats, now time.Time) (due []warning) {
	if w.late == nil {
		w.late, w.reported = map[taskID]int64{}, map[int]time.Time{}
	}
	for i := range tasks {
		t := &tasks[i]
		id := taskID{t.Stage, t.Index}
		if stage := &g.Stages[t.Stage]; stage.Kind != graph.Keyed && !stage.IsInbox() || t.Late <= w.late[id] && t.Warning == "" {
			continue
		}
		if now.Sub(w.reported[t.Stage]) >= warnEvery {
			w.reported[t.Stage], due = now, append(due, warning{id, cmp.Or(t.Warning, lateText)})
		}
		if w.reported[t.Stage].Equal(now) {
			w.late[id] = t.Late
		}
	}
	return due
}
