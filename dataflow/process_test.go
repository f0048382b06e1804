// SPDX-License-Identifier: Apache-2.0

package dataflow_test

// This file tests records in order, identities, and the errors for panics in keyed operators.

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/dataflowtest"
)

func TestInOrderSortsRecordsAndTimers(t *testing.T) {
	df, in, visits := newVisits()
	out := dataflowtest.Collect(dataflow.Process(dataflow.KeyBy(visits, userOf), "sorted", sumFunction{
		InOrder: true,
		OnRecord: func(c *sumContext, v visit) {
			c.Emit(strconv.FormatInt(v.Cents, 10))
			c.SetTimer(c.Time().Add(time.Second))
		},
		OnTimer: func(c *sumContext, at time.Time) { c.Emit(fmt.Sprint("timer", at.Unix())) },
	}), "out")
	job := dataflowtest.Start(t, df)
	for _, cents := range []int64{50, 21, 10, 20} {
		in.SendAt(second(cents/10), visit{User: "ann", Cents: cents})
		job.Drain()
		job.Restart()
	}
	in.Mark(second(5))
	job.Drain()
	if got := strings.Join(out.Take(), " "); got != "10 20 21 timer2 timer3" {
		t.Errorf("the calls were %s", got)
	}
}

func TestOnlyProcessFunctionsInOrderRunTwice(t *testing.T) {
	onRecord := func(*sumContext, visit) {}
	for want, f := range map[string]sumFunction{
		"<nil>":                 {OnRecord: onRecord, InOrder: true, Expiry: time.Hour},
		"unless it has InOrder": {OnRecord: onRecord},
		"uses processing time":  {OnRecord: onRecord, InOrder: true, OnProcessingTimer: func(*sumContext, time.Time) {}},
	} {
		df, _, visits := newVisits()
		df.Replicas = 2
		dataflow.Discard(dataflow.Process(dataflow.KeyBy(visits, userOf), "x", f))
		if _, err := df.Build(); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("want %q, got %v", want, err)
		}
	}
}

func TestIdentitiesOfJoinResultsAreStableAndDistinct(t *testing.T) {
	for _, order := range [][]int64{{1, 1, 2}, {2, 1, 1}} {
		df, in, visits := newVisits()
		users := dataflow.KeyBy(visits, userOf)
		sums := dataflow.Join(users, users, "join", dataflow.Tumbling(time.Second), func(_ dataflow.Window, l, r visit) int64 {
			return max(l.Cents, r.Cents)
		})
		out := dataflowtest.Collect(dataflow.Map(dataflow.Identify(sums, "id"), func(r dataflow.Identified[int64]) string {
			return fmt.Sprint(r.ID(), " ", r.Value)
		}), "out")
		job := dataflowtest.Start(t, df)
		for _, cents := range order {
			in.Send(visit{User: "ann", Cents: cents})
			job.Drain()
			job.Restart()
		}
		in.Mark(second(1))
		job.Drain()
		var want []string
		for n := range 5 {
			want = append(want, fmt.Sprintf("id/999/e52d9c508c502347344d8c07ad91cbd6/%d 2", n), fmt.Sprintf("id/999/dbc1b4c900ffe48d575b5da5c6380401/%d 1", n))
		}
		expectTexts(t, out, want[:9]...)
	}
}

