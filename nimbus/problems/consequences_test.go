// SPDX-License-Identifier: Apache-2.0

// This file tests that a cut is listed as one cause with its consequences.

package problems_test

import (
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/thrift/monitor"
)

func TestACutIsListedBeforeOlderProblemsAndAboveItsConsequences(t *testing.T) {
	t.Parallel()
	now := time.UnixMilli(1_000_000)
	waiting := multisite.Condition{Sources: []multisite.Source{{Window: "w", Site: "us", SilentSince: 950_000}}}
	for name, c := range map[string]struct {
		away []problems.UnreachableSite
		want []string
	}{
		"SeenFromHere": {
			away: []problems.UnreachableSite{{Site: "us", Since: now}},
			want: []string{"site-away", "member-away < site-away", "window-waiting < member-away", "border-backlog < member-away", "border-backlog"},
		},
		"BetweenOtherSites": {want: []string{"window-waiting", "border-backlog < window-waiting", "border-backlog"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			flow := &monitor.Flow{ID: "t", Borders: []monitor.BorderStream{
				{FromSite: "eu", ToSite: "hq", From: "s", To: "w", OldestMillis: 60_000},
				{FromSite: "eu", ToSite: "hq", From: "s", To: "slow", OldestMillis: 600_000},
			}}
			members := []problems.MemberSite{{Site: "hq", Condition: waiting}, {Site: "us", Runs: true}}
			list := new(problems.Watch).Poll(&problems.Site{Now: now, Away: c.away, Topologies: []problems.Topology{{Flow: flow, Members: members}}})
			var got []string
			for i, p := range list {
				line := p.Kind
				if at := slices.IndexFunc(list[:i], func(cause monitor.Problem) bool { return cause.Key == p.Cause }); at >= 0 {
					line += " < " + list[at].Kind
				}
				got = append(got, line)
			}
			if difference := cmp.Diff(c.want, got); difference != "" {
				t.Error(difference)
			}
		})
	}
}

func TestAStallFollowsFromTheOutageOfTheOwnGateway(t *testing.T) {
	t.Parallel()
	topology := spoutAndBolt(monitor.Component{})
	topology.Stalls = []problems.Stall{{Component: "spout"}}
	topology.Members = []problems.MemberSite{{Site: "hq", Here: true}}
	now := time.Unix(1000, 0)
	list := new(problems.Watch).Poll(&problems.Site{Now: now, GatewaySilent: now, Topologies: []problems.Topology{topology}})
	if len(list) != 2 || list[1].Cause != list[0].Key {
		t.Errorf("the problems are %+v, want the stall under the outage", list)
	}
}
