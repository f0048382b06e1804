// SPDX-License-Identifier: Apache-2.0

package sim_test

// This file runs a dataflow with every kind of keyed operator through seeded schedules, and compares it with a plain reference.

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/sealed"
	"github.com/gust-stream/gust/dataflow/internal/sim"
)

const (
	period = 200 * time.Millisecond
	ms     = time.Millisecond
	// bound is how far out of order a record may be, and gap separates sessions. Times are even, so no two are exactly a gap apart.
	bound, gap = 8, 5
)

type result = dataflow.Result[int64, int64]

func generate(rng *rand.Rand, splits int) paced {
	p := make(paced, splits)
	for split := range p {
		for i := range int64(25) {
			p[split] = append(p[split], event{rng.Int64N(5), 1000 + 4*i + 2*rng.Int64N(9), 1 + rng.Int64N(1<<30)})
		}
	}
	return p
}

func line(operator string, numbers ...int64) string { return fmt.Sprint(operator, numbers) }

func build(left, right paced, out ledger) *dataflow.Dataflow {
	df := dataflow.New("all")
	timed := dataflow.EventTime(func(e event) time.Time { return time.UnixMilli(e.Time) }, bound*ms)
	key, sum := func(e event) int64 { return e.Key }, dataflow.Sum(func(e event) int64 { return e.Value })
	lefts := dataflow.From(df, "left", left, timed)
	l, r := dataflow.KeyBy(lefts, key), dataflow.KeyBy(dataflow.From(df, "right", right, timed), key)
	tumbling := dataflow.Aggregate(l, "tumbling", dataflow.Tumbling(10*ms), sum)
	windows := dataflow.Union(tumbling,
		dataflow.Aggregate(l, "sliding", dataflow.Sliding(30*ms, 10*ms), sum),
		dataflow.Aggregate(l, "sessions", dataflow.Sessions(gap*ms), sum),
		dataflow.Aggregate(dataflow.KeyBy(tumbling, func(r result) int64 { return r.Key % 2 }), "chained", dataflow.Tumbling(20*ms),
			dataflow.Sum(func(r result) int64 { return r.Value })))
	dataflow.To(dataflow.Union(
		dataflow.Map(windows, func(r result) string { return line(r.Operator, r.Key, r.Start.UnixMilli(), r.Value) }),
		dataflow.Map(dataflow.Late(lefts), func(e event) string { return line("late", e.Value) }),
		dataflow.Join(l, r, "join", dataflow.Tumbling(10*ms), func(_ dataflow.Window, l, r event) string { return line("join", l.Value, r.Value) }),
		dataflow.IntervalJoin(l, r, "interval", -4*ms, 6*ms, func(l, r event) string { return line("interval", l.Value, r.Value) }),
		dataflow.Process(l, "timers", timers()),
	), "out", out)
	return df
}

// timers emits, three milliseconds after each record, the key's sum up to that time.
func timers() dataflow.ProcessFunction[int64, event, []event, string] {
	type context = dataflow.ProcessContext[int64, []event, string]
	return dataflow.ProcessFunction[int64, event, []event, string]{
		OnRecord: func(c *context, e event) {
			*c.State() = append(*c.State(), e)
			c.SetTimer(time.UnixMilli(e.Time + 3))
		},
		OnTimer: func(c *context, at time.Time) {
			c.Emit(line("timers", c.Key(), at.UnixMilli(), sumUntil(*c.State(), c.Key(), at.UnixMilli())))
		},
	}
}

func sumUntil(events []event, key, at int64) (sum int64) {
	for _, e := range events {
		if e.Key == key && e.Time <= at {
			sum += e.Value
		}
	}
	return sum
}

// admit returns the records that are in time, in the order of their times, and the late ones.
func admit(p paced) (inTime, late []event) {
	for _, split := range p {
		var newest int64
		for _, e := range split {
			if newest = max(newest, e.Time); e.Time < newest-bound {
				late = append(late, e)
			} else {
				inTime = append(inTime, e)
			}
		}
	}
	slices.SortFunc(inTime, func(a, b event) int { return cmp.Compare(a.Time, b.Time) })
	return inTime, late
}

