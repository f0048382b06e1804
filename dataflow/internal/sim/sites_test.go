// SPDX-License-Identifier: Apache-2.0

package sim_test

// This file runs dataflows over three sites through seeded schedules, and compares them with a plain reference. The seed also chooses the
// operators and their sites.

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/sealed"
	"github.com/gust-stream/gust/dataflow/internal/sim"
)

var (
	threeSites = []string{"eu", "us", "asia"}
	operators  = []string{"tumbling", "chained", "sliding", "stragglers", "sessions", "join", "interval", "timers", "late"}
)

func eventKey(e event) int64 { return e.Key }

func eventSum() dataflow.Aggregator[event, int64, int64] {
	return dataflow.Sum(func(e event) int64 { return e.Value })
}

func resultLines(s dataflow.Stream[result]) dataflow.Stream[string] {
	return dataflow.Map(s, func(r result) string { return line(r.Operator, r.Key, r.Start.UnixMilli(), r.Value) })
}

// spread builds the chosen operators. left has a split for each site and one more, and right has two.
func spread(rng *rand.Rand, chosen []string, left, right paced, out ledger) *dataflow.Dataflow {
	df, site := dataflow.New("sites"), func() string { return threeSites[rng.IntN(3)] }
	timed := dataflow.EventTime(func(e event) time.Time { return time.UnixMilli(e.Time) }, bound*ms)
	var lefts, late []dataflow.Stream[event]
	for i, splits := range []paced{left[:2], left[2:3], left[3:]} {
		s := dataflow.From(df, "left-"+threeSites[i], splits, timed, dataflow.InSite(threeSites[i]), dataflow.Tasks(len(splits)))
		lefts, late = append(lefts, s), append(late, dataflow.Late(s))
	}
	allLeft, allLate := dataflow.Union(lefts[0], lefts[1:]...), dataflow.Union(late[0], late[1:]...)
	allRight := dataflow.FromSites(df, "right", threeSites[1:], func(site string) dataflow.Source[event] {
		return right[slices.Index(threeSites, site)-1:][:1]
	}, timed, dataflow.Tasks(1))
	dataflow.Discard(allLeft)
	dataflow.Discard(allLate)
	dataflow.Discard(allRight)
	l, r := dataflow.KeyBy(allLeft, eventKey), dataflow.KeyBy(allRight, eventKey)
	var lines []dataflow.Stream[string]
	for _, name := range chosen {
		var s dataflow.Stream[string]
		switch name {
		case "tumbling":
			s = resultLines(dataflow.Aggregate(l, name, dataflow.Tumbling(10*ms), eventSum()).InSite(site()))
		case "chained":
			first := dataflow.Aggregate(l, "first", dataflow.Tumbling(10*ms), eventSum()).InSite(site())
			s = resultLines(dataflow.Aggregate(dataflow.KeyBy(first, func(r result) int64 { return r.Key % 2 }), name, dataflow.Tumbling(20*ms),
				dataflow.Sum(func(r result) int64 { return r.Value })).InSite(site()))
		case "sliding":
			s = resultLines(dataflow.Aggregate(l, name, dataflow.Sliding(30*ms, 10*ms), eventSum()).InSite(site()))
		case "stragglers":
			add, same := func(sum int64, e event) int64 { return sum + e.Value }, func(sum int64) int64 { return sum }
			sum := []dataflow.Aggregator[event, int64, int64]{
				eventSum(), dataflow.NewAggregator(add, func(a, b int64) int64 { return a + b }, same), dataflow.Ordered(add, same),
			}[rng.IntN(3)]
			s = resultLines(dataflow.Aggregate(r, name, dataflow.Sliding(6*ms, 4*ms), sum).InSite(site()))
		case "sessions":
			s = resultLines(dataflow.Aggregate(l, name, dataflow.Sessions(gap*ms), eventSum()).InSite(site()))
		case "join":
			s = dataflow.Join(l, r, name, dataflow.Tumbling(10*ms), func(_ dataflow.Window, l, r event) string { return line(name, l.Value, r.Value) }).InSite(site())
		case "interval":
			s = dataflow.IntervalJoin(l, r, name, -4*ms, 6*ms, func(l, r event) string { return line(name, l.Value, r.Value) }).InSite(site())
		case "timers":
			s = dataflow.Process(l, name, timers()).InSite(site())
		case "late":
			s = dataflow.Map(allLate, func(e event) string { return line(name, e.Value) })
		}
		lines = append(lines, s)
	}
	dataflow.To(dataflow.Union(lines[0], lines[1:]...), "out", out, dataflow.InSite(site()), dataflow.Tasks(1))
	return df
}

