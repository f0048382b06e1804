// SPDX-License-Identifier: Apache-2.0

package engine

// This file lets idle source tasks inherit the progress of others, so that they do not hold windows back.
//
// An idle task is offered what all active tasks of its own source have finished. If none is active, it is offered what any of them has
// finished, or had reached when it ended. Other sources count only when no task of its own source is active or waits for records, because
// their clocks may differ, and only those that lead to a keyed stage together with it. The task adopts the offer as its own statement, so
// it reaches windows as an ordinary tag, and is checkpointed. Workers send summaries only to those that have an idle task.

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
)

// activity says whether a source task holds event time back.
type activity uint8

const (
	activityIdle    activity = iota // it follows any source, or has ended
	activityWaiting                 // it follows only the other tasks of its source
	activityReading                 // it follows nobody
)

// summary is the progress of some source tasks.
type summary struct {
	// activity is the greatest among them. finished is what all those that are reading have finished, or else what any has.
	activity activity
	finished progress.Ranges
}

func (s summary) with(other summary) summary {
	switch {
	case s.activity == activityReading && other.activity == activityReading:
		return summary{activityReading, s.finished.Intersect(other.finished)}
	case s.activity == activityReading:
		return s
	case other.activity == activityReading:
		return other
	}
	return summary{max(s.activity, other.activity), s.finished.Union(other.finished)}
}

func (s summary) equal(other summary) bool {
	return s.activity == other.activity && s.finished.Equal(other.finished)
}

func (s summary) append(dst []byte) []byte { return s.finished.Append(append(dst, byte(s.activity))) }

func (r *reader) summary() summary {
	return summary{activity(r.below(int(activityReading) + 1)), r.ranges()}
}

func summaryOf(s *graph.Status) summary {
	switch {
	case s.Finished.IsAll():
		return summary{activityIdle, s.Reached}
	case !s.Idle:
		return summary{activityReading, s.Finished}
	case s.Waiting:
		return summary{activityWaiting, s.Finished}
	}
	return summary{activityIdle, s.Finished}
}

// partnersOf returns, for each source stage, the other sources that lead to a keyed stage together with it.
func partnersOf(g *graph.Graph) [][]int {
	upstream, partners := make([][]int, len(g.Stages)), make([][]int, len(g.Stages))
	for i := range g.Stages {
		if g.Stages[i].Kind == graph.Source {
			upstream[i] = []int{i}
		}
		for _, edge := range g.Edges {
			if s := &g.Stages[i]; edge.To == i && (s.Kind == graph.Keyed || s.IsOutbox() && s.Border.Keyed) {
				upstream[i] = append(upstream[i], upstream[edge.From]...)
			}
		}
		slices.Sort(upstream[i])
		upstream[i] = slices.Compact(upstream[i])
		for _, source := range upstream[i] {
			for _, other := range upstream[i] {
				if other != source && !slices.Contains(partners[source], other) {
					partners[source] = append(partners[source], other)
				}
			}
		}
	}
	return partners
}

// inheritance is what an attempt knows about its sources. Its slices are indexed by stage.
type inheritance struct {
	inherits bool // a source task of this worker has been idle
	partners [][]int
	own      []summary
	ownAt    time.Time
	// A source task of this worker has changed its statement, it has also run out of work, or a summary has arrived.
	sourcesChanged, sourcesRest, heardSources bool
}

// expectSources makes every source task count as reading until it says otherwise.
func (e *Engine) expectSources(a *attempt) {
	initial := func(worker Worker) []summary {
		summaries := make([]summary, len(a.stages))
		for i, s := range a.stages {
			if s.Kind == graph.Source && slices.Contains(a.layout.tasks[i], worker) {
				summaries[i].activity = activityReading
			}
		}
		return summaries
	}
	a.partners, a.own = partnersOf(e.graph), initial(e.config.Self)
	for _, m := range a.members {
		m.told, m.sources = slices.Clone(a.own), initial(m.peer.name)
	}
	for _, t := range a.sources {
		t.stated.activity = activityReading
	}
}

// state takes in the status of a source task.
func (a *attempt) state(t *task) {
	s := &t.status
	t.idle = s.Idle && !s.Finished.IsAll()
	if stated := summaryOf(s); !stated.equal(t.stated) {
		t.stated, a.sourcesChanged, a.inherits = stated, true, a.inherits || t.idle
		a.sourcesRest = a.sourcesRest || !s.More || s.Idle
	}
}

func (e *Engine) inherit(a *attempt) {
	if !a.inherits && !a.anyHas(flagInherits) {
		return
	}
	changed := a.sourcesChanged && (a.sourcesRest || e.due(a.ownAt.Add(tagInterval)))
	if changed {
		a.ownAt, a.sourcesChanged, a.sourcesRest = e.now, false, false
		clear(a.own)
		for _, t := range a.sources {
			a.own[t.stage.index] = a.own[t.stage.index].with(t.stated)
		}
	}
	for _, m := range a.members {
		if s := &m.peer.status; s.attempt == a.id && s.flags&flagInherits != 0 {
			e.tell(a, m)
		}
	}
	if !changed && !a.heardSources {
		return
	}
	a.heardSources = false
	for _, t := range a.sources {
		if !t.idle {
			continue
		}
		if offer := a.offer(t.stage.index); !t.stated.finished.Includes(offer) && !t.finished.Includes(offer) && !offer.IsAll() {
			t.finished, t.wantsStep = t.finished.Union(offer), true
			e.consider(t)
		}
	}
}

// tell sends a worker the summaries that have changed.
func (e *Engine) tell(a *attempt, m *member) {
	for stage, own := range a.own {
		if !own.equal(m.told[stage]) {
			m.told[stage] = own
			e.send(m.peer, kindSources, own.append(binary.AppendUvarint(nil, uint64(stage))))
		}
	}
}

// offer returns what the idle tasks of a source inherit.
func (a *attempt) offer(stage int) progress.Ranges {
	own := a.summarize(stage)
	if own.activity != activityIdle {
		return own.finished
	}
	var others summary
	for _, partner := range a.partners[stage] {
		others = others.with(a.summarize(partner))
	}
	return own.finished.Union(others.finished)
}

// summarize returns the summary of a source's tasks in all workers.
func (a *attempt) summarize(stage int) summary {
	all := a.own[stage]
	for _, m := range a.members {
		all = all.with(m.sources[stage])
	}
	return all
}
