// SPDX-License-Identifier: Apache-2.0

// This file polls the statistics of a topology and turns them into rates.

package throughput

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gust-stream/gust/internal/format/javacompat"
	"github.com/gust-stream/gust/thrift/storm"
)

// ErrNoComponent reports that the topology has no executor of the component.
var ErrNoComponent = errors.New("component not found")

// Query says what is measured.
type Query struct {
	Topology, Component, Stream string
	// Watch is "emitted" or "transferred".
	Watch string
}

// Header returns the heading of the columns of Sample.String.
func (q Query) Header() string {
	return "topology\tcomponent\tparallelism\tstream\ttime-diff ms\t" + q.Watch + "\tthroughput (Kt/s)"
}

// Sample is the result of one poll. The first has no duration, and counts the tuples since the executors started.
type Sample struct {
	Topology    string `json:"topology"`
	Component   string `json:"component"`
	Parallelism int    `json:"parallelism"`
	Stream      string `json:"stream"`
	Millis      int64  `json:"millis"`
	Tuples      int64  `json:"tuples"`
}

// String is the line that Storm prints; its last column is in thousands of tuples a second.
func (s Sample) String() string {
	rate := 0.0
	if s.Millis > 0 {
		rate = float64(s.Tuples) / float64(s.Millis)
	}
	return fmt.Sprintf("%s\t%s\t%d\t%s\t%d\t%d\t%s", s.Topology, s.Component, s.Parallelism, s.Stream, s.Millis, s.Tuples, javacompat.Double(rate))
}

// Components returns the sorted names of the components that have executors.
func Components(ctx context.Context, nimbus storm.Nimbus, topology string) ([]string, error) {
	all, err := executors(ctx, nimbus, topology)
	names := []string{}
	for _, executor := range all {
		names = append(names, executor.ComponentID)
	}
	slices.Sort(names)
	return slices.Compact(names), err
}

func executors(ctx context.Context, nimbus storm.Nimbus, topology string) ([]*storm.ExecutorSummary, error) {
	info, err := nimbus.GetTopologyInfoByNameWithOpts(ctx, topology, &storm.GetInfoOptions{NumErrChoice: new(storm.NumErrorsChoice_NONE)})
	if err != nil {
		return nil, err
	}
	return info.Executors, nil
}

// Run passes a sample to report at once and then at each interval, until ctx ends or a poll fails.
func (q Query) Run(ctx context.Context, nimbus storm.Nimbus, interval time.Duration, report func(Sample) error) error {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	m := meter{query: q}
	for {
		all, err := executors(ctx, nimbus, q.Topology)
		if err != nil {
			return err
		}
		sample, err := m.next(all, time.Now())
		if err != nil {
			return err
		}
		if err := report(sample); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-ticker.C:
		}
	}
}

// meter remembers the previous poll.
type meter struct {
	query  Query
	polled time.Time
	// totals has the last count of each executor, by its first task. They are kept apart because an executor that restarts counts from zero.
	totals map[int32]int64
}

func (m *meter) next(all []*storm.ExecutorSummary, now time.Time) (Sample, error) {
	q := m.query
	sample := Sample{Topology: q.Topology, Component: q.Component, Stream: q.Stream}
	first := m.totals == nil
	if first {
		m.totals = map[int32]int64{}
	} else {
		sample.Millis = now.Sub(m.polled).Milliseconds()
	}
	m.polled = now
	for _, executor := range all {
		if executor.ComponentID != q.Component {
			continue
		}
		sample.Parallelism++
		if total, ok := q.total(executor.Stats); ok {
			task := executor.ExecutorInfo.TaskStart
			if sample.Tuples += total; total >= m.totals[task] {
				sample.Tuples -= m.totals[task]
			}
			m.totals[task] = total
		}
	}
	switch {
	case first && sample.Parallelism == 0:
		return sample, fmt.Errorf("%w: %s", ErrNoComponent, q.Component)
	case first && len(m.totals) == 0:
		return sample, fmt.Errorf("stream not found: the statistics of %s have no tuples on the stream %q; a worker that has just started has not reported any yet",
			q.Component, q.Stream)
	}
	return sample, nil
}

func (q Query) total(stats *storm.ExecutorStats) (int64, bool) {
	if stats == nil {
		return 0, false
	}
	windows := stats.Emitted
	if q.Watch == "transferred" {
		windows = stats.Transferred
	}
	total, ok := windows[":all-time"][q.Stream]
	return total, ok
}
