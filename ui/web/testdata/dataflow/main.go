// SPDX-License-Identifier: Apache-2.0

// Command dataflow is the dataflow that the browser tests look at. One of its sources ends at once, and one split of the other has been
// silent for an hour. It halts when the file that HALT names exists.
package main

import (
	"context"
	"errors"
	"os"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/program"
)

// hostile is also in test/cluster.js.
const hostile = `<img src=x onerror="pwned=1"> a/b %2F 50% ü&x=#?`

func main() {
	df := dataflow.New("clicks")
	df.KeyGroups = 4
	events := dataflow.From(df, "events", source{}, dataflow.OutOfOrderness(0))
	dataflow.Discard(dataflow.Rejected(events))
	history := dataflow.From(df, "history", dataflow.Slice([]int64{1, 2, 3}), dataflow.EventTime(time.UnixMilli, 0))
	kept := dataflow.Filter(events, func(n int64) bool { return n%10 != 0 }).Named(hostile)
	byDigit := dataflow.KeyBy(dataflow.Union(kept, history), func(n int64) int64 { return n % 10 })
	counts := dataflow.Aggregate(byDigit, "count", dataflow.Tumbling(time.Second), dataflow.Count[int64]())
	dataflow.To(counts, "out", dataflow.Func(func(dataflow.Result[int64, int64]) error { return nil }))
	program.Main(df.Topology())
}

// source is also its own reader.
type source struct{}

func (source) Describe() (dataflow.SourceInfo, error) {
	return dataflow.SourceInfo{Kind: "test", Tasks: 2, Timestamps: true}, nil
}

func (source) Splits(context.Context) ([]dataflow.Split, error) {
	return []dataflow.Split{{ID: "busy"}, {ID: hostile, Number: 1}}, nil
}

func (s source) Open(context.Context, dataflow.Task) (dataflow.Reader[int64], error) { return s, nil }
func (source) Close() error                                                          { return nil }

func (source) Assign(s dataflow.Split, _ []byte) (dataflow.SplitReader[int64], error) {
	return &split{silent: s.ID == hostile}, nil
}

type split struct {
	silent bool
	last   time.Time
}

func (s *split) Position() ([]byte, error) { return []byte{0}, nil }

func (s *split) Read(out *dataflow.Output[int64]) error {
	if _, err := os.Stat(os.Getenv("HALT")); err == nil {
		return dataflow.Halt(errors.New(hostile))
	}
	const pause = 100 * time.Millisecond
	switch now := time.Now(); {
	case s.silent && s.last.IsZero():
		s.last = now
		out.Mark(now.Add(-time.Hour))
		out.EmitAt(1, now.Add(-2*time.Hour))
		out.Reject(nil, 1, errors.New("no number"))
		out.Reject(nil, 2, errors.New("no number"))
	case !s.silent && now.Sub(s.last) >= pause:
		s.last = now
		for n := range int64(100) {
			out.EmitAt(n, now)
		}
		out.SetBacklog(1234)
	}
	out.RetryAfter(pause)
	return nil
}
