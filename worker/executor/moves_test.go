// SPDX-License-Identifier: Apache-2.0

package executor_test

// This file moves a bolt between two engines while tuples flow.

import (
	"sync"
	"sync/atomic"
	"testing"

	"github.com/gust-stream/gust/multilang/component"
)

// moving is the task that moves: the one after the acker's, so in the second engine at first.
const moving = 2

// tell has one engine follow the assignment that puts the task into the engine to.
func (p *pair) tell(engine, to int) {
	p.t.Helper()
	if engine == to {
		if err := p.one[engine].Adopt([2]int32{moving, moving}); err != nil {
			p.t.Fatal(err)
		}
		p.links[engine].home.Store(moving)
	} else {
		p.links[engine].home.Store(0)
		p.one[engine].Release([2]int32{moving, moving})
	}
	p.one[engine].Wake()
}

func (p *pair) has(engine int) bool { return p.one[engine].Stats()[[2]int32{moving, moving}] != nil }

// The bolt holds tuples back until it has ten or is closed, as one with state does. Nothing times out, so what is lost is never acked.
func TestMovesLoseNothing(t *testing.T) {
	t.Parallel()
	var acked, twice, open atomic.Int64
	var seen sync.Map
	top := small("moves").Ackers(1).MessageTimeout(3600)
	top.Spout("spout", numbers(1<<40, func(int) { acked.Add(1) })).Output("n")
	top.Bolt("bolt", func() component.Bolt {
		var held []*component.Tuple
		var out *component.Output
		flush := func() {
			for _, t := range held {
				out.Ack(t)
			}
			held = nil
		}
		return &bolt{
			prepare: func(_ *component.Context, o *component.Output) error {
				out = o
				open.Add(1)
				return nil
			},
			execute: func(t *component.Tuple, _ *component.Output) error {
				if _, again := seen.Swap(t.Values[0], true); again {
					twice.Add(1)
				}
				if held = append(held, t); len(held) == 10 {
					flush()
				}
				return nil
			},
			closing: func() { flush(); open.Add(-1) },
		}
	}).From("spout").Shuffle()
	p := newPair(t, top, func() bool { return false })
	b := &bed{t: t, limit: patience, Engine: p.one[0]}
	for round := range 12 {
		before, to := acked.Load(), round%2
		b.eventually("tuples flow", func() bool { return acked.Load() > before+1000 })
		if round%3 == 0 { // the old worker hears of it first
			p.tell(1-to, to)
			b.eventually("it has left", func() bool { return !p.has(1 - to) })
		}
		p.tell(to, to)
		p.tell(1-to, to)
		b.eventually("it runs once", func() bool { return p.has(to) && !p.has(1-to) && open.Load() == 1 })
	}
	emitted := int(p.one[0].Counts()["spout"].Emitted)
	for n := range emitted {
		b.eventually("each tuple was executed", func() bool { _, ok := seen.Load(n); return ok })
	}
	if c := p.counts("spout"); emitted == 0 || c.Failed != 0 || twice.Load() != 0 {
		t.Errorf("of %d tuples %d failed and %d came twice", emitted, c.Failed, twice.Load())
	}
	if err := p.one[0].Adopt([2]int32{moving, moving + 1}); err == nil {
		t.Error("an executor was adopted whose tasks others have")
	}
}

func TestWhatALeavingBoltKeepsFails(t *testing.T) {
	t.Parallel()
	const n = 20
	var acked, lives atomic.Int64
	top := component.NewTopology("keeps").Ackers(1).MessageTimeout(3600)
	top.Spout("spout", numbers(n, func(int) { acked.Add(1) })).Output("n")
	top.Bolt("bolt", func() component.Bolt {
		if lives.Add(1) > 1 {
			return acks(nothing)()
		}
		return &bolt{execute: func(*component.Tuple, *component.Output) error { return nil }}
	}).From("spout").Shuffle()
	p := newPair(t, top, func() bool { return false })
	b := &bed{t: t, limit: patience, Engine: p.one[0]}
	b.eventually("the bolt has all", func() bool { return p.counts("bolt").Executed == n })
	p.tell(0, 0)
	p.tell(1, 0)
	b.eventually("all are replayed and acked", func() bool { return acked.Load() == n })
}
