// SPDX-License-Identifier: Apache-2.0

package dataflow_test

// This file tests results that depend on late records and on emitted state.

import (
	"fmt"
	"testing"
	"time"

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
