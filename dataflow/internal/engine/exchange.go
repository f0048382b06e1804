// SPDX-License-Identifier: Apache-2.0

package engine

// This file moves batches, tags and barriers along edges.
//
// An edge has one channel from each worker with senders to each worker with receivers, also from a worker to itself. Its ends are an
// outlet and an inlet. A channel keeps its order, and speaks for all the senders of its worker: a tag has what all of them have finished,
// and a barrier is sent when all of them have passed it. A sender that has passed the barrier gets no work until then.
//
// Batches use credit, which the receiving worker returns when it has processed them. A sender gets work only while all its channels have
// credit, but may overdraw it within a turn, so receiving never blocks, and sending only as overflow.go describes.
// Tags and barriers need no credit. What follows a barrier waits at the inlet until all inlets of the stage have had that barrier. It holds
// only the credit of its own channel, so it cannot starve a channel whose barrier is still to come.

import (
	"encoding/binary"
	"slices"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
)

// batchCost is added to the size of each batch, so that credit also bounds their number.
const batchCost = 128

// stage is a worker's part of a stage.
type stage struct {
	*graph.Stage
	index   int
	tasks   []*task
	byIndex []*task // nil for the tasks of other workers
	inlets  []*inlet
	outputs []*output

	finished progress.Ranges // what all inlets have finished
	// aligned is the latest barrier that all inlets have had, and arrived counts those that have had the next.
	aligned int64
	arrived int
	// passed is the latest barrier that all tasks have passed, and waiting counts those that have passed the next.
	passed  int64
	waiting int
	// full says that a task in this worker is a full outbox, and held that the stage is or leads to one in any worker.
	full, held bool
}

// output is a worker's sending side of an edge.
type output struct {
	*graph.Edge
	index   int
	outlets []*outlet
	byTask  []*outlet         // for each receiver
	tags    []progress.Ranges // the latest of each task in stage.tasks
	sent    progress.Ranges   // what they have in common
}

// outlet is the sending end of a channel.
type outlet struct {
	edge  int
	stage *stage
	peer  *peer  // the receiving worker, or nil
	inlet *inlet // the other end, if it is in this worker
	used  int    // bytes of credit
}

// inlet is the receiving end of a channel.
type inlet struct {
	*graph.Edge
	index    int
	stage    *stage
	peer     *peer   // the sending worker, or nil
	outlet   *outlet // the other end, if it is in this worker
	finished progress.Ranges
	barrier  int64  // the latest
	held     []item // what has followed it, until the stage is aligned
	owed     int    // credit that has not been returned yet
}

// item is a batch, a tag or a barrier on its way to a task.
type item struct {
	kind  kind
	inlet *inlet
	// A batch for the task index is either decoded or data.
	index, cost int
	batch       graph.Batch
	data        []byte
	finished    progress.Ranges
	// records is the length of a batch, once it has been processed.
	records int
}

// assemble creates the tasks and channels of an attempt with the latest placement.
func (e *Engine) assemble(id uint64) *attempt {
	a := &attempt{id: id, layout: e.target}
	for _, name := range a.layout.workers {
		if p := e.peer(name); p != nil {
			p.member = &member{peer: p, outlets: make([]*outlet, len(e.graph.Edges)), inlets: make([]*inlet, len(e.graph.Edges))}
			a.members = append(a.members, p.member)
		}
	}
	for i := range e.graph.Stages {
		a.stages = append(a.stages, &stage{Stage: &e.graph.Stages[i], index: i, byIndex: make([]*task, e.graph.Stages[i].Tasks)})
	}
	keyed := 0
	a.layout.each(e.config.Self, func(stage, index int) {
		s := a.stages[stage]
		t := &task{attempt: a, stage: s, index: index, rank: len(s.tasks), tally: &e.tallies[stage][index], links: make([]link, len(e.graph.Edges))}
		s.tasks, s.byIndex[index], a.tasks = append(s.tasks, t), t, append(a.tasks, t)
		if s.Kind == graph.Source {
			a.sources = append(a.sources, t)
		}
		if s.Kind == graph.Keyed {
			keyed++
		}
	})
	a.memory = e.config.Memory / int64(max(1, keyed))
	for i := range e.graph.Edges {
		e.connect(a, i)
	}
	e.expectSources(a)
	a.expectAlignment()
	return a
}

// connect creates this worker's ends of an edge's channels.
func (e *Engine) connect(a *attempt, index int) {
	edge := &e.graph.Edges[index]
	from, to := a.stages[edge.From], a.stages[edge.To]
	out := &output{Edge: edge, index: index, byTask: make([]*outlet, to.Tasks), tags: make([]progress.Ranges, len(from.tasks))}
	for _, name := range a.layout.workers {
		p := e.peer(name)
		var in *inlet
		if len(to.tasks) > 0 && slices.Contains(a.layout.tasks[edge.From], name) {
			in = &inlet{Edge: edge, index: index, stage: to, peer: p}
			to.inlets = append(to.inlets, in)
		}
		var o *outlet
		if len(from.tasks) > 0 && slices.Contains(a.layout.tasks[edge.To], name) {
			o = &outlet{edge: index, stage: from, peer: p}
			out.outlets = append(out.outlets, o)
			for i, owner := range a.layout.tasks[edge.To] {
				if owner == name {
					out.byTask[i] = o
				}
			}
		}
		if p != nil {
			p.member.inlets[index], p.member.outlets[index] = in, o
		} else if in != nil {
			in.outlet, o.inlet = o, in
		}
	}
	from.outputs = append(from.outputs, out)
	for _, t := range from.tasks {
		l := &t.links[index]
		l.output, l.forward = out, t.index%to.Tasks
		if len(to.tasks) > 0 {
			l.forward = to.tasks[t.rank%len(to.tasks)].index
		}
		if edge.Routing == graph.Forward {
			t.outlets = append(t.outlets, out.byTask[l.forward])
		} else {
			t.outlets = append(t.outlets, out.outlets...)
		}
	}
}

