// SPDX-License-Identifier: Apache-2.0

package eventtime

// This file tests the judgement of late records and of those that are far ahead.

import (
	"math"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/gust-stream/gust/dataflow/internal/progress"
)

const now = 1_000_000

// feed returns the late records.
func feed(c *Clock, at int64, times ...int64) (late []int64) {
	for times = slices.Clone(times); len(times) > 0; {
		if times = times[c.Admit(times, at):]; len(times) > 0 {
			late, times = append(late, times[0]), times[1:]
		}
	}
	return late
}

func series(from int64, count int) (times []int64) {
	for i := range int64(count) {
		times = append(times, from+i)
	}
	return times
}

func TestWatermark(t *testing.T) {
	for name, test := range map[string]struct {
		times, late []int64
		want        int64
	}{
		"bound":                 {[]int64{100, 90, 89, 150}, []int64{89}, 140},
		"one wrong time":        {[]int64{100, 101, 50_000, 102}, nil, 92},
		"a wrong first time":    {[]int64{50_000, 100, 101}, nil, 91},
		"a wrong second time":   {[]int64{100, 50_000, 101}, nil, 91},
		"a short run":           {slices.Concat([]int64{100}, series(50_000, Run-1), []int64{101}, series(50_000, Run-1)), nil, 91},
		"a real gap":            {append([]int64{100}, series(50_000, Run)...), nil, 50_000 + Run - 11},
		"a gap with an outlier": {append([]int64{100, 900_000}, series(50_000, Run-1)...), nil, 50_000 + Run - 12},
		"a run in the future":   {append([]int64{100}, series(2*now, 10*Run)...), nil, 90},
		"a start in the future": {append(series(2*now, 10*Run), 100, 101), nil, 91},
		"extremes":              {[]int64{100, math.MaxInt64, math.MinInt64, 101}, []int64{-Limit}, 91},
	} {
		c := New(Rules{Bound: 10, Jump: 1000, WallClock: true}, State{}, now)
		if late := feed(c, now, test.times...); !slices.Equal(late, test.late) || c.Watermark() != test.want {
			t.Errorf("%s: watermark %d and late records %v, want %d and %v", name, c.Watermark(), late, test.want, test.late)
		}
	}
}

func TestSilenceAllowsAJump(t *testing.T) {
	for wallClock, want := range map[bool]int64{true: 50_000, false: 101} {
		c := New(Rules{Jump: 1000, WallClock: wallClock}, State{}, now)
		feed(c, now, 100, 101)
		if feed(c, now+50_000, 50_000); c.Watermark() != want {
			t.Errorf("with WallClock %v the watermark is %d, want %d", wallClock, c.Watermark(), want)
		}
	}
}

// The result must depend neither on batches nor on checkpoints, and no record may be admitted in a finished time.
func TestBatchesAndCheckpointsChangeNothing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rules := Rules{
			Bound: rapid.Int64Range(0, 20).Draw(t, "bound"), Jump: rapid.Int64Range(1, 100).Draw(t, "jump"),
			Unordered: rapid.Bool().Draw(t, "unordered"),
		}
		from := rapid.Int64Range(0, 300).Draw(t, "from")
		declared := progress.Between(from, rapid.SampledFrom([]int64{from, from + 30, progress.End}).Draw(t, "to"))
		times := rapid.SliceOfN(rapid.Int64Range(-50, 300), 0, 100).Draw(t, "times")
		whole, single := New(rules, State{Declared: declared}, 0), New(rules, State{Declared: declared}, 0)
		var late []int64
		for _, time := range times {
			before := single.Finished()
			one := feed(single, 0, time)
			if len(one) == 0 && before.Contains(time) || len(one) > 0 && !single.Finished().Contains(time) || !single.Finished().Includes(before) {
				t.Fatalf("time %d, late %v, finished %v and then %v", time, one, before, single.Finished())
			}
			late, single = append(late, one...), New(rules, single.State(), 0)
		}
		if got := feed(whole, 0, times...); !slices.Equal(got, late) || !whole.Finished().Equal(single.Finished()) {
			t.Fatalf("late %v and %v, finished %v and %v", got, late, whole.Finished(), single.Finished())
		}
	})
}

func TestSilenceSettlesSparseData(t *testing.T) {
	for name, test := range map[string]struct {
		times []int64
		want  int64
	}{
		"one wrong time":        {[]int64{100, 101, 50_000}, 101},
		"sparse":                {[]int64{100, 10_000, 20_000, 30_000}, 20_000},
		"dense after a gap":     {[]int64{100, 10_000, 10_001, 10_002}, 10_002},
		"sparse with a mistake": {[]int64{100, 900_000, 10_000, 20_000}, 20_000},
		"in the future":         {[]int64{100, 10_000, 2 * now, 2 * now}, 100},
	} {
		c := New(Rules{Jump: 1000, WallClock: true}, State{}, now)
		feed(c, now, test.times...)
		if c.Settle(now); c.Watermark() != test.want || c.Undecided(now) {
			t.Errorf("%s: the watermark is %d, want %d", name, c.Watermark(), test.want)
		}
	}
}

// A restart forgets for how long the split has been silent, so the first record after it is not believed.
func TestSparseLiveDataRecoversFromARestart(t *testing.T) {
	c := New(Rules{Jump: 1000, WallClock: true}, State{Started: true, Newest: now - 5000}, now)
	feed(c, now, now)
	if feed(c, now+5000, now+5000); c.Watermark() != now+5000 {
		t.Errorf("the watermark is %d", c.Watermark())
	}
}

func TestOneFastClockMakesNothingLate(t *testing.T) {
	for at := range 4 {
		c := New(Rules{Bound: 10, Jump: 3_600_000, WallClock: true}, State{}, now)
		if late := feed(c, now, slices.Insert(series(now-4, 5), at, now+60_000)...); late != nil || c.Watermark() != now-10 {
			t.Errorf("at %d: watermark %d and late records %v", at, c.Watermark(), late)
		}
	}
}
