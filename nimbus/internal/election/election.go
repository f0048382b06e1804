// SPDX-License-Identifier: Apache-2.0

// Entering the leader election, following it, and giving up leadership.

package election

import (
	"context"
	"fmt"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/internal/clock"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
)

// retryPause is the wait before a failed election step is retried.
const retryPause = time.Second

// candidacy is this Nimbus's entry in the election. It is valid only in the session epoch in which it was created, because the znode
// of an earlier session can linger and then vanish without warning.
type candidacy struct {
	node  string
	epoch int64
}

// Run takes part in the election until ctx ends. It enters again with each new session, and takes over when its entry is the oldest.
func (el *Elector) Run(ctx context.Context) error {
	sessions := el.Store.Sessions()
	entered := make(chan candidacy, 1)
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return el.Store.WatchElection(ctx, el.wake) })
	group.Go(func() error { return el.enter(ctx, sessions, entered) })
	group.Go(func() error {
		var mine candidacy
		retry := time.NewTimer(0)
		defer retry.Stop()
		for {
			select {
			case <-ctx.Done():
				return ctx.Err()
			case mine = <-entered:
			case <-el.wakeup:
			case <-retry.C:
			}
			if mine.node == "" {
				continue
			}
			if err := el.followElection(ctx, mine); err != nil && ctx.Err() == nil {
				el.Log.Warn("cannot follow the leader election; retrying", zap.Error(err))
				retry.Reset(retryPause)
			}
		}
	})
	return group.Wait()
}

// wake makes Run check the election again.
func (el *Elector) wake() {
	select {
	case el.wakeup <- struct{}{}:
	default:
	}
}

// Reload resigns and takes over again, which reloads the model. It is for a write whose outcome cannot be determined.
func (el *Elector) Reload() {
	el.resign()
	el.wake()
}

// resign gives up leadership, so that no call is answered from the model any more. It reports whether this Nimbus was the leader.
func (el *Elector) resign() bool {
	if !el.leader.Swap(false) {
		return false
	}
	el.Model.Unload()
	el.Scheduling.CancelDelayed()
	return true
}

// enter registers this Nimbus and enters the election, and repeats that for each new session.
func (el *Elector) enter(ctx context.Context, sessions <-chan struct{}, entered chan<- candidacy) error {
	var mine candidacy
	for {
		var err error
		mine, err = el.register(ctx, mine)
		if err == nil {
			select {
			case entered <- mine:
			case <-ctx.Done():
				return ctx.Err()
			}
			select {
			case <-sessions:
			case <-ctx.Done():
				return ctx.Err()
			}
			continue
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		el.Log.Warn("cannot enter the leader election; retrying", zap.Error(err))
		if err := clock.Wait(ctx, retryPause); err != nil {
			return err
		}
	}
}

// register returns this Nimbus's entry in the election. It keeps an entry that is leading in the same session epoch, because
// entering again would force a reload of the model.
func (el *Elector) register(ctx context.Context, mine candidacy) (candidacy, error) {
	if err := el.Store.SetNimbus(ctx, el.Summary()); err != nil {
		return mine, err
	}
	epoch := el.Store.Epoch()
	if epoch == 0 {
		return mine, apierr.ErrNoSession
	}
	if mine.epoch == epoch {
		if _, node, err := el.Store.Leader(ctx); err != nil || node == mine.node {
			return mine, err
		}
	}
	node, err := el.Store.JoinElection(ctx, el.Self())
	if err != nil {
		return candidacy{}, err
	}
	return candidacy{node: node, epoch: epoch}, nil
}

// followElection reads who the leader is, and takes over or resigns accordingly.
func (el *Elector) followElection(ctx context.Context, mine candidacy) error {
	if el.epoch.Load() != mine.epoch && el.resign() {
		el.Log.Warn("the ZooKeeper session was interrupted; reloading the cluster state")
	}
	who, node, err := el.Store.Leader(ctx)
	if err != nil {
		return err
	}
	nimbuses, err := el.Store.Nimbuses(ctx)
	if err != nil {
		return err
	}
	el.Model.SetNimbuses(nimbuses, who)
	switch leads := node == mine.node; {
	case mine.epoch != el.Store.Epoch():
		return apierr.ErrNoSession // enter will create an entry in the new session.
	case !leads && who == el.Self().String():
		// The leader is another entry of this Nimbus, which replaces mine or is being replaced by it. A notification will follow.
	case leads && !el.leader.Load():
		el.epoch.Store(mine.epoch)
		if err := el.TakeOver(ctx); err != nil {
			el.resign() // The next attempt starts from scratch.
			return fmt.Errorf("take over: %w", err)
		}
	case !leads && el.resign():
		el.Log.Warn("no longer the leader", zap.String("leader", who))
	}
	return nil
}

// inSession reports whether the session in which this Nimbus took over is still valid.
func (el *Elector) inSession() bool { return el.epoch.Load() == el.Store.Epoch() }

// MarkLeading makes this Nimbus answer as the leader. Deps.TakeOver calls it once the model is loaded.
func (el *Elector) MarkLeading() { el.leader.Store(true) }

// Ready reports whether this Nimbus is the leader, has loaded the model and still has its session.
func (el *Elector) Ready() bool { return el.leader.Load() && el.CheckLoaded() == nil }

// AssertLeader is like Ready, but returns the error for the client.
func (el *Elector) AssertLeader() error {
	if !el.leader.Load() {
		return apierr.ErrNotLeader
	}
	return el.CheckLoaded()
}

// CheckLoaded returns the error for the client if the model is not loaded or the session is lost.
func (el *Elector) CheckLoaded() error {
	if !el.Model.Loaded() {
		return apierr.ErrNotReady
	}
	if !el.inSession() {
		return apierr.ErrNoSession
	}
	return nil
}
