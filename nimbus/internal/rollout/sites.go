// SPDX-License-Identifier: Apache-2.0

// The update of a multi-site topology, which its home carries out.
//
// To the members, the new version is a new topology, and the old one has ended, so they need no protocol of their own. Gateways delete the
// buffers of an ended topology, whose tuples have been acked. The invariant is therefore that the switch waits until all buffers are empty:
//
//   - In step 3, the home orders the members to drain too. It waits until they report that, and until two of its gateway's reports in a row
//     show empty buffers and the same counts. If a buffer stays filled or a member is unreachable, the update is given up.
//   - In step 5, the home also waits until each member has admitted the new version, which it can only after it has removed the old one.
//   - In step 6, each member watches its own workers and reports their trouble (members.go).
//
// A dataflow needs neither wait, because what is under way stays in its outboxes (sites_dataflow.go).

package rollout

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/federation/span"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// buffersWithin is how long after the limit of a drain the buffers must be empty.
	buffersWithin = 20 * time.Second
	// admitWithin is how long the members have to fetch and admit a new version.
	admitWithin = 2 * time.Minute
)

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
func (c *Controller) partsOf(ctx context.Context, t *model.Topology, more ...string) (parts []span.Part, at int64, _ error) {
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
	return slices.DeleteFunc(report.Parts, func(p span.Part) bool { return p.Topology != t.ID }), report.Time, nil
}

// checkSites refuses the version x while a member is unreachable, and if its keyed states would have to be converted.
func (c *Controller) checkSites(ctx context.Context, t, next *model.Topology, x *model.Version) error {
	for _, id := range userComponents(t.Code) {
		if tasks := next.TaskCount(id); keyedInAnySite(t, id) && (x.Renamed[id] != "" || tasks > 0 && tasks != t.TaskCount(id)) {
			return fmt.Errorf("%s has keyed state, which an update can neither rescale nor rename in a topology that spans sites", id)
		}
	}
	_, _, err := c.partsOf(ctx, t, next.MultiSite.Plan.Placement.Members...)
	return err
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
	return c.MultiSite.Order(ctx, t, c.Leader.AssertLeader, func(o *span.Order) { o.Active, o.Draining = !drain, drain })
}

// awaitBuffers returns "" once no tuple is left between the sites, and an error if the update must be given up.
func (d *driver) awaitBuffers(ctx context.Context, t *model.Topology) (waiting string, _ error) {
	w, waited := d.drain, d.Now().Sub(d.drain.began)
	if t.IsDataflow() { // A member that is unreachable would go on with the old version, whose edges lead nowhere.
		_, _, err := d.partsOf(ctx, t)
		return "", err
	}
	if t.MultiSite.Order.Active {
		return "", errors.New("another site has activated it")
	}
	parts, at, err := d.partsOf(ctx, t)
	var traffic int64
	for _, p := range parts {
		// Even a version that is broken needs some reports to finish what it can.
		if p.Site != t.MultiSite.Here && p.Placement != "" && t.MultiSite.Order.Draining && !p.Drained && waited < max(w.limit, buffersWithin/2) {
			err = cmp.Or(err, fmt.Errorf("site %s has not finished its tuples", p.Site))
		}
		for _, f := range p.Flows {
			if traffic += f.Sent + f.Received; f.Waiting > 0 {
				err = cmp.Or(err, fmt.Errorf("site %s has %d bytes of acked tuples that site %s has not processed, and that an update would lose", p.Site, f.Waiting, f.Site))
			}
		}
	}
	switch {
	case err != nil && waited > w.limit+buffersWithin:
		return "", err
	case err != nil:
		w.trafficAt = 0
		return err.Error(), nil //nolint:nilerr // it may pass before the limit
	case w.trafficAt != 0 && at > w.trafficAt && traffic == w.traffic:
		return "", nil
	case len(parts) > 0 && at > w.began.UnixMilli():
		w.traffic, w.trafficAt = traffic, at
	}
	return "waiting for the tuples between the sites", nil
}

// changeWithSites is change, but for a multi-site topology it also keeps orders, placements and the gateway's ports as they are.
func (c *Controller) changeWithSites(t *model.Topology, was *model.Versions, do func(t *model.Topology) error) error {
	if t.MultiSite == nil {
		return c.change(t.ID, was, do)
	}
	return c.MultiSite.Exclusive(func() error { return c.change(t.ID, was, do) })
}

// allocate completes the record of a new multi-site version, within changeWithSites.
func (c *Controller) allocate(next *model.Topology) error {
	if next.MultiSite == nil {
		return nil
	}
	next.MultiSite = new(*next.MultiSite)
	next.MultiSite.Order.Active = next.Base.Status == storm.TopologyStatus_ACTIVE
	return c.MultiSite.Allocate(next)
}

// absentMembers says which member does not run a version, or returns "".
func (c *Controller) absentMembers(ctx context.Context, t *model.Topology) string {
	parts, _, err := c.partsOf(ctx, t)
	if err != nil {
		return err.Error()
	}
	return absentAmong(parts)
}

func absentAmong(parts []span.Part) string {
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
