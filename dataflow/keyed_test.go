// SPDX-License-Identifier: Apache-2.0

package dataflow_test

// This file runs the keyed operators on the engine.

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/dataflowtest"
)

// newVisits returns a dataflow with an input whose event time advances only by marks.
func newVisits() (*dataflow.Dataflow, *dataflowtest.Input[visit], dataflow.Stream[visit]) {
	df, in := dataflow.New("test"), dataflowtest.NewInput[visit]()
	df.KeyGroups = 4
	return df, in, dataflow.From(df, "in", in)
}

func second(n int64) time.Time { return time.Unix(n, 0) }

func collectResults[K comparable, V any](s dataflow.Stream[dataflow.Result[K, V]]) *dataflowtest.Output[string] {
	return dataflowtest.Collect(dataflow.Map(s, func(r dataflow.Result[K, V]) string { return fmt.Sprint(r.ID(), " ", r.Value) }), "out")
}

func expectTexts(t *testing.T, out *dataflowtest.Output[string], want ...string) {
	t.Helper()
	got := out.Take()
	slices.Sort(got)
	if slices.Sort(want); !slices.Equal(got, want) {
		t.Fatalf("got %d results %.2000s, want %d: %.2000s", len(got), fmt.Sprint(got), len(want), fmt.Sprint(want))
	}
}

func TestWindowsFeedWindowsWithoutDelay(t *testing.T) {
	type count = dataflow.Result[string, int64]
	df, in, visits := newVisits()
	counts := dataflow.Aggregate(dataflow.KeyBy(visits, userOf), "count", dataflow.Sliding(10*time.Second, 5*time.Second), dataflow.Count[visit]())
	top := dataflow.Aggregate(dataflow.KeyBy(counts, func(count) bool { return true }), "top", dataflow.Tumbling(5*time.Second),
		dataflow.TopK(1, func(a, b count) int { return cmp.Compare(a.Value, b.Value) }))
	out := dataflowtest.Collect(dataflow.Map(top, func(r dataflow.Result[bool, []count]) string { return r.Value[0].ID() }), "out")
	job := dataflowtest.Start(t, df)
	in.SendAt(second(1), visit{User: "ann"}, visit{User: "ann"}, visit{User: "bob"})
	in.SendAt(second(6), visit{User: "bob"}, visit{User: "bob"})
	in.Mark(second(5))
	job.Drain()
	expectTexts(t, out, "count/-5000-5000/ann")
	job.Restart()
	in.Mark(second(10))
	job.Drain()
	expectTexts(t, out, "count/0-10000/bob")
	in.End()
	job.Drain()
	expectTexts(t, out, "count/5000-15000/bob")
}

func TestKeyedStateMayOutgrowMemory(t *testing.T) {
	const users = 2000
	for name, windows := range map[string]dataflow.Windows{"tumbling": dataflow.Tumbling(time.Hour), "sessions": dataflow.Sessions(time.Hour)} {
		df, in, visits := newVisits()
		df.Memory = 64 << 10
		out := collectResults(dataflow.Aggregate(dataflow.KeyBy(visits, userOf), name, windows, dataflow.Sum(centsOf)))
		job := dataflowtest.Start(t, df)
		sums, random := map[string]int64{}, rand.New(rand.NewPCG(1, 2))
		for round := range 4 {
			for range users {
				v := visit{User: fmt.Sprint("user", random.IntN(users)), Cents: random.Int64N(100)}
				sums[v.User] += v.Cents
				in.Send(v)
			}
			if job.Drain(); round == 1 {
				job.Restart()
			}
		}
		in.End()
		job.Drain()
		var want []string
		for user, sum := range sums {
			want = append(want, fmt.Sprintf("%s/0-3600000/%s %d", name, user, sum))
		}
		expectTexts(t, out, want...)
	}
}

func TestAStreamJoinsItself(t *testing.T) {
	df, in, visits := newVisits()
	users := dataflow.KeyBy(visits, userOf)
	out := dataflowtest.Collect(dataflow.Union(
		dataflow.Join(users, users, "window", dataflow.Tumbling(10*time.Second), func(w dataflow.Window, l, r visit) string {
			return fmt.Sprint("until ", w.End.Unix(), l.Cents, r.Cents)
		}),
		dataflow.IntervalJoin(users, users, "interval", time.Second, 5*time.Second, func(l, r visit) string {
			return fmt.Sprint("near ", l.Cents, r.Cents)
		}),
	), "out")
	job := dataflowtest.Start(t, df)
	for _, at := range []int64{1, 8, 13} {
		in.SendAt(second(at), visit{User: "ann", Cents: at})
		job.Drain()
		job.Restart()
	}
	expectTexts(t, out, "near 8 13")
	in.End()
	job.Drain()
	expectTexts(t, out, "until 10 1 1", "until 10 1 8", "until 10 8 1", "until 10 8 8", "until 20 13 13")
}

