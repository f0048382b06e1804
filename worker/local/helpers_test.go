// SPDX-License-Identifier: Apache-2.0

package local

// This file compares linked bolts with and without copies, while their routes change.

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/topology/scaleout"
	"github.com/gust-stream/gust/worker/executor"
)

const copiedRows = 6000

// folder is the bolt of a merge: a running total of each key, or none to two tuples for each.
func folder(merge string, ran *atomic.Int32, trouble func(n int64) error) component.Bolt {
	totals, counted := map[int64]int64{}, false
	return component.Basic(func(t *component.Tuple, out *component.BasicOutput) error {
		if !counted {
			counted = true
			ran.Add(1)
		}
		key, _ := t.Value("key")
		n, _ := t.Values[1].(int64)
		if t.Component != "keys" || t.Stream != "default" {
			panic(t.Source)
		}
		if err := trouble(n); err != nil {
			return err
		}
		k, _ := key.(int64)
		value := n * 7919 % 10007
		switch old, seen := totals[k]; {
		case merge == "concat" || merge == "ordered":
			for i := range n % 3 {
				if err := out.Emit(k, 3*n+i); err != nil {
					return err
				}
			}
			return nil
		case merge == "sum":
			totals[k]++
		case !seen || (value < old) == (merge == "min"):
			totals[k] = value
		}
		return out.Emit(k, totals[k])
	})
}

// runCopied gives what the receiver got from each of two tasks for each key, and how many bolts had a tuple.
func runCopied(t *testing.T, merge string, declare bool, trouble func(where string, n int64) error) (map[string][]int64, int32) {
	t.Helper()
	var engine *executor.Engine
	var ran atomic.Int32
	var mu sync.Mutex
	var spout *ledger
	got := map[string][]int64{}
	top := component.NewTopology("copied").MaxSpoutPending(200).MessageTimeout(600)
	if entry := map[string]any{"merge": merge, "most": 2}; declare {
		if merge != "concat" && merge != "ordered" {
			entry["key"], entry["value"] = []any{"key"}, "value"
		}
		top.Set("gust.topology.copies", map[string]any{"fold": entry})
	}
	top.Spout("rows", func() component.Spout { return spout }).Output("text", "n")
	top.Bolt("keys", func() component.Bolt {
		return component.Basic(func(in *component.Tuple, out *component.BasicOutput) error {
			n, _ := in.Values[1].(int64)
			if n%500 == 499 {
				routes, copies := scaleout.Routes{}, int(n/500+1)%3
				for task := range int32(12) {
					routes[task] = scaleout.Route{Copies: copies, By: scaleout.ByRange}
				}
				engine.SetRoutes(routes)
			}
			return out.Emit(n%41, n)
		})
	}).Output("key", "n").From("rows").Shuffle()
	top.Bolt("fold", func() component.Bolt {
		return folder(merge, &ran, func(n int64) error { return trouble("fold", n) })
	}).Parallelism(1).Tasks(2).Output("key", "value").From("keys").Fields("key")
	top.Bolt("sink", func() component.Bolt {
		return component.Basic(func(in *component.Tuple, _ *component.BasicOutput) error {
			value, _ := in.Values[1].(int64)
			if err := trouble("sink", value); err != nil {
				return err
			}
			from := fmt.Sprint(in.Component, in.Task, in.Stream, in.Fields)
			if merge != "ordered" {
				from += fmt.Sprint(in.Values[0])
			}
			mu.Lock()
			defer mu.Unlock()
			got[from] = append(got[from], value)
			return nil
		})
	}).From("fold").Shuffle()
	finish(t, top, func(done func()) { spout = newLedger(copiedRows, done) }, Options{started: func(e *executor.Engine) { engine = e }})
	return got, ran.Load()
}

func TestHelpersChangeNoResult(t *testing.T) {
	for _, merge := range []string{"sum", "min", "max", "concat", "ordered"} {
		t.Run(merge, func(t *testing.T) {
			none := func(string, int64) error { return nil }
			want, _ := runCopied(t, merge, false, none)
			got, ran := runCopied(t, merge, true, none)
			for _, all := range []map[string][]int64{want, got} {
				for from, values := range all {
					switch merge { // a count by ones has the very same tuples
					case "min", "max":
						all[from] = []int64{int64(len(values)), values[len(values)-1]}
					case "concat":
						slices.Sort(values)
					}
				}
			}
			if diff := cmp.Diff(want, got); diff != "" || ran != 6 {
				t.Errorf("%d of 6 bolts ran; (-alone +copied):\n%s", ran, diff)
			}
		})
	}
}

// A copy that answers nothing holds up the line only until its tuple has failed.
func TestOrderedOutlastsALostTuple(t *testing.T) {
	var spout *ledger
	var lost atomic.Bool
	top := component.NewTopology("lost").MaxSpoutPending(20).MessageTimeout(2)
	top.Set("gust.topology.copies", map[string]any{"pass": map[string]any{"merge": "ordered", "most": 1}})
	top.Spout("rows", func() component.Spout { return spout }).Output("text", "n")
	top.Bolt("pass", func() component.Bolt { return &loser{lost: &lost} }).From("rows").Shuffle()
	sum := finish(t, top, func(done func()) { spout = newLedger(100, done) }, Options{started: func(e *executor.Engine) {
		e.SetRoutes(scaleout.Routes{2: {Copies: 1, By: scaleout.ByRange}})
	}})
	if !lost.Load() || sum.Components["pass"].Failed == 0 {
		t.Errorf("%+v", sum)
	}
}

// loser forgets the first tuple that task 3, the copy, gets.
type loser struct {
	lost *atomic.Bool
	task int32
}

func (l *loser) Prepare(ctx *component.Context, _ *component.Output) error {
	if l.task = ctx.Task; ctx.Component != "pass" {
		return errors.New(ctx.Component)
	}
	return nil
}

func (l *loser) Execute(t *component.Tuple, out *component.Output) error {
	if l.task != 3 || l.lost.Swap(true) {
		out.Ack(t)
	}
	return nil
}

// The message timeout is beyond the test's patience, so each failure must find its way to the spout.
func TestFailuresPassRouterAndMerge(t *testing.T) {
	for _, merge := range []string{"concat", "ordered"} {
		t.Run(merge, func(t *testing.T) {
			var once sync.Map
			got, _ := runCopied(t, merge, true, func(where string, n int64) error {
				if _, again := once.LoadOrStore(fmt.Sprint(where, n), true); again || n%97 != 0 {
					return nil
				}
				if where == "fold" && n%(97*20) == 0 {
					panic("as planned")
				}
				return errors.New("as planned")
			})
			distinct := map[int64]bool{}
			for _, values := range got {
				for _, value := range values {
					distinct[value] = true
				}
			}
			if len(distinct) != copiedRows {
				t.Errorf("%d different tuples of %d", len(distinct), copiedRows)
			}
		})
	}
}
