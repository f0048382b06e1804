// SPDX-License-Identifier: Apache-2.0

package executor

// This file takes what a task and its copies emit, and sends it on in the name of the task.
//
// With all merges but ordered, tuple trees simply grow by the way to the copy and back. With ordered the task holds each tuple in a line until all before it are
// done, and a copy answers once for each, with all its emits: so no order of arrival matters, nor an answer that comes twice.

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/tuple"
	"github.com/gust-stream/gust/worker/internal/helpers"
)

// What has become of a tuple in a line; an emit that belongs to none travels as open.
const (
	open int64 = iota
	acked
	failed
)

// turn is a tuple of a bolt with merge ordered.
type turn struct {
	task    *task
	in      *tuple.Tuple
	number  int64
	until   int64 // when it fails, if it is still open
	outcome int64
	emits   []any // the name of a stream and values, for each
}

var errAnchors = errors.New("a bolt with merge ordered must anchor each emit on one tuple")

// beginLife is called before a task's bolt is made or its child started.
func (t *task) beginLife() {
	if c := t.copying; c != nil && c.original != 0 {
		c.mark = helpers.Mark{Life: 1 + rand.Int64N(1<<62)}
	}
}

// emitMerged is the emit of a task with copying. Who gets the tuple is not known yet, so the bolt is told of no task.
func (t *task) emitMerged(s *component.Stream, anchor *tuple.Tuple, more []*tuple.Tuple, values []any) error {
	c := t.copying
	if totals := c.totals[s.Index]; totals != nil {
		if err := totals.Check(values); err != nil {
			return fmt.Errorf("emit on stream %q: %w", s.Name, err)
		}
	}
	if t.turns != nil && len(more) > 0 {
		return fmt.Errorf("emit on stream %q: %w", s.Name, errAnchors)
	}
	if held := t.turns[anchor]; held != nil {
		if held.outcome != open {
			return fmt.Errorf("emit on stream %q: %w", s.Name, errSettled)
		}
		held.emits = append(held.emits, s.Name, values)
		return nil
	}
	c.mark.Number++
	if c.original == 0 {
		return t.pass(s.Index, c.mark, anchor, more, values)
	}
	t.send(&c.way, []int32{c.original}, anchor, more, nil, []any{c.mark.Life, c.mark.Number, open, []any{s.Name, values}})
	return nil
}

// pass sends a tuple to the task's receivers.
func (t *task) pass(stream int, from helpers.Mark, anchor *tuple.Tuple, more []*tuple.Tuple, values []any) (err error) {
	if totals := t.copying.totals[stream]; totals != nil {
		if err := totals.Check(values); err != nil {
			return err
		}
		values = totals.Add(from, values)
		if err := t.copying.watch.Holds(totals.Keys()); err != nil {
			t.Report(err)
		}
	}
	o := &t.outs[stream]
	if t.chosen, err = o.route.Choose(values, t.chosen[:0]); err != nil {
		return fmt.Errorf("emit on stream %q: %w", o.source.Stream, err)
	}
	t.send(o, t.chosen, anchor, more, nil, values)
	return nil
}

// passAll passes emits that were kept or sent, and settles the tuple that they are anchored on.
func (t *task) passAll(from helpers.Mark, anchor *tuple.Tuple, emits []any, ok bool) {
	for ; len(emits) >= 2; emits = emits[2:] {
		stream := slices.IndexFunc(t.streams, func(s *component.Stream) bool { return emits[0] == any(s.Name) })
		values, _ := emits[1].([]any)
		if stream < 0 || len(values) != len(t.streams[stream].Fields) {
			t.malformed(anchor)
			return
		}
		if err := t.pass(stream, from, anchor, nil, values); err != nil {
			t.Report(err)
			ok = false
		}
	}
	if ok {
		t.ack(anchor)
	} else {
		t.fail(anchor)
	}
}

// mergeIn takes what a copy has sent.
func (t *task) mergeIn(in *tuple.Tuple) {
	life, err1 := tuple.Get[int64](in, "life")
	number, err2 := tuple.Get[int64](in, "number")
	outcome, err3 := tuple.Get[int64](in, "outcome")
	emits, err4 := tuple.Get[[]any](in, "emits")
	switch line := t.copying.line; {
	case err1 != nil || err2 != nil || err3 != nil || err4 != nil:
		t.malformed(in)
	case outcome == open:
		if c := t.copying; c.declared.Merge.Folds() {
			if err := c.watch.Hears(helpers.Mark{Life: life, Number: number}); err != nil {
				t.Report(err)
			}
		}
		t.passAll(helpers.Mark{Life: life, Number: number}, in, emits, true)
	default:
		if len(line) > 0 && number >= line[0].number && number <= t.copying.lastTurn {
			if held := line[number-line[0].number]; held.outcome == open {
				held.outcome, held.emits = outcome, emits
				t.release(0)
			}
		}
		t.ack(in)
	}
}

// lineUp puts a tuple at the end of the line and gives its number. own says that the task's own bolt gets it.
func (t *task) lineUp(in *tuple.Tuple, own bool) int64 {
	c := t.copying
	c.lastTurn++
	held := &turn{task: t, in: in, number: c.lastTurn, until: t.now()}
	timeout := cmp.Or(int64(t.engine.timeout), 30*second)
	if c.line = append(c.line, held); own {
		t.turns[in] = held
		held.until += 2 * timeout // its tree is over by then: the bolt has forgotten it
	} else {
		held.until += timeout / 2 // those behind it still have time then
	}
	return held.number
}

// eachInLine visits the tuples in a task's line. A copy gets a tuple without its anchors, so no other place shows that its trees are alive.
func (t *task) eachInLine(visit func(*tuple.Tuple)) {
	if t.copying == nil {
		return
	}
	for _, held := range t.copying.line {
		visit(held.in)
	}
}

// endTurn is a bolt's ack or fail with merge ordered; false says that the tuple is in no line, as a tick.
func (c *core) endTurn(in *tuple.Tuple, outcome int64) bool {
	held := c.turns[in]
	if held == nil || held.outcome != open {
		return held != nil
	}
	held.outcome = outcome
	t := held.task
	if t.copying.original == 0 {
		t.release(0)
		return true
	}
	delete(c.turns, in)
	t.send(&t.copying.way, []int32{t.copying.original}, in, nil, nil, []any{int64(0), held.number, outcome, append([]any{}, held.emits...)})
	t.ack(in) // a failure is the original's to report; a gateway would bring this tuple again
	return true
}

// release lets go of the tuples at the head of the line that are done, or overdue by now.
func (t *task) release(now int64) {
	c := t.copying
	for len(c.line) > 0 && (c.line[0].outcome != open || now > c.line[0].until) {
		held := c.line[0]
		c.line[0], c.line = nil, c.line[1:]
		delete(t.turns, held.in)
		t.passAll(helpers.Mark{}, held.in, held.emits, held.outcome == acked)
	}
}

// failTurns fails all that the linked bolts of a life that is over had got.
func (c *core) failTurns() {
	for in := range c.turns {
		c.endTurn(in, failed)
	}
}

// forgetTurns is for an executor that has left. What is sent on is no longer its own, and the rest times out.
func (c *core) forgetTurns() {
	clear(c.turns)
	for _, t := range c.tasks {
		if t.copying != nil {
			t.copying.line = nil
		}
	}
}
