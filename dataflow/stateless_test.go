// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file tests the stateless operators.

import (
	"context"
	"errors"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestStatelessOperators(t *testing.T) {
	df := New("job")
	numbers := From(df, "numbers", Slice([]int{1, 2, 3, 4}))
	even, odd := Branch(numbers, func(v int) bool { return v%2 == 0 })
	twice := FlatMap(even, func(v int, emit func(int)) { emit(v); emit(v) })
	large := Filter(Map(odd, func(v int) int { return v * 10 }), func(v int) bool { return v > 10 })
	all := Union(twice, large, From(df, "more", Slice([]int{7})))
	names := TableOf(map[int]string{2: "two", 7: "seven"})
	got := rigCollect(Lookup(all, names, func(v int) int { return v }, func(v int, name string, found bool) string {
		if !found {
			return strconv.Itoa(v)
		}
		return name
	}), "out")
	r := newRig(t, df)
	r.step(nil)
	rigEqual(t, *got, []string{"two", "two", "4", "4", "30", "seven"})
	rigEqual(t, len(r.graph.Edges), 2)
}

func TestResultsKeepTheTimesOfTheirRecords(t *testing.T) {
	df := New("job")
	s := From(df, "in", Slice([]int64{5, 6, 7}), EventTime(time.UnixMilli, 0))
	s = FlatMap(Filter(s, func(v int64) bool { return v != 6 }), func(v int64, emit func(int64)) {
		for range 3000 {
			emit(v)
		}
	})
	wide := Map(s, func(v int64) [64]int64 { return [64]int64{v} })
	sink := &rigTimeSink{}
	To(Map(wide, func(v [64]int64) int64 { return v[0] }), "out", sink)
	newRig(t, df).step(nil)
	if len(sink.open) != 6000 || !slices.Equal(sink.open, sink.times) {
		t.Fatalf("%d records, or their times differ", len(sink.open))
	}
}

type rigTimeSink struct {
	fakeSink
	times []int64
}

func (s *rigTimeSink) Open(context.Context, Task, []byte) (Writer[int64], error) { return s, nil }

func (s *rigTimeSink) Write(values, times []int64) error {
	s.times = append(s.times, times...)
	return s.fakeSink.Write(values, times)
}

func TestAPanicNamesTheOperatorAndTheRecord(t *testing.T) {
	check := func(v int) int {
		if v == 22 {
			panic("boom")
		}
		return v
	}
	for kind, add := range map[string]func(Stream[int]) Stream[int]{
		"Map":     func(s Stream[int]) Stream[int] { return Map(s, check) },
		"Filter":  func(s Stream[int]) Stream[int] { return Filter(s, func(v int) bool { return check(v) > 0 }) },
		"FlatMap": func(s Stream[int]) Stream[int] { return FlatMap(s, func(v int, emit func(int)) { emit(check(v)) }) },
		"Lookup": func(s Stream[int]) Stream[int] {
			return Lookup(s, TableOf(map[int]int{}), check, func(v, _ int, _ bool) int { return v })
		},
		"MapAsync": func(s Stream[int]) Stream[int] {
			return MapAsync(s, 2, time.Hour, func(_ context.Context, v int) (int, error) { return check(v), nil })
		},
	} {
		df := New("job")
		rigCollect(add(Map(From(df, "in", Slice([]int{11, 22, 33, 44})), func(v int) int { return v }).Named("innocent")), "out")
		_, err := newRig(t, df).try(nil)
		rigFails(t, err, `operator "`+kind+" at stateless_test.go:", "on the record 22: boom")
	}
}

func TestAsyncCallsAreBoundedAndOrdered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var running atomic.Int32
		var full atomic.Bool
		want := []int{9, 1, 8, 2, 7, 3, 6, 4, 5}
		df := New("job")
		got := rigCollect(MapAsync(From(df, "in", Slice(want)), 3, time.Minute, func(_ context.Context, v int) (int, error) {
			defer running.Add(-1)
			if n := running.Add(1); n > 3 {
				return 0, errors.New("too many calls")
			} else if n == 3 {
				full.Store(true)
			}
			<-time.After(time.Duration(v) * time.Second)
			return v, nil
		}), "out")
		newRig(t, df).step(nil)
		rigEqual(t, *got, want)
		rigEqual(t, full.Load(), true)
	})
}

