// SPDX-License-Identifier: Apache-2.0

package dataflow_test

// This file tests what a job shows and says while its sink does not return.

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/jobtest"
)

// stuckSink calls reached in its first Write, which then lasts until the job interrupts it.
type stuckSink struct {
	reached func()
	done    <-chan struct{}
}

func (stuckSink) Describe() (dataflow.SinkInfo, error) { return dataflow.SinkInfo{Tasks: 1}, nil }
func (stuckSink) Flush() error                         { return nil }
func (stuckSink) Close() error                         { return nil }

func (s stuckSink) Open(ctx context.Context, _ dataflow.Task, _ []byte) (dataflow.Writer[int64], error) {
	s.done = ctx.Done()
	return s, nil
}

func (s stuckSink) Write(_, _ []int64) error {
	s.reached()
	<-s.done
	return context.Canceled
}

// endless is a source with one split, which never runs out of records and has the backlog that a test sets.
type endless struct{ backlog atomic.Int64 }

func (*endless) Describe() (dataflow.SourceInfo, error) { return dataflow.SourceInfo{Tasks: 1}, nil }
func (*endless) Close() error                           { return nil }
func (*endless) Position() ([]byte, error)              { return nil, nil }
func (e *endless) Backlog() int64                       { return e.backlog.Load() }

func (*endless) Splits(context.Context) ([]dataflow.Split, error) {
	return []dataflow.Split{{ID: "all"}}, nil
}

func (e *endless) Open(context.Context, dataflow.Task) (dataflow.Reader[int64], error) { return e, nil }

func (e *endless) Assign(dataflow.Split, []byte) (dataflow.SplitReader[int64], error) { return e, nil }

func (*endless) Read(out *dataflow.Output[int64]) error {
	for out.Room() > 0 {
		out.Emit(1)
	}
	return nil
}

func TestStatisticsAreCurrentWhileASinkHangs(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		df, source := dataflow.New("job"), new(endless)
		dataflow.To(dataflow.From(df, "in", source), "out", stuckSink{reached: func() {}})
		job := jobtest.Start(t, df, nil, false)
		<-time.After(10 * time.Second)
		source.backlog.Store(7)
		tasks := job.Stats().Tasks
		if in, out := tasks[0], tasks[1]; in.Busy != 0 || in.Blocked != 10*time.Second || in.Splits[0].Backlog != 7 || out.Busy != 10*time.Second {
			t.Errorf("the source has %+v, and the sink %+v", in, out)
		}
	})
}

func TestAStopWithoutALastCheckpointSaysSo(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	df := dataflow.New("job")
	df.CheckpointInterval, df.CheckpointTimeout = time.Hour, 50*time.Millisecond
	progress := make(announcement)
	dataflow.To(dataflow.From(df, "in", dataflow.Slice([]int64{1}), dataflow.Tasks(1)), "out", stuckSink{reached: func() {
		cancel()
		select {
		case <-progress:
		case <-time.After(time.Minute):
			t.Error("the run has not said that it is stopping")
		}
	}})
	if err := df.Run(ctx, dataflow.RunOptions{Progress: progress}); !strings.Contains(fmt.Sprint(err), "stopped without a last checkpoint") {
		t.Errorf("the run ended with %v", err)
	}
}

// announcement is closed when a run writes that it is stopping.
type announcement chan struct{}

func (a announcement) Write(line []byte) (int, error) {
	if strings.HasPrefix(string(line), "stopping: waiting up to 50ms for a last checkpoint") {
		close(a)
	}
	return len(line), nil
}
