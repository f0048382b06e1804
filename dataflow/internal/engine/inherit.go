// SPDX-License-Identifier: Apache-2.0

package engine

// This file lets idle sources inherit the progress of the others, so that they do not hold windows back.
//
// An idle source is offered what all active sources have finished. If none is active, it is offered what any idle one has finished.
// Sources that have ended do not count, because their progress says nothing about the time. The source adopts the offer as its own
// statement, so it reaches windows as an ordinary tag, and is checkpointed. Workers send summaries only to those that have an idle source.

import (
	"slices"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
)

// summary is the progress of some sources.
type summary struct {
	// active says that at least one of them is active. finished is then what all the active ones have finished, and otherwise what any
	// idle one has.
	active   bool
	finished progress.Ranges
}

func (s summary) with(other summary) summary {
	switch {
	case s.active && other.active:
		return summary{true, s.finished.Intersect(other.finished)}
	case s.active:
		return s
	case other.active:
		return other
	}
	return summary{false, s.finished.Union(other.finished)}
}

func (s summary) append(dst []byte) []byte {
	if s.active {
		return s.finished.Append(append(dst, 1))
	}
	return s.finished.Append(append(dst, 0))
}

func (r *reader) summary() summary { return summary{r.below(2) == 1, r.ranges()} }

// inheritance is what an attempt knows about its sources.
type inheritance struct {
	inherits bool // a source of this worker has been idle
	own      summary
	ownAt    time.Time
	// A source of this worker has changed its statement, it has also run out of work, or a summary has arrived.
	sourcesChanged, sourcesRest, heardSources bool
}

// expectSources makes every worker that has a source count as active until it says otherwise.
func (e *Engine) expectSources(a *attempt) {
	a.own.active = len(a.sources) > 0
	for _, m := range a.members {
		m.told = a.own
		for _, s := range a.stages {
			m.sources.active = m.sources.active || s.Kind == graph.Source && slices.Contains(a.layout.tasks[s.index], m.peer.name)
		}
	}
}

// state takes in the status of a source.
func (a *attempt) state(t *task) {
	if s := &t.status; s.Idle != t.idle || !s.Finished.Equal(t.stated) {
		t.stated, t.idle = s.Finished, s.Idle
		a.sourcesChanged, a.inherits = true, a.inherits || s.Idle && !s.Finished.IsAll()
		a.sourcesRest = a.sourcesRest || !s.More || s.Idle
	}
}

func (e *Engine) inherit(a *attempt) {
	if !a.inherits && !a.anyHas(flagInherits) {
		return
	}
	changed := a.sourcesChanged && (a.sourcesRest || e.due(a.ownAt.Add(tagInterval)))
	if changed {
		a.own, a.ownAt, a.sourcesChanged, a.sourcesRest = summary{}, e.now, false, false
		for _, t := range a.sources {
			if !t.stated.IsAll() {
				a.own = a.own.with(summary{!t.idle, t.stated})
			}
		}
	}
	for _, m := range a.members {
		if s := &m.peer.status; s.attempt == a.id && s.flags&flagInherits != 0 && (m.told.active != a.own.active || !m.told.finished.Equal(a.own.finished)) {
			m.told = a.own
			e.send(m.peer, kindSources, a.own.append(nil))
		}
	}
	if !changed && !a.heardSources {
		return
	}
	a.heardSources = false
	all := a.own
	for _, m := range a.members {
		all = all.with(m.sources)
	}
	for _, t := range a.sources {
		if t.idle && !t.stated.Includes(all.finished) && !t.finished.Includes(all.finished) && !all.finished.IsAll() {
			t.finished, t.wantsStep = t.finished.Union(all.finished), true
			e.consider(t)
		}
	}
}