// stragglerSums has the sliding windows of the records, each of which enters those that its split has not finished.
func stragglerSums(p paced) (want []string) {
	sums := map[[2]int64]int64{}
	for _, split := range p {
		var newest int64
		for _, e := range split {
			newest = max(newest, e.Time)
			for start := e.Time - e.Time%4; start+6 > max(e.Time, newest-bound); start -= 4 {
				sums[[2]int64{e.Key, start}] += e.Value
			}
		}
	}
	for w, sum := range sums {
		want = append(want, line("stragglers", w[0], w[1], sum))
	}
	return want
}

func (l ledger) lines() []string {
	return slices.Sorted(slices.Values(slices.Concat(slices.Collect(maps.Values(l))...)))
}

func simulateSites(seed uint64, broken engine.Rule) (sim.Result, error) {
	rng := rand.New(rand.NewPCG(seed, 3))
	left, right, out := generate(rng, 4), generate(rng, 2), ledger{}
	var chosen []string
	for _, i := range rng.Perm(len(operators))[:1+rng.IntN(2)] {
		chosen = append(chosen, operators[i])
	}
	df := spread(rng, chosen, left, right, out)
	df.KeyGroups, df.CheckpointInterval, df.DisableCombiner = 2, time.Duration(20+rng.IntN(40))*ms, rng.IntN(8) == 0
	df.OutboxTasks, df.OutboxBytes = 1+rng.IntN(4)/3, []int64{0, 200}[rng.IntN(2)]
	plan, err := df.Build()
	if err != nil {
		return sim.Result{}, err
	}
	options := sim.Options{
		Seed: seed, Graph: sealed.Graph(plan).Open(), Memory: []int64{0, 64 << 10, 4 << 10}[rng.IntN(3)],
		Tuning: engine.Tuning{Window: []int{1, 1 << 20}[rng.IntN(2)], Broken: broken},
	}
	result, err := sim.Run(sim.Scenario{Options: options, Workers: 1 + rng.IntN(2), Faults: sim.SiteFaults(), Count: rng.IntN(6), Period: 2 * period})
	if err != nil {
		return result, err
	}
	want := slices.DeleteFunc(append(reference(left, right), stragglerSums(right)...), func(line string) bool {
		return !slices.ContainsFunc(chosen, func(name string) bool { return strings.HasPrefix(line, name) })
	})
	if slices.Sort(want); !slices.Equal(out.lines(), want) {
		return result, fmt.Errorf("%vgot  %v\nwant %v", plan, out.lines(), want)
	}
	return result, nil
}

func exactAcrossSites(t *testing.T, from, to uint64) {
	t.Helper()
	var faults, rollbacks int64
	for seed := from; seed < to; seed++ {
		result, err := simulateSites(seed, 0)
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		faults, rollbacks = faults+result.Faults, rollbacks+result.Rollbacks
	}
	if t.Logf("%d schedules had %d faults and %d rollbacks", to-from, faults, rollbacks); rollbacks == 0 {
		t.Error("no schedule has tested a recovery")
	}
}

func TestSitesAreExact(t *testing.T) {
	t.Parallel()
	exactAcrossSites(t, 0, 48)
}

func TestReferenceOfSitesNoticesABrokenRule(t *testing.T) {
	t.Parallel()
	for seed := range uint64(100) {
		if _, err := simulateSites(seed, engine.RuleFlushTag); err != nil {
			return
		}
	}
	t.Error("no schedule has noticed")
}