type sumContext = dataflow.ProcessContext[string, int64, string]

type sumFunction = dataflow.ProcessFunction[string, visit, int64, string]

func TestProcessHasTimersAndSideOutputs(t *testing.T) {
	df, in, visits := newVisits()
	var refunds dataflow.SideOutput[string]
	out := dataflowtest.Collect(dataflow.Process(dataflow.KeyBy(visits, userOf), "sum", sumFunction{
		OnRecord: func(c *sumContext, v visit) {
			if v.Cents < 0 {
				refunds.Emit(c, c.Key())
				return
			}
			*c.State() += v.Cents
			c.SetTimer(c.Time().Add(time.Second))
			c.SetProcessingTimer(c.Now().Add(time.Minute))
		},
		OnTimer:           func(c *sumContext, at time.Time) { c.Emit(fmt.Sprint(c.Key(), " at ", at.Unix(), *c.State())) },
		OnProcessingTimer: func(c *sumContext, _ time.Time) { c.Emit(fmt.Sprint(c.Key(), " later ", c.HasState())) },
		Expiry:            5 * time.Second,
		SideOutputs:       []dataflow.AnySideOutput{&refunds},
	}), "out")
	side := dataflowtest.Collect(refunds.Stream(), "refunds")
	job := dataflowtest.Start(t, df)
	in.SendAt(second(1), visit{User: "ann", Cents: 3}, visit{User: "bob", Cents: -1}, visit{User: "ann", Cents: 4})
	job.Drain()
	expectTexts(t, side, "bob")
	job.Restart()
	in.Mark(second(10))
	job.Advance(59 * time.Second)
	expectTexts(t, out, "ann at 2 7")
	job.Advance(time.Second)
	expectTexts(t, out, "ann later false")
}

func TestFaultsOfProcessFunctionsNameTheOperator(t *testing.T) {
	var unlisted dataflow.SideOutput[int]
	for want, onRecord := range map[string]func(*sumContext, visit){
		"User:ann":               func(*sumContext, visit) { panic("boom") },
		"not in its SideOutputs": func(c *sumContext, _ visit) { unlisted.Emit(c, 1) },
		"no function OnTimer":    func(c *sumContext, _ visit) { c.SetTimer(c.Time()) },
	} {
		df, in, visits := newVisits()
		dataflowtest.Collect(dataflow.Process(dataflow.KeyBy(visits, userOf), "faulty", sumFunction{OnRecord: onRecord}), "out")
		in.Send(visit{User: "ann"})
		if err := dataflowtest.Start(t, df).TryDrain(); err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "faulty") {
			t.Errorf("the error %v lacks %q or the operator", err, want)
		}
	}
}

func TestReadingAnUnlistedSideOutputSaysWhereToListIt(t *testing.T) {
	defer func() {
		if text := fmt.Sprint(recover()); !strings.Contains(text, "SideOutput[int]") || !strings.Contains(text, "in the SideOutputs") {
			t.Errorf("the panic is %s", text)
		}
	}()
	new(dataflow.SideOutput[int]).Stream()
}

func TestAnUpgradeCannotChangeAnAggregate(t *testing.T) {
	build := func(size time.Duration, a dataflow.Aggregator[visit, int64, int64]) *dataflow.Dataflow {
		df, _, visits := newVisits()
		collectResults(dataflow.Aggregate(dataflow.KeyBy(visits, userOf), "spent", dataflow.Tumbling(size), a))
		return df
	}
	job := dataflowtest.Start(t, build(time.Second, dataflow.Sum(centsOf)))
	job.Drain()
	for _, df := range []*dataflow.Dataflow{build(time.Minute, dataflow.Sum(centsOf)), build(time.Second, dataflow.Max(centsOf))} {
		job.Upgrade(df)
		if err := job.TryDrain(); err == nil || !strings.Contains(err.Error(), "spent") {
			t.Errorf("the upgrade gave %v", err)
		}
	}
}
