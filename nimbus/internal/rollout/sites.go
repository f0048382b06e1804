// SPDX-License-Identifier: Apache-2.0

// The update of a multi-site topology, which its home carries out.
//
// To the members, the new version is a new topology, and the old one has ended. The home adds these to the steps:
//
//   - In step 2, it waits until the members have checked the new version and have its files (sites_staging.go).
//   - In step 3, it orders the members to drain too, and waits until the switch would lose no buffered tuple (sites_buffers.go).
//   - In step 5, it waits until each member has admitted the new version, which it can only after it has removed the old one, and has
//     converted its keyed states (sites_convert.go).
//   - In step 6, each member watches its own workers and reports their trouble (members.go).
//
// A member that is unreachable holds up no step unless the new version has tasks there. It stays a member, so that it delivers its buffers
// when it returns.
//
// sites_topology.go has those steps. A dataflow does not wait in steps 3 and 5, because what is under way stays in its
// outboxes (sites_dataflow.go).

package rollout

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/sitestore"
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

// members is what the gateway has reported of the members of a topology.
type members struct {
	// parts has those that are reachable, and lost names the other ones that are still peers.
	parts []multisite.Part
	lost  []string
	// older names the reachable ones that do not know regional components.
	older []string
	// at is the time of the report.
	at int64
}

// membersOf reads the report on t, which is to be replaced by next or is next itself. It fails if a site with tasks of next is unreachable.
func (c *Controller) membersOf(ctx context.Context, t, next *model.Topology) (members, error) {
	report, err := c.Sites.Report(ctx)
	if err != nil {
		return members{}, err
	}
	return membersIn(&report, t.MultiSite, next.MultiSite.Plan.Placement)
}

func membersIn(report *sitestore.Report, s *model.MultiSite, next multisite.Placement) (members, error) {
	if report.Stale {
		return members{}, unreachableError("this site's gateway")
	}
	reachable := func(site string) bool {
		_, heard := report.Terms[site]
		return heard || site == s.Here
	}
	for _, site := range next.Members {
		if !reachable(site) && next.Runs(site) {
			return members{}, fmt.Errorf("%w; wait for it, or update to a version that places nothing there", unreachableError("site "+site))
		}
	}
	m := members{at: report.Time}
	for _, site := range s.Plan.Placement.Members {
		if !reachable(site) && slices.ContainsFunc(report.Peers, func(p sites.Status) bool { return p.Name == site }) {
			m.lost = append(m.lost, site)
		}
		if terms := report.Terms[site]; terms.Run && terms.Protocol < multisite.RegionsProtocol {
			m.older = append(m.older, site)
		}
	}
	for _, p := range report.Parts {
		if p.Topology == s.ID && reachable(p.Site) {
			m.parts = append(m.parts, p)
		}
	}
	return m, nil
}

// checkMembers is membersOf for step 1. It warns of the sites that the update leaves behind.
func (c *Controller) checkMembers(ctx context.Context, p *proposal) (members, error) {
	m, err := c.membersOf(ctx, p.running, p.next)
	if err := m.checkOlder(p.next.MultiSite.Plan.Placement); err != nil {
		return m, err
	}
	for _, site := range m.lost {
		if len(p.running.MultiSite.Plan.ComponentsOf(site)) > 0 {
			p.warnings = append(p.warnings, lostWarning(site, p))
		}
	}
	return m, err
}

// checkOlder refuses regional components while a member runs an older release. That site may stay a member, to deliver its buffers.
func (m members) checkOlder(next multisite.Placement) error {
	if len(m.older) == 0 || len(next.Regions) == 0 {
		return nil
	}
	return fmt.Errorf("site %s runs gust 0.5.0 or older, and could not deliver its buffered tuples to a version with %s; "+
		"upgrade it, or remove it with an update of its own first", m.older[0], config.GustTopologyRegional)
}

func lostWarning(site string, p *proposal) string {
	text := "site " + site + " is unreachable, and may go on running an old version until it is back"
	if p.running.IsDataflow() {
		return text
	}
	if misfit := wiringOf(p.next).Misfit(wiringOf(p.running), p.running.MultiSite.Plan.Placement, p.version.Renamed); misfit != nil {
		text += "; some tuples that it has acked may then stay on its disk, because " + misfit.Error()
	}
	return text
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
