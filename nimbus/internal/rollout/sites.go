// SPDX-License-Identifier: Apache-2.0

// The update of a multi-site topology, which its home carries out.
//
// To the members, the new version is a new topology, and the old one has ended. The home adds these to the steps:
//
//   - In step 3, it orders the members to drain too, and waits until the switch would lose no buffered tuple (sites_buffers.go).
//   - In step 5, it waits until each member has admitted the new version, which it can only after it has removed the old one, and has
//     converted its keyed states (sites_convert.go).
//   - In step 6, each member watches its own workers and reports their trouble (members.go).
//
// A dataflow needs neither wait, because what is under way stays in its outboxes (sites_dataflow.go).

package rollout

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// admitWithin is how long the members have to fetch and admit a new version.
const admitWithin = 2 * time.Minute

// keyedInAnySite reports whether a component of a multi-site topology has keyed state.
func keyedInAnySite(t *model.Topology, id string) bool {
	if t.MultiSite != nil {
		if t.IsDataflow() { // Each stage has some, whether or not its site has reported that yet.
			return true
		}
		for _, components := range t.MultiSite.Keyed {
			if slices.Contains(components, id) {
				return true
			}
		}
	}
	return false
}

// partsOf returns what the gateway reported of the members of a topology, and when. It fails if one of them, or of more, is unreachable.
func (c *Controller) partsOf(ctx context.Context, t *model.Topology, more ...string) (parts []multisite.Part, at int64, _ error) {
	report, err := c.Sites.Report(ctx)
	if err != nil {
		return nil, 0, err
	}
	if report.Stale {
		return nil, 0, unreachableError("this site's gateway")
	}
	for _, site := range slices.Concat(t.MultiSite.Plan.Placement.Members, more) {
		if _, heard := report.Terms[site]; !heard && site != t.MultiSite.Here {
			return nil, 0, unreachableError("site " + site)
		}
	}
	return slices.DeleteFunc(report.Parts, func(p multisite.Part) bool { return p.Topology != t.ID }), report.Time, nil
}

// checkSites refuses the version x while a member is unreachable, and if its keyed states cannot be converted.
func (c *Controller) checkSites(ctx context.Context, t, next *model.Topology, x *model.Version) error {
	parts, _, err := c.partsOf(ctx, t, next.MultiSite.Plan.Placement.Members...)
	if err := cmp.Or(checkSiteConversions(t, next, x, parts), err); err != nil || t.IsDataflow() {
		return err
	}
	return c.checkConversion(ctx, t, next, x)
}

// readmitInSites returns a copy of an earlier version with the placement in its conf. That is impossible after keyed state has slid to
// another site, or after one of its sites has been removed. The components then stay where they run now.
func (c *Controller) readmitInSites(ctx context.Context, t *model.Topology, code *model.Code, renamed map[string]string) (*model.Submission, error) {
	code.Conf[config.GustStateTakeStale] = false // That was a decision about the states of its own time.
	original := maps.Clone(code.Conf)
	if s, err := c.Intake.Readmit(ctx, t, code); err == nil && renamesInPlace(t, s.State, renamed) {
		return s, nil
	}
	code.Conf = original
	sites := map[string][]string{}
	for id, now := range t.MultiSite.Plan.Placement.Sites {
		sites[cmp.Or(renamed[id], id)] = now
		if site := t.MultiSite.Plan.Placement.OnlySite(id); site != "" {
			sites[cmp.Or(renamed[id], id)] = []string{site}
		}
	}
	plan, err := multisite.NewPlan(code.Conf, code.System, code.Tasks)
	if err == nil {
		code.Conf, err = plan.Pinned(code.Conf, c.cfg.Conf, sites)
	}
	if err != nil {
		return nil, err
	}
	return c.Intake.Readmit(ctx, t, code)
}

// renamesInPlace reports whether each component that gets another name in next stays in its site.
func renamesInPlace(t, next *model.Topology, renamed map[string]string) bool {
	for from, to := range renamed {
		if t.MultiSite.Plan.Placement.OnlySite(from) != next.MultiSite.Plan.Placement.OnlySite(to) {
			return false
		}
	}
	return true
}

// orderDrain tells the members of a topology, if it has any, to drain or to resume.
func (c *Controller) orderDrain(ctx context.Context, id string, drain bool) error {
	t := c.Model.ByID(id)
	if t == nil || t.MultiSite == nil || t.IsDataflow() || t.MultiSite.Order.Draining == drain || drain && !cluster.IsDraining(t.Base) && !t.Held {
		return nil
	}
	if drain && !t.MultiSite.Order.Active {
		return nil
	}
	return c.MultiSite.Order(ctx, t, c.Leader.AssertLeader, func(o *multisite.Order) { o.Active, o.Draining = !drain, drain })
}

// changeWithSites is change, but for a multi-site topology it also keeps orders, placements and the gateway's ports as they are.
func (c *Controller) changeWithSites(t *model.Topology, was *model.Versions, do func(t *model.Topology) error) error {
	if t.MultiSite == nil {
		return c.change(t.ID, was, do)
	}
	return c.MultiSite.Exclusive(func() error { return c.change(t.ID, was, do) })
}

// allocate completes the record of the multi-site version that replaces t, within changeWithSites.
func (d *driver) allocate(t, next *model.Topology, x *model.Version) error {
	if next.MultiSite == nil {
		return nil
	}
	next.MultiSite = new(*next.MultiSite)
	next.MultiSite.Order.Active = next.Base.Status == storm.TopologyStatus_ACTIVE
	if !t.IsDataflow() && t.Readable() {
		d.drain.inherit(t, next, x.Renamed)
	}
	return d.MultiSite.Allocate(next)
}

// awaitMembers is their part of step 5. It returns what the held version t is waiting for, or why it cannot start.
func (d *driver) awaitMembers(ctx context.Context, t *model.Topology) (waiting, failure string) {
	parts, _, err := d.partsOf(ctx, t)
	absent := absentAmong(parts)
	if err != nil {
		absent = err.Error()
	}
	switch {
	case d.lasted("members", absent != "") >= admitWithin:
		return "", absent
	case absent != "":
		return absent, ""
	}
	return conversionAmong(parts)
}

func absentAmong(parts []multisite.Part) string {
	for _, p := range parts {
		if p.Placement == "" {
			return fmt.Sprintf("site %s has not admitted it: %s", p.Site, cmp.Or(p.Refused, "it is being sent"))
		}
	}
	if len(parts) == 0 {
		return "the gateway has not reported on it yet"
	}
	return ""
}
