// SPDX-License-Identifier: Apache-2.0

// This file brings a worker's report of a dataflow into range. The report is untrusted, because workers run users' code.

package stats

import (
	"fmt"
	"slices"

	"github.com/gust-stream/gust/thrift/monitor"
)

const (
	// maxCount exceeds any real count or time in milliseconds, but is small enough that the sum over all workers does not overflow.
	maxCount = 1 << 50
	// maxTasks exceeds the number of tasks of any topology, and maxName the length of any stage's id or guarantee.
	maxTasks, maxName = 1 << 16, 120
)

// within limits each value to the range from 0 to highest.
func within[T int | int64 | float64](highest T, values ...*T) {
	for _, v := range values {
		if v != nil {
			*v = min(max(*v, 0), highest)
		}
	}
}

func cut(length int, texts ...*string) {
	for _, text := range texts {
		*text = fmt.Sprintf("%.*s", length, *text)
	}
}

// first returns a copy of at most n items, so that the others can be freed.
func first[T any](n int, items []T) []T { return slices.Clone(items[:min(len(items), n)]) }

func boundDataflow(g *monitor.DataflowGauges) {
	r := &g.Replica
	if severityOf(r.Phase) < 0 {
		r.Phase = monitor.Unknown
	}
	cut(monitor.LongestReason, &r.Reason)
	cut(maxName, &r.Site)
	within(maxCount, &r.Rollbacks, &r.WaitMillis, &r.TimeoutMillis)
	r.Checkpoints, g.Stages, g.Splits = first(monitor.MaxCheckpoints, r.Checkpoints), first(monitor.MaxStages, g.Stages), first(monitor.MaxSplits, g.Splits)
	for i := range r.Checkpoints {
		c := &r.Checkpoints[i]
		within(maxCount, &c.Number, &c.Started, &c.Bytes, &c.Retries)
		within(maxCount, &c.Millis)
	}
	for i := range g.Stages {
		s := &g.Stages[i]
		s.Inputs = first(i, slices.DeleteFunc(s.Inputs, func(from int) bool { return from < 0 || from >= i }))
		boundStage(&s.Stage)
		boundCrossing(s.Crossing)
	}
	for i := range g.Splits {
		s := &g.Splits[i]
		cut(maxName, &s.Source)
		cut(monitor.LongestSplit, &s.ID)
		within(maxCount, s.Backlog)
		s.Progress, s.Holding = boundProgress(s.Progress), false
	}
}

func boundStage(s *monitor.Stage) {
	cut(maxName, &s.ID, &s.Kind, &s.Guarantee)
	s.Operators = first(monitor.MaxOperators, s.Operators)
	for i := range s.Operators {
		cut(monitor.LongestOperator, &s.Operators[i])
	}
	r := &s.Records
	within(maxTasks, &s.Tasks, &s.Reporting)
	within(maxCount, &r.In, &r.Out, &r.Late, &r.Rejected, &r.Future, &s.Cached, &s.Splits, &s.Unreachable, s.Backlog)
	within(maxCount, &s.InRate, &s.OutRate, &s.Load)
	within(1, &s.Busy, &s.Blocked)
	s.Progress = boundProgress(s.Progress)
}

func boundProgress(p monitor.Progress) monitor.Progress {
	if p.EventTime == nil || p.LagMillis == nil {
		return monitor.Progress{}
	}
	*p.EventTime = min(max(*p.EventTime, -maxCount), maxCount)
	within(maxCount, p.LagMillis)
	return p
}
