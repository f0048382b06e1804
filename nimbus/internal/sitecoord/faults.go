// SPDX-License-Identifier: Apache-2.0

// Recording the problems of a site part's workers, which the gateway passes on to the topology's home.

package sitecoord

import (
	"context"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/monitor"
)

// faultsEvery is how often the records are compared with the site's problems.
const faultsEvery = 5 * time.Second

// Health is what this package needs from package health.
type Health interface {
	Overview(ctx context.Context, q monitor.Query) (monitor.Overview, error)
}

// recordFaults keeps Record.Faults of the site parts up to date until ctx ends.
func (co *Coordinator) recordFaults(ctx context.Context) {
	for clock.Wait(ctx, faultsEvery) == nil {
		parts := slices.DeleteFunc(slices.Clone(co.Model.All()), func(t *model.Topology) bool { return t.MultiSite == nil || t.AtHome() })
		if len(parts) == 0 || !co.Leader.Ready() {
			continue
		}
		overview, err := co.Health.Overview(ctx, monitor.Query{})
		if err != nil { // The monitor logs why it has no view.
			continue
		}
		for _, t := range parts {
			faults := faultsOf(t.ID, overview.Problems)
			if slices.EqualFunc(faults, t.MultiSite.Faults, sameFault) {
				continue
			}
			err := co.Exclusive(func() error { return co.changeRecord(ctx, t.ID, func(s *multisite.Record) { s.Faults = faults }) })
			if err != nil && ctx.Err() == nil {
				co.Log.Warn("cannot record the problems of a site part; retrying", zap.String("topology_id", t.ID), zap.Error(err))
			}
		}
	}
}

// sameFault ignores the cause, whose times change from one moment to the next.
func sameFault(a, b multisite.Fault) bool {
	a.Why = b.Why
	return a == b
}

// faultsOf returns the problems that keep a topology's workers from running.
func faultsOf(id string, all []monitor.Problem) (faults []multisite.Fault) {
	kinds := []string{monitor.ProblemWorkerRestarting, monitor.ProblemWorkerDead, monitor.ProblemCannotStart, monitor.ProblemNoSlots, monitor.ProblemBroken}
	for i := range all {
		if p := &all[i]; p.Topology == id && p.Severity == monitor.Critical && slices.Contains(kinds, p.Kind) {
			faults = append(faults, multisite.Fault{Kind: p.Kind, Host: p.Host, Port: p.Port, What: p.What, Why: p.Why, Advice: p.Advice})
		}
	}
	return multisite.Condition{Faults: faults}.Limited().Faults
}
