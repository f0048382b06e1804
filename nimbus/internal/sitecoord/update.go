// SPDX-License-Identifier: Apache-2.0

// A member's part in an update, which is to finish its tuples, to convert its keyed states and to report on the new workers.
// nimbus/internal/rollout/sites.go describes the protocol.

package sitecoord

import (
	"context"
	"maps"
	"slices"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/thrift/storm"
)

// beginDrain deactivates the spouts of a site part for an update.
func (co *Coordinator) beginDrain(ctx context.Context, id string) error {
	return co.Model.Change(id, func(t *model.Topology) error {
		if t == nil || t.Base.Status != storm.TopologyStatus_ACTIVE {
			return nil
		}
		return co.Scheduling.WriteBase(ctx, id, cluster.Draining(t.Base))
	})
}

// drains follows the workers of the site parts that are draining, by topology id.
type drains map[string]*model.Stillness

// forgetEnded keeps only the drains that go on.
func (all drains) forgetEnded(m *model.Model) {
	maps.DeleteFunc(all, func(id string, _ *model.Stillness) bool {
		t := m.ByID(id)
		return t == nil || !t.MultiSite.Order.Draining
	})
}

// isDone reports whether a site part's workers have no tuple left. One that cannot tell is done when its counters stand still, because
// nothing would deliver the untracked tuples in its queues again.
func (all drains) isDone(id string, now *stats.Topology) bool {
	if all[id] == nil {
		all[id] = &model.Stillness{}
	}
	still := all[id].Observe(now)
	return !slices.ContainsFunc(now.Workers, func(w *stats.Worker) bool {
		if w.Drained != nil {
			return !*w.Drained
		}
		return w.HasBeat && !still[w]
	})
}

// reportDrain stores whether the workers of a draining site part are done.
func (co *Coordinator) reportDrain(ctx context.Context, t *model.Topology, draining drains) {
	if t.AtHome() || !t.MultiSite.Order.Draining {
		return
	}
	now, err := co.Statistics.Local(ctx, t)
	var drained int64
	if err == nil && draining.isDone(t.ID, now) {
		drained = t.MultiSite.Order.Number
	}
	if drained != t.MultiSite.Drained {
		err = co.Exclusive(func() error { return co.changeRecord(ctx, t.ID, func(s *multisite.Record) { s.Drained = drained }) })
	}
	if err != nil && ctx.Err() == nil {
		co.Log.Warn("cannot report the progress of a drain to the home site; retrying", zap.String("topology_id", t.ID), zap.Error(err))
	}
}

// ReportTrouble stores what is wrong with the workers of a site part, and whether they are still being watched. The gateway passes it on.
func (co *Coordinator) ReportTrouble(ctx context.Context, id string, trouble multisite.Trouble, judged bool) error {
	return co.Exclusive(func() error {
		return co.changeRecord(ctx, id, func(s *multisite.Record) { s.Trouble, s.Judged = trouble, judged })
	})
}

// upgradeRecord completes a record that a Nimbus of an earlier release has written.
func (co *Coordinator) upgradeRecord(ctx context.Context, t *model.Topology) {
	if t.MultiSite.Described >= multisite.Description {
		return
	}
	err := co.Exclusive(func() error { return co.changeRecord(ctx, t.ID, func(s *multisite.Record) { describeCode(s, t.Code) }) })
	if err != nil && ctx.Err() == nil {
		co.Log.Warn("cannot update the record of a multi-site topology; retrying", zap.String("topology_id", t.ID), zap.Error(err))
	}
}

// conversionOf returns what the members must do to their keyed states before a version starts, or nil.
func conversionOf(x *model.Version) *multisite.Conversion {
	if !x.Converts {
		return nil
	}
	return &multisite.Conversion{Renamed: x.Renamed, Restores: x.Restores, Automatic: x.Kind == update.Reverted}
}

// takeVersion completes a new site part with what its home says of the update that has brought it.
func takeVersion(t *model.Topology, part *multisite.SitePart) {
	s := t.MultiSite
	s.Versions = multisite.LimitVersions(part.Versions)
	s.Succession = part.Succession
	s.Conversion = part.Conversion
	s.Judged = part.Judged
	s.Trouble = firstTrouble(&s.Record)
	t.Held = s.Conversion != nil
}

// firstTrouble returns the trouble of a site part whose workers have not started. The home takes the absence of trouble for health,
// because an older member reports none.
func firstTrouble(s *multisite.Record) multisite.Trouble {
	switch {
	case s.Conversion != nil:
		return multisite.Trouble{Why: "its keyed state is being converted", Converting: true}
	case s.Judged:
		return multisite.Trouble{Why: "its workers are starting"}
	}
	return multisite.Trouble{}
}

// EndConversion stores that the keyed states fit a site part, so that its workers may start.
func (co *Coordinator) EndConversion(ctx context.Context, id string) error {
	return co.Exclusive(func() error {
		return co.changeRecord(ctx, id, func(s *multisite.Record) {
			s.Conversion = nil
			s.Trouble = firstTrouble(s)
		})
	})
}
