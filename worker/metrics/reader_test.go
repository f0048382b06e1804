// SPDX-License-Identifier: Apache-2.0

package metrics_test

// This file tests what metrics reporters read.

import (
	"errors"
	"testing"
	"time"

	"github.com/gust-stream/gust/worker/metrics"
)

func TestReadersDoNotDisturbEachOther(t *testing.T) {
	t.Parallel()
	start := time.Unix(1e9, 0)
	e := metrics.New(metrics.Config{Bolt: true, Rate: 20, Interval: 60, V2: 60, Start: start, Reported: true})
	first, task := e.Task(), e.Task()
	first.Queue("receive-queue", func() metrics.Queue { return metrics.Queue{Capacity: 8, Population: 2} })
	in := task.Input("spout", "s")
	often, seldom := metrics.NewReader(10*time.Second), metrics.NewReader(20*time.Second)
	expect := func(r *metrics.Reader, secs time.Duration, want map[string]any) {
		t.Helper()
		got := map[string]any{}
		for _, s := range r.Read(task, start.Add(secs*time.Second)) {
			got[s.Name] = s.Value
		}
		for name, value := range want {
			if got[name] != value {
				t.Errorf("after %d s, %s is %v, want %v", secs, name, got[name], value)
			}
		}
	}
	work := func(took time.Duration) {
		for range 3 {
			in.Executed(took)
		}
		if err := errors.Join(task.Add("rows", 2), task.Add("took", took), task.Add("text", "x")); err != nil {
			t.Fatal(err)
		}
		task.Collect(start, 60) // a metrics consumer resets its own sums
	}
	const count, latency = "__execute-count-spout:s", "__execute-latency-spout:s"
	work(time.Millisecond)
	expect(often, 10, map[string]any{
		count: int64(60), count + ".m1_rate": 1.0, latency: 1.0, "rows": int64(2), "took": 1.0, "receive-queue-population": int32(2),
		"text": nil, "__fail-count-spout:s": nil, "__capacity": nil,
	})
	work(3 * time.Millisecond)
	expect(often, 20, map[string]any{count: int64(120), count + ".m1_rate": 2.0, latency: 3.0, "rows": int64(4), "took": 3.0})
	expect(seldom, 20, map[string]any{count: int64(120), count + ".m1_rate": 2.0, latency: 2.0, "rows": int64(4), "took": 2.0})
	expect(often, 80, map[string]any{count + ".m1_rate": 0.0, latency: 3.0, "took": 3.0})
}
