// SPDX-License-Identifier: Apache-2.0

// The loop that migrates workers and notices when a machine is empty.

package drain

import (
	"context"
	"maps"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/problems"
)

const (
	// busyPause is the time between two rounds while a drain proceeds. The others apply while it is stuck, and when all are done.
	busyPause  = 500 * time.Millisecond
	stuckPause = 2 * time.Second
	donePause  = 10 * time.Second
	// retryAfter is the wait after an abandoned migration.
	retryAfter = 30 * time.Second
	// retrySoonAfter replaces it on a supervisor that is about to stop, for the first maxQuickTries.
	retrySoonAfter = time.Second
	maxQuickTries  = 3
)

// drainID distinguishes a drain from an earlier one of the same host.
type drainID struct {
	host  string
	since int64
}

// Wake makes Run look at the drains, and returns at once.
func (d *Drainer) Wake() {
	select {
	case d.wakeup <- struct{}{}:
	default:
	}
}

// Run carries out the drains until ctx ends.
func (d *Drainer) Run(ctx context.Context) error {
	vacated := map[drainID]time.Time{}
	for {
		var next <-chan time.Time
		if d.Leader.Ready() && len(d.Model.Drains()) > 0 {
			pause, err := d.round(ctx, vacated)
			if err != nil && ctx.Err() == nil && d.Leader.Ready() {
				d.Log.Warn("a step of a drain has failed; retrying", zap.Error(err))
			}
			next = time.After(pause)
		} else {
			clear(vacated)
			d.setStuck(nil)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-d.wakeup:
		case <-next:
		}
	}
}

// round marks the drains that are done and migrates one worker. It returns the pause before the next round. vacated holds since when each
// machine has been seen without workers.
func (d *Drainer) round(ctx context.Context, vacated map[drainID]time.Time) (pause time.Duration, _ error) {
	holdings, err := d.Replication.Holdings(ctx)
	if err != nil {
		return busyPause, err
	}
	s := d.survey(ctx, d.Model.Drains(), holdings)
	d.setStuck(s.stuck())
	pause = donePause
	// A worker that has lost its assignment forwards tuples until its supervisor ends it.
	ending := time.Duration(d.cfg.Conf.Int(config.SupervisorWorkerShutdownSleepSecs, 3)+1) * time.Second
	for host, order := range s.drains {
		p := s.progress(host)
		if p.Done {
			continue
		}
		if pause = min(pause, stuckPause); !p.Stuck {
			pause = busyPause
		}
		key := drainID{host, order.Since}
		if p.Workers > 0 {
			delete(vacated, key)
		} else if vacated[key].IsZero() {
			vacated[key] = d.Now()
		}
		if !order.Done && !order.Handover && p.Workers+p.States == 0 && !holdings.Copying && d.Now().Sub(vacated[key]) >= ending {
			if err := d.finish(ctx, host, order); err != nil {
				return busyPause, err
			}
		}
	}
	at := slices.IndexFunc(s.workers, func(w worker) bool { return !w.waits && w.obstacle == "" })
	if at < 0 {
		return pause, nil
	}
	w := s.workers[at]
	again, err := d.Migration.Evacuate(ctx, w.t, w.slot)
	if again {
		return busyPause, nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	maps.DeleteFunc(d.failed, func(_ workerID, f failure) bool { return d.Now().Sub(f.at) >= retryAfter })
	if err != nil && d.Leader.Ready() && d.Model.IsDrained(w.slot.Node) {
		d.failed[w.workerID] = failure{why: err.Error(), at: d.Now(), times: d.failed[w.workerID].times + 1}
	}
	return 0, err
}

// finish marks a drain as done, unless it has been undone meanwhile.
func (d *Drainer) finish(ctx context.Context, host string, order model.Drain) error {
	return d.Model.ChangeAll(func() error {
		if now, known := d.Model.Drains()[host]; !known || now != order {
			return nil
		}
		order.Done = true
		return d.store(ctx, host, &order, cluster.HostDrained, "it has no worker and no keyed state that is needed")
	})
}

func (d *Drainer) setStuck(stuck []problems.Drain) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.stuck = stuck
}

// Stuck returns the drains that cannot go on. The caller must not change the list.
func (d *Drainer) Stuck() []problems.Drain {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.stuck
}
