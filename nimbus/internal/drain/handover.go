// SPDX-License-Identifier: Apache-2.0

// The answer to a supervisor that has just started, or that hands its work over before it stops.

package drain

import (
	"context"
	"slices"

	"github.com/gust-stream/gust/internal/control/machines"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

// Standing reports what a supervisor has to wait for.
func (d *Drainer) Standing(ctx context.Context, r machines.StandingRequest) (machines.Standing, error) {
	if err := d.Leader.AssertLeader(); err != nil {
		return machines.Standing{}, err
	}
	drains := d.Model.Drains()
	leaving := d.Model.IsLeaving(r.Supervisor)
	if r.Leaving && !leaving {
		d.Scheduling.ReadSupervisors() // A change within a registration fires no watch.
	}
	holdings, err := d.Replication.Holdings(ctx)
	if err != nil {
		return machines.Standing{}, err
	}
	standing := machines.Standing{Settled: settled(r, holdings, d.isGoing)}
	if leaving && r.Leaving {
		d.arrivals.leave(r.Supervisor, d.Now(), d.brokenTopologies)
	}
	if !r.Leaving {
		waits, err := d.awaitsWorkers(ctx, r.Supervisor)
		if err != nil {
			return machines.Standing{}, err
		}
		standing.Settled = standing.Settled && !waits
	}
	if standing.Settled {
		d.arrivals.end(r.Supervisor)
	}
	if _, drained := drains[r.Supervisor]; leaving && drained {
		d.Wake()
		standing.Handover = new(d.survey(ctx, drains, holdings).progress(r.Supervisor))
		standing.Copying = holdings.Safety.CopyingFrom[r.Supervisor]
	}
	return standing, nil
}

// isGoing reports whether a supervisor is leaving, or may have failed.
func (d *Drainer) isGoing(node string) bool {
	return d.Model.IsLeaving(node) || !d.Detector.AcceptsWork(node, d.Now())
}

// settled reports whether no keyed state is about to become safer. Each reason to wait ends without a further supervisor, so it cannot
// block a first start or a cluster that is too small.
func settled(r machines.StandingRequest, h *model.Holdings, isGoing func(node string) bool) bool {
	if h.Safety.Improving {
		return false
	}
	if r.HostsState && h.Safety.Short && !slices.Contains(h.Safety.Live, r.Supervisor) {
		return false // The records do not take the new supervisor into account yet.
	}
	// Such a supervisor still counts as alive, so nothing makes up for its replicas yet.
	return !slices.ContainsFunc(h.Safety.Live, func(node string) bool {
		return h.ByNode[node] != nil && h.ByNode[node].Used > 0 && isGoing(node)
	})
}
