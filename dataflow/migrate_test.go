// SPDX-License-Identifier: Apache-2.0

package dataflow_test

// This file upgrades jobs whose stored types change.

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/dataflowtest"
)

type narrow struct {
	Note  *string
	Cents int32
}

type wide struct {
	Tags  []string
	Cents int64
}

type text struct{ Digits string }

// storing builds a job with one operator of each kind, all of which store values of the type V.
func storing[V any](in *dataflowtest.Input[visit], out *dataflowtest.Output[string], of func(int64) V, cents func(V) int64) *dataflow.Dataflow {
	df := dataflow.New("test")
	df.KeyGroups, df.Memory = 2, 1
	values := dataflow.KeyBy(dataflow.Map(dataflow.From(df, "in", in), func(v visit) V { return of(v.Cents) }), func(V) string { return "k" })
	add := func(a, b V) V { return of(cents(a) + cents(b)) }
	show := func(name string, values ...*V) string {
		words := []string{name}
		for _, v := range values {
			words = append(words, strconv.FormatInt(cents(*v), 10))
		}
		return strings.Join(words, " ")
	}
	process := func(name string, inOrder bool) dataflow.Stream[string] {
		return dataflow.Process(values, name, dataflow.ProcessFunction[string, V, []V, string]{
			InOrder: inOrder, OnRecord: func(c *dataflow.ProcessContext[string, []V, string], v V) {
				if *c.State() = append(*c.State(), v); len(*c.State()) == 2 {
					c.Emit(show(name, &(*c.State())[0], &v))
				}
			},
		})
	}
	hour := dataflow.Tumbling(time.Hour)
	streams := []dataflow.Stream[string]{
		process("ordered", true),
		dataflow.Join(values, values, "join", hour, func(_ dataflow.Window, l, r V) string { return show("join", &l, &r) }),
		dataflow.IntervalJoin(values, values, "near", time.Second, time.Hour, func(l, r V) string { return show("near", &l, &r) }),
		dataflow.JoinTable(values, values, "table", nil, func(l V, r *V) string { return show("table", &l, r) }),
		dataflow.LeftIntervalJoin(values, values, "left", time.Second, time.Hour, func(l V, r *V) string { return fmt.Sprint(show("left", &l), r != nil) }),
	}
	result := func(r dataflow.Result[string, V]) string { return show(r.Operator, &r.Value) }
	updates := dataflow.AggregateUpdates(values, "updates", hour, dataflow.Reduce(add), dataflow.Firing{})
	dataflow.To(dataflow.Union(process("process", false), append(streams,
		dataflow.Map(dataflow.Aggregate(values, "windows", hour, dataflow.Reduce(add)), result),
		dataflow.Map(dataflow.Aggregate(values, "sessions", dataflow.Sessions(time.Hour), dataflow.Reduce(add)), result),
		dataflow.Map(updates, func(u dataflow.Update[string, V]) string { return result(u.Result) }))...), "out", out)
	return df
}

func TestEveryOperatorContinuesWithChangedFields(t *testing.T) {
	in, out := dataflowtest.NewInput[visit](), new(dataflowtest.Output[string])
	job := dataflowtest.Start(t, storing(in, out, func(n int64) narrow { return narrow{new("x"), int32(n)} }, func(v narrow) int64 { return int64(v.Cents) }))
	in.SendAt(second(1), visit{Cents: 7})
	job.Drain()
	job.Upgrade(storing(in, out, func(n int64) wide { return wide{Cents: n} }, func(v wide) int64 { return v.Cents }))
	job.Drain()
	job.Restart()
	in.SendAt(second(5), visit{Cents: 5e9})
	in.End()
	job.Drain()
	expectTexts(t, out, "process 7 5000000000", "ordered 7 5000000000", "near 7 5000000000", "left 7true", "left 5000000000false",
		"join 7 7", "join 7 5000000000", "join 5000000000 7", "join 5000000000 5000000000", "table 7 7", "table 5000000000 5000000000",
		"windows 5000000007", "sessions 5000000007", "updates 5000000007")
}

// totals builds a job that keeps a state of the type S for each user.
func totals[S any](
	in *dataflowtest.Input[visit], out *dataflowtest.Output[string], add func(*S, int64), migrate func(dataflow.Stream[string]),
) *dataflow.Dataflow {
	df := dataflow.New("test")
	df.KeyGroups = 4
	s := dataflow.Process(dataflow.KeyBy(dataflow.From(df, "in", in), userOf), "total", dataflow.ProcessFunction[string, visit, S, string]{
		OnRecord: func(c *dataflow.ProcessContext[string, S, string], v visit) {
			add(c.State(), v.Cents)
			c.Emit(fmt.Sprint(c.Key(), *c.State()))
		},
	})
	if migrate != nil {
		migrate(s)
	}
	dataflow.To(s, "out", out)
	return df
}

