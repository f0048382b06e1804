// SPDX-License-Identifier: Apache-2.0

package multilang

// This file tests answers that come before their emits.

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/tuple"
)

// chooser gives each emit a task of its own and remembers what went where.
type chooser struct {
	*runner
	next  int32
	went  []string // in the form of told.py's log
	after int      // how many of them were not chosen ahead
}

func (c *chooser) Choose(*component.Stream) ([]int32, bool) {
	c.next++
	return []int32{c.next, -c.next}, true
}

func (c *chooser) EmitTo(to []int32, _ *component.Stream, _ *tuple.Tuple, _ []*tuple.Tuple, _ any, values []any) error {
	c.went = append(c.went, fmt.Sprintf("2 %v [%d, %d]", values[0], to[0], to[1]))
	return nil
}

func (c *chooser) Emit(s *component.Stream, anchor *tuple.Tuple, more []*tuple.Tuple, id any, values []any, want bool) ([]int32, error) {
	c.after++
	to, _ := c.Choose(s)
	if !want {
		to = nil
	}
	return to, c.EmitTo([]int32{c.next, -c.next}, s, anchor, more, id, values)
}

// split has a splitter work through sentences of twenty words under a chooser.
func split(t *testing.T, ids TaskIDs, env map[string]string, command ...string) *chooser {
	t.Helper()
	b, cfg := newBed(t, Settings{TaskIDs: ids}, command...)
	cfg.Env = env
	c := &chooser{runner: b.runner}
	b.bolt = NewBolt(cfg, streams()[:1], c, b.events, b.logger())
	b.run(b.bolt.Run)
	const sentences = 200
	for i := range sentences {
		var words []string
		for j := range 20 {
			words = append(words, fmt.Sprint("w", i, "-", j))
		}
		b.deliver(strings.Join(words, " "))
	}
	b.until("acks", func() bool { return len(b.acked) == sentences })
	if len(c.went) != 20*sentences {
		t.Fatalf("%d emits", len(c.went))
	}
	return c
}

func TestTaskIDsAhead(t *testing.T) {
	t.Parallel()
	c := split(t, TaskIDsAuto, nil, python(t), script(t, "told.py"))
	if diff := cmp.Diff(c.went, c.logs); diff != "" {
		t.Errorf("where words went, and what the child was told: %s", diff)
	}
	if c.after > len(c.went)/2 {
		t.Errorf("%d of %d emits were answered after they came", c.after, len(c.went))
	}
}

// An emit that pystorm cannot write uses up an answer all the same.
func TestTaskIDsAheadForPystorm(t *testing.T) {
	t.Parallel()
	c := split(t, TaskIDsAuto, nil, python(t), script(t, "pystorm_told.py"))
	told := slices.DeleteFunc(c.logs, func(l string) bool { return !strings.HasPrefix(l, "2 w") })
	if diff := cmp.Diff(c.went, told); diff != "" || c.after > len(c.went)/2 {
		t.Errorf("%d emits were answered after they came; where words went, and what the child was told: %s", c.after, diff)
	}
}

func TestTaskIDsIgnored(t *testing.T) {
	t.Parallel()
	c := split(t, TaskIDsIgnored, nil, python(t), script(t, "told.py"))
	told := slices.DeleteFunc(slices.Clone(c.logs), func(l string) bool { return strings.HasSuffix(l, " []") })
	if c.after != len(c.went) || len(told) > len(c.went)/2 {
		t.Errorf("%d of %d emits chose by themselves; the child was told of %d", c.after, len(c.went), len(told))
	}
}

// Others than storm.py, and those who want it, are answered after each emit.
func TestTaskIDsAfter(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	if c := split(t, TaskIDsExact, nil, python(t), script(t, "told.py")); c.after != len(c.went) || !slices.Equal(c.went, c.logs) {
		t.Errorf("%d of %d emits chose by themselves", c.after, len(c.went))
	}
	if c := split(t, TaskIDsAuto, nil, "node", script(t, "split.js")); c.after != len(c.went) {
		t.Errorf("storm.js: %d of %d emits chose by themselves", c.after, len(c.went))
	}
	// It writes like storm.py, which it does not have.
	if c := split(t, TaskIDsAuto, map[string]string{"PYTHONPATH": ""}, python(t), script(t, "child.py"), "splits"); c.after != len(c.went) {
		t.Errorf("a child of its own: %d of %d emits chose by themselves", c.after, len(c.went))
	}
}

func TestAheadFollowsTheChild(t *testing.T) {
	t.Parallel()
	wide := 1
	a := ahead{choose: func() ([]int32, bool) { return make([]int32, wide), wide > 0 }}
	turn := func(emits int) (told int) {
		for range emits {
			a.next(true)
		}
		a.more(0, 0, func([]int32) { told++ })
		return told
	}
	for _, step := range []struct{ emits, told, ahead int }{{0, 0, 0}, {1, 2, 2}, {2, 4, 4}, {1, 0, 3}, {3, 6, 6}, {5000, maxAhead, maxAhead}} {
		if told := turn(step.emits); told != step.told || len(a.told) != step.ahead {
			t.Errorf("after %d emits %d were told, %d are ahead: %+v", step.emits, told, len(a.told), step)
		}
	}
	wide = maxAhead / 2
	if turn(2 * maxAhead); len(a.told) != 2 {
		t.Errorf("%d long lists are ahead", len(a.told))
	}
	a.told, a.emits, a.tuples, wide = nil, 0, 0, 1
	for range 12 {
		a.next(true)
	}
	if a.more(10, 2, func([]int32) {}); len(a.told) != 60 {
		t.Errorf("%d are ahead for ten tuples with six emits each", len(a.told))
	}
	wide = 0
	if turn(100); len(a.told) != 0 || a.choose != nil {
		t.Errorf("%d are ahead though values decide", len(a.told))
	}
}
