// SPDX-License-Identifier: Apache-2.0

// Tests of what a topology's graph says about its placement.

package health

import (
	"testing"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/thrift/monitor"
)

func twoRegions() multisite.Plan {
	return multisite.Plan{Placement: multisite.Placement{
		Regions: map[string][]string{"kafka": {"eu", "us"}, "parse": {"eu", "us"}},
		Sites:   map[string][]string{"count": {"hq"}, "write": {"hq"}, "divided": {"hq", "eu"}},
	}}
}

func TestOnlyEdgesThatLeaveASiteCrossSites(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		from, to, grouping string
		want               bool
	}{
		{"kafka", "parse", "shuffle", false},
		{"parse", "count", "fields", true},
		{"count", "write", "shuffle", false},
		{"count", "parse", "all", true},
		{"count", "divided", "fields", true},
		{"count", "divided", "global", false},
	} {
		f := monitor.Flow{Edges: []monitor.Edge{{From: c.from, To: c.to, Grouping: c.grouping}}}
		markPlacement(&f, twoRegions())
		if got := f.Edges[0].CrossesSites; got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}

func TestRegionalComponentsAreMarked(t *testing.T) {
	t.Parallel()
	for id, want := range map[string]bool{"parse": true, "divided": false, "count": false} {
		f := monitor.Flow{Components: []monitor.Component{{ID: id}}}
		markPlacement(&f, twoRegions())
		if got := f.Components[0].Regional; got != want {
			t.Errorf("%s: got %t", id, got)
		}
	}
}
