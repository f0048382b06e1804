// SPDX-License-Identifier: Apache-2.0

package main

// This file compares the dataflow's results with those of a plain loop.

import (
	"maps"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/examples/ysb/ads"
)

type cell struct{ start, key int64 }

// reference generates the events one at a time, and counts them by window and key.
func reference(w *ads.Workload, events int64) (counts map[cell]int64, total int64) {
	counts = map[cell]int64{}
	one, times := make([]ads.Event, 1), make([]int64, 1)
	for n := range events {
		w.Fill(int(n%2), n/2, one, times)
		key := one[0].User
		if !w.ByUser() {
			if one[0].Type != ads.View {
				continue
			}
			key = w.Campaigns[one[0].Ad]
		}
		counts[cell{one[0].Time / 10_000 * 10_000, key}]++
		total++
	}
	return counts, total
}

func TestEachWindowHasItsCount(t *testing.T) {
	t.Parallel()
	const events, windows = 150_001, 3
	for _, keys := range []int64{100, 1000} {
		w := ads.New(keys)
		w.PerMilli = 3
		got := map[cell]int64{}
		df := dataflow.New("ysb")
		df.KeyGroups = 4
		in := dataflow.From(df, "events", dataflow.Generate(w.Sources, events, w.Fill), dataflow.OutOfOrderness(0))
		dataflow.To(w.Count(in, 10*time.Second), "out", dataflow.Func(func(r dataflow.Result[int64, int64]) error {
			got[cell{r.Start.UnixMilli(), r.Key}] += r.Value
			return nil
		}))
		if err := df.Run(t.Context(), dataflow.RunOptions{}); err != nil {
			t.Fatal(err)
		}
		if want, _ := reference(w, events); !maps.Equal(got, want) || len(got) < (windows-1)*int(keys) {
			t.Errorf("with %d keys, the %d results differ from the reference's %d", keys, len(got), len(want))
		}
	}
}

func TestAThirdOfTheEventsAreCounted(t *testing.T) {
	t.Parallel()
	counted, err := run(t.Context(), ads.New(100), 2*ads.PoolSize)
	if want := int64(2 * (ads.PoolSize/3 + 1)); err != nil || counted != want {
		t.Errorf("counted %d with the error %v, want %d", counted, err, want)
	}
}

func BenchmarkCampaigns(b *testing.B) { benchmark(b, 100) }

func BenchmarkMillionUsers(b *testing.B) { benchmark(b, 1_000_000) }

func benchmark(b *testing.B, keys int64) {
	b.Helper()
	if _, err := run(b.Context(), ads.New(keys), int64(b.N)); err != nil {
		b.Fatal(err)
	}
}
