// SPDX-License-Identifier: Apache-2.0

package engine_test

// This file has the operators of the tests' job.

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
	"github.com/gust-stream/gust/stateapi"
)

// base has what the job's operators share. It holds records for each edge until they fill a batch.
type base struct {
	graph.Context
	job    *job
	held   map[int]batch
	report graph.Report
}

func (j *job) base(c graph.Context) base { return base{Context: c, job: j, held: map[int]batch{}} }

func (b *base) combines(edge int) bool { return edge == edgeClicks || edge == edgeViews }

func (b *base) emit(edge int, r record) {
	b.report.Out++
	if b.combines(edge) {
		r.time = windowOf(r.time)
		if i := slices.IndexFunc(b.held[edge], func(x record) bool { return x.key == r.key && x.time == r.time }); i >= 0 {
			b.held[edge][i].value += r.value
			return
		}
	}
	if b.held[edge] = append(b.held[edge], r); len(b.held[edge]) >= 4 {
		b.send(edge)
	}
}

func (b *base) send(edge int) {
	g := b.job.graph
	tasks := g.Stages[g.Edges[edge].To].Tasks
	for task := range tasks {
		if out := slices.DeleteFunc(slices.Clone(b.held[edge]), func(r record) bool {
			if edge == edgeSums {
				return int(r.time/window)%tasks != task
			}
			return int(r.key)%tasks != task
		}); len(out) > 0 {
			b.Send(edge, task, out)
		}
	}
	delete(b.held, edge)
}

func (b *base) Idle() error {
	for _, edge := range slices.Sorted(maps.Keys(b.held)) {
		if !b.combines(edge) {
			b.send(edge)
		}
	}
	return nil
}

func (b *base) Flush(edge int) error        { b.send(edge); return nil }
func (b *base) Committed(int64) error       { return nil }
func (b *base) Describe(into *graph.Report) { *into = b.report }
func (b *base) Close() error                { return nil }

// load returns the records that an operator has stored.
func (b *base) load() (batch, error) {
	b.job.mu.Lock()
	b.job.opened++
	b.job.mu.Unlock()
	var all batch
	err := b.State().Each(func(_, value []byte) error {
		all = append(all, records(value)...)
		return nil
	})
	return all, err
}

type source struct {
	base
	script
	offset int
}

func (j *job) newSource(c graph.Context) graph.Operator {
	return &source{base: j.base(c), script: j.scripts[c.Task().Stage][c.Task().Index]}
}

func (s *source) Open(context.Context) error {
	stored, err := s.load()
	if len(stored) > 0 {
		s.offset = int(stored[0].value)
	}
	return err
}

func (s *source) Process(int, graph.Batch) error { return errors.New("a source has no input") }

func (s *source) Step(inherited progress.Ranges) (graph.Status, error) {
	next := func() time.Time { return s.job.epoch.Add(s.start + time.Duration(s.offset)*s.gap) }
	for range 3 {
		if s.offset < len(s.events) && !s.Now().Before(next()) {
			e := s.events[s.offset]
			if s.emit(s.Task().Stage, e); e.from == stageClicks {
				s.emit(edgeRaw, e)
			}
			s.offset++
			s.report.In++
			s.job.mu.Lock()
			s.job.read++
			s.job.mu.Unlock()
		}
	}
	status := graph.Status{WakeAt: next()}
	if s.offset == len(s.events) {
		if status.WakeAt = s.job.epoch.Add(s.end); s.Now().Before(status.WakeAt) {
			status.Finished, status.Idle = inherited, true
			return status, nil
		}
		return graph.Status{Finished: progress.All()}, nil
	}
	oldest, oldestLive := int64(live), progress.End
	for _, e := range s.events[s.offset:] {
		if oldest = min(oldest, e.time); e.time >= live {
			oldestLive = min(oldestLive, e.time)
		}
	}
	status.Finished = progress.Before(oldest).Union(progress.Between(live, oldestLive))
	status.More = !s.Now().Before(next())
	return status, nil
}

