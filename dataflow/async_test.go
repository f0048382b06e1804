// SPDX-License-Identifier: Apache-2.0

package dataflow_test

// This file tests that calls overlap while event time advances, and that no result is behind it.

import (
	"context"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/dataflowtest"
	"github.com/gust-stream/gust/dataflow/internal/jobtest"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestAsyncCallsOverlapAcrossWindows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const count = 3000
		const limit = 1000
		var running, peak atomic.Int64
		visits := make([]visit, count)
		for i := range visits {
			visits[i].Time = second(int64(i))
		}
		df := dataflow.New("test")
		df.KeyGroups = 2
		called := dataflow.MapAsync(dataflow.From(df, "in", dataflow.Slice(visits), dataflow.EventTime(timeOf, 0)), limit, time.Minute,
			func(_ context.Context, v visit) (visit, error) {
				if running.Add(1) >= limit*9/10 {
					peak.Add(1)
				}
				defer running.Add(-1)
				<-time.After(400 * time.Millisecond)
				return v, nil
			})
		again := dataflow.MapAsync(called, 2*limit, time.Minute, func(_ context.Context, v visit) (visit, error) {
			<-time.After(rand.N(100 * time.Millisecond))
			return v, nil
		})
		out := jobtest.Collect(dataflow.Aggregate(dataflow.KeyBy(again, userOf), "count", dataflow.Tumbling(time.Second), dataflow.Count[visit]()), "out")
		testbed.Must(t, jobtest.Start(t, df, nil, false).Wait())
		if peak.Load() == 0 || len(out.Values()) != count {
			t.Errorf("%d calls began near the limit, and %d of %d windows have a result", peak.Load(), len(out.Values()), count)
		}
	})
}

func TestADrainFiresTheWindowsBehindAsyncCalls(t *testing.T) {
	df, in, visits := newVisits()
	called := dataflow.MapAsync(visits, 10, time.Minute, func(_ context.Context, v visit) (visit, error) {
		<-time.After(time.Millisecond)
		return v, nil
	})
	out := dataflowtest.Collect(dataflow.Aggregate(dataflow.KeyBy(called, userOf), "count", dataflow.Tumbling(time.Second), dataflow.Count[visit]()), "out")
	job := dataflowtest.Start(t, df)
	for i := range int64(50) {
		in.SendAt(second(i), visit{})
		in.Mark(second(i + 1))
		job.Drain()
		if got := out.Take(); len(got) != 1 {
			t.Fatalf("second %d has the results %v", i, got)
		}
	}
}
