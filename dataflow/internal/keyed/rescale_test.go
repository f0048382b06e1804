// SPDX-License-Identifier: Apache-2.0

package keyed

// This file changes the number of key groups of running operators, and compares their results with those of a single group.

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/gust-stream/gust/dataflow/internal/codec"
	"github.com/gust-stream/gust/dataflow/internal/progress"
)

// rescaledOperators returns a constructor for a task of each kind of operator. The first has an accumulator whose order matters.
func rescaledOperators(t failer, s *Stage[string], shape Shape) []func() *driver {
	pair := func(l, r record) string { return fmt.Sprint(l, r) }
	return []func() *driver{
		func() *driver {
			in, plan := Aggregate(s, keyOf, NewShape(shape.size, shape.size, 0), "collect", Collect[record](),
				func(key string, window progress.Range, all *[]Stamped[record]) string {
					return fmt.Sprint(key, window, *all)
				})
			return newDriver(t, plan, in)
		},
		func() *driver { return countDriver(t, s, shape) },
		func() *driver {
			left, right, plan := WindowJoin(s, keyOf, keyOf, shape, func(w progress.Range, l, r record) string { return fmt.Sprint(w, pair(l, r)) })
			return newDriver(t, plan, left, right)
		},
		func() *driver {
			in, plan := Sessions(s, keyOf, shape.size, "count", Count[record](), countResult)
			return newDriver(t, plan, in)
		},
		func() *driver {
			left, right, plan := IntervalJoin(s, keyOf, keyOf, -shape.slide, shape.size, pair)
			return newDriver(t, plan, left, right)
		},
		func() *driver {
			plan, in := processPlan(s, ProcessOptions{InOrder: true}, func(c *Call[string, int], emit func(...any)) Function[record] {
				return Function[record]{
					OnRecord: func(r record) {
						*c.State()++
						c.SetTimer(r.Time + shape.size)
					},
					OnTimer: func(int64) { emit(*c.State()) },
				}
			})
			return newDriver(t, plan, in)
		},
	}
}

// rescaleDrivers takes a checkpoint of the old tasks, and returns new ones that continue from it.
func rescaleDrivers(s *Stage[string], old []*driver, groups int, create func() *driver) ([]*driver, error) {
	r, next := s.Rescaler(len(old), groups), make([]*driver, groups)
	for i := range next {
		next[i] = create()
	}
	emit := func(task int, key, value []byte) {
		if next[task].store.entries[string(key)] != nil {
			next[task].t.Fatalf("the entry %q was emitted twice", key)
		}
		next[task].store.entries[string(key)] = bytes.Clone(value)
	}
	each := func(visit func(task int, key, value []byte) error) (err error) {
		for task, d := range old {
			err = errors.Join(err, restore(d, func(key, value []byte) error { return visit(task, key, value) }))
		}
		return err
	}
	for _, d := range old {
		d.checkpoint()
	}
	err := each(r.Survey)
	if err == nil {
		err = r.Plan(emit)
	}
	if err == nil {
		err = each(func(task int, key, value []byte) error { return r.Route(task, key, value, emit) })
	}
	if err != nil {
		return nil, err
	}
	for _, d := range old {
		next[0].results = append(next[0].results, d.results...)
	}
	for _, d := range next {
		d.restart()
	}
	return next, nil
}

func TestResultsDoNotDependOnRescaling(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := drawScenario(t)
		slide := rapid.Int64Range(1, 20).Draw(t, "slide")
		operators := rescaledOperators(t, s.stage, NewShape(slide*rapid.Int64Range(1, 3).Draw(t, "slides"), slide, 0))
		operator := operators[rapid.IntRange(0, len(operators)-1).Draw(t, "operator")]
		create := func() *driver {
			d := operator()
			d.memory = []int64{1, 3000, 1 << 30}[s.random.IntN(3)]
			return d
		}
		single, tasks := operator(), []*driver{create(), create(), create()}
		settle := func(finished progress.Ranges) {
			for _, d := range tasks {
				// With little memory, timers wait for a checkpoint.
				for d.finish(finished); ; d.checkpoint() {
					if d.settle(); !finished.IsAll() || d.status.Finished.IsAll() {
						break
					}
				}
			}
		}
		for _, e := range s.events {
			single.give(e.records...)
			single.finish(e.finished)
			single.settle()
			for i, d := range tasks {
				d.consume(slices.DeleteFunc(slices.Clone(e.records), func(r record) bool { return codec.Group(s.stage.hash(r.Key), len(tasks)) != i })...)
				if d.flush(); s.random.IntN(2) == 0 { // The other tasks lag behind.
					d.finish(e.finished)
					d.step()
				}
				if s.random.IntN(2) == 0 {
					d.checkpoint()
				}
			}
			if s.random.IntN(4) > 0 {
				continue
			}
			groups := 1 + s.random.IntN(7)
			next, err := rescaleDrivers(s.stage, tasks, groups, create)
			if errors.Is(err, errFiring) {
				settle(e.finished)
				next, err = rescaleDrivers(s.stage, tasks, groups, create)
			}
			single.must(err)
			tasks = next
		}
		settle(progress.All())
		var results []string
		for _, d := range tasks {
			results = append(results, d.results...)
		}
		want := single.results
		single.results = results
		single.compare(want)
	})
}

func TestAKeyInTheWrongGroupIsRefused(t *testing.T) {
	s := testStage()
	create := func() *driver { return counter(t, s, ProcessOptions{}) }
	tasks := []*driver{create(), create()}
	tasks[1-codec.Group(s.hash("stray"), 2)].give(record{Key: "stray"})
	if _, err := rescaleDrivers(s, tasks, 3, create); err == nil || !strings.Contains(err.Error(), "the key stray is stored in key group") {
		t.Errorf("got %v", err)
	}
}