func TestPanicsInKeyedOperatorsNameTheirCause(t *testing.T) {
	type keyed = dataflow.KeyedStream[string, visit]
	boom, window := errors.New("boom"), dataflow.Tumbling(time.Second)
	fail := func(visit) int64 { panic(boom) }
	add, same := func(n int64, _ visit) int64 { return n }, func(n int64) int64 { return n }
	aggregate := func(w dataflow.Windows, a dataflow.Aggregator[visit, int64, int64]) func(keyed) {
		return func(s keyed) { dataflow.Discard(dataflow.Aggregate(s, "x", w, a)) }
	}
	process := func(f sumFunction) func(keyed) {
		return func(s keyed) { dataflow.Discard(dataflow.Process(s, "x", f)) }
	}
	failingAdd, merge := func(_ int64, v visit) int64 { return fail(v) }, func(a, _ int64) int64 { return a }
	failingResult := dataflow.NewAggregator(add, merge, func(int64) int64 { panic(boom) })
	for want, operators := range map[string][]func(keyed){
		"on the record {User:ann": {
			aggregate(window, dataflow.Sum(fail)), aggregate(window, dataflow.NewAggregator(failingAdd, merge, same)),
			aggregate(window, dataflow.Ordered(failingAdd, same)), aggregate(dataflow.Sessions(time.Second), dataflow.Ordered(failingAdd, same)),
			process(sumFunction{InOrder: true, OnRecord: func(_ *sumContext, v visit) { fail(v) }}),
			func(s keyed) {
				dataflow.Discard(dataflow.IntervalJoin(s, s, "x", 0, 0, func(l, _ visit) int64 { return fail(l) }))
			},
		},
		"on the record [{User:ann": {
			func(s keyed) {
				dataflow.Discard(dataflow.Join(s, s, "x", window, func(_ dataflow.Window, l, _ visit) int64 { return fail(l) }))
			},
		},
		"for the key ann": {
			aggregate(window, failingResult), aggregate(dataflow.Sessions(time.Second), failingResult),
			process(sumFunction{OnRecord: func(c *sumContext, _ visit) { c.SetTimer(c.Time()) }, OnTimer: func(*sumContext, time.Time) { panic(boom) }}),
		},
	} {
		for i, addOperator := range operators {
			df, in, visits := newVisits()
			addOperator(dataflow.KeyBy(visits, userOf))
			in.Send(visit{User: "ann"})
			in.End()
			if err := dataflowtest.Start(t, df).TryDrain(); !errors.Is(err, boom) || !strings.Contains(err.Error(), `operator "x" panicked `+want) {
				t.Errorf("operator %d: want %q, got %.200v", i, want, err)
			}
		}
	}
}

func TestTheGreatestTimePassesThroughChainedWindows(t *testing.T) {
	type count = dataflow.Result[string, int64]
	df, in, visits := newVisits()
	counts := dataflow.Aggregate(dataflow.KeyBy(visits, userOf), "first", dataflow.Sessions(time.Hour), dataflow.Count[visit]())
	totals := dataflow.Aggregate(dataflow.KeyBy(counts, func(count) struct{} { return struct{}{} }), "second", dataflow.Tumbling(time.Hour),
		dataflow.Count[count]())
	out := dataflowtest.Collect(totals, "out")
	in.SendAt(time.UnixMilli(math.MaxInt64), visit{User: "ann"})
	in.SendAt(time.Time{}, visit{User: "ann"})
	in.End()
	dataflowtest.Start(t, df).Drain()
	results := out.Take()
	if len(results) != 2 || slices.ContainsFunc(results, func(r dataflow.Result[struct{}, int64]) bool {
		_, err := dataflow.JSON[dataflow.Result[struct{}, int64]]().Append(nil, &r)
		return err != nil || r.Value != 1
	}) {
		t.Errorf("the results are %v", results)
	}
}

func TestOnlyCompleteEventTimeExpiresState(t *testing.T) {
	for inOrder, want := range map[bool]string{false: "1 2 3", true: "1 2 1"} {
		df, in, visits := newVisits()
		out := dataflowtest.Collect(dataflow.Process(dataflow.KeyBy(visits, userOf), "count", sumFunction{
			InOrder: inOrder, Expiry: time.Minute,
			OnRecord: func(c *sumContext, _ visit) {
				*c.State()++
				c.Emit(strconv.FormatInt(*c.State(), 10))
			},
		}), "out")
		for _, at := range []int64{1, 4_000_000_000, 2} {
			in.SendAt(second(at), visit{User: "ann"})
		}
		job := dataflowtest.Start(t, df)
		job.Drain()
		in.End()
		job.Drain()
		if got := strings.Join(out.Take(), " "); got != want {
			t.Errorf("with InOrder %v, the counts are %s, want %s", inOrder, got, want)
		}
	}
}
