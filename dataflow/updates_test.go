// SPDX-License-Identifier: Apache-2.0

package dataflow_test

// This file tests calendar windows, early and late results, and the joins that keep records without a partner. A live test compares them
// with Flink's.

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/dataflowtest"
)

// The zones skip midnight, repeat it, skip a whole day, and change by half an hour.
func TestCalendarWindowsAgreeWithTheClock(t *testing.T) {
	for _, zone := range []string{"America/Sao_Paulo", "America/Havana", "Pacific/Apia", "Australia/Lord_Howe", "UTC"} {
		loc, err := time.LoadLocation(zone)
		if err != nil {
			t.Fatal(err)
		}
		periods := map[string]func(time.Time) string{
			"days":     func(at time.Time) string { return at.Format(time.DateOnly) },
			"weeks":    func(at time.Time) string { return fmt.Sprint(at.ISOWeek()) },
			"quarters": func(at time.Time) string { return fmt.Sprint(at.Year(), (at.Month()-1)/3) },
			"shifts": func(at time.Time) string {
				return time.Date(at.Year(), at.Month(), at.Day(), at.Hour()-6, 0, 0, 0, time.UTC).Format(time.DateOnly)
			},
		}
		df, in, visits := newVisits()
		df.KeyGroups = 1
		var results []dataflow.Stream[dataflow.Result[string, int64]]
		for name, w := range map[string]dataflow.Windows{
			"days": dataflow.Days(loc), "weeks": dataflow.Weeks(loc, time.Monday), "quarters": dataflow.Months(loc, 3),
			"shifts": dataflow.Days(loc).Offset(6 * time.Hour),
		} {
			results = append(results, dataflow.Aggregate(dataflow.KeyBy(visits, userOf), name, w, dataflow.Count[visit]()))
		}
		out, job := dataflowtest.Collect(dataflow.Union(results[0], results[1:]...), "out"), dataflowtest.Start(t, df)
		want, checked := map[string]int64{}, 0
		check := func(frontier time.Time) {
			job.Drain()
			for _, r := range out.Take() {
				period := func(at time.Time) string { return r.Operator + periods[r.Operator](at.In(loc)) }
				own, last := period(r.Start), r.End.Add(-time.Millisecond)
				if r.Value != want[own] || period(last) != own || period(r.End) == own || period(r.Start.Add(-time.Millisecond)) == own || r.End.After(frontier) {
					t.Fatalf("%s: %+v at %v, want %d", zone, r, frontier, want[own])
				}
				checked++
			}
		}
		for _, year := range []int{1969, 2011, 2040} {
			start := time.Date(year, 9, 20, 0, 0, 0, 0, time.UTC)
			for at := start; at.Before(start.AddDate(0, 4, 0)); at = at.Add(30 * time.Minute) {
				in.SendAt(at, visit{})
				for name, period := range periods {
					want[name+period(at.In(loc))]++
				}
				if at.Day() == 1 && at.Hour() == 12 {
					in.Mark(at)
					check(at)
					job.Restart()
				}
			}
		}
		in.Mark(time.Date(2042, 1, 1, 0, 0, 0, 0, time.UTC))
		if check(time.Date(2042, 1, 1, 0, 0, 0, 0, time.UTC)); checked != len(want) {
			t.Errorf("%s: %d results, want %d", zone, checked, len(want))
		}
	}
}

func TestEarlyAndLateResults(t *testing.T) {
	type update = dataflow.Update[string, int64]
	df, in, visits := newVisits()
	late := dataflowtest.Collect(dataflow.Map(dataflow.Late(visits), userOf), "late")
	updates := dataflow.AggregateUpdates(dataflow.KeyBy(visits, userOf), "sum", dataflow.Tumbling(10*time.Second), dataflow.Sum(centsOf),
		dataflow.Firing{Early: time.Second, Lateness: 5 * time.Second})
	out := dataflowtest.Collect(dataflow.Union(
		dataflow.Map(updates, func(u update) string { return fmt.Sprint(u.ID(), " ", u.Timing, " ", u.Value) }),
		dataflow.Map(dataflow.Aggregate(dataflow.KeyBy(updates, func(update) bool { return true }), "all", dataflow.Tumbling(10*time.Second),
			dataflow.Count[update]()), func(r dataflow.Result[bool, int64]) string { return fmt.Sprint(r.Value, " updates") }),
	), "out")
	job := dataflowtest.Start(t, df)
	expect := func(passed time.Duration, want ...string) {
		t.Helper()
		job.Drain()
		job.Restart()
		job.Advance(passed)
		expectTexts(t, out, want...)
	}
	in.SendAt(second(1), visit{User: "ann", Cents: 1}, visit{User: "ann", Cents: 2})
	expect(999 * time.Millisecond)
	expect(time.Millisecond, "sum/0-10000/ann/1 early 3")
	expect(time.Hour)
	in.SendAt(second(2), visit{User: "ann", Cents: 4})
	in.Mark(second(10))
	expect(time.Hour, "sum/0-10000/ann/2 on time 7")
	in.Mark(second(15).Add(-time.Millisecond))
	in.SendAt(second(3), visit{User: "ann", Cents: 8}, visit{User: "bob", Cents: 1})
	expect(time.Hour, "sum/0-10000/ann/3 late 15", "sum/0-10000/bob/1 late 1")
	in.Mark(second(15))
	in.SendAt(second(3), visit{User: "eve", Cents: 8})
	expect(time.Hour, "4 updates")
	expectTexts(t, late, "eve")
}

