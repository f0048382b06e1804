// SPDX-License-Identifier: Apache-2.0

package throughput

import (
	"testing"
	"time"

	"github.com/gust-stream/gust/thrift/storm"
)

func TestRestartedExecutorGivesNoNegativeRate(t *testing.T) {
	t.Parallel()
	m := meter{query: Query{Topology: "t", Component: "c", Stream: "s", Watch: "transferred"}}
	for i, poll := range []struct {
		totals []int64 // -1 is an executor without statistics
		want   string
	}{
		{[]int64{1000, 500}, "t\tc\t2\ts\t0\t1500\t0.0"},
		{[]int64{3000, -1}, "t\tc\t2\ts\t2000\t2000\t1.0"},
		{[]int64{3400, 100}, "t\tc\t2\ts\t2000\t500\t0.25"},
	} {
		executors := []*storm.ExecutorSummary{{ComponentID: "other"}}
		for task, total := range poll.totals {
			e := &storm.ExecutorSummary{ComponentID: "c", ExecutorInfo: &storm.ExecutorInfo{TaskStart: int32(task)}}
			if total >= 0 {
				e.Stats = &storm.ExecutorStats{Transferred: map[string]map[string]int64{":all-time": {"s": total, "other": 7}}}
			}
			executors = append(executors, e)
		}
		if got, err := m.next(executors, time.Unix(int64(2*i), 0)); err != nil || got.String() != poll.want {
			t.Errorf("poll %d gives %q, %v; want %q", i, got, err, poll.want)
		}
	}
}
