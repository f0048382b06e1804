// SPDX-License-Identifier: Apache-2.0

// Tests of what the next version of a multi-site topology takes over.

package rollout

import (
	"slices"
	"testing"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// spoutIn returns a version from the home eu whose only component runs in a site.
func spoutIn(id, site string) *model.Topology {
	at := multisite.Placement{Sites: map[string][]string{"events": {site}}, Members: slices.Compact([]string{"eu", site})}
	plan := multisite.Plan{Components: []multisite.Component{{ID: "events", First: 1, Last: 1}}, Placement: at}
	return &model.Topology{
		Code:      &model.Code{System: &storm.StormTopology{}},
		MultiSite: &model.MultiSite{ID: id, Home: "eu", Plan: plan, Order: multisite.Order{Draining: true}},
	}
}

func partsWith(us multisite.Part) []multisite.Part {
	us.Site = "us"
	us.Placement = "0.0"
	return []multisite.Part{{Site: "eu", Placement: "0.0"}, us}
}

func TestASiteThatMayHaveAckedTuplesStaysAMember(t *testing.T) {
	for name, c := range map[string]struct {
		us    multisite.Part
		stays bool
	}{
		"it has drained":         {multisite.Part{Drained: true}, false},
		"its workers are busy":   {multisite.Part{}, true},
		"it has a gateway apart": {multisite.Part{Drained: true, Unsynced: true}, true},
	} {
		next := spoutIn("b", "eu")
		(&drain{parts: partsWith(c.us)}).inherit(spoutIn("a", "us"), next, nil)
		if at := next.MultiSite.Plan.Placement; at.Has("us") != c.stays || at.Ran("us", 1) != c.stays {
			t.Errorf("%s: got the placement %+v", name, at)
		}
	}
}

func TestASiteStaysWhoseAbsentGatewayMayHaveTuplesFromBeforeASlide(t *testing.T) {
	slid := spoutIn("a", "us")
	slid.MultiSite.Plan.Placement.Sites["events"] = []string{"eu"}
	slid.MultiSite.Plan.Placement.Had = map[string][]byte{"us": {1 << 1}}
	next := spoutIn("b", "eu")
	(&drain{parts: partsWith(multisite.Part{Drained: true, Unsynced: true})}).inherit(slid, next, nil)
	if at := next.MultiSite.Plan.Placement; !at.Ran("us", 1) {
		t.Errorf("got the placement %+v", at)
	}
}

func TestEarlierVersionsAreKeptWhileAGatewayIsAway(t *testing.T) {
	current := spoutIn("a", "us")
	for _, step := range []struct {
		id   string
		away bool
		want []string
	}{{"b", true, []string{"a"}}, {"c", true, []string{"a", "b"}}, {"d", true, []string{"a", "b", "c"}}, {"e", false, []string{"d"}}} {
		next := spoutIn(step.id, "us")
		(&drain{parts: partsWith(multisite.Part{Drained: true, Unsynced: step.away})}).inherit(current, next, nil)
		if got := next.MultiSite.Succession.IDs(); !slices.Equal(got, step.want) {
			t.Errorf("version %s takes over the buffers of %v, want %v", step.id, got, step.want)
		}
		current = next
	}
}
