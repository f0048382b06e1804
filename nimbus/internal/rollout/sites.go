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
// sites_topology.go has those steps. A dataflow needs neither wait, because what is under way stays in its outboxes
// (sites_dataflow.go).

package rollout

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// admitWithin is how long the members have to fetch and admit a new version.
const admitWithin = 2 * time.Minute

// keyedInAnySite reports whether a site has reported keyed state of a component.
func keyedInAnySite(t *model.Topology, id string) bool {
	if t.MultiSite != nil {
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

// planInSites is planSites for both multi-site kinds.
func (c *Controller) planInSites(t *model.Topology, id string, code *model.Code) (*model.MultiSite, error) {
	return c.MultiSite.Plan(id, t.Name(), t.MultiSite.Home, multisite.Placement{}, code, true)
}

// resumeMembers takes back the order to drain, if the members of a topology have one.
func (c *Controller) resumeMembers(ctx context.Context, id string) error {
	t := c.Model.ByID(id)
	if t == nil || t.MultiSite == nil || !t.MultiSite.Order.Draining {
		return nil
	}
	return c.orderDrain(ctx, t, false)
}

// orderDrain tells the members of a topology to drain or to resume.
func (c *Controller) orderDrain(ctx context.Context, t *model.Topology, drain bool) error {
	return c.MultiSite.Order(ctx, t, c.Leader.AssertLeader, func(o *multisite.Order) {
		o.Active = !drain
		o.Draining = drain
	})
}

// switchInSites is step 4 while orders, placements and the gateway's ports stay as they are. complete may add to the next version's record.
func (d *driver) switchInSites(ctx context.Context, t *model.Topology, v *model.Versions, complete func(t, next *model.Topology)) error {
	allocate := func(t, next *model.Topology) error {
		next.MultiSite = new(*next.MultiSite)
		next.MultiSite.Order.Active = next.Base.Status == storm.TopologyStatus_ACTIVE
		complete(t, next)
		return d.MultiSite.Allocate(next)
	}
	var reason error
	err := d.MultiSite.Exclusive(func() (err error) {
		reason, err = d.trySwitch(ctx, t, v, allocate)
		return err
	})
	return d.endSwitch(ctx, t, v, reason, err)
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
