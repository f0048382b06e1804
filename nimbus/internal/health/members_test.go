// SPDX-License-Identifier: Apache-2.0

// Tests of what a topology's graph says about its placement and its borders.

package health

import (
	"slices"
	"testing"
	"time"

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

func TestEachStreamThatLeavesASiteHasItsFigures(t *testing.T) {
	t.Parallel()
	hops := twoRegions().Hops([]multisite.Input{{From: "parse", Stream: "default", To: "count", Grouping: "fields"}})
	flow := multisite.StreamFlow{From: "parse", Stream: "default", To: "count", Site: "hq", Tuples: 7, Bytes: 700, Oldest: 6000}
	parts := []multisite.Part{
		{Site: "eu", Condition: multisite.Condition{Measured: true, Streams: []multisite.StreamFlow{flow}}},
		{Site: "us", Stale: true},
	}
	want := []monitor.BorderStream{
		{FromSite: "eu", ToSite: "hq", From: "parse", Stream: "default", To: "count", Tuples: 7, Bytes: 700, OldestMillis: 4000},
		{FromSite: "us", ToSite: "hq", From: "parse", Stream: "default", To: "count", Unknown: true},
	}
	if got := borderStreams(hops, parts, time.UnixMilli(10_000)); !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