func TestAMigrationConvertsAllKeysOrNone(t *testing.T) {
	in, out := dataflowtest.NewInput[visit](), new(dataflowtest.Output[string])
	old := totals(in, out, func(s *text, n int64) { s.Digits += strconv.FormatInt(n, 10) }, nil)
	next := func(refused string) *dataflow.Dataflow {
		return totals(in, out, func(s *wide, n int64) { s.Cents += n }, func(s dataflow.Stream[string]) {
			dataflow.Migrate(s, func(old text) (w wide, err error) {
				if _, err = fmt.Sscan(old.Digits, &w.Cents); old.Digits == refused {
					err = errors.New("no")
				}
				return w, err
			})
		})
	}
	without := totals(in, out, func(s *wide, n int64) { s.Cents += n }, nil)
	job := dataflowtest.Start(t, old)
	in.Send(visit{User: "ann", Cents: 1}, visit{User: "bob", Cents: 2}, visit{User: "eve", Cents: 3})
	job.Drain()
	out.Take()
	for want, df := range map[string]*dataflow.Dataflow{"dataflow.Migrate can convert": without, "has failed on {Digits:2}: no": next("2")} {
		job.Upgrade(df)
		if err := job.TryDrain(); err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), `"total"`) {
			t.Fatalf("got %v, want %q", err, want)
		}
	}
	job.Upgrade(old)
	in.Send(visit{User: "ann", Cents: 1})
	job.Drain()
	expectTexts(t, out, "ann{11}")
	job.Upgrade(next(""))
	in.Send(visit{User: "ann", Cents: 1})
	job.Drain()
	expectTexts(t, out, "ann{[] 12}")
	job.Upgrade(without)
	in.Send(visit{User: "ann", Cents: 1}, visit{User: "eve", Cents: 1})
	job.Drain()
	expectTexts(t, out, "ann{[] 13}", "eve{[] 4}")
}

func TestAnEarlierBuildDoesNotDeleteTheResultsOfAMigration(t *testing.T) {
	type before struct {
		Visits int
		Digits string
	}
	type after struct{ Visits, Cents int }
	in, out := dataflowtest.NewInput[visit](), new(dataflowtest.Output[string])
	old := totals(in, out, func(s *before, _ int64) { s.Digits = "12" }, nil)
	next := totals(in, out, func(s *after, _ int64) { s.Visits++ }, func(s dataflow.Stream[string]) {
		dataflow.Migrate(s, func(old before) (a after, err error) {
			a.Cents, err = strconv.Atoi(old.Digits)
			return a, err
		})
	})
	job := dataflowtest.Start(t, old)
	in.Send(visit{User: "ann"})
	job.Drain()
	out.Take()
	job.Upgrade(next)
	job.Drain()
	job.Upgrade(old)
	if err := job.TryDrain(); !strings.Contains(fmt.Sprint(err), "Cents is gone and Digits is new, which undoes a migration") {
		t.Fatal(err)
	}
	job.Upgrade(next)
	in.Send(visit{User: "ann"})
	job.Drain()
	expectTexts(t, out, "ann{1 12}")
}

func TestMistakesInMigrations(t *testing.T) {
	df, _, visits := newVisits()
	dataflow.Migrate(visits, func(text) (wide, error) { return wide{}, nil })
	counts := dataflow.Aggregate(dataflow.KeyBy(visits, userOf), "count", dataflow.Tumbling(time.Hour), dataflow.Count[visit]())
	dataflow.Discard(dataflow.Migrate(counts, func(n int64) (int64, error) { return 2 * n, nil }))
	expectMistakes(t, df, "only a keyed operator", "old values cannot be told from new ones")
}

func expectMistakes(t *testing.T, df *dataflow.Dataflow, want ...string) {
	t.Helper()
	_, err := df.Build()
	for _, part := range want {
		if !strings.Contains(fmt.Sprint(err), part) {
			t.Errorf("the error lacks %q: %v", part, err)
		}
	}
}

// Fields move into an embedded struct, and back as in a rollback.
func TestFieldsThatMoveKeepTheirValues(t *testing.T) {
	type flat struct {
		Cents int64
		Name  string
		Tags  []string
	}
	type totals struct {
		Tags  []string
		Cents int64
	}
	type nested struct {
		Name string
		totals
	}
	in := dataflowtest.NewInput[visit]()
	out := new(dataflowtest.Output[string])
	job := dataflowtest.Start(t, keeping(in, out, flat{7, "ann", []string{"a"}}))
	for _, next := range []struct {
		df   *dataflow.Dataflow
		want string
	}{{nil, "{7 ann [a]}"}, {keeping(in, out, nested{}), "{ann {[a] 7}}"}, {keeping(in, out, flat{}), "{7 ann [a]}"}} {
		if next.df != nil {
			job.Upgrade(next.df)
		}
		in.Send(visit{})
		job.Drain()
		expectTexts(t, out, next.want)
	}
}

// keeping emits the state for each record. A key without state gets first.
func keeping[S any](in *dataflowtest.Input[visit], out *dataflowtest.Output[string], first S) *dataflow.Dataflow {
	df := dataflow.New("test")
	dataflow.To(dataflow.Process(dataflow.KeyBy(dataflow.From(df, "in", in), userOf), "state", dataflow.ProcessFunction[string, visit, S, string]{
		OnRecord: func(c *dataflow.ProcessContext[string, S, string], _ visit) {
			if !c.HasState() {
				*c.State() = first
			}
			c.Emit(fmt.Sprint(*c.State()))
		},
	}), "out", out)
	return df
}
