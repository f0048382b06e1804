// SPDX-License-Identifier: Apache-2.0

package keyed

// This file compares each operator with a plain reference, under random schedules.

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
)

// group is the records of one key in one window.
type group struct {
	key    string
	window progress.Range
}

func (g group) result(value any) string { return fmt.Sprintf("%s %v %v", g.key, g.window, value) }

func (g group) stamped(value any) string {
	return fmt.Sprintf("%s @%d", g.result(value), g.window.To-1)
}

// drawWindows returns a shape, and the records of its windows.
func drawWindows(t *rapid.T, records []record) (Shape, map[group][]record) {
	size := rapid.Int64Range(1, 30).Draw(t, "size")
	slide := size - rapid.Int64Range(0, size-1).Draw(t, "overlap")
	offset := rapid.Int64Range(-40, 40).Draw(t, "offset")
	groups := map[group][]record{}
	for _, r := range records {
		for start := r.Time - size + 1; start <= r.Time; start++ {
			if (start-offset)%slide == 0 {
				g := group{r.Key, progress.Range{From: start, To: start + size}}
				groups[g] = append(groups[g], r)
			}
		}
	}
	return NewShape(size, slide, offset), groups
}

func byTime(a, b record) int { return cmp.Compare(a.Time, b.Time) }

func sessionsOf(records []record, gap int64) map[group][]record {
	byKey := map[string][]record{}
	for _, r := range slices.SortedStableFunc(slices.Values(records), byTime) {
		byKey[r.Key] = append(byKey[r.Key], r)
	}
	groups := map[group][]record{}
	for key, list := range byKey {
		for first, i := 0, 0; i < len(list); i++ {
			if i+1 == len(list) || list[i+1].Time > list[i].Time+gap {
				groups[group{key, progress.Range{From: list[first].Time, To: list[i].Time + gap}}] = list[first : i+1]
				first = i + 1
			}
		}
	}
	return groups
}

// completeResults returns a function that lists the results of the complete windows.
func completeResults(results map[group][]string) func(progress.Ranges) []string {
	return func(finished progress.Ranges) (due []string) {
		for g, list := range results {
			if finished.Covers(g.window.From, g.window.To) {
				due = append(due, list...)
			}
		}
		return due
	}
}

// checkFold checks a fold over windows or sessions. value converts an accumulator, and reference computes the same from the records.
func checkFold[A any](t *rapid.T, fold Fold[record, A], value func(A) any, reference func([]record) any) {
	s := drawScenario(t)
	result := func(key string, window progress.Range, acc *A) string { return group{key, window}.result(value(*acc)) }
	results := map[group][]string{}
	due := completeResults(results)
	var groups map[group][]record
	var in Input[record]
	var plan Plan[string]
	sessions := s.random.IntN(3) == 0
	if sessions {
		gap := rapid.Int64Range(1, 12).Draw(t, "gap")
		groups = sessionsOf(s.records, gap)
		in, plan = Sessions(s.stage, keyOf, gap, "test", fold, result)
	} else {
		var shape Shape
		shape, groups = drawWindows(t, s.records)
		in, plan = Aggregate(s.stage, keyOf, shape, "test", fold, result)
	}
	for g, records := range groups {
		results[g] = []string{g.stamped(reference(records))}
	}
	if want := due(progress.All()); sessions {
		s.run(newDriver(t, plan, in), want, nil)
	} else {
		s.run(newDriver(t, plan, in), want, due)
	}
}

func boxed[A any](acc A) any { return acc }

func sortedValues(records []record) []int64 {
	var values []int64
	for _, r := range records {
		values = append(values, r.Value)
	}
	slices.Sort(values)
	return values
}

func total(records []record) (sum int64) {
	for _, r := range records {
		sum += r.Value
	}
	return sum
}

func TestBuiltInAggregatesMatchTheReference(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		switch rapid.IntRange(0, 5).Draw(t, "function") {
		case 0:
			checkFold(t, Count[record](), boxed, func(r []record) any { return len(r) })
		case 1:
			checkFold(t, Sum(valueOf), boxed, func(r []record) any { return total(r) })
		case 2:
			checkFold(t, Min(valueOf), boxed, func(r []record) any { return sortedValues(r)[0] })
		case 3:
			checkFold(t, Max(valueOf), boxed, func(r []record) any { return sortedValues(r)[len(r)-1] })
		case 4:
			checkFold(t, Mean(valueOf), func(m Moments) any { return MeanOf(m) }, func(r []record) any { return float64(total(r)) / float64(len(r)) })
		default:
			add := func(a, b record) record { return record{Value: a.Value + b.Value} }
			checkFold(t, Reduce(add), func(r record) any { return r.Value }, func(r []record) any { return total(r) })
		}
	})
}

func TestTopKMatchesTheReference(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		k := rapid.IntRange(1, 4).Draw(t, "k")
		fold, err := TopK(k, func(a, b record) int { return cmp.Compare(a.Value/200, b.Value/200) })
		if err != nil {
			t.Fatal(err)
		}
		records := codecOf[record](testStage())
		checkFold(t, fold, boxed, func(r []record) any {
			return slices.SortedFunc(slices.Values(r), func(a, b record) int {
				first, _ := records.Append(nil, &a)
				second, _ := records.Append(nil, &b)
				return cmp.Or(cmp.Compare(b.Value/200, a.Value/200), slices.Compare(first, second))
			})[:min(k, len(r))]
		})
	})
}

