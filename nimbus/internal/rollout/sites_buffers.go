// SPDX-License-Identifier: Apache-2.0

// What becomes of the tuples in the gateways' buffers when a multi-site topology is replaced.
//
// Those tuples have been acked, so the invariant is that the switch happens only if the buffers are empty or pass to the next version. It
// prefers empty buffers: the home waits until the members have drained, and until two of its gateway's reports in a row show nothing
// waiting and the same counts. After the limit of the drain, the buffers pass on instead (federation/border/earlier.go). The update is
// given up if a site of the next version is unreachable, or if a member runs a release that would delete its buffers. It is also given up if
// some tuples would fit no input of the next version, unless that is the way out of a bad one. Such tuples then stay on the gateway's disk.

package rollout

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

// buffersWithin is how long after the limit of a drain the buffers must be empty, if they cannot simply pass on.
const buffersWithin = 20 * time.Second

// awaitBuffers returns "" once the switch would lose no tuple between the sites, and an error if the update must be given up.
func (d *driver) awaitBuffers(ctx context.Context, t *model.Topology, v *model.Versions) (waiting string, _ error) {
	if t.MultiSite.Order.Active {
		return "", errors.New("another site has activated it")
	}
	w := d.drain
	waited := d.Now().Sub(w.began)
	late := waited > w.limit+buffersWithin
	m, err := d.membersOf(ctx, t, d.next)
	parts := m.parts
	if t.MultiSite.Order.Draining {
		w.unfinished = undrained(parts, t.MultiSite.Here)
	}
	// Even a version that is broken needs some reports to finish what it can.
	if waited < max(w.limit, buffersWithin/2) {
		err = cmp.Or(err, w.unfinished)
	}
	backlog, traffic := backlogOf(parts)
	w.parts = parts
	w.lost = m.lost
	w.backlog = backlog != ""
	if err == nil && w.backlog {
		misfit := wiringOf(d.next).Misfit(wiringOf(t), t.MultiSite.Plan.Placement, v.Next.Renamed)
		escapes := v.Next.Kind != update.Updated || v.Current().Status != update.Running
		if err = checkBacklog(parts, backlog, misfit, escapes && late); err == nil && waited >= w.limit {
			return "", nil
		}
	}
	switch {
	case err != nil && late:
		return "", err
	case err != nil:
		w.trafficAt = 0
		return err.Error(), nil //nolint:nilerr // it may pass before the limit
	case w.backlog && len(t.MultiSite.Windows.EventTime) == 0: // An open window of event time keeps its tuples, so only the counts can settle.
		w.trafficAt = 0
	case w.trafficAt != 0 && m.at > w.trafficAt && traffic == w.traffic:
		return "", nil
	case len(parts) > 0 && m.at > w.began.UnixMilli():
		w.traffic = traffic
		w.trafficAt = m.at
	}
	return "waiting for the tuples between the sites", nil
}

// undrained names a member whose workers have not finished their tuples, or returns nil.
func undrained(parts []multisite.Part, home string) error {
	for _, p := range parts {
		if p.Site != home && p.Placement != "" && !p.Drained {
			return fmt.Errorf("site %s has not finished its tuples", p.Site)
		}
	}
	return nil
}

// backlogOf describes a buffer that is not empty, or returns "". traffic is the number of tuples that have crossed between the sites.
func backlogOf(parts []multisite.Part) (backlog string, traffic int64) {
	for _, p := range parts {
		for _, f := range p.Flows {
			traffic += f.Sent + f.Received
			if f.Waiting > 0 && backlog == "" {
				backlog = fmt.Sprintf("site %s has %d bytes of acked tuples that site %s has not processed", p.Site, f.Waiting, f.Site)
			}
		}
	}
	return backlog, traffic
}

// checkBacklog returns why a backlog cannot pass to the next version. misfit is why some of its tuples may have to stay behind, or nil.
func checkBacklog(parts []multisite.Part, backlog string, misfit error, mayStay bool) error {
	for _, p := range parts {
		if p.Placement != "" && !p.Inherits {
			return fmt.Errorf("%s, and that an update would lose, because site %s or this site's gateway runs gust 0.3.0 or older", backlog, p.Site)
		}
	}
	if misfit != nil && !mayStay {
		return fmt.Errorf("%s, and the new version may be unable to take them: %w", backlog, misfit)
	}
	return nil
}

func wiringOf(t *model.Topology) multisite.Wiring {
	return multisite.WiringOf(t.MultiSite.Record, t.Code.Conf, t.Code.System)
}

// inherit completes the record of the version next, so that it takes over the buffers of t. It does so even if they were last seen empty,
// because a bolt may still emit, for example on a tick.
func (w *drain) inherit(t, next *model.Topology, renamed map[string]string) {
	remaining := map[string]bool{}
	unknown := len(w.lost) > 0
	stays := w.backlog || slices.ContainsFunc(w.lost, func(site string) bool { return len(t.MultiSite.Plan.ComponentsOf(site)) > 0 })
	members := slices.Clone(w.lost)
	for _, p := range w.parts {
		// A member without this version has not said what it has of earlier ones, and neither has a gateway that is away.
		unknown = unknown || p.Placement == "" || p.Unsynced
		stays = stays || mayHaveMore(p, t.MultiSite.Record) && losesComponent(p.Site, t.MultiSite.Plan, next.MultiSite.Plan, renamed)
		if p.Placement != "" || p.Refused == "" {
			members = append(members, p.Site)
		}
		for _, f := range p.Flows {
			for id := range f.Earlier {
				remaining[id] = true
			}
		}
	}
	var earlier []multisite.Wiring
	if s := t.MultiSite.Succession; s != nil {
		earlier = slices.DeleteFunc(slices.Clone(s.Earlier), func(old multisite.Wiring) bool { return !unknown && !remaining[old.ID] })
	}
	if stays || len(earlier) > 0 {
		next.MultiSite.Plan.Placement = next.MultiSite.Plan.Inheriting(t.MultiSite.Plan, members, renamed)
	}
	earlier = append(earlier, wiringOf(t))
	for i := range earlier {
		earlier[i] = earlier[i].Renamed(renamed)
	}
	next.MultiSite.Succession = &multisite.Succession{Current: wiringOf(next), Earlier: earlier[max(len(earlier)-multisite.MaxEarlier, 0):]}
}

// mayHaveMore reports whether the gateways of a member may have acked more tuples than its part shows. The home is always a member of the
// next version, which reports the tuples that it cannot deliver.
func mayHaveMore(p multisite.Part, s multisite.Record) bool {
	working := s.Order.Draining && !p.Drained && p.Site != s.Home
	return p.Placement != "" && (p.Unsynced || working)
}

// losesComponent reports whether a component that runs or ran in a site under the plan old does not run there under next.
func losesComponent(site string, old, next multisite.Plan, renamed map[string]string) bool {
	return slices.ContainsFunc(old.ComponentsOf(site), func(id string) bool {
		return !slices.Contains(next.Placement.SitesOf(cmp.Or(renamed[id], id)), site)
	})
}
