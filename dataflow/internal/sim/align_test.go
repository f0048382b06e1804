// SPDX-License-Identifier: Apache-2.0

package sim_test

// This file back-fills from splits that are read at different speeds, in several workers.

import (
	"context"
	"strconv"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/sealed"
	"github.com/gust-stream/gust/dataflow/internal/sim"
)

const backlog = 60_000

// uneven has a record for each second in both splits. Split 0 delivers 500 of them in each 10 ms, and split 1 all at once.
type uneven struct {
	read    [2]int64
	maxLead int64
}

func (*uneven) Describe() (dataflow.SourceInfo, error) {
	return dataflow.SourceInfo{Kind: "uneven", Tasks: 2, Timestamps: true}, nil
}

func (*uneven) Splits(context.Context) ([]dataflow.Split, error) {
	return []dataflow.Split{{ID: "0"}, {ID: "1", Number: 1}}, nil
}

func (u *uneven) Open(_ context.Context, task dataflow.Task) (dataflow.Reader[int64], error) {
	return &unevenReader{source: u, task: task}, nil
}

type unevenReader struct {
	source *uneven
	task   dataflow.Task
	next   int64
	due    time.Time
}

func (r *unevenReader) Assign(_ dataflow.Split, position []byte) (dataflow.SplitReader[int64], error) {
	r.next, _ = strconv.ParseInt(string(position), 10, 64)
	return r, nil
}

func (r *unevenReader) Position() ([]byte, error) { return strconv.AppendInt(nil, r.next, 10), nil }
func (*unevenReader) Close() error                { return nil }

func (r *unevenReader) Read(out *dataflow.Output[int64]) error {
	count := int64(max(out.Room(), 1))
	u := r.source
	switch {
	case r.task.Index == 1 && u.read[0] == 0, r.task.Now().Before(r.due):
		out.RetryAfter(10 * ms)
		return nil
	case r.task.Index == 0:
		count = 500
		r.due = r.task.Now().Add(10 * ms)
	}
	for end := min(r.next+count, backlog); r.next < end; r.next++ {
		out.EmitAt(r.next, time.Unix(r.next, 0))
	}
	u.read[r.task.Index] = r.next
	u.maxLead = max(u.maxLead, u.read[1]-u.read[0])
	out.SetBacklog(backlog - r.next)
	if r.next == backlog {
		out.End()
	}
	return nil
}

func TestTheTasksOfABackFillAreAligned(t *testing.T) {
	t.Parallel()
	for seed := range uint64(6) {
		source := new(uneven)
		df := dataflow.New("test")
		df.KeyGroups = 2
		seconds := dataflow.KeyBy(dataflow.From(df, "in", source, dataflow.OutOfOrderness(0)), func(int64) bool { return true })
		dataflow.Discard(dataflow.Aggregate(seconds, "count", dataflow.Tumbling(time.Hour), dataflow.Count[int64]()))
		plan, err := df.Build()
		if err == nil {
			_, err = sim.Run(sim.Scenario{Seed: seed, Graph: sealed.Graph(plan).Open(), Workers: 1 + int(seed%3), Period: period})
		}
		if err != nil || source.read != [2]int64{backlog, backlog} || source.maxLead > backlog/3 {
			t.Errorf("seed %d: %v records were read, with a lead of up to %d: %v", seed, source.read, source.maxLead, err)
		}
	}
}
