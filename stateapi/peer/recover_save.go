// SPDX-License-Identifier: Apache-2.0

// This file writes a recovered state to disk in the background, and lets commits continue meanwhile. stateapi/replica/serving.go explains
// why that is safe.

package peer

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/shard"
)

const (
	// quickSave is how long a recovered state may take to reach the disk before its primary asks Nimbus to let it accept changes meanwhile.
	// A small state thus needs no further epoch.
	quickSave = 100 * time.Millisecond
	// savePause is the wait after a recovered state could not be written.
	savePause = time.Second
)

// saving tracks the background write of one recovered state to this machine's disk.
type saving struct {
	began time.Time
	done  bool // the recovered state is on the disk; guarded by the task's mu
}

// recoveryStep returns the action that a recovery needs next: to fetch the state, or to open it for changes once Nimbus allows that. It
// returns nil if there is no recovery, or it only has to wait for the disk or for Nimbus. The caller holds mu.
func (t *task) recoveryStep() func(context.Context, replica.Config) error {
	switch c := t.config; {
	case !c.Opened && t.adopted != c.Epoch:
		return t.recover
	case c.Serves() && t.primary == nil:
		return t.serve
	}
	return nil
}

// beginSaving notes that the state of an epoch is in memory, and starts to write it to disk.
func (t *task) beginSaving(epoch uint64, store *shard.Adopting) {
	s := &saving{began: time.Now()}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.adopted = epoch
	t.saving = s
	t.wakeWaiters()
	t.peers.spawn(func(ctx context.Context) { t.save(ctx, s, store) })
}

// keepSaved notes that an earlier process has already recovered the state in an epoch and written it to disk, so that the task reports it
// to Nimbus without fetching it again.
func (t *task) keepSaved(epoch uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.adopted = epoch
	t.saving = &saving{done: true}
	t.wakeWaiters()
}

// save writes a recovered state to disk. It retries until the state is on disk, or has been replaced or damaged.
func (t *task) save(ctx context.Context, s *saving, store *shard.Adopting) {
	for ctx.Err() == nil {
		err := store.Save(ctx)
		if errors.Is(err, stateapi.ErrFenced) || ctx.Err() != nil {
			return
		}
		t.mu.Lock()
		current := t.saving == s && t.adopted != 0 && !t.retired
		s.done = err == nil
		t.notify()
		t.mu.Unlock()
		if err == nil {
			t.peers.log.Info("recovered state is on disk", zap.Any("state", t.def.Name), zap.Duration("took", time.Since(s.began)))
			return
		}
		if !current {
			return
		}
		t.peers.log.Warn("cannot write a recovered state to disk; trying again", zap.Any("state", t.def.Name), zap.Error(err))
		_ = clock.Wait(ctx, savePause) // The error is ignored, because the retry loop notices the end of ctx.
	}
}

// reportRecovery tells Nimbus that a recovered state is on disk, or that it is in memory if it is still loading or its write takes longer
// than quickSave. The returned channel fires when step should run again.
func (t *task) reportRecovery(ctx context.Context, c replica.Config) <-chan time.Time {
	t.mu.Lock()
	s := *t.saving
	loading := t.isLoading()
	t.mu.Unlock()
	switch left := quickSave - time.Since(s.began); {
	// Each commit can cause a call of reportRecovery, so the report that the state is on disk is repeated only after reportPause.
	case s.done && t.reported == c.Epoch && time.Since(t.reportedAt) < reportPause:
		return time.After(reportPause)
	case s.done:
		t.reported = c.Epoch
		t.reportedAt = time.Now()
		return t.report(ctx, replica.Report{Epoch: c.Epoch, HasState: true})
	case c.Serves():
		return nil
	case left > 0 && !loading:
		return time.After(left)
	}
	return t.report(ctx, replica.Report{Epoch: c.Epoch, InMemory: true, Loading: loading})
}

// serve opens a recovered state for changes although it is not on disk yet. The changes go to the recovery's sources, which keep them safe
// meanwhile. It does nothing if the record has changed since c.
func (t *task) serve(ctx context.Context, c replica.Config) error {
	r, err := t.peers.Store.Resume(ctx, t.def.Name)
	if err != nil {
		return err
	}
	if !r.Found {
		t.peers.Damaged(t.def.Name)
		return fmt.Errorf("the recovered state was lost before it was on disk: %w", stateapi.ErrNotReady)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	// The record has changed or the task has ended meanwhile, so the permission to accept changes no longer applies.
	if t.retired || !t.config.Serves() || t.config.Epoch != c.Epoch || t.adopted != c.Epoch {
		return nil
	}
	return t.open(c, r)
}
