// SPDX-License-Identifier: Apache-2.0

package engine

// This file pauses the sources that feed a full outbox, and no others.
//
// Pausing all of them would deadlock two sites that send to each other, because neither would read the other's outbox. Credit cannot do the
// job either, because barriers would wait behind the batches that an outbox does not take. Each worker therefore tells the others which of
// its outboxes are full, and every worker pauses its tasks of the sources that lead there.

import (
	"encoding/binary"
	"slices"

	"github.com/gust-stream/gust/dataflow/internal/graph"
)

// congest takes in a change of Status.Full.
func (e *Engine) congest(t *task) {
	t.full = t.status.Full
	s, a := t.stage, t.attempt
	full := slices.ContainsFunc(s.tasks, func(t *task) bool { return t.full })
	if full == s.full {
		return
	}
	s.full = full
	body := append(binary.AppendUvarint(nil, uint64(s.index)), 0)
	if full {
		body[len(body)-1] = 1
	}
	for _, m := range a.members {
		e.send(m.peer, kindFull, body)
	}
	e.holdSources(a)
}

// handleFull takes in what congest has sent.
func (e *Engine) handleFull(m *member, r *reader) bool {
	stage, full := r.below(len(e.graph.Stages)), r.below(2) == 1
	if !r.whole() {
		return false
	}
	if m.full == nil {
		m.full = map[int]bool{}
	}
	m.full[stage] = full
	e.holdSources(e.attempt)
	return true
}

// holdSources marks the stages that lead to a full outbox in any worker.
func (e *Engine) holdSources(a *attempt) {
	for _, s := range slices.Backward(a.stages) {
		s.held = s.full || slices.ContainsFunc(a.members, func(m *member) bool { return m.full[s.index] }) ||
			slices.ContainsFunc(e.graph.Edges, func(edge graph.Edge) bool { return edge.From == s.index && a.stages[edge.To].held })
	}
	for _, t := range a.sources {
		e.consider(t)
	}
}

// paused reports whether a source must not read. An inbox goes on while the job is inactive, so that the edges between sites drain.
func (t *task) paused() bool {
	a := t.attempt
	return a.paused || t.stage.held || a.inactive && !t.stage.IsInbox()
}

// congestion names an outbox that pauses this worker's sources, or returns nil.
func (a *attempt) congestion() *graph.Border {
	for _, s := range a.stages {
		if s.held && s.IsOutbox() {
			return s.Border
		}
	}
	return nil
}
