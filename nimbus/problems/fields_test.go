// SPDX-License-Identifier: Apache-2.0

// This file tests the problems that follow from notices about field state.

package problems_test

import (
	"slices"
	"strings"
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
		{1, 0, []string{"state-growing", "state-inexact", "worker-restarting"}},
		{3, 0, []string{"state-growing", "state-inexact", "state-suspect", "worker-restarting"}},
		{3, time.Hour, []string{"state-growing", "state-inexact", "worker-restarting"}},
	} {
		topology := problems.Topology{
			Flow:    &monitor.Flow{ID: "t"},
			Workers: []problems.Worker{{Host: "h", Port: 1, Restarts: slices.Repeat([]time.Time{now}, c.restarts)}},
			FieldNotices: []problems.FieldNotice{
				{Component: "count", Text: "It is so. Do this.", Time: now.Add(-c.age)},
				{Component: "count", Text: "task 0 has failed", Time: now.Add(-c.age), Restored: true},
				{Component: "count", Text: "It grows. Do that.", Time: now.Add(-c.age), Large: true},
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

func TestCommitsLimitTheRateUnlessABoltIsBusy(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		share, capacity float64
		want            bool
	}{{0.6, 0.4, true}, {0.1, 0.4, false}, {0.6, 1, false}} {
		components := []monitor.Component{{ID: "count"}, {ID: "sink"}}
		components[1].Capacity = c.capacity
		topology := problems.Topology{
			Flow:        &monitor.Flow{ID: "t", Components: components},
			CommitBound: map[string]float64{"count": c.share},
		}
		found := new(problems.Watch).Poll(&problems.Site{Now: time.Unix(10_000, 0), Topologies: []problems.Topology{topology}})
		named := slices.ContainsFunc(found, func(p monitor.Problem) bool { return strings.Contains(p.Advice, "gust.state.fields.max.waiting") })
		if named != c.want {
			t.Errorf("%+v: got %+v", c, found)
		}
	}
}
