// SPDX-License-Identifier: Apache-2.0

package health

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

// slowStatistics takes some time for each reading.
type slowStatistics struct {
	Statistics
	takes chan time.Duration
}

func (s slowStatistics) AllSites(ctx context.Context, _ *model.Topology) (*model.CombinedStats, error) {
	return &model.CombinedStats{}, clock.Wait(ctx, <-s.takes)
}

func TestASlowTopologyDelaysTheViewOnlyOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		hm := New(Config{}, time.Now())
		takes := make(chan time.Duration, 4)
		for _, d := range []time.Duration{4 * time.Second, 4 * time.Second, time.Millisecond, time.Hour} {
			takes <- d
		}
		hm.Statistics = slowStatistics{takes: takes}
		defer hm.readings.stop()
		topology := &model.Topology{}
		var k tracked
		for i, step := range []struct {
			after, delay time.Duration
			known        bool
			left         int
		}{
			{0, costlyFrom, false, 3},
			{time.Second, 0, false, 3},
			{3 * time.Second, 0, true, 3},
			{time.Minute, 0, true, 2},
			{time.Minute, 0, true, 1},
			{time.Second, costlyFrom, true, 0},
		} {
			_ = clock.Wait(t.Context(), step.after) // The context does not end.
			began := time.Now()
			got, err := hm.statisticsOf(t.Context(), topology, &k)
			synctest.Wait()
			if err != nil || time.Since(began) != step.delay || (got != nil) != step.known || len(takes) != step.left {
				t.Errorf("step %d: got %v, %v after %v, with %d readings left", i, got, err, time.Since(began), len(takes))
			}
		}
	})
}