type stamped struct {
	Key     string
	At, Num int64
}

func (s *stamped) String() string {
	if s == nil {
		return "-"
	}
	return strconv.FormatInt(s.Num, 10)
}

// expectedJoins computes the results of the job of TestOuterJoinsAgreeWithAReference.
func expectedJoins(sides [2][]stamped, lower, upper int64) (want []string) {
	for name, matches := range map[string]func(l, r stamped) bool{
		"window": func(l, r stamped) bool { return l.At/10 == r.At/10 },
		"near":   func(l, r stamped) bool { return r.At >= l.At+lower && r.At <= l.At+upper },
	} {
		matched := map[stamped]bool{}
		for _, l := range sides[0] {
			for _, r := range sides[1] {
				if l.Key == r.Key && matches(l, r) {
					matched[l], matched[r] = true, true
					want = append(want, fmt.Sprint("full ", name, &l, &r), fmt.Sprint("left ", name, &l, &r))
				}
			}
			if !matched[l] {
				want = append(want, fmt.Sprint("full ", name, &l, " -"), fmt.Sprint("left ", name, &l, " -"))
			}
		}
		for _, r := range sides[1] {
			if !matched[r] {
				want = append(want, fmt.Sprint("full ", name, "- ", &r))
			}
		}
	}
	for _, l := range sides[0] {
		var row *stamped
		for _, r := range sides[1] {
			if r.Key == l.Key && r.At <= l.At && (row == nil || r.At >= row.At) {
				row = &r
			}
		}
		if row != nil && row.Num%5 == 0 {
			row = nil
		}
		want = append(want, fmt.Sprint("table", &l, row))
	}
	return want
}

func TestOuterJoinsAgreeWithAReference(t *testing.T) {
	for seed := range uint64(30) {
		random, df := rand.New(rand.NewPCG(seed, 3)), dataflow.New("test")
		df.KeyGroups = 2
		lower := random.Int64N(12) - 8
		upper := lower + random.Int64N(8)
		from, to, w := time.Duration(lower)*time.Millisecond, time.Duration(upper)*time.Millisecond, dataflow.Tumbling(10*time.Millisecond)
		inputs := [2]*dataflowtest.Input[stamped]{dataflowtest.NewInput[stamped](), dataflowtest.NewInput[stamped]()}
		key := func(s stamped) string { return s.Key }
		a, b := dataflow.KeyBy(dataflow.From(df, "a", inputs[0]), key), dataflow.KeyBy(dataflow.From(df, "b", inputs[1]), key)
		joined := dataflow.Union(
			dataflow.LeftJoin(a, b, "j1", w, func(_ dataflow.Window, l stamped, r *stamped) string { return fmt.Sprint("left window", &l, r) }),
			dataflow.FullJoin(a, b, "j2", w, func(_ dataflow.Window, l, r *stamped) string { return fmt.Sprint("full window", l, r) }),
			dataflow.LeftIntervalJoin(a, b, "j3", from, to, func(l stamped, r *stamped) string { return fmt.Sprint("left near", &l, r) }),
			dataflow.FullIntervalJoin(a, b, "j4", from, to, func(l, r *stamped) string { return fmt.Sprint("full near", l, r) }),
			dataflow.JoinTable(a, b, "j5", func(r stamped) bool { return r.Num%5 == 0 }, func(l stamped, r *stamped) string { return fmt.Sprint("table", &l, r) }),
		)
		// A result behind its operator's progress would be dropped here.
		out := dataflowtest.Collect(dataflow.Map(dataflow.Identify(joined, "id"), func(r dataflow.Identified[string]) string { return r.Value }), "out")
		job := dataflowtest.Start(t, df)
		var sides [2][]stamped
		for n := range int64(100) {
			side := random.IntN(2)
			s := stamped{Key: strconv.Itoa(random.IntN(3)), At: n + random.Int64N(10), Num: n}
			sides[side] = append(sides[side], s)
			inputs[side].SendAt(time.UnixMilli(s.At), s)
			if inputs[side].Mark(time.UnixMilli(n)); random.IntN(10) == 0 {
				job.Drain()
				job.Restart()
			}
		}
		inputs[0].End()
		inputs[1].End()
		job.Drain()
		expectTexts(t, out, expectedJoins(sides, lower, upper)...)
	}
}

