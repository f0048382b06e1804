// SPDX-License-Identifier: Apache-2.0

// This file tests the problems that follow from notices about field state.

package problems_test

import (
	"slices"
	"testing"
	"time"

	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/thrift/monitor"
)

func TestRestoredStateIsSuspectOnlyWhileItsWorkerKeepsRestarting(t *testing.T) {
	t.Parallel()
	now := time.Unix(10_000, 0)
	for _, c := range []struct {
		restarts int
		age      time.Duration
		want     []string
	}{
		{1, 0, []string{"state-inexact", "worker-restarting"}},
		{3, 0, []string{"state-inexact", "state-suspect", "worker-restarting"}},
		{3, time.Hour, []string{"state-inexact", "worker-restarting"}},
	} {
		topology := problems.Topology{
			Flow:    &monitor.Flow{Topology: monitor.Topology{ID: "t"}},
			Workers: []problems.Worker{{Host: "h", Port: 1, Restarts: slices.Repeat([]time.Time{now}, c.restarts)}},
			FieldNotices: []problems.FieldNotice{
				{Component: "count", Text: "It is so. Do this.", Time: now.Add(-c.age)},
				{Component: "count", Text: "task 0 has failed", Time: now.Add(-c.age), Restored: true},
			},
		}
		var kinds []string
		for _, p := range new(problems.Watch).Poll(&problems.Site{Now: now, Topologies: []problems.Topology{topology}}) {
			kinds = append(kinds, p.Kind)
		}
		slices.Sort(kinds)
		if !slices.Equal(kinds, c.want) {
			t.Errorf("%+v: got %q", c, kinds)
		}
	}
}
