// SPDX-License-Identifier: Apache-2.0

package problems_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/thrift/monitor"
)

func TestTheHomeListsWhatIsWrongInOtherSites(t *testing.T) {
	t.Parallel()
	now := time.Unix(1000, 0)
	inHQ := func(s multisite.Source) []problems.MemberSite {
		s.Window = "w"
		s.Site = "us"
		return []problems.MemberSite{{Site: "hq", Sources: []multisite.Source{s}}}
	}
	inUS := func(c multisite.Condition) []problems.MemberSite {
		return []problems.MemberSite{{Site: "us", Condition: c}}
	}
	buffer := func(b multisite.Buffer) []problems.MemberSite {
		return inUS(multisite.Condition{Buffers: []multisite.Buffer{b}})
	}
	happened := func(at int64) []multisite.Incident { return []multisite.Incident{{Bolt: "w", At: at}} }
	crash := multisite.Condition{Faults: []multisite.Fault{{Kind: "worker-restarting", Host: "h", Port: 1, Why: "exit code 13"}}}
	backlog := func(millis int64) []monitor.BorderStream {
		return []monitor.BorderStream{{FromSite: "eu", ToSite: "hq", From: "s", Stream: "default", To: "w", OldestMillis: millis}}
	}
	failing := monitor.Component{ID: "s", Kind: monitor.Spout, Acked: 50, Failed: 50}
	for name, c := range map[string]struct {
		members []problems.MemberSite
		borders []monitor.BorderStream
		bolt    monitor.Component
		links   *monitor.Recovery
		kinds   []string
		why     string
	}{
		"Unreachable":     {members: []problems.MemberSite{{Site: "mars", Runs: true}}, kinds: []string{"member-away"}},
		"WithoutTasks":    {members: []problems.MemberSite{{Site: "mars"}}},
		"Crash":           {members: []problems.MemberSite{{Site: "us", Condition: crash}}, kinds: []string{"member-worker"}, why: "exit code 13"},
		"OwnCrash":        {members: []problems.MemberSite{{Site: "eu", Here: true, Condition: crash}}},
		"ShortWait":       {members: inHQ(multisite.Source{SilentSince: 994_000})},
		"GivenUp":         {members: inHQ(multisite.Source{SilentSince: 994_000, GivenUp: true}), kinds: []string{"window-incomplete"}},
		"OlderRelease":    {members: inHQ(multisite.Source{Unordered: true}), kinds: []string{"window-unordered"}},
		"Clock":           {members: inHQ(multisite.Source{AheadSecs: -4}), kinds: []string{"site-clock"}, why: "by 4 s"},
		"YoungBacklog":    {borders: backlog(5000)},
		"OldBacklog":      {borders: backlog(45_000), kinds: []string{"border-backlog"}, why: "45s"},
		"LateTuples":      {bolt: monitor.Component{ID: "w", Late: 3, LateAgoSecs: 5}, kinds: []string{"late-tuples"}, why: "3 tuples"},
		"LateForMemory":   {bolt: monitor.Component{ID: "w", Late: 3, LateForMemory: 2}, kinds: []string{"late-tuples"}, why: "heap was too small"},
		"Behind":          {members: inHQ(multisite.Source{SilentSince: 950_000, Behind: true}), kinds: []string{"window-waiting"}, why: "workers there"},
		"ShortCatchUp":    {members: inHQ(multisite.Source{SilentSince: 994_000, Behind: true})},
		"Repeats":         {members: inUS(multisite.Condition{Repeats: happened(990_000)}), kinds: []string{"border-repeats"}, why: "fast path"},
		"EarlyRepeats":    {members: inUS(multisite.Condition{Repeats: happened(1)})},
		"Overtaken":       {members: inUS(multisite.Condition{Backlogs: happened(990_000)}), kinds: []string{"border-order"}, why: "outage"},
		"Burst":           {members: buffer(multisite.Buffer{Counted: 5, Limit: 100, FullInSecs: 90})},
		"Filling":         {members: buffer(multisite.Buffer{Counted: 50, Limit: 100, FullInSecs: 90}), kinds: []string{"border-filling"}, why: "1m30s"},
		"FullBuffer":      {members: buffer(multisite.Buffer{Blocked: true}), kinds: []string{"border-blocked"}},
		"PinnedBuffer":    {members: buffer(multisite.Buffer{Bolt: "w", Blocked: true, Pinned: true}), kinds: []string{"border-held"}, why: "has not acked"},
		"EarlyLateTuples": {bolt: monitor.Component{ID: "w", Late: 3, LateAgoSecs: 3600}},
		"DroppedTuples":   {links: &monitor.Recovery{Dropped: 7, DroppedAgoSecs: 5}, kinds: []string{"tuples-dropped"}, why: "more than a minute"},
		"LostTuples":      {bolt: failing, links: &monitor.Recovery{FailedEarly: 9}, kinds: []string{"failing"}, why: "lost with a worker"},
		"TimeoutsLongAfterALoss": {
			bolt: failing, links: &monitor.Recovery{FailedEarly: 9, FailedEarlyAgoSecs: 600}, kinds: []string{"failing"}, why: "not acked within",
		},
		"DelayedReplay":      {links: &monitor.Recovery{DelaysReplay: true}, kinds: []string{"replay-delayed"}, why: "crashed again"},
		"HeldTuples":         {links: &monitor.Recovery{Held: 43, HeldSecs: 10, Holders: []string{"join"}}, kinds: []string{"tuples-held"}, why: "held by join"},
		"BrieflyHeldTuples":  {links: &monitor.Recovery{Held: 43, HeldSecs: 9}},
		"EarlyDroppedTuples": {links: &monitor.Recovery{Dropped: 7, DroppedAgoSecs: 3600}},
		"BacklogOfAWait": {
			members: inHQ(multisite.Source{SilentSince: 950_000}), borders: backlog(50_000),
			kinds: []string{"window-waiting", "border-backlog"}, why: "a window waits for site us",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			flow := &monitor.Flow{ID: "t", Borders: c.borders, Components: []monitor.Component{c.bolt}, Recovery: c.links}
			site := problems.Site{Now: now, Away: []problems.UnreachableSite{{Site: "mars"}}, Topologies: []problems.Topology{{Flow: flow, Members: c.members}}}
			var kinds, causes []string
			for _, p := range new(problems.Watch).Poll(&site) {
				if p.Topology == "t" {
					kinds = append(kinds, p.Kind)
					causes = append(causes, p.Why)
				}
			}
			if !slices.Equal(kinds, c.kinds) {
				t.Errorf("got %q, want %q", kinds, c.kinds)
			}
			if !strings.Contains(strings.Join(causes, "\n"), c.why) {
				t.Errorf("got the causes %q, want %q", causes, c.why)
			}
		})
	}
}
