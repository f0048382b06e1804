// SPDX-License-Identifier: Apache-2.0

package dataflow_test

// This file compares a job that combines all kinds of operators with a plain reference. Its times are negative, out of order, days apart
// and sometimes thousands of years ahead, its windows have odd sizes, and one key has a quarter of the records.

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow"
)

const mixedSplits = 3

type sample struct{ ID, Key, Time int64 }

func sampleOf(id int64) sample {
	const day, year9000 = 86_400_000, 221_845_392_000_000
	hash, index := int64(uint64(id)*0x9e3779b97f4a7c15>>40), id/mixedSplits
	s := sample{ID: id, Key: hash % 50, Time: -4*day + 2*index + hash/50%20 + index/300*3*day}
	if hash/1000%4 == 0 {
		s.Key = 0
	}
	if id%997 == 500 {
		s.Time = year9000 + id
	}
	return s
}

// mixedJob returns a line for each result.
func mixedJob(df *dataflow.Dataflow, count int64) dataflow.Stream[string] {
	const ms = time.Millisecond
	type sum = dataflow.Result[int64, int64]
	type seen = map[int64]bool
	type call = dataflow.ProcessContext[int64, []int64, string]
	samples := dataflow.From(df, "in", dataflow.Generate(mixedSplits, count, func(split int, first int64, values []sample, times []int64) {
		for i := range values {
			values[i] = sampleOf((first+int64(i))*mixedSplits + int64(split))
			times[i] = values[i].Time
		}
	}), dataflow.OutOfOrderness(20*ms))
	id := func(s sample) int64 { return s.ID }
	byKey := dataflow.KeyBy(dataflow.Union(dataflow.Branch(samples, func(s sample) bool { return s.ID%2 == 0 })), func(s sample) int64 { return s.Key })

	sums := dataflow.Aggregate(byKey, "sums", dataflow.Sliding(7*ms, 3*ms).Offset(-5*ms), dataflow.Sum(id))
	totals := dataflow.Aggregate(dataflow.KeyBy(sums, func(r sum) int64 { return r.Key % 3 }), "totals", dataflow.Tumbling(11*ms),
		dataflow.Sum(func(r sum) int64 { return r.Value }))
	sessions := dataflow.Aggregate(byKey, "sessions", dataflow.Sessions(9*ms), dataflow.Sum(id))
	sets := dataflow.Aggregate(byKey, "sets", dataflow.Sliding(48*time.Hour, 24*time.Hour), dataflow.NewAggregator(
		func(set seen, s sample) seen {
			if set == nil {
				set = seen{}
			}
			set[s.ID] = true
			return set
		},
		func(a, b seen) seen { maps.Copy(a, b); clear(b); return a },
		func(set seen) int64 { defer clear(set); return int64(len(set)) },
	))
	pairs := dataflow.Join(byKey, byKey, "pairs", dataflow.Tumbling(5*ms), func(_ dataflow.Window, l, r sample) int64 { return l.ID - r.ID })
	near := dataflow.IntervalJoin(byKey, byKey, "near", -3*ms, -ms, func(l, r sample) string { return fmt.Sprint("near ", l.ID, r.ID) })
	gaps := dataflow.Process(byKey, "gaps", dataflow.ProcessFunction[int64, sample, []int64, string]{
		InOrder: true,
		OnRecord: func(c *call, s sample) {
			if last := *c.State(); last != nil {
				c.Emit(fmt.Sprint("gap ", s.Key, s.Time, s.Time-last[0]))
			}
			*c.State() = append((*c.State())[:0], s.Time)
		},
	})
	return dataflow.Union(near, gaps,
		dataflow.Map(dataflow.Union(totals, sessions, sets), func(r sum) string { return fmt.Sprint(r.ID(), " ", r.Value) }),
		dataflow.Map(dataflow.Identify(pairs, "identity"), func(r dataflow.Identified[int64]) string { return fmt.Sprint("pair ", r.Value) }))
}

func mixedReference(count int64) (lines []string) {
	const day = 86_400_000
	floor := func(t, size int64) int64 { return t - (t%size+size)%size }
	results, byKey := map[string]int64{}, map[int64][]sample{}
	add := func(name string, start, end, key, value int64) {
		results[fmt.Sprintf("%s/%d-%d/%d", name, start, end, key)] += value
	}
	for id := range count {
		s := sampleOf(id)
		byKey[s.Key] = append(byKey[s.Key], s)
		for start := floor(s.Time+5, 3) - 5; start+7 > s.Time; start -= 3 {
			add("totals", floor(start+6, 11), floor(start+6, 11)+11, s.Key%3, s.ID)
		}
		for start := floor(s.Time, day); start+2*day > s.Time; start -= day {
			add("sets", start, start+2*day, s.Key, 1)
		}
	}
	for key, samples := range byKey {
		slices.SortFunc(samples, func(a, b sample) int { return cmp.Compare(a.Time, b.Time) })
		start, sum := samples[0].Time, int64(0)
		for i, s := range samples {
			if sum += s.ID; i+1 == len(samples) || samples[i+1].Time > s.Time+9 {
				add("sessions", start, s.Time+9, key, sum)
				start, sum = samples[min(i+1, len(samples)-1)].Time, 0
			}
			if lines = append(lines, "pair 0"); i > 0 {
				lines = append(lines, fmt.Sprint("gap ", key, s.Time, s.Time-samples[i-1].Time))
			}
			for j := i - 1; j >= 0 && samples[j].Time > s.Time-5; j-- {
				earlier := samples[j]
				if floor(earlier.Time, 5) == floor(s.Time, 5) {
					lines = append(lines, fmt.Sprint("pair ", s.ID-earlier.ID), fmt.Sprint("pair ", earlier.ID-s.ID))
				}
				if d := s.Time - earlier.Time; d >= 1 && d <= 3 {
					lines = append(lines, fmt.Sprint("near ", s.ID, earlier.ID))
				}
			}
		}
	}
	for id, value := range results {
		lines = append(lines, fmt.Sprint(id, " ", value))
	}
	return lines
}

func expectMixed(t *testing.T, got []string, count int64) {
	t.Helper()
	surplus := map[string]int{}
	for _, line := range got {
		surplus[line]++
	}
	for _, line := range mixedReference(count) {
		surplus[line]--
	}
	if maps.DeleteFunc(surplus, func(_ string, n int) bool { return n == 0 }); len(surplus) > 0 {
		t.Errorf("%d of %d results are too many or missing: %.1000s", len(surplus), len(got), fmt.Sprint(surplus))
	}
}

func TestAMixedJobEqualsItsReference(t *testing.T) {
	t.Parallel()
	for _, count := range []int64{0, 3000} {
		df := dataflow.New("mixed")
		df.KeyGroups, df.Memory, df.CheckpointTimeout = 2, 256<<10, time.Hour
		var got []string
		dataflow.To(mixedJob(df, count), "out", dataflow.Func(func(line string) error { got = append(got, line); return nil }))
		if err := df.Run(t.Context(), dataflow.RunOptions{}); err != nil {
			t.Fatal(err)
		}
		expectMixed(t, got, count)
	}
}
