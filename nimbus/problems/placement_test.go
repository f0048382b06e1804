// SPDX-License-Identifier: Apache-2.0

package problems_test

import (
	"testing"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/thrift/monitor"
)

func TestAPlacementSaysWhatItMeans(t *testing.T) {
	t.Parallel()
	spout := problems.Spread{Component: "kafka", Sites: []string{"eu", "us"}}
	found := new(problems.Watch).Poll(&problems.Site{Topologies: []problems.Topology{{
		Flow:      &monitor.Flow{ID: "t"},
		Disorders: []multisite.Disorder{{Window: "totals", Cause: "parallel"}},
		Placement: problems.Placement{
			DividedSpouts: []problems.Spread{spout},
			Shuffles:      []problems.CrossingShuffle{{From: spout, To: problems.Spread{Component: "parse"}}},
			SharedSources: []problems.SharedSource{{Spread: spout, Topics: []string{"clicks"}}},
			Absences:      []problems.Absence{{Component: "kafka", From: "eu", To: "us", Tasks: 1}},
			Unreplicated:  []string{"parse"},
		},
	}}})
	got := map[string]monitor.Problem{}
	for _, p := range found {
		got[p.Kind] = p
	}
	for kind, component := range map[string]string{
		"spout-divided": "kafka", "shuffle-crosses": "parse", "source-shared": "kafka", "tasks-displaced": "kafka",
		"state-regional": "parse", "window-order": "totals",
	} {
		if got[kind].Component != component {
			t.Errorf("%s: got %+v, want a problem of %s", kind, got[kind], component)
		}
	}
	if severity := got["source-shared"].Severity; severity != monitor.Critical {
		t.Errorf("regions that read the same records have the severity %s", severity)
	}
}
