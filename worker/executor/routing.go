// SPDX-License-Identifier: Apache-2.0

package executor

// This file makes a task the router of its copies, and a copy take its tuples. merging.go has the way back.

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/topology/scaleout"
	"github.com/gust-stream/gust/tuple"
	"github.com/gust-stream/gust/worker/internal/helpers"
	"github.com/gust-stream/gust/worker/transfer"
)

// MeasureEvery is how often a task that may be copied has a new measure, which is made of so many looks at its queue.
const (
	MeasureEvery = 2 * time.Second
	looks        = 20
)

// copying is what a task has whose bolt may be copied, and what each of its copies has.
type copying struct {
	declared topology.Helpers
	way      out               // to its copies, or to its original
	totals   []*helpers.Totals // by Stream.Index; a copy only checks by them
	mark     helpers.Mark      // of the last emit

	// Of an original.
	copies   []int32
	route    atomic.Pointer[scaleout.Route]
	measure  atomic.Pointer[scaleout.Measure]
	picker   helpers.Router
	keys     map[[2]string][]int // the places of the grouping's fields, by component and stream
	source   *tuple.Source       // of the last tuple
	key      []int               // of that source
	since    int64               // the last measure
	looked   int
	busy     int
	line     []*turn // of merge ordered, oldest first, numbered without gaps
	lastTurn int64
	watch    helpers.Watch

	// Of a copy.
	original int32 // 0 in an original
	sources  map[origin]*tuple.Source
	used     bool // it has had a tuple
}

type origin struct {
	task   int32
	stream string
}

// equipCopying gives a task its copying, if its bolt is declared so. Copy j of the i-th of n tasks is the (j*n+i)-th of the copies, so a slide of the last ones
// takes some of each task's.
func (b *builder) equipCopying(t *task, to func(stream string) out) {
	id := topology.Original(b.config.Topology, t.component)
	declared, ok := topology.HelpersOf(b.config.Topology, id)
	if !ok {
		return
	}
	c := &copying{declared: declared, lastTurn: rand.Int64N(1 << 62)} // so that no answer to a worker before this one fits
	t.copying = c
	for _, s := range t.streams {
		c.totals = append(c.totals, helpers.NewTotals(declared, s.Fields))
	}
	if declared.Merge == topology.Ordered && t.turns == nil {
		t.turns = map[*tuple.Tuple]*turn{}
	}
	originals, all := b.tasks[id], b.tasks[id+topology.HelpersSuffix]
	if id != t.component {
		c.way, c.original, c.sources = to(topology.MergeStream), originals[int(t.id-all[0])%len(originals)], map[origin]*tuple.Source{}
		for from := range b.commons[id].Inputs {
			for _, task := range b.tasks[from.ComponentId] {
				c.sources[origin{task, from.StreamId}] = b.sources(task, from.StreamId)
			}
		}
		return
	}
	c.way, c.keys, c.since = to(topology.HelperStream), map[[2]string][]int{}, t.now()
	for i := int(t.id - originals[0]); i < len(all); i += len(originals) {
		c.copies = append(c.copies, all[i])
	}
	for from, g := range b.commons[id].Inputs {
		at := [2]string{from.ComponentId, from.StreamId}
		for _, field := range g.Fields {
			c.keys[at] = append(c.keys[at], slices.Index(b.commons[at[0]].Streams[at[1]].OutputFields, field))
		}
	}
	c.route.Store(new(b.routes[t.id]))
}

// SetRoutes says which tuples go to copies. Tasks that it does not name use none.
func (e *Engine) SetRoutes(routes scaleout.Routes) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.routes = routes
	for _, r := range e.crew.Load().runners {
		for _, t := range r.base().tasks {
			if t.copying != nil {
				t.copying.route.Store(new(routes[t.id]))
			}
		}
	}
}

// Measures gives the latest of each task here that may be copied.
func (e *Engine) Measures() (all []scaleout.Measure) {
	for _, r := range e.crew.Load().runners {
		for _, t := range r.base().tasks {
			if t.copying == nil || t.gone.Load() {
				continue
			}
			if m := t.copying.measure.Load(); m != nil {
				all = append(all, *m)
			}
		}
	}
	return all
}

