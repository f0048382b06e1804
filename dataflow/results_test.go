// SPDX-License-Identifier: Apache-2.0

package dataflow_test

// This file tests results that depend on late records and on emitted state.

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/dataflowtest"
)

func TestARecordBeyondTheBoundEntersItsOpenWindows(t *testing.T) {
	for _, c := range []struct {
		readsLate bool
		option    dataflow.Option
		want      [2]int64
	}{{want: [2]int64{4, 5}}, {readsLate: true, want: [2]int64{3, 3}}, {true, dataflow.LateByWindow(), [2]int64{4, 5}}} {
		df, in := dataflow.New("job"), dataflowtest.NewInput[int64]()
		s := dataflow.From(df, "in", in, dataflow.EventTime(time.UnixMilli, 0), c.option)
		if c.readsLate {
			dataflow.Discard(dataflow.Late(s))
		}
		var outputs [2]*dataflowtest.Output[dataflow.Result[string, int64]]
		for i, size := range []time.Duration{time.Second, time.Hour} {
			all := dataflow.KeyBy(s, func(int64) string { return "" })
			outputs[i] = dataflowtest.Collect(dataflow.Aggregate(all, fmt.Sprint("count", i), dataflow.Tumbling(size), dataflow.Count[int64]()), fmt.Sprint("out", i))
		}
		in.Send(0, 1500, 1000, 999, 1600)
		in.End()
		dataflowtest.Start(t, df).Drain()
		var got [2]int64
		for i, out := range outputs {
			for _, r := range out.Take() {
				got[i] += r.Value
			}
		}
		if got != c.want {
			t.Errorf("the seconds and the hours count %v, want %v", got, c.want)
		}
	}
}

func TestEmittedStateIsCopied(t *testing.T) {
	df, in := dataflow.New("job"), dataflowtest.NewInput[int64]()
	var side dataflow.SideOutput[[]int64]
	all := dataflow.KeyBy(dataflow.From(df, "in", in), func(int64) string { return "" })
	results := dataflow.Process(all, "last", dataflow.ProcessFunction[string, int64, [1]int64, []int64]{
		SideOutputs: []dataflow.AnySideOutput{&side},
		OnRecord: func(c *dataflow.ProcessContext[string, [1]int64, []int64], n int64) {
			c.State()[0] = n
			c.Emit(c.State()[:])
			side.Emit(c, c.State()[:])
		},
	})
	first, second := dataflowtest.Collect(results, "main"), dataflowtest.Collect(side.Stream(), "side")
	in.Send(1, 2)
	dataflowtest.Start(t, df).Drain()
	if got := fmt.Sprint(first.Take(), second.Take()); got != "[[1] [2]] [[1] [2]]" {
		t.Errorf("got %s", got)
	}
}

func TestALateRecordEntersItsLaterSlidingWindows(t *testing.T) {
	df, in := dataflow.New("job"), dataflowtest.NewInput[int64]()
	all := dataflow.KeyBy(dataflow.From(df, "in", in, dataflow.EventTime(time.UnixMilli, 0)), func(int64) string { return "" })
	windows, list := dataflow.Sliding(3*time.Second, time.Second), func(acc []int64, n int64) []int64 { return append(acc, n) }
	counts := dataflowtest.Collect(dataflow.Aggregate(all, "count", windows, dataflow.Count[int64]()), "counts")
	lists := dataflowtest.Collect(dataflow.Aggregate(all, "list", windows, dataflow.Ordered(list, slices.Clone[[]int64])), "lists")
	in.Send(1700, 3000, 1500, 9000, 7500, 100)
	in.End()
	dataflowtest.Start(t, df).Drain()
	var got []string
	for _, r := range lists.Take() {
		got = append(got, fmt.Sprint(r.End.Unix(), r.Value))
	}
	want := "[2 [1700] 3 [1700] 4 [1500 1700 3000] 5 [3000] 6 [3000] 10 [7500 9000] 11 [9000] 12 [9000]]"
	if fmt.Sprint(got) != want {
		t.Errorf("got %s, want %s", got, want)
	}
	var total int64
	for _, r := range counts.Take() {
		total += r.Value
	}
	if total != 11 {
		t.Errorf("the windows count %d records, want 11", total)
	}
}

