// SPDX-License-Identifier: Apache-2.0

// The pause of the Kafka spouts around the switch of a Java worker. Without it, the trees that meet the missing worker would change the
// state of the other tasks, fail, and be replayed.

package migration

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/kafkaspout"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// stalledAfter is how long the switch waits while the pending tuples do not become fewer, because a window holds its tuples for much
	// longer. finishWithin limits the wait while they do.
	stalledAfter = 2 * time.Second
	finishWithin = 10 * time.Second
	// resumeWithin limits the wait for the new worker. The workers end a pause by themselves after a minute.
	resumeWithin = 45 * time.Second
	// checkpointsAhead is how far the id of the checkpoints must advance after that wait. The checkpoint that the switch has interrupted is
	// rolled back, and would fail the first tuples.
	checkpointsAhead = 2
	// orphansEvery is the time between two searches for a pause without a migration.
	orphansEvery = time.Second
)

// spoutPause is a pause that has been marked.
type spoutPause struct {
	cluster.SpoutPause
	topology string
	// last is the progress that the workers had reported before the switch.
	last pauseProgress
}

func needsPause(t *model.Topology, m plan) bool {
	if t == nil || !t.Readable() || t.Base.Status != storm.TopologyStatus_ACTIVE {
		return false
	}
	return !t.IsDataflow() && !t.OnGo(m.executors[0]) && kafkaspout.FeedsState(t.Code.Conf, t.Code.User)
}

// switchInPause is steps 3 and 4, with the pause around them if the topology needs it.
func (mg *Migrator) switchInPause(ctx context.Context, h *migration) error {
	p, err := mg.beginPause(ctx, h)
	if p != nil {
		defer mg.endPause(ctx, p)
	}
	if err != nil {
		return err
	}
	if err := mg.switchNow(ctx, h); err != nil {
		return err
	}
	if p != nil {
		mg.awaitResume(ctx, h, p)
		mg.endPause(ctx, p)
	}
	mg.awaitArrival(ctx, h)
	return nil
}

// beginPause marks the topology, and waits for its pending tuples. It returns nil if no spout is paused.
func (mg *Migrator) beginPause(ctx context.Context, h *migration) (*spoutPause, error) {
	if !needsPause(mg.Model.ByID(h.topology), h.plan) {
		return nil, nil //nolint:nilnil // there is no pause
	}
	p := &spoutPause{topology: h.topology}
	p.SpoutPause = cluster.SpoutPause{ID: h.announcement.ID[:8], Phase: cluster.BeforeSwitch, Node: h.from.Node, Port: h.from.Port}
	if err := mg.markPause(ctx, p.topology, p.SpoutPause); err != nil {
		return p, fmt.Errorf("pause the spouts: %w", err)
	}
	if sick := mg.Model.Restrictions()[h.from.Node] != 0; sick {
		h.why += "; the switch did not wait for the pending tuples, which may count twice"
		return p, nil
	}
	if err := mg.awaitPending(ctx, p); err != nil {
		return p, err
	}
	if !p.last.paused && p.last.silent == 0 { // The workers have recognized no spout.
		mg.endPause(ctx, p)
		return nil, nil //nolint:nilnil // there is no pause
	}
	h.why += p.last.shortfall()
	return p, nil
}

func (mg *Migrator) awaitPending(ctx context.Context, p *spoutPause) error {
	began := mg.Now()
	advanced := began
	for {
		t, now := mg.readWorkers(ctx, p.topology)
		if t == nil {
			return errChangedMeanwhile
		}
		if now != nil {
			next := progressOf(t, now, p.ID)
			if next.isAheadOf(p.last) {
				advanced = mg.Now()
			}
			p.last = next
		}
		if p.last.done || mg.Now().Sub(advanced) > stalledAfter || mg.Now().Sub(began) > finishWithin {
			return nil
		}
		if err := clock.Wait(ctx, pollInterval); err != nil {
			return err
		}
	}
}

// awaitResume tells the workers of the switch, and waits until tuples can pass the new worker.
func (mg *Migrator) awaitResume(ctx context.Context, h *migration, p *spoutPause) {
	p.Phase = cluster.SwitchedBusy
	if p.last.isIdle() {
		p.Phase = cluster.SwitchedIdle
	}
	if mg.markPause(ctx, p.topology, p.SpoutPause) != nil {
		return
	}
	var readyAt *int64
	for began := mg.Now(); mg.Now().Sub(began) < resumeWithin && clock.Wait(ctx, pollInterval) == nil; {
		t, now := mg.readWorkers(ctx, p.topology)
		if t == nil || !t.HasSlot(h.to) || !mg.Leader.Ready() || t.Base.Status != storm.TopologyStatus_ACTIVE {
			return
		}
		if now == nil || !hasResumed(now, p.ID, h.to) {
			continue
		}
		checkpoint := checkpointOf(now)
		readyAt = cmp.Or(readyAt, checkpoint)
		if !hasCheckpoints(t) {
			return
		}
		if checkpoint != nil && *checkpoint >= *readyAt+checkpointsAhead {
			return
		}
	}
}

// readWorkers returns nil for a topology that has ended, and for statistics that cannot be read. Its callers try again.
func (mg *Migrator) readWorkers(ctx context.Context, id string) (*model.Topology, *stats.Topology) {
	t := mg.Model.ByID(id)
	if t == nil {
		return nil, nil
	}
	now, err := mg.Statistics.Local(ctx, t)
	if err != nil {
		return t, nil
	}
	return t, now
}

// endPause removes the mark, if it is still there. After a failure, endOrphanedPauses does so.
func (mg *Migrator) endPause(ctx context.Context, p *spoutPause) {
	if err := mg.markPause(ctx, p.topology, cluster.SpoutPause{}); err != nil && ctx.Err() == nil {
		mg.Log.Warn("cannot end the pause of the spouts; trying again", zap.String("topology_id", p.topology), zap.Error(err))
	}
}

func (mg *Migrator) markPause(ctx context.Context, id string, mark cluster.SpoutPause) error {
	return mg.Model.Change(id, func(t *model.Topology) error {
		switch {
		case !mg.Leader.Ready():
			return apierr.ErrNotLeader
		case t == nil, mark.ID == "" && !cluster.HasSpoutPause(t.Base):
			return nil
		}
		return mg.Scheduling.WriteBase(ctx, id, cluster.WithSpoutPause(t.Base, mark))
	})
}

// endOrphanedPauses removes the marks that an earlier leader or a failed write has left, until ctx ends.
func (mg *Migrator) endOrphanedPauses(ctx context.Context) {
	for clock.Wait(ctx, orphansEvery) == nil {
		if !mg.Leader.Ready() {
			continue
		}
		for _, t := range mg.Model.All() {
			if cluster.HasSpoutPause(t.Base) {
				mg.endOrphanedPause(ctx, t.ID)
			}
		}
	}
}

func (mg *Migrator) endOrphanedPause(ctx context.Context, id string) {
	err := mg.Model.Change(id, func(t *model.Topology) error {
		current := mg.current.Load() // A migration becomes current within such a change, before it marks anything.
		migrates := current != nil && current.topology == id
		if t == nil || migrates {
			return nil
		}
		return mg.Scheduling.WriteBase(ctx, id, cluster.WithSpoutPause(t.Base, cluster.SpoutPause{}))
	})
	if err != nil && ctx.Err() == nil {
		mg.Log.Warn("cannot end the pause of the spouts; trying again", zap.String("topology_id", id), zap.Error(err))
	}
}