// dormant says whether a task is a copy that was never needed. It has no child and gets no tick.
func (t *task) dormant() bool { return t.copying != nil && t.copying.original != 0 && !t.copying.used }

// admit takes each tuple of a task with copying, and says whether the task's own bolt is to execute it.
func (t *task) admit(in *tuple.Tuple) bool {
	c := t.copying
	switch {
	case c.original != 0:
		return t.unwrap(in)
	case in.Stream == topology.MergeStream:
		t.mergeIn(in)
		return false
	case in.Source != c.source:
		c.source, c.key = in.Source, c.keys[[2]string{in.Component, in.Stream}]
	}
	n := 0
	if len(in.Values) == len(in.Fields) {
		n = c.picker.Pick(c.route.Load(), in.Values, c.key)
	}
	// No sender waits within a circle, which a task and its copies are. So the task does what a full copy would have got, and holds up its own senders.
	own := n == 0 || n > len(c.copies) || t.engine.blocked(c.copies[n-1])
	anchor, number := in, int64(0)
	if t.turns != nil {
		anchor, number = nil, t.lineUp(in, own)
	}
	if own {
		return true
	}
	t.send(&c.way, c.copies[n-1:n], anchor, nil, nil, []any{int64(in.Task), in.Stream, number, in.Values})
	if anchor != nil {
		t.ack(in)
	}
	return false
}

func (e *Engine) blocked(task int32) bool {
	return e.Full(task) || e.config.Remote != nil && e.config.Remote.Blocked(task)
}

// behind says whether tuples wait for a task. Of one elsewhere only a part of its queue is known, some seconds late.
func (e *Engine) behind(task int32) bool {
	if c := e.crew.Load().find(task); c != nil && !c.gone.Load() {
		return c.inbox.Size() > 0
	}
	if e.config.Remote == nil {
		return false
	}
	load, _ := e.config.Remote.Load(task)
	return load > 0.001
}

// unwrap makes of what a router sent the tuple that the router had got.
func (t *task) unwrap(in *tuple.Tuple) bool {
	c := t.copying
	if !c.used {
		c.used = true
		transfer.Wake(t.wake) // for its child to be started
	}
	if in.Stream != topology.HelperStream {
		return true // it was unwrapped in the worker that this task has left
	}
	task, err1 := tuple.Get[int64](in, "task")
	stream, err2 := tuple.Get[string](in, "stream")
	number, err3 := tuple.Get[int64](in, "turn")
	values, err4 := tuple.Get[[]any](in, "values")
	source := c.sources[origin{int32(task), stream}]
	if err1 != nil || err2 != nil || err3 != nil || err4 != nil || source == nil {
		t.malformed(in)
		return false
	}
	in.Source, in.Values = source, values
	if t.turns != nil {
		t.turns[in] = &turn{task: t, in: in, number: number}
	}
	return true
}

func (t *task) malformed(in *tuple.Tuple) {
	t.Report(fmt.Errorf("task %d sent a tuple on stream %s that is not a valid scale-out message", in.Task, in.Stream))
	t.fail(in)
}

// watchScaleOut is an executor's look at its tasks that may be copied.
func (c *core) watchScaleOut(now int64) {
	waits := c.inbox.Size()+c.self.waiting() > 0
	for _, t := range c.tasks {
		t.release(now)
		own := t.copying
		if own.looked++; !c.router.Full() && (waits || slices.ContainsFunc(own.copies, c.engine.behind)) {
			own.busy++
		}
		if now-own.since < int64(MeasureEvery) {
			continue
		}
		tuples, keys := own.picker.Take()
		own.measure.Store(&scaleout.Measure{
			Task: t.id, Time: time.Now().UnixMilli(), Keys: keys,
			Rate: float64(tuples) / time.Duration(now-own.since).Seconds(), Busy: float64(own.busy) / float64(own.looked),
		})
		own.since, own.looked, own.busy = now, 0, 0
	}
}