func TestEmittedStateIsCopiedWithoutAnEncoding(t *testing.T) {
	type state struct {
		Last [1]int64
		Seen map[string]int64
	}
	type result struct {
		Last  []int64
		Extra any
		Err   error
	}
	df, in := dataflow.New("job"), dataflowtest.NewInput[int64]()
	all := dataflow.KeyBy(dataflow.From(df, "in", in), func(int64) string { return "" })
	results := dataflow.Process(all, "last", dataflow.ProcessFunction[string, int64, state, result]{
		OnRecord: func(c *dataflow.ProcessContext[string, state, result], n int64) {
			s := c.State()
			if s.Seen == nil {
				s.Seen = map[string]int64{}
			}
			s.Last[0], s.Seen["n"] = n, n
			c.Emit(result{s.Last[:], []any{s.Seen, s}, io.EOF})
		},
	})
	texts := dataflowtest.Collect(dataflow.Map(results, func(r result) string {
		extra, _ := r.Extra.([]any)
		return fmt.Sprint(r.Last, extra[0], extra[1], errors.Is(r.Err, io.EOF))
	}), "out")
	in.Send(1, 2, 3)
	dataflowtest.Start(t, df).Drain()
	got := texts.Take()
	for n := 1; n <= 3; n++ {
		if want := fmt.Sprintf("[%d] map[n:%d] &{[%d] map[n:%d]} true", n, n, n, n); len(got) != 3 || got[n-1] != want {
			t.Errorf("got %q, want %s", got, want)
		}
	}
}

func TestAnObjectThatTwoKeysChangeCausesAWarning(t *testing.T) {
	type state struct{ Seen map[int64]int }
	for name, c := range map[string]struct {
		shared, changed bool
		want            int
	}{"separate": {false, true, 0}, "shared and only read": {true, false, 0}, "shared and changed": {true, true, 1}} {
		df, common := dataflow.New("job"), map[int64]int{0: 0}
		df.KeyGroups = 1
		keyed := dataflow.KeyBy(dataflow.From(df, "in", dataflow.Slice([]int64{1, 2, 3, 4})), func(n int64) int64 { return n % 2 })
		dataflow.Discard(dataflow.Process(keyed, "seen", dataflow.ProcessFunction[int64, int64, state, int64]{
			OnRecord: func(call *dataflow.ProcessContext[int64, state, int64], n int64) {
				s := call.State()
				if c.shared {
					s.Seen = common
				} else if s.Seen == nil {
					s.Seen = map[int64]int{}
				}
				if c.changed {
					s.Seen[n]++
				}
			},
		}))
		core, logs := observer.New(zap.WarnLevel)
		if err := df.Run(t.Context(), dataflow.RunOptions{Log: zap.New(core)}); err != nil || logs.FilterMessageSnippet("share an object").Len() != c.want {
			t.Errorf("%s: got %v and %v, want %d warnings", name, err, logs.All(), c.want)
		}
	}
}

func TestOverlappingSlicesInAStateCauseAWarning(t *testing.T) {
	type state struct{ All, Recent []int64 }
	for recent, want := range map[bool]int{false: 0, true: 1} {
		df := dataflow.New("job")
		df.KeyGroups = 1
		all := dataflow.KeyBy(dataflow.From(df, "in", dataflow.Slice([]int64{1, 2, 3})), func(int64) string { return "" })
		dataflow.Discard(dataflow.Process(all, "last", dataflow.ProcessFunction[string, int64, state, int64]{
			OnRecord: func(c *dataflow.ProcessContext[string, state, int64], n int64) {
				s := c.State()
				if s.All, s.Recent = append(s.All, n), []int64{n}; recent {
					s.Recent = s.All[len(s.All)-1:]
				}
			},
		}))
		core, logs := observer.New(zap.WarnLevel)
		if err := df.Run(t.Context(), dataflow.RunOptions{Log: zap.New(core)}); err != nil || logs.FilterMessageSnippet("share elements").Len() != want {
			t.Errorf("got %v and %v, want %d warnings", err, logs.All(), want)
		}
	}
}