// inOpenWindows returns the records whose tumbling window their split has not finished.
func inOpenWindows(p paced, size int64) (open []event) {
	for _, split := range p {
		var newest int64
		for _, e := range split {
			if newest = max(newest, e.Time); e.Time-e.Time%size+size > newest-bound {
				open = append(open, e)
			}
		}
	}
	return open
}

func reference(left, right paced) (want []string) {
	lefts, late := admit(left)
	rights, _ := admit(right)
	for _, e := range late {
		want = append(want, line("late", e.Value))
	}
	type window struct {
		operator   string
		key, start int64
	}
	sums, previous, session := map[window]int64{}, map[int64]int64{}, map[int64]int64{}
	for _, e := range lefts {
		start := e.Time - e.Time%10
		if e.Time-previous[e.Key] > gap {
			session[e.Key] = e.Time
		}
		previous[e.Key] = e.Time
		for _, w := range []window{
			{"tumbling", e.Key, start},
			{"chained", e.Key % 2, start - start%20},
			{"sessions", e.Key, session[e.Key]},
			{"sliding", e.Key, start},
			{"sliding", e.Key, start - 10},
			{"sliding", e.Key, start - 20},
		} {
			sums[w] += e.Value
		}
		sums[window{"timers", e.Key, e.Time + 3}] = sumUntil(lefts, e.Key, e.Time+3)
		for _, r := range inOpenWindows(right, 10) {
			if r.Key == e.Key && r.Time/10 == e.Time/10 {
				want = append(want, line("join", e.Value, r.Value))
			}
		}
		for _, r := range rights {
			if r.Key == e.Key && r.Time >= e.Time-4 && r.Time <= e.Time+6 {
				want = append(want, line("interval", e.Value, r.Value))
			}
		}
	}
	for w, sum := range sums {
		want = append(want, line(w.operator, w.key, w.start, sum))
	}
	slices.Sort(want)
	return want
}

func simulate(seed uint64, broken engine.Rule) error {
	rng := rand.New(rand.NewPCG(seed, 2))
	left, right, out := generate(rng, 3), generate(rng, 1+rng.IntN(2)), ledger{}
	df := build(left, right, out)
	df.KeyGroups, df.CheckpointInterval = 2, time.Duration(10+rng.IntN(30))*ms
	plan, err := df.Build()
	if err != nil {
		return err
	}
	// With little memory, the operators evict their state and read it back.
	options := sim.Options{
		Seed: seed, Graph: sealed.Graph(plan).Open(), Memory: []int64{0, 64 << 10, 4 << 10}[rng.IntN(3)],
		Tuning: engine.Tuning{Window: []int{1, 1 << 20}[rng.IntN(2)], Broken: broken},
	}
	_, err = sim.Run(sim.Scenario{Options: options, Workers: 1 + rng.IntN(3), Faults: sim.AllFaults(), Count: rng.IntN(9), Period: 2 * period})
	if err != nil {
		return err
	}
	got, want := slices.Concat(slices.Collect(maps.Values(out))...), reference(left, right)
	if slices.Sort(got); !slices.Equal(got, want) {
		lacking := func(all, others []string) []string {
			return slices.DeleteFunc(slices.Clone(all), func(s string) bool { return slices.Contains(others, s) })
		}
		return fmt.Errorf("%d results in place of %d; unexpected: %v; missing: %v", len(got), len(want), lacking(got, want), lacking(want, got))
	}
	return nil
}

func exactlyOnce(t *testing.T, from, to uint64) {
	t.Helper()
	for seed := from; seed < to; seed++ {
		if err := simulate(seed, 0); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
}

func TestDataflowIsExact(t *testing.T) {
	t.Parallel()
	exactlyOnce(t, 0, 30)
}

func TestReferenceNoticesABrokenRule(t *testing.T) {
	t.Parallel()
	for seed := range uint64(100) {
		if simulate(seed, engine.RuleFlushBarrier) != nil && simulate(seed, 0) == nil {
			return
		}
	}
	t.Error("no schedule has noticed")
}
