// SPDX-License-Identifier: Apache-2.0

package sim_test

// This file has a source that follows the simulated clock, and a transactional sink.

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/sim"
)

type event struct{ Key, Time, Value int64 }

// paced is a source with one split for each list. Each is read evenly during the period.
type paced [][]event

func (paced) Describe() (dataflow.SourceInfo, error) {
	return dataflow.SourceInfo{Kind: "paced", Tasks: 2}, nil
}

func (p paced) Splits(context.Context) (splits []dataflow.Split, _ error) {
	for i := range p {
		splits = append(splits, dataflow.Split{ID: strconv.Itoa(i), Number: uint64(i)})
	}
	return splits, nil
}

func (p paced) Open(_ context.Context, task dataflow.Task) (dataflow.Reader[event], error) {
	return reader{p, task}, nil
}

type reader struct {
	source paced
	task   dataflow.Task
}

func (reader) Close() error { return nil }

func (r reader) Assign(split dataflow.Split, position []byte) (dataflow.SplitReader[event], error) {
	s := &splitReader{task: r.task, events: r.source[split.Number]}
	if position != nil {
		s.offset = int(position[0])
	}
	return s, nil
}

type splitReader struct {
	task   dataflow.Task
	events []event
	offset int
}

func (s *splitReader) Position() ([]byte, error) { return []byte{byte(s.offset)}, nil }

func (s *splitReader) Read(out *dataflow.Output[event]) error {
	for ; s.offset < len(s.events); s.offset++ {
		at := time.Unix(sim.Epoch, 0).Add(period * time.Duration(s.offset) / time.Duration(len(s.events)))
		if wait := at.Sub(s.task.Now()); wait > 0 {
			out.RetryAfter(wait)
			return nil
		}
		out.Emit(s.events[s.offset])
	}
	out.End()
	return nil
}

// ledger is a sink whose handles contain their transactions. It has those that are committed.
type ledger map[string][]string

type transaction struct {
	ID    string
	Lines []string
}

func (ledger) Describe() (dataflow.SinkInfo, error) {
	return dataflow.SinkInfo{Kind: "ledger", Transactional: true}, nil
}

func (l ledger) Open(_ context.Context, task dataflow.Task, handle []byte) (dataflow.Writer[string], error) {
	w := &writer{ledger: l, task: task.Index}
	if handle == nil {
		return w, nil
	}
	return w, w.Commit(handle)
}

type writer struct {
	ledger ledger
	task   int
	lines  []string
}

func (w *writer) Flush() error { return nil }
func (w *writer) Close() error { return nil }

func (w *writer) Write(lines []string, _ []int64) error {
	w.lines = append(w.lines, lines...)
	return nil
}

func (w *writer) Prepare(checkpoint int64) ([]byte, error) {
	t := transaction{fmt.Sprint(w.task, checkpoint), w.lines}
	w.lines = nil
	return json.Marshal(t)
}

func (w *writer) Commit(handle []byte) error {
	var t transaction
	if err := json.Unmarshal(handle, &t); err != nil {
		return err
	}
	if earlier, ok := w.ledger[t.ID]; ok && !slices.Equal(earlier, t.Lines) {
		return fmt.Errorf("transaction %s was committed twice with different records", t.ID)
	}
	w.ledger[t.ID] = t.Lines
	return nil
}
