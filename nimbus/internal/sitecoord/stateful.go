// SPDX-License-Identifier: Apache-2.0

// Recording which components have keyed state in which site. This is stored because it matters most when that site is lost.

package sitecoord

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/sys/clock"
)

// statefulEvery is how often the multi-site records are compared with the keyed states. Both are in memory.
const statefulEvery = 500 * time.Millisecond

// Run keeps each multi-site record's list of this site's stateful components up to date, until ctx ends. The replication controller
// cannot do this itself, because it must not wait for a submit that holds mu. Run also keeps the records' gateway host up to
// date. It returns at once if the cluster is not a site.
func (co *Coordinator) Run(ctx context.Context) error {
	if co.cfg.Site.Name == "" {
		return nil
	}
	var watches sync.WaitGroup
	defer watches.Wait()
	co.watchGateway(ctx, &watches)
	watches.Go(func() { co.recordFaults(ctx) })
	draining := drains{}
	for clock.Wait(ctx, statefulEvery) == nil {
		draining.forgetEnded(co.Model)
		co.followGateway(ctx)
		stateful := co.Replication.StatefulComponents()
		if stateful == nil || !co.Leader.Ready() {
			continue
		}
		for _, t := range co.Model.All() {
			if t.MultiSite == nil || !t.Readable() {
				continue
			}
			co.reportDrain(ctx, t, draining)
			co.upgradeRecord(ctx, t)
			co.withdrawAbandoned(ctx, t)
			keyed := t.MultiSite.Plan.Those(func(id string) bool { return stateful(t, id) })
			if slices.Equal(keyed, t.MultiSite.Keyed[t.MultiSite.Here]) {
				continue
			}
			if err := co.storeStateful(ctx, t.ID, t.MultiSite.Here, keyed); err != nil && ctx.Err() == nil {
				co.Log.Warn("cannot record which components have keyed state; retrying", zap.String("topology_id", t.ID), zap.Error(err))
			}
		}
	}
	return ctx.Err()
}

// storeStateful stores which components have keyed state in a site.
func (co *Coordinator) storeStateful(ctx context.Context, id, site string, components []string) error {
	co.mu.Lock()
	defer co.mu.Unlock()
	return co.changeRecord(ctx, id, func(s *multisite.Record) {
		keyed := map[string][]string{}
		maps.Copy(keyed, s.Keyed)
		keyed[site] = components
		s.Keyed = keyed
	})
}

// nameStates copies the topology's name, owner and replication mode into its record, where the gateway and the supervisors read
// them.
func nameStates(s *multisite.Record, conf config.Conf) {
	s.Name, s.Owner, s.Copy = conf.String(config.TopologyName, ""), conf.String(config.TopologySubmitterUser, ""), multisite.ReplicationModeOf(conf)
}
