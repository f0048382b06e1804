// SPDX-License-Identifier: Apache-2.0

// Tests of the checks before the update of a dataflow that runs in several sites.

package rollout

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/federation/span"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// counting returns a job from the home eu that counts in the site hub what other sites send.
func counting(hub string, senders ...string) *model.Topology {
	bolts := map[string]*storm.Bolt{}
	add := func(name, site, key, value string) {
		conf := fmt.Sprintf("{%q: %q, %q: %q, %q: %q}", topology.StageKey, name, topology.SiteKey, site, key, value)
		bolts[name] = &storm.Bolt{Common: &storm.ComponentCommon{JSONConf: &conf}}
	}
	add("count", hub, topology.StateLabelKey, "windows")
	for _, site := range senders {
		add(site+".outbox", site, topology.InboxKey, site+".inbox")
		add(site+".inbox", hub, topology.EdgeTypesKey, "int64")
	}
	return &model.Topology{
		Base: &storm.StormBase{Name: "job"}, Code: &model.Code{User: &storm.StormTopology{Bolts: bolts}},
		MultiSite: &model.MultiSite{Span: span.Span{Home: "eu", Plan: span.Plan{Placement: span.Placement{Members: append(senders, hub, "eu")}}}},
	}
}

func TestAnOperatorStaysInItsSite(t *testing.T) {
	old := counting("asia").Code.User
	if err := checkStages(old, counting("asia", "us").Code.User); err != nil {
		t.Error(err)
	}
	if err := checkStages(old, counting("us").Code.User); !strings.Contains(fmt.Sprint(err), "in site asia, and cannot move to site us") {
		t.Error(err)
	}
}

func TestASiteThatLeavesIsSaidToKeepItsState(t *testing.T) {
	got := describeDiscards(counting("asia", "eu", "us"), counting("asia"), []string{"eu.inbox", "eu.outbox", "us.inbox", "us.outbox"})
	if !slices.Equal(got, []string{
		"the keyed state of eu.inbox, eu.outbox, us.inbox is deleted at the switch, so this version is not rolled back automatically",
		"site us leaves the job, and keeps the state of us.outbox until you delete it there with gust state rm --all-machines",
	}) {
		t.Error(got)
	}
}

func TestASiteReturnsOnlyWithoutItsOldEdges(t *testing.T) {
	next := counting("asia", "us")
	for name, c := range map[string]struct {
		running *model.Topology
		held    span.Holding
		refused bool
	}{
		"an old outbox":  {counting("asia"), span.Holding{Site: "us", Home: "eu", Topology: "job", Component: "us.outbox"}, true},
		"an old inbox":   {counting("us"), span.Holding{Site: "asia", Home: "eu", Topology: "job", Component: "us.inbox"}, true},
		"a running edge": {next, span.Holding{Site: "us", Home: "eu", Topology: "job", Component: "us.outbox"}, false},
		"deleted since":  {counting("asia"), span.Holding{Site: "us", Home: "eu", Topology: "job", Component: "us.outbox", Removed: true}, false},
		"another job":    {counting("asia"), span.Holding{Site: "us", Home: "eu", Topology: "other", Component: "us.outbox"}, false},
		"another home":   {counting("asia"), span.Holding{Site: "us", Home: "us", Topology: "job", Component: "us.outbox"}, false},
		"no edge":        {counting("us"), span.Holding{Site: "asia", Home: "eu", Topology: "job", Component: "count"}, false},
	} {
		if err := checkAddedSites(c.running, next.Code.User, []span.Holding{c.held}); (err != nil) != c.refused {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestAllMissingOperatorsAreNamedAtOnce(t *testing.T) {
	missing := []string{"a", "b", "c", "d"}
	if got := alsoMissing("b", missing, []string{"a"}) + alsoMissing("d", missing, missing[:3]); got != "; the same applies to c, d" {
		t.Error(got)
	}
}