func (s *source) Snapshot(_ int64, changes *stateapi.Batch) error {
	changes.Put([]byte("offset"), batch{{value: int64(s.offset)}}.bytes())
	return nil
}

// summer sums the values of each key and window. It writes only the entries that have changed, and fires two windows in a step.
type summer struct {
	base
	open     batch
	changed  batch // their keys
	finished progress.Ranges
}

func (j *job) newSummer(c graph.Context) graph.Operator { return &summer{base: j.base(c)} }

func (s *summer) Open(context.Context) (err error) {
	s.open, err = s.load()
	return err
}

func (s *summer) find(r record) int {
	return slices.IndexFunc(s.open, func(x record) bool { return x.key == r.key && x.time == r.time })
}

func (s *summer) touch(r record) {
	if r.value = 0; !slices.Contains(s.changed, r) {
		s.changed = append(s.changed, r)
	}
}

func (s *summer) Process(_ int, b graph.Batch) error {
	in, _ := b.(batch)
	for _, r := range in {
		s.report.In++
		r.from, r.time = int64(s.Task().Stage), windowOf(r.time)+window-1
		if r.from == stageTotals {
			r.key = r.time / window
		}
		if i := s.find(r); i >= 0 {
			s.open[i].value += r.value
		} else {
			s.open = append(s.open, r)
		}
		s.touch(r)
	}
	return nil
}

func (s *summer) Step(finished progress.Ranges) (graph.Status, error) {
	fired, more := 0, false
	s.open = slices.DeleteFunc(s.open, func(r record) bool {
		if !finished.Covers(windowOf(r.time), r.time+1) {
			return false
		}
		if fired++; fired > 2 {
			more = true
			return false
		}
		if s.touch(r); r.from == stageSums {
			s.emit(edgeSums, r)
			s.emit(edgeSumsOut, r)
		} else {
			s.emit(edgeTotals, r)
		}
		return true
	})
	if !more {
		s.finished = wholeWindows(finished)
	}
	return graph.Status{Finished: s.finished, More: more, Dirty: s.job.dirty * int64(len(s.changed))}, nil
}

func (s *summer) Snapshot(_ int64, changes *stateapi.Batch) error {
	for _, r := range s.changed {
		key := append([]byte("k"), batch{r}.bytes()...)
		if i := s.find(r); i >= 0 {
			changes.Put(key, s.open[i:i+1].bytes())
		} else {
			changes.Delete(key)
		}
	}
	s.changed = nil
	return nil
}

// sink stores each transaction in its checkpoint, and publishes it on commit or after a recovery.
type sink struct {
	base
	open, prepared batch
}

func (j *job) newSink(c graph.Context) graph.Operator { return &sink{base: j.base(c)} }

func (s *sink) Open(context.Context) error {
	stored, err := s.load()
	if err != nil || len(stored) == 0 {
		return err
	}
	s.prepared = stored[1:]
	return s.Committed(stored[0].value)
}

func (s *sink) Process(_ int, b graph.Batch) error {
	in, _ := b.(batch)
	s.open = append(s.open, in...)
	s.job.mu.Lock()
	defer s.job.mu.Unlock()
	s.job.written = append(s.job.written, in...)
	return nil
}

func (s *sink) Step(finished progress.Ranges) (graph.Status, error) {
	return graph.Status{Finished: finished}, nil
}

func (s *sink) Snapshot(checkpoint int64, changes *stateapi.Batch) error {
	s.prepared, s.open = s.open, nil
	changes.Put([]byte("transaction"), append(batch{{value: checkpoint}}, s.prepared...).bytes())
	return nil
}

func (s *sink) Committed(checkpoint int64) error {
	j, id := s.job, [2]int64{int64(s.Task().Index), checkpoint}
	j.mu.Lock()
	defer j.mu.Unlock()
	if earlier, ok := j.commits[id]; ok && !slices.Equal(earlier, s.prepared) {
		j.conflicts = append(j.conflicts, fmt.Errorf("wrong output: checkpoint %d was committed twice with different records", checkpoint))
	}
	j.commits[id] = s.prepared
	return nil
}
