// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file handles the records whose time their split has finished.
//
// An edge to windows carries only the whole windows of what the task has stated, and the task states no more than the split has finished.
// A record outside the split's whole windows can therefore still take that edge, whatever the other splits have done.

import (
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/keyed"
	"github.com/gust-stream/gust/dataflow/internal/progress"
)

// warnEvery is the least time between two warnings of one split's dropped records, and between two reports of one task.
const warnEvery = 30 * time.Second

// lateness is what a source's task needs for such records.
type lateness struct {
	// keyedEdges and sinkEdges are those that the main output leads to. They are empty if the bound alone decides what is late.
	keyedEdges, sinkEdges []int
	// admits has the keyed.Input.Admits of each keyed edge that has one.
	admits map[int]func(t int64, finished progress.Ranges) bool
	// mayMiss says that a process function passes late records on to a table, but also to an operator for which they may be too late.
	mayMiss bool
	// reportError, if not nil, shows an error as a problem of the stage. reportAt is the earliest time for the next one.
	reportError func(error)
	reportAt    time.Time
}

func (h *sourceHead[T]) findEdges(from *outlet) {
	for _, r := range from.readers {
		switch {
		case r.input == nil:
			for _, out := range r.node.outlets {
				h.findEdges(out)
			}
		case r.node.stage.kind == graph.Sink:
			h.sinkEdges = append(h.sinkEdges, h.task.edges[r])
		default:
			h.addKeyedEdge(h.task.edges[r], r)
		}
	}
}

func (h *sourceHead[T]) addKeyedEdge(edge int, r *reader) {
	h.keyedEdges = append(h.keyedEdges, edge)
	admits := r.input.admits
	if r.node.stage.passesLate {
		if readers := lateReadersOf(r.node); readers.table {
			admits = keyed.AdmitsAll
			h.mayMiss = h.mayMiss || readers.other
		}
	}
	if admits != nil {
		if h.admits == nil {
			h.admits = map[int]func(int64, progress.Ranges) bool{}
		}
		h.admits[edge] = admits
	}
}

// lateReaders says which keyed operators a late result would reach: a table, for which no change is too late, and any other.
type lateReaders struct{ table, other bool }

func lateReadersOf(n *node) (found lateReaders) {
	for _, out := range n.outlets {
		for _, r := range out.readers {
			var behind lateReaders
			switch stage := r.node.stage; {
			case stage == nil:
				behind = lateReadersOf(r.node)
			case stage.passesLate:
				behind = lateReadersOf(r.node)
				behind.other = behind.other || !behind.table
			case stage.hasTable && r.index == 1:
				behind.table = true
			default:
				behind.other = stage.kind == graph.Keyed
			}
			found = lateReaders{found.table || behind.table, found.other || behind.other}
		}
	}
	return found
}

// closedEdges returns the keyed edges that can no longer take a split's record of the time t.
func (h *sourceHead[T]) closedEdges(s *splitState[T], t int64) (closed []int) {
	if len(h.keyedEdges) == 0 || outside(s.Split).Contains(t) {
		return h.keyedEdges
	}
	finished := s.clock.Finished()
	for _, edge := range h.keyedEdges {
		if admits := h.admits[edge]; admits != nil && admits(t, finished) {
			continue
		}
		if round := h.task.graph.Edges[edge].Round; round == nil || round(finished).Contains(t) {
			closed = append(closed, edge)
		}
	}
	return closed
}

// ajarEdges returns task.ajar for a split's record of the time t, or nil if no closed edge leads to an open window of it.
func (h *sourceHead[T]) ajarEdges(s *splitState[T], closed []int, t int64) (ajar map[int][]int64) {
	for _, edge := range closed {
		stragglers := h.task.stragglers[edge]
		if stragglers == nil || outside(s.Split).Contains(t) {
			continue
		}
		if times := stragglers(t, s.clock.Finished()); times != nil {
			if ajar == nil {
				ajar = map[int][]int64{}
			}
			ajar[edge] = times
		}
	}
	return ajar
}

// sendStragglers sends each record once with each time.
func sendStragglers[T any](sender graph.Sender[T], values []T, times []int64) error {
	for i := range values {
		for j := range times {
			if err := sender.Consume(values[i:i+1], times[j:j+1]); err != nil {
				return err
			}
		}
	}
	return nil
}

// behind takes a batch of one record, and reports whether all its windows are open. Otherwise the record is late, and behind passes it to
// those operators and sliding windows that can still use it.
func (h *sourceHead[T]) behind(s *splitState[T], values []T, times []int64) (keep bool, err error) {
	closed := h.closedEdges(s, times[0])
	if len(closed) == 0 && len(h.keyedEdges) > 0 && !h.mayMiss {
		return true, nil
	}
	if h.report.Late++; h.emitLate != nil {
		h.late.add(&values[0], times[0])
	} else {
		h.warnOfDrop(s, times[0])
	}
	ajar := h.ajarEdges(s, closed, times[0])
	if len(closed) == len(h.keyedEdges) && ajar == nil {
		return false, nil
	}
	// No other record may be held in the stage while edges are closed.
	if err := h.task.release(true); err != nil {
		return false, err
	}
	h.task.closed, h.task.ajar = slices.Concat(closed, h.sinkEdges), ajar
	defer func() { h.task.closed, h.task.ajar = nil, nil }()
	if err := h.emit(values, times); err != nil {
		return false, err
	}
	return false, h.task.release(true)
}

func (h *sourceHead[T]) warnOfDrop(s *splitState[T], t int64) {
	if s.dropped++; h.now.Before(s.warnAt) {
		return
	}
	const advice = "raise the bound for out-of-order records, or read dataflow.Late"
	s.warnAt = h.now.Add(warnEvery)
	h.task.Log().Warn("dropping late records; "+advice,
		zap.String("split", s.ID), zap.Int64("dropped", s.dropped), zap.Time("record_time", time.UnixMilli(t).UTC()))
	if h.reportError != nil && !h.now.Before(h.reportAt) {
		h.reportAt = s.warnAt
		h.reportError(fmt.Errorf("late records of split %q are dropped; %s", s.ID, advice))
	}
}
