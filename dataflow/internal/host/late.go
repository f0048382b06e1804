// SPDX-License-Identifier: Apache-2.0

package host

// This file notices keyed operators that drop late records, so that each raises a problem. Sources report their own.

import (
	"errors"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/graph"
)

// lateEvery is the least time between two reports of one stage.
const lateEvery = time.Minute

var errLate = errors.New("late records are dropped, because this operator has finished their period. " +
	"They are beyond its allowed lateness, or come from a source or a site that was added afterwards")

// lateRecords holds each task's count of late records at the last report, and the time of each stage's last report.
type lateRecords struct {
	counts   map[taskID]int64
	reported map[int]time.Time
}

// dropping returns one task of each keyed stage that has dropped records since its last report, if the next one is due.
func (l *lateRecords) dropping(g *graph.Graph, tasks []engine.TaskStats, now time.Time) (due []taskID) {
	if l.counts == nil {
		l.counts, l.reported = map[taskID]int64{}, map[int]time.Time{}
	}
	for i := range tasks {
		t := &tasks[i]
		id := taskID{t.Stage, t.Index}
		if g.Stages[t.Stage].Kind != graph.Keyed || t.Late <= l.counts[id] {
			continue
		}
		if now.Sub(l.reported[t.Stage]) >= lateEvery {
			l.reported[t.Stage], due = now, append(due, id)
		}
		if l.reported[t.Stage].Equal(now) {
			l.counts[id] = t.Late
		}
	}
	return due
}
