// SPDX-License-Identifier: Apache-2.0

// Keeping the previous version ready during step 6, so that an automatic rollback finds its files and standby JVMs on the supervisors.
// The history does not mention it. If Nimbus fails, the supervisors discard what they have prepared, and the cleaner removes the blobs.

package rollout

import (
	"context"
	"maps"
	"reflect"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// fallbackAfter lets the workers of a new version start first, because the standby JVMs compete with them for the processors.
const fallbackAfter = time.Second

// fallback is a copy of the previous version whose blobs are stored ahead of a rollback.
type fallback struct {
	stop context.CancelFunc
	// told is true once the supervisors prepare for it, and taken once a rollback has taken over its blobs.
	told, taken bool

	// done is closed when the remaining fields are set. submission is nil if it could not be stored.
	done       chan struct{}
	submission *model.Submission
	batch      *cluster.Batch
	release    func()
}

// stored returns the submission once its blobs are stored, and otherwise nil. The receiver may be nil.
func (f *fallback) stored() *model.Submission {
	if f == nil {
		return nil
	}
	select {
	case <-f.done:
		return f.submission
	default:
		return nil
	}
}

// serves reports whether the fallback can take the place of a rollback's submission.
func (f *fallback) serves(s *model.Submission) bool {
	ready := f.stored()
	if ready == nil || f.taken {
		return false
	}
	conf := maps.Clone(s.State.Code.Conf)
	conf[config.StormId] = ready.ID
	return reflect.DeepEqual(conf, ready.State.Code.Conf)
}

// keepReady takes the next step towards a fallback for the version on trial.
func (d *driver) keepReady(ctx context.Context, t *model.Topology, v *model.Versions) {
	if d.fallback == nil && d.Now().Sub(d.began) >= fallbackAfter && d.needsFallback(t, v) {
		d.beginFallback(ctx, t, v)
	}
	s := d.fallback.stored()
	if s == nil || d.fallback.taken {
		d.tell(ctx, nil)
		return
	}
	if d.fallback.told {
		return
	}
	_ = d.change(t.ID, v, func(t *model.Topology) error { // The next step tries again.
		a, err := d.place(ctx, t, s.State)
		if err == nil {
			d.fallback.told = true
			d.tell(ctx, preparations(s.ID, a, nodesOf(t.Assignment), ""))
		}
		return err
	})
}

// needsFallback is true if a failure would be rolled back, and the version is a topology in one site that has Java workers.
// Go workers start at once.
func (d *driver) needsFallback(t *model.Topology, v *model.Versions) bool {
	onJava := func(id storm.ExecutorID) bool { return !t.OnGo(id) }
	return t.Readable() && !t.Held && stepsOf(t) == (topologySteps{}) && slices.ContainsFunc(t.Executors, onJava) && d.whyKept(t, v) == ""
}

// beginFallback stores the blobs aside, because their replication must not delay the verdict.
func (d *driver) beginFallback(ctx context.Context, t *model.Topology, v *model.Versions) {
	ctx, stop := context.WithCancel(ctx)
	f := &fallback{stop: stop, done: make(chan struct{}), batch: d.Store.Batch()}
	d.fallback = f
	d.links.running.Go(func() {
		defer close(f.done)
		s, err := d.readmit(ctx, t, v, previousOf(v), &order{kind: update.Reverted})
		if err == nil {
			f.release = d.Model.ExpectBlobs(s.ID)
			err = d.Intake.StoreBlobs(ctx, s, f.batch)
		}
		if err == nil {
			f.submission = s
		} else if ctx.Err() == nil {
			d.Log.Warn("cannot keep the previous version ready; a rollback would take longer", zap.String("topology_id", t.ID), zap.Error(err))
		}
	})
}

// endFallback forgets the fallback, and removes its blobs unless a rollback has them.
func (d *driver) endFallback(ctx context.Context) {
	f := d.fallback
	if f == nil {
		return
	}
	d.fallback = nil
	f.stop()
	d.links.running.Go(func() {
		<-f.done
		if f.submission != nil && !f.taken && ctx.Err() == nil && d.Leader.Ready() {
			d.Catalog.Withdraw(ctx, f.submission.ID)
		}
		if f.release != nil {
			f.release()
		}
	})
}