// expectLatePrice joins visits, which come from in, with changes, which come from prices. A visit must find a price that was late.
func expectLatePrice(t *testing.T, df *dataflow.Dataflow, in, prices *dataflowtest.Input[visit], visits, changes dataflow.Stream[visit]) {
	t.Helper()
	out := dataflowtest.Collect(dataflow.JoinTable(dataflow.KeyBy(visits, userOf), dataflow.KeyBy(changes, userOf), "join", nil,
		func(_ visit, price *visit) string { return strconv.FormatInt(price.Cents, 10) }), "out")
	job := dataflowtest.Start(t, df)
	prices.SendAt(second(1), visit{Cents: 1})
	prices.Mark(second(100))
	in.Mark(second(50))
	job.Drain()
	prices.SendAt(second(2), visit{Cents: 2})
	job.Drain()
	in.SendAt(second(60), visit{})
	in.Mark(second(61))
	job.Drain()
	expectTexts(t, out, "2")
}

func TestALateChangeOfATableIsApplied(t *testing.T) {
	df, in, visits := newVisits()
	prices := dataflowtest.NewInput[visit]()
	expectLatePrice(t, df, in, prices, visits, dataflow.From(df, "prices", prices))
}

func TestMistakesInWindows(t *testing.T) {
	df, _, visits := newVisits()
	users := dataflow.KeyBy(visits, userOf)
	for i, w := range []dataflow.Windows{dataflow.Days(nil), dataflow.Days(time.Local), dataflow.Months(time.UTC, 0), dataflow.Sessions(time.Hour)} {
		dataflow.AggregateUpdates(users, fmt.Sprint("w", i), w, dataflow.Count[visit](), dataflow.Firing{Early: -time.Second})
	}
	expectMistakes(t, df, "time zone is nil", "time.Local", "1, 2, 3, 4, 6 or 12", "sessions cannot", "negative duration")
}

func TestALateChangePassesAProcessFunction(t *testing.T) {
	for _, counted := range []bool{false, true} {
		df, in, visits := newVisits()
		prices := dataflowtest.NewInput[visit]()
		changes := dataflow.From(df, "prices", prices)
		late := dataflowtest.Collect(dataflow.Late(changes), "late")
		for _, name := range []string{"first", "second"} {
			changes = dataflow.Process(dataflow.KeyBy(changes, userOf), name, dataflow.ProcessFunction[string, visit, bool, visit]{
				OnRecord: func(c *dataflow.ProcessContext[string, bool, visit], v visit) { c.Emit(v) },
			})
		}
		if counted {
			dataflow.Discard(dataflow.Aggregate(dataflow.KeyBy(changes, userOf), "count", dataflow.Tumbling(time.Second), dataflow.Count[visit]()))
		}
		expectLatePrice(t, df, in, prices, visits, changes)
		if got := late.Take(); (len(got) == 1) != counted {
			t.Errorf("with a window that misses the change (%t), the late records are %v", counted, got)
		}
	}
}

func TestTheOffsetOfAFixedZoneCannotChange(t *testing.T) {
	for _, c := range []struct{ updates, fired bool }{{false, false}, {false, true}, {true, false}} {
		in := dataflowtest.NewInput[visit]()
		build := func(hours int) *dataflow.Dataflow {
			df := dataflow.New("test")
			days := dataflow.Days(time.FixedZone("shop", hours*3600))
			if users := dataflow.KeyBy(dataflow.From(df, "in", in), userOf); c.updates {
				dataflow.Discard(dataflow.AggregateUpdates(users, "count", days, dataflow.Count[visit](), dataflow.Firing{}))
			} else {
				dataflow.Discard(dataflow.Aggregate(users, "count", days, dataflow.Count[visit]()))
			}
			return df
		}
		job := dataflowtest.Start(t, build(1))
		in.SendAt(second(50_000), visit{})
		if c.fired {
			in.Mark(second(100_000))
		}
		job.Drain()
		job.Upgrade(build(2))
		if err := job.TryDrain(); !strings.Contains(fmt.Sprint(err), `the offset of its time zone "shop" has changed`) {
			t.Errorf("%+v: %v", c, err)
		}
		job.Upgrade(build(1))
		job.Drain()
	}
}
