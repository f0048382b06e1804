// SPDX-License-Identifier: Apache-2.0

// Entering the leader election, following it, and giving up leadership.

package election

import (
	"context"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// retryPause is the wait before a failed election step is retried.
	retryPause = time.Second
	// maxYields is how often a Nimbus lets another go first within yieldWindow. It then leads with the blobs that it has, so that
	// wrong information about blobs cannot leave the cluster without a leader.
	maxYields   = 3
	yieldWindow = time.Minute
	// takeoverPatience is how long the takeovers of a Nimbus may fail before it lets the next candidate try.
	takeoverPatience = 3 * time.Second
)

// candidacy is this Nimbus's entry in the election. It is valid only in the session epoch in which it was created, because the znode
// of an earlier session can linger and then vanish without warning.
type candidacy struct {
	entry string
	epoch int64
}

// Run takes part in the election until ctx ends. It enters again with each new session, and takes over when its entry is the oldest.
func (el *Elector) Run(ctx context.Context) error {
	defer el.probes.running.Wait()
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return el.Store.WatchElection(ctx, el.wake) }) // Watches also fire in each new epoch.
	group.Go(func() error { return el.Store.WatchNimbuses(ctx, el.wake) })
	group.Go(func() error {
		var retry <-chan time.Time
		for {
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-el.wakeup:
			case <-retry:
			}
			retry = nil
			if err := el.follow(ctx); err != nil && ctx.Err() == nil {
				el.Log.Warn("cannot follow the leader election; retrying", zap.Error(err))
				retry = time.After(retryPause)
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

// Reload resigns and takes over again, which reloads the model. It is for a write whose outcome cannot be determined, and for blobs
// that have arrived after the takeover.
func (el *Elector) Reload() {
	el.resign()
	el.reload.Store(true) // A takeover that is in progress may have read too early.
	el.wake()
}

// StepAside lets the next candidate lead, if there is one, because no supervisor reaches this Nimbus or its disk is stalled or full.
func (el *Elector) StepAside() {
	el.isolated.Store(true)
	el.wake()
}

// resign gives up leadership, so that no call is answered from the model any more. It reports whether this Nimbus was the leader.
func (el *Elector) resign() bool {
	el.resigning.Lock()
	defer el.resigning.Unlock()
	was := el.leader.Swap(false)
	if was {
		el.Model.Unload()
		el.Scheduling.CancelDelayed()
	}
	return was
}

// enter registers this Nimbus and puts it at the end of the election.
func (el *Elector) enter(ctx context.Context) error {
	el.mine, el.failingSince = candidacy{}, time.Time{}
	el.watch(ctx, nil) // After a cut between two Nimbuses, the one that was evicted must not evict the other in turn.
	epoch := el.Store.Epoch()
	if epoch == 0 {
		return apierr.ErrNoSession
	}
	if err := el.Store.SetNimbus(ctx, el.Summary()); err != nil {
		return err
	}
	entry, err := el.Store.JoinElection(ctx, el.Self())
	if err != nil {
		return err
	}
	el.mine = candidacy{entry: entry, epoch: epoch}
	if el.connectedIn != epoch {
		el.connected, el.connectedIn = time.Now(), epoch
	}
	el.wake()
	return nil
}

// follow reads the election, and enters it, takes over or resigns accordingly.
func (el *Elector) follow(ctx context.Context) error {
	if el.reload.Swap(false) {
		el.resign()
	}
	if el.mine.entry == "" || el.mine.epoch != el.Store.Epoch() {
		if el.resign() {
			el.Log.Warn("the ZooKeeper session was interrupted; entering the election again")
		}
		return el.enter(ctx)
	}
	candidates, err := el.Store.Candidates(ctx)
	if err != nil {
		return err
	}
	place := slices.IndexFunc(candidates, func(c cluster.Candidate) bool { return c.Entry == el.mine.entry })
	if place < 0 {
		el.Log.Warn("this nimbus was removed from the election; entering it again", zap.Bool("was_leader", el.resign()))
		return el.enter(ctx)
	}
	el.watch(ctx, slices.Concat(candidates[:place], candidates[place+1:]))
	if err := el.publish(ctx, candidates); err != nil {
		return err
	}
	switch isolated := el.isolated.Swap(false); {
	case place > 0:
		el.standBy(candidates[0])
	case len(candidates) > 1 && isolated && el.resign():
		// The log may be on the disk that hangs, so it is written last.
		defer el.Log.Error("no registered supervisor reaches this nimbus, or its disk is sick; letting another lead", zap.String("nimbus", candidates[1].Addr()))
		return el.enter(ctx)
	case len(candidates) > 1 && !el.failingSince.IsZero() && time.Since(el.failingSince) > takeoverPatience:
		el.Log.Error("this nimbus cannot take over; letting another lead", zap.String("nimbus", candidates[1].Addr()))
		return el.enter(ctx)
	case !el.leader.Load():
		return el.lead(ctx)
	}
	return nil
}

// publish reads the list of Nimbuses and passes it on, with the candidates, to those who need them.
func (el *Elector) publish(ctx context.Context, candidates []cluster.Candidate) error {
	nimbuses, err := el.Store.Nimbuses(ctx)
	if err != nil {
		return err
	}
	own := el.Summary()
	if !slices.ContainsFunc(nimbuses, func(s *storm.NimbusSummary) bool { return s.Host == own.Host && s.Port == own.Port }) {
		if err := el.Store.SetNimbus(ctx, own); err != nil { // Another Nimbus on this host has replaced it, or is evicting this one.
			return err
		}
		nimbuses = append(nimbuses, own)
	}
	el.Model.SetNimbuses(nimbuses, candidates[0].ID)
	el.Blobs.Follow(el.mine.entry, candidates, nimbuses)
	return nil
}

// standBy notes that another Nimbus leads.
func (el *Elector) standBy(leader cluster.Candidate) {
	if el.followed == leader {
		return
	}
	el.followed = leader
	el.Log.Info("standing by", zap.String("leader", leader.Addr()))
	if leader.Addr() == el.Self().Addr() {
		el.Log.Error("another nimbus has the same address as this one; give each its own storm.local.hostname", zap.String("nimbus", leader.Addr()))
	}
}

// lead takes over, unless a candidate with more blobs should.
func (el *Elector) lead(ctx context.Context) error {
	if better := el.betterCandidate(ctx); better != "" {
		el.Log.Warn("this nimbus lacks blobs of running topologies; letting another lead", zap.String("nimbus", better))
		el.yields = append(el.yields, time.Now())
		return el.enter(ctx)
	}
	el.epoch.Store(el.mine.epoch)
	el.Model.SetTerm(cluster.Candidate{Entry: el.mine.entry}.Term())
	if err := el.TakeOver(ctx, el.mine.entry); err != nil {
		el.resign() // The next attempt starts from scratch.
		if el.failingSince.IsZero() {
			el.failingSince = time.Now()
		}
		return fmt.Errorf("take over: %w", err)
	}
	el.failingSince = time.Time{}
	if el.followed.Entry != "" {
		why := fmt.Sprintf("%s has taken over from %s", el.Self().Addr(), el.followed.Addr())
		el.Events.Add(cluster.Event{Kind: cluster.NewLeader, Host: el.Self().Host, Why: why})
		el.followed = cluster.Candidate{}
	}
	return nil
}

// betterCandidate returns the address of a candidate that should lead instead of this one, or "".
func (el *Elector) betterCandidate(ctx context.Context) string {
	el.yields = slices.DeleteFunc(el.yields, func(at time.Time) bool { return time.Since(at) > yieldWindow })
	if len(el.yields) >= maxYields {
		return ""
	}
	better, err := el.Blobs.BetterCandidate(ctx)
	if err != nil && ctx.Err() == nil {
		el.Log.Warn("cannot compare the blobs of this nimbus with those of the others", zap.Error(err))
	}
	return better
}

// SessionAge returns for how long this Nimbus has had its session without an interruption. Only Deps.TakeOver may call it.
func (el *Elector) SessionAge() time.Duration { return time.Since(el.connected) }

// ReplacesLostLeader reports whether this Nimbus has seen the last leader run, and then its machine fall silent. The cluster is then not
// starting, however new this Nimbus is. Only Deps.TakeOver may call it.
func (el *Elector) ReplacesLostLeader() bool { return el.lost.Load() == el.followed }

// ReplacesAnotherLeader reports whether another Nimbus has led since this one last did. Only Deps.TakeOver may call it.
func (el *Elector) ReplacesAnotherLeader() bool { return el.followed.Entry != "" }

// MarkLeading makes this Nimbus answer as the leader. Deps.TakeOver calls it once the model is loaded.
func (el *Elector) MarkLeading() {
	el.resigning.Lock()
	defer el.resigning.Unlock()
	el.leader.Store(true)
}

// Ready reports whether this Nimbus is the leader, has loaded the model and still has its session.
func (el *Elector) Ready() bool {
	return el.leader.Load() && el.Model.Loaded() && el.epoch.Load() == el.Store.Epoch() && el.Store.Fence() != ""
}

// OtherLeader returns the address of the leader if that is another Nimbus, and "" otherwise.
func (el *Elector) OtherLeader() string {
	if _, id := el.Model.Nimbuses(); id != el.Self().String() {
		return cluster.Candidate{ID: id}.Addr()
	}
	return ""
}

// AssertLeader is like Ready, but returns the error for the client.
func (el *Elector) AssertLeader() error {
	if !el.leader.Load() {
		return apierr.NotLeader(el.OtherLeader())
	}
	return el.CheckLoaded()
}

// CheckLoaded returns the error for the client if the model is not loaded, or the session or the leadership is lost.
func (el *Elector) CheckLoaded() error {
	if !el.Model.Loaded() {
		if leader := el.OtherLeader(); leader != "" {
			return apierr.NotLeader(leader)
		}
		return apierr.ErrNotReady
	}
	if el.epoch.Load() != el.Store.Epoch() {
		return apierr.ErrNoSession
	}
	if el.Store.Fence() == "" {
		return apierr.ErrNotLeader
	}
	return nil
}
