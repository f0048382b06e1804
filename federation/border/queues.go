// SPDX-License-Identifier: Apache-2.0

// This file keeps what the local workers report about their executors' queues. A lane's limit grows periodically only while these queues
// become empty (limit.go). It performs no I/O.

package border

import (
	"slices"
	"time"

	"github.com/gust-stream/gust/federation/multisite"
)

// queueReports has the workers' reports on the queue of each executor, which decide whether a lane's limit may grow. They are keyed by the
// executor's first task. Border.mu guards it.
type queueReports struct {
	byTask map[int32]queueReport
	// firsts maps a task id to the first task of its component, and downstream maps that first task to the bolts that the component's
	// tuples can reach. Together they find all queues that a lane's tuples pass.
	firsts     []int32
	downstream map[int32][]multisite.Component
}

type queueReport struct {
	heardAt time.Duration
	emptyAt time.Duration // when the queue was last reported to be empty
}

func newQueueReports(s multisite.Record) *queueReports {
	q := &queueReports{byTask: map[int32]queueReport{}, firsts: make([]int32, 1), downstream: map[int32][]multisite.Component{}}
	for _, c := range s.Plan.Components {
		q.firsts = append(q.firsts, slices.Repeat([]int32{c.First}, c.Tasks())...)
		q.downstream[c.First] = s.Downstream(c.ID)
	}
	return q
}

// note stores a worker's report, which has the fill of each executor's queue from 0 to 1.
func (q *queueReports) note(fill map[int32]float64, now time.Duration) {
	for task, share := range fill {
		if task <= 0 || int(task) >= len(q.firsts) { // Skip unknown tasks, such as the system executor that Storm reports too.
			continue
		}
		report := q.byTask[task]
		report.heardAt = now
		if share == 0 {
			report.emptyAt = now
		}
		q.byTask[task] = report
	}
}

// emptySince returns the latest time since which the queues of a task and of all bolts downstream have each been empty once. A recent time
// shows that the task can take more tuples. A queue counts as empty without recent reports, which a topology can turn off.
func (q *queueReports) emptySince(task int32, now time.Duration) time.Duration {
	since := now
	include := func(executor int32) (reported bool) {
		report, reported := q.byTask[executor]
		if reported && now-report.heardAt <= 3*growEvery {
			since = min(since, report.emptyAt)
		}
		return reported
	}
	first := q.firsts[task]
	for executor := task; executor >= first; executor-- {
		if include(executor) {
			break
		}
	}
	for _, c := range q.downstream[first] {
		for executor := c.First; executor <= c.Last; executor++ {
			include(executor)
		}
	}
	return since
}
