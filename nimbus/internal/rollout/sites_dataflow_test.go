// SPDX-License-Identifier: Apache-2.0

// Tests of the checks before the update of a dataflow that runs in several sites.

package rollout

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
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
		add("count."+site+".outbox", site, topology.InboxKey, "count."+site+".inbox")
		add("count."+site+".inbox", hub, topology.EdgeTypesKey, "int64")
	}
	return &model.Topology{
		Base: &storm.StormBase{Name: "job"}, Code: &model.Code{Conf: config.Conf{topology.ResumableKey: true}, User: &storm.StormTopology{Bolts: bolts}},
		MultiSite: &model.MultiSite{Home: "eu", Plan: multisite.Plan{Placement: multisite.Placement{Members: append(senders, hub, "eu")}}},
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

// older returns the same job as a program of gust 0.3.0 declares it.
func older(t *model.Topology) *model.Topology {
	t.Code.Conf = nil
	return t
}

func TestASiteThatLeavesIsSaidToKeepItsState(t *testing.T) {
	abandoned := []string{"count.eu.outbox", "count.us.inbox", "count.us.outbox"}
	got, deleted := describeDiscards(counting("asia", "eu", "us"), counting("asia"), abandoned)
	if !slices.Equal(deleted, abandoned[:1]) || !slices.Equal(got, []string{
		"the keyed state of count.eu.outbox is deleted at the switch, so this version is not rolled back automatically",
		"site us leaves the job, and keeps the state of count.us.outbox for gust.state.retain.secs, unless you delete it there with gust state rm --all-machines",
	}) {
		t.Error(got, deleted)
	}
	if _, deleted := describeDiscards(counting("asia", "eu", "us"), older(counting("asia")), abandoned); !slices.Equal(deleted, abandoned[:2]) {
		t.Error("an older build deletes", deleted)
	}
}

func TestASiteReturnsUnlessItsEdgeWouldHalt(t *testing.T) {
	outbox := multisite.Holding{Site: "us", Home: "eu", Topology: "job", Component: "count.us.outbox"}
	inbox := multisite.Holding{Site: "asia", Home: "eu", Topology: "job", Component: "count.us.inbox"}
	changed := func(h multisite.Holding, change func(*multisite.Holding)) multisite.Holding {
		change(&h)
		return h
	}
	removed := func(h *multisite.Holding) { h.Removed = true }
	next := counting("asia", "us")
	for name, c := range map[string]struct {
		running, next *model.Topology
		held          []multisite.Holding
		refusal       string
	}{
		"both ends":             {counting("asia"), next, []multisite.Holding{outbox, inbox}, ""},
		"only the inbox":        {counting("asia"), next, []multisite.Holding{inbox}, ""},
		"its own inbox":         {counting("us"), next, []multisite.Holding{inbox}, ""},
		"only the outbox":       {counting("asia"), next, []multisite.Holding{outbox}, "site asia no longer knows"},
		"a deleted inbox":       {counting("asia"), next, []multisite.Holding{outbox, changed(inbox, removed)}, "gust state rm job --all-machines"},
		"older, with an outbox": {counting("asia"), older(counting("asia", "us")), []multisite.Holding{outbox, inbox}, "an older gust"},
		"older, with an inbox":  {counting("us"), older(counting("asia", "us")), []multisite.Holding{inbox}, "an older gust"},
		"a running edge":        {next, next, []multisite.Holding{outbox}, ""},
		"a deleted outbox":      {counting("asia"), next, []multisite.Holding{changed(outbox, removed)}, ""},
		"another job":           {counting("asia"), next, []multisite.Holding{changed(outbox, func(h *multisite.Holding) { h.Topology = "other" })}, ""},
		"another home":          {counting("asia"), next, []multisite.Holding{changed(outbox, func(h *multisite.Holding) { h.Home = "us" })}, ""},
	} {
		if err := checkAddedSites(c.running, c.next, c.held); (err != nil) != (c.refusal != "") || !strings.Contains(fmt.Sprint(err), c.refusal) {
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
