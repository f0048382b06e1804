// SPDX-License-Identifier: Apache-2.0

package dataflowtest_test

// This file runs dataflows on the real engine, as a user's test would.

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/dataflowtest"
)

func expect(t *testing.T, out *dataflowtest.Output[int64], want ...int64) {
	t.Helper()
	if got := out.Take(); !slices.Equal(got, want) {
		t.Fatalf("got %v, want %v", got, want)
	}
}

func TestEventTimeSurvivesARestart(t *testing.T) {
	df, in := dataflow.New("job"), dataflowtest.NewInput[int64]()
	s := dataflow.From(df, "in", in, dataflow.EventTime(time.UnixMilli, 10*time.Millisecond))
	out, late := dataflowtest.Collect(s, "out"), dataflowtest.Collect(dataflow.Late(s), "late")
	job := dataflowtest.Start(t, df)
	in.Send(100, 110, 99)
	in.Mark(time.UnixMilli(200))
	job.Drain()
	expect(t, out, 100, 110)
	expect(t, late, 99)
	job.Restart()
	in.Send(199, 200)
	in.End()
	job.Drain()
	expect(t, out, 200)
	expect(t, late, 199)
	job.Restart()
	job.Drain()
	expect(t, out)
}

func TestAnIdleSourceInheritsWhenTheClockMoves(t *testing.T) {
	df, busy, quiet := dataflow.New("job"), dataflowtest.NewInput[int64](), dataflowtest.NewInput[int64]()
	s := dataflow.From(df, "quiet", quiet, dataflow.EventTime(time.UnixMilli, 0), dataflow.IdleAfter(time.Minute))
	both := dataflow.KeyBy(dataflow.Union(s, dataflow.From(df, "busy", busy)), func(v int64) int64 { return v })
	dataflowtest.Collect(dataflow.Aggregate(both, "count", dataflow.Tumbling(time.Second), dataflow.Count[int64]()), "out")
	late := dataflowtest.Collect(dataflow.Late(s), "late")
	job := dataflowtest.Start(t, df)
	busy.Mark(time.UnixMilli(500))
	job.Advance(59 * time.Second)
	quiet.Send(1)
	job.Advance(time.Minute)
	quiet.Send(2, 500)
	job.Drain()
	expect(t, late, 2)
}

func TestOutputIsExactAfterAFailure(t *testing.T) {
	values := make([]int64, 3000)
	for i := range values {
		values[i] = int64(i)
	}
	var failed atomic.Bool
	broken := errors.New("broken")
	df := dataflow.New("job")
	s := dataflow.MapAsync(dataflow.From(df, "in", dataflow.Slice(values)), 8, time.Hour, func(_ context.Context, v int64) (int64, error) {
		if v == 2500 && !failed.Swap(true) {
			return 0, broken
		}
		return v, nil
	})
	out := dataflowtest.Collect(s, "out")
	job := dataflowtest.Start(t, df)
	if err := job.TryDrain(); !errors.Is(err, broken) {
		t.Fatalf("error %v", err)
	}
	job.Drain()
	expect(t, out, values...)
}

func TestUpgrade(t *testing.T) {
	in, out := dataflowtest.NewInput[int64](), new(dataflowtest.Output[int64])
	build := func(source string, factor int64) *dataflow.Dataflow {
		df := dataflow.New("job")
		dataflow.To(dataflow.Map(dataflow.From(df, source, in), func(v int64) int64 { return v * factor }), "out", out)
		return df
	}
	job := dataflowtest.Start(t, build("numbers", 1))
	in.Send(1)
	job.Drain()
	job.Upgrade(build("numbers", 10))
	in.Send(2)
	job.Drain()
	expect(t, out, 1, 20)
	job.Upgrade(build("renamed", 10))
	if err := job.TryDrain(); err == nil || !strings.Contains(err.Error(), "numbers") {
		t.Fatalf("error %v", err)
	}
}