// The functions destroy their arguments, which must not affect the panes that other windows share.
func TestAggregatesThatReuseTheirArgumentsMatchTheReference(t *testing.T) {
	type counts = map[int64]int
	add := func(acc counts, r record) counts {
		if acc == nil {
			acc = counts{}
		}
		acc[r.Value%7]++
		return acc
	}
	merge := func(a, b counts) counts {
		for value, n := range a {
			b[value] += n
		}
		clear(a)
		return b
	}
	rapid.Check(t, func(t *rapid.T) {
		checkFold(t, Custom(add, merge), func(acc counts) any {
			defer clear(acc)
			return maps.Clone(acc)
		}, func(records []record) any {
			var acc counts
			for _, r := range records {
				acc = add(acc, r)
			}
			return acc
		})
	})
}

func TestOrderedAggregatesMatchTheReference(t *testing.T) {
	add := func(values []int64, r record) []int64 { return append(values, r.Time) }
	rapid.Check(t, func(t *rapid.T) {
		checkFold(t, Collect[record](), func(acc []Stamped[record]) any { return Replay(acc, add) }, func(records []record) any {
			var times []int64
			for _, r := range slices.SortedFunc(slices.Values(records), byTime) {
				times = add(times, r)
			}
			return times
		})
	})
}

func pairs(records []record, visit func(l, r record)) {
	for _, l := range records {
		for _, r := range records {
			if l.Input == 0 && r.Input == 1 && l.Key == r.Key {
				visit(l, r)
			}
		}
	}
}

func TestWindowJoinsMatchTheReference(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := drawScenario(t)
		shape, groups := drawWindows(t, s.records)
		results, count := map[group][]string{}, 0
		for g, records := range groups {
			pairs(records, func(l, r record) { results[g] = append(results[g], g.stamped([2]int64{l.Value, r.Value})) })
			count += len(results[g])
		}
		s.stage.limits.step += count / 200
		left, right, plan := WindowJoin(s.stage, keyOf, keyOf, shape, func(window progress.Range, l, r record) string {
			return group{l.Key, window}.result([2]int64{l.Value, r.Value})
		})
		due := completeResults(results)
		want := due(progress.All())
		// Settling would leave no window half emitted at a checkpoint.
		if count > 500 || s.random.IntN(2) == 0 {
			due = nil
		}
		s.run(newDriver(t, plan, left, right), want, due)
	})
}

func TestIntervalJoinsMatchTheReference(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := drawScenario(t)
		lower := rapid.Int64Range(-10, 10).Draw(t, "lower")
		upper := lower + rapid.Int64Range(0, 10).Draw(t, "length")
		join := func(l, r record) string { return fmt.Sprint(l.Key, " ", l.Value, r.Value) }
		var want []string
		pairs(s.records, func(l, r record) {
			if r.Time >= l.Time+lower && r.Time <= l.Time+upper {
				want = append(want, fmt.Sprintf("%s @%d", join(l, r), max(l.Time, r.Time)))
			}
		})
		left, right, plan := IntervalJoin(s.stage, keyOf, keyOf, lower, upper, join)
		s.run(newDriver(t, plan, left, right), want, nil)
	})
}

// processPlan plans a process function that emits texts.
func processPlan[S any](s *Stage[string], options ProcessOptions, bind func(c *Call[string, S], emit func(...any)) Function[record]) (
	Plan[string], Input[record],
) {
	in, stateType, create := Process[S](s, keyOf, options)
	return Plan[string]{StateType: stateType, New: func(c graph.Context, out graph.Consumer[string]) Operator {
		return create(c, func(call *Call[string, S]) Function[record] {
			buffer := &Buffer[string]{To: out}
			f := bind(call, func(parts ...any) { buffer.Add(call.Key+" "+fmt.Sprint(parts...), call.Time) })
			f.Flush = buffer.Flush
			return f
		})
	}}, in
}

// The function sums periods with a timer for each, which is set too early at first and then moved.
func TestProcessFunctionsMatchTheReference(t *testing.T) {
	const period = 8
	last := func(t int64) int64 { return t | (period - 1) }
	rapid.Check(t, func(t *rapid.T) {
		s := drawScenario(t)
		plan, in := processPlan(s.stage, ProcessOptions{}, func(c *Call[string, map[int64]int64], emit func(...any)) Function[record] {
			return Function[record]{OnRecord: func(r record) {
				if !c.HasState() {
					*c.State() = map[int64]int64{}
				}
				(*c.State())[last(r.Time)] += r.Value
				if c.SetTimer(r.Time); r.Value%2 == 0 {
					c.DeleteTimer(r.Time)
					c.SetTimer(last(r.Time))
				} else if r.Time != last(r.Time) {
					c.SetTimer(last(r.Time) - 1)
				}
			}, OnTimer: func(at int64) {
				if at != last(at) {
					c.SetTimer(last(at))
					return
				}
				emit((*c.State())[at])
				if delete(*c.State(), at); len(*c.State()) == 0 {
					c.ClearState()
				}
			}}
		})
		sums := map[group]int64{}
		for _, r := range s.records {
			sums[group{r.Key, progress.Range{To: last(r.Time)}}] += r.Value
		}
		var want []string
		for g, sum := range sums {
			want = append(want, fmt.Sprintf("%s %d @%d", g.key, sum, g.window.To))
		}
		s.run(newDriver(t, plan, in), want, nil)
	})
}