// hasRoom reports whether all the channels to which a task may send have credit.
func (e *Engine) hasRoom(t *task) bool {
	for _, o := range t.outlets {
		if o.used >= e.tuning.Window {
			return false
		}
	}
	return true
}

// dispatch passes on what a task has sent in its turn. Tags follow the batches, which is always safe.
func (e *Engine) dispatch(t *task) {
	e.dispatchBatches(t)
	for _, out := range t.stage.outputs {
		if l := &t.links[out.index]; l.tagged {
			l.tagged, out.tags[t.rank] = false, l.tag
			e.meld(out)
		}
	}
}

func (e *Engine) dispatchBatches(t *task) {
	for _, s := range t.turn.sent {
		s.outlet.used += s.cost
		if s.batch != nil {
			e.arrive(item{kind: kindBatch, inlet: s.outlet.inlet, index: s.index, cost: s.cost, batch: s.batch})
		} else {
			e.totals.SentRecords += int64(s.records)
			e.send(s.outlet.peer, kindBatch, t.turn.encoded[s.from:s.to])
		}
	}
	t.attempt.emitted += int64(len(t.turn.sent))
}

// meld sends a tag if all the senders of this worker have finished more than the last one said.
func (e *Engine) meld(out *output) {
	common := out.tags[0]
	for _, tag := range out.tags {
		if common = common.Intersect(tag); out.sent.Includes(common) {
			return
		}
	}
	out.sent = common
	for _, o := range out.outlets {
		if o.peer == nil {
			e.arrive(item{kind: kindTag, inlet: o.inlet, finished: common})
		} else {
			e.send(o.peer, kindTag, common.Append(binary.AppendUvarint(nil, uint64(o.edge))))
		}
	}
}

// pass records that one of a stage's tasks has passed a barrier. After the last of them, it sends the barrier.
func (e *Engine) pass(s *stage) {
	if s.waiting++; s.waiting < len(s.tasks) {
		return
	}
	s.passed, s.waiting = s.passed+1, 0
	for _, out := range s.outputs {
		for _, o := range out.outlets {
			if o.peer == nil {
				e.arrive(item{kind: kindBarrier, inlet: o.inlet})
			} else {
				e.send(o.peer, kindBarrier, binary.LittleEndian.AppendUint64(binary.AppendUvarint(nil, uint64(o.edge)), uint64(s.passed)))
			}
		}
	}
	for _, t := range s.tasks {
		e.consider(t)
	}
}

// arrive handles the next item of a channel.
func (e *Engine) arrive(it item) {
	in, s := it.inlet, it.inlet.stage
	switch {
	case in.barrier > s.aligned && e.tuning.Broken != RuleAlignInputs:
		in.held = append(in.held, it)
	case it.kind == kindBatch:
		e.enqueue(s.byIndex[it.index], it)
	case it.kind == kindTag:
		in.finished = in.finished.Union(it.finished)
		common := in.finished
		for _, other := range s.inlets {
			if e.tuning.Broken != RuleAllSenders {
				common = common.Intersect(other.finished)
			}
		}
		if !s.finished.Includes(common) {
			s.finished = common
			for _, t := range s.tasks {
				e.enqueue(t, item{kind: kindTag, finished: common})
			}
		}
	default:
		in.barrier++
		if s.arrived++; s.arrived == len(s.inlets) {
			e.align(s)
		}
	}
}

// align gives a stage's tasks the barrier that all its inlets have had, and then what has followed it.
func (e *Engine) align(s *stage) {
	s.aligned, s.arrived = s.aligned+1, 0
	for _, t := range s.tasks {
		e.enqueue(t, item{kind: kindBarrier})
	}
	for _, in := range s.inlets {
		held := in.held
		in.held = nil
		for _, it := range held {
			e.arrive(it)
		}
	}
}

// consumed returns the credit of a batch that has been processed. Another worker gets it in amounts that are worth a record.
func (e *Engine) consumed(it *item) {
	in := it.inlet
	if in.peer == nil {
		e.refund(in.outlet, it.cost)
	} else if in.owed += it.cost; in.owed >= e.tuning.Window/4 {
		e.send(in.peer, kindCredit, binary.AppendUvarint(binary.AppendUvarint(nil, uint64(in.index)), uint64(in.owed)))
		in.owed = 0
	}
}

func (e *Engine) refund(o *outlet, bytes int) {
	wasFull := o.used >= e.tuning.Window
	if o.used -= bytes; wasFull && o.used < e.tuning.Window {
		e.room.Broadcast()
		for _, t := range o.stage.tasks {
			e.consider(t)
		}
	}
}
