// SPDX-License-Identifier: Apache-2.0

package dataflow_test

// This file changes the numbers of tasks of sources and sinks, together with a state's type.

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/dataflowtest"
	"github.com/gust-stream/gust/dataflow/files"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/jobtest"
	"github.com/gust-stream/gust/dataflow/internal/sealed"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
)

// rescaled returns the state of one build as that of another, as "gust state rescale" would write it.
func rescaled(t *testing.T, state *engine.Memory, from, to *graph.Graph) (*engine.Memory, error) {
	t.Helper()
	next, must := new(engine.Memory), func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	for stage, s := range from.Stages {
		r, err := engine.NewRescaler(to, s.Name, s.Tasks, to.Stages[stage].Tasks, nil)
		must(err)
		batches := make([]stateapi.Batch, to.Stages[stage].Tasks)
		emit := func(task int, key, value []byte) { batches[task].Put(key, value) }
		each := func(visit func(task int, key, value []byte) error) {
			for task := range s.Tasks {
				store, err := state.Stores(from).Open(t.Context(), stage, task)
				must(err)
				must(store.Each(func(key, value []byte) error { return visit(task, key, value) }))
			}
		}
		each(r.Survey)
		if err := r.Plan(emit); err != nil {
			return nil, err
		}
		each(func(task int, key, value []byte) error { return r.Route(task, key, value, emit) })
		for task := range batches {
			store, err := next.Stores(to).Open(t.Context(), stage, task)
			must(errors.Join(err, store.Prepare(1, batches[task].Bytes()), store.Commit(1)))
		}
	}
	return next, nil
}

// forgetful is a sink whose commits never happen before its next opening.
type forgetful struct{ dataflow.Sink[string] }

type forgetfulWriter struct {
	dataflow.TransactionalWriter[string]
	handle []byte
}

func (f forgetful) Open(ctx context.Context, task dataflow.Task, handle []byte) (dataflow.Writer[string], error) {
	w, err := f.Sink.Open(ctx, task, handle)
	own, _ := w.(dataflow.TransactionalWriter[string])
	return &forgetfulWriter{TransactionalWriter: own}, err
}

func (w *forgetfulWriter) Prepare(checkpoint int64) (_ []byte, err error) {
	if w.handle == nil {
		w.handle, err = w.TransactionalWriter.Prepare(checkpoint)
	}
	return w.handle, err
}

func (*forgetfulWriter) Commit([]byte) error { return nil }

func countingFiles[N int32 | int64](t *testing.T, in, out string, tasks int, last bool) *graph.Graph {
	t.Helper()
	df := dataflow.New("test")
	df.KeyGroups, df.CheckpointInterval = tasks+1, time.Hour
	words := dataflow.From(df, "in", files.JSONLines[string](in), dataflow.Tasks(tasks))
	counts := dataflow.Process(dataflow.KeyBy(words, func(word string) string { return word }), "count", dataflow.ProcessFunction[string, string, N, string]{
		OnRecord: func(c *dataflow.ProcessContext[string, N, string], word string) {
			*c.State()++
			c.Emit(fmt.Sprint(word, "=", *c.State()))
		},
	})
	sink := files.Sink(out, dataflow.JSON[string]())
	if !last {
		sink = forgetful{sink}
	}
	dataflow.To(counts, "out", sink, dataflow.Tasks(tasks))
	plan, err := df.Build()
	if err != nil {
		t.Fatal(err)
	}
	return sealed.Graph(plan).Open()
}

func TestSourcesAndSinksChangeTheirTasks(t *testing.T) {
	in, out, state := t.TempDir(), t.TempDir(), new(engine.Memory)
	var previous *graph.Graph
	var want []string
	for round, tasks := range []int{4, 2, -1, -3, 5, 1} { // A build with a negative number is rescaled again before it has run.
		g := countingFiles[int32](t, in, out, max(tasks, -tasks), false)
		if round > 3 {
			g = countingFiles[int64](t, in, out, tasks, tasks == 1)
		}
		if previous != nil {
			var err error
			state, err = rescaled(t, state, previous, g)
			testbed.Must(t, err)
		}
		if previous = g; tasks < 0 {
			continue
		}
		runs := len(want) / 20
		for i := range 20 {
			want = append(want, fmt.Sprintf(`"w%d=%d"`, i, runs+1))
			if err := os.WriteFile(filepath.Join(in, fmt.Sprint(round, "-", i)), fmt.Appendf(nil, `"w%d"`, i), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		e := engine.New(engine.Config{Graph: g, Name: g.Name, Self: "w", Incarnation: uint64(round + 1), Stores: state.Stores(g), Log: zap.NewNop()})
		if err := errors.Join(e.SetPlacement(engine.Alone(g, "w")), e.Run(t.Context())); err != nil {
			t.Fatal(err)
		}
	}
	var got []string
	entries, _ := os.ReadDir(out)
	for _, entry := range entries {
		if data, _ := os.ReadFile(filepath.Join(out, entry.Name())); entry.Name()[0] != '.' {
			got = append(got, strings.Fields(string(data))...)
		} else if strings.Split(entry.Name(), "-")[2] != "0" {
			t.Errorf("a removed task has left %s", entry.Name())
		}
	}
	slices.Sort(got)
	if slices.Sort(want); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestARescaleDoesNotUndoAMigration(t *testing.T) {
	type before struct {
		Visits int
		Digits string
	}
	type after struct{ Visits, Cents int }
	in, out, state := dataflowtest.NewInput[visit](), new(dataflowtest.Output[string]), new(engine.Memory)
	old := totals(in, out, func(s *before, _ int64) { s.Digits = "12" }, nil)
	next := totals(in, out, func(s *after, _ int64) { s.Visits++ }, func(s dataflow.Stream[string]) {
		dataflow.Migrate(s, func(old before) (after, error) { return after{old.Visits, len(old.Digits)}, nil })
	})
	for _, df := range []*dataflow.Dataflow{old, next} {
		job := jobtest.Start(t, df, state, false)
		in.Send(visit{User: "ann"})
		job.Await("a result", func() bool { return len(out.Take()) > 0 })
		job.Finish()
	}
	graphOf := func(df *dataflow.Dataflow) *graph.Graph {
		plan, err := df.Build()
		testbed.Must(t, err)
		return sealed.Graph(plan).Open()
	}
	old.KeyGroups++
	if _, err := rescaled(t, state, graphOf(next), graphOf(old)); !strings.Contains(fmt.Sprint(err), "undoes a migration") {
		t.Fatal(err)
	}
}