func TestAnAsyncCallTakesOneGoroutine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		df := New("job")
		got := rigCollect(MapAsync(From(df, "in", Slice([]int{5})), 3, time.Minute, func(context.Context, int) (string, error) {
			return string(debug.Stack()), nil
		}), "out")
		newRig(t, df).step(nil)
		if _, creator, _ := strings.Cut((*got)[0], "created by"); !strings.Contains(creator, ".start in goroutine") {
			t.Errorf("the task has not started the call's goroutine itself, which was created by%s", creator)
		}
	})
}

func TestAnAsyncCallThatIgnoresItsDeadlineTimesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stuck := make(chan struct{})
		defer close(stuck)
		df := New("job")
		rigCollect(MapAsync(From(df, "in", Slice([]int{5})), 3, time.Second, func(context.Context, int) (int, error) {
			<-stuck
			return 0, nil
		}).Named("ask"), "out")
		_, err := newRig(t, df).try(nil)
		rigFails(t, err, `operator "ask", on the record 5`, "within 1s")
	})
}

func TestATableIsRefreshedAndSurvivesAFailedLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var loads int
		table := LoadTable(func(context.Context) (map[int64]int, error) {
			if loads++; loads == 2 {
				return nil, errors.New("down")
			}
			return map[int64]int{0: loads}, nil
		}, time.Minute)
		source, df := newFakeSource("a"), New("job")
		key := func(v int64) int64 { return v }
		got := rigCollect(Lookup(From(df, "in", source), table, key, func(_ int64, entry int, _ bool) int { return entry }), "out")
		r := newRig(t, df)
		for _, wait := range []time.Duration{0, time.Minute, 0, time.Minute, 0} {
			r.now = r.now.Add(wait)
			source.add("a", 0)
			r.step(nil)
			synctest.Wait()
		}
		rigEqual(t, *got, []int{1, 1, 1, 1, 3})
	})
}

// rigEvent has the size of an event of the Yahoo Streaming Benchmark.
type rigEvent struct {
	Time, User int64
	Type       byte
	Ad         [36]byte
	Rest       [82]byte
}

// rigChain returns the source of a stage that filters and maps endless events.
func rigChain(tb testing.TB) *rigTask {
	tb.Helper()
	df := New("job")
	events := From(df, "in", Generate(1, -1, func(_ int, first int64, values []rigEvent, times []int64) {
		for i := range values {
			n := first + int64(i)
			values[i].User, values[i].Type, times[i] = n, byte(n%3), n/10_000
		}
	}), OutOfOrderness(0))
	Discard(Map(Filter(events, func(e rigEvent) bool { return e.Type == 0 }), func(e rigEvent) int64 { return e.User }))
	return newRig(tb, df).tasks[0]
}

func TestNothingIsAllocatedForEachEvent(t *testing.T) {
	c := rigChain(t)
	// The step itself allocates a few objects. Its iterators add some more where the compiler does not inline them.
	const forEachStep = 10
	if allocations := testing.AllocsPerRun(100, func() { _, err := c.operator.Step(nil); c.rig.must(err) }); allocations > forEachStep {
		t.Errorf("%v allocations for %d events", allocations, stepRecords)
	}
}

func BenchmarkStatelessChain(b *testing.B) {
	c := rigChain(b)
	for b.Loop() {
		_, err := c.operator.Step(nil)
		c.rig.must(err)
	}
	b.ReportMetric(float64(b.Elapsed())/float64(c.rig.report().In), "ns/event")
}
