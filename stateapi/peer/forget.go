// SPDX-License-Identifier: Apache-2.0

// This file removes the replicas that their record places elsewhere, and notes when the disk has no room for others.

package peer

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/internal/platform"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// newest is the newest epoch that any shard of a task has seen.
func (t *heldTask) newest() uint64 {
	newest := t.fence
	for _, s := range t.shards {
		newest = max(newest, s.Epoch)
	}
	return newest
}

// Forget removes the copies that are not this machine's to keep any more. word reads Nimbus's newest word on a task. Tasks of which a peer
// wanted something within calm are left alone: their owner may know a newer word than this machine.
func (k *Keeper) Forget(ctx context.Context, self replica.Peer, calm time.Duration, word func(context.Context, stateapi.Name) (replica.Word, error)) error {
	k.reserve()
	began := time.Now()
	k.mu.Lock()
	var quiet []stateapi.Definition
	for _, t := range k.tasks {
		if len(t.shards) > 0 && began.Sub(t.asked) >= calm && began.Sub(t.looked) >= lookAgain*calm {
			t.looked = began
			quiet = append(quiet, t.def)
		}
	}
	k.mu.Unlock()
	for _, def := range quiet {
		w, err := word(ctx, def.Name)
		if err != nil {
			return fmt.Errorf("look for copies that nobody needs: %w", err)
		}
		if !w.Exists() || k.admit(w) != admitted { // a record that is missing, old or unrelated permits nothing
			k.suspect(def.Name)
			continue
		}
		err = k.dropShards(ctx, def.Name, func(i int, s *heldShard) bool {
			t := k.tasks[def.Name]
			return t.def == def && !t.asked.After(began) && !w.Config.Names(self, i) && w.Config.Epoch >= s.Epoch
		})
		if err != nil {
			return err
		}
	}
	return k.saveRecords(ctx)
}

// dropShards deletes the replicas of those shards of a task that unneeded, which is called with mu held, picks.
func (k *Keeper) dropShards(ctx context.Context, name stateapi.Name, unneeded func(shard int, s *heldShard) bool) error {
	h := head{Kind: kindForget}
	k.mu.Lock()
	if t := k.tasks[name]; t != nil {
		h.Task = t.def
		for i, s := range t.shards {
			if unneeded(i, s) {
				h.Items = append(h.Items, item{Shard: i})
			}
		}
	}
	k.mu.Unlock()
	if len(h.Items) == 0 {
		return nil
	}
	if err := k.saveRecords(ctx); err != nil { // so that no record rebuilt from this machine's counts on the shards
		return err
	}
	// Should an owner begin to use them in this moment, it is told that they are incomplete, and sends them again.
	if _, err := k.urgent(ctx, h, nil); err != nil {
		return err
	}
	k.forgot.Store(true)
	k.tidy()
	k.log.Info("copies that nobody needs any more are removed", zap.Any("state", name), zap.Int("shards", len(h.Items)))
	return nil
}

// lookAgain is after how many times calm a task is looked at again that had nothing to remove.
const lookAgain = 10

// The reserve is a file that holds room for what a keeper must record on a full disk: that it forgets copies, and that it has sealed them.
const (
	reserveFile  = "reserve"
	reserveBytes = 1 << 20
	// reserveStep is given up at a time, since others may take what is free.
	reserveStep = 32 << 10
)

// reserve fills the reserve up. Where there is no room for that, the next call tries again.
func (k *Keeper) reserve() {
	if f, err := os.OpenFile(filepath.Join(k.dir, reserveFile), os.O_CREATE|os.O_WRONLY, 0o600); err == nil {
		_ = platform.Allocate(f, reserveBytes)
		_ = f.Close()
	}
}

// draw runs a write, and again with room from the reserve as long as it finds none.
func (k *Keeper) draw(write func() error) error {
	path := filepath.Join(k.dir, reserveFile)
	for {
		err := write()
		if !noRoom(err) {
			return err
		}
		left, fault := os.Stat(path)
		if fault != nil || left.Size() == 0 || os.Truncate(path, max(left.Size()-reserveStep, 0)) != nil {
			return err
		}
	}
}

// urgent is durable for a request without a body that may draw on the reserve.
func (k *Keeper) urgent(ctx context.Context, h head, also func()) (items []item, err error) {
	err = k.draw(func() (err error) {
		items, err = k.durable(ctx, h, nil, also)
		return err
	})
	return items, err
}

func noRoom(err error) bool {
	return errors.Is(err, stateapi.ErrNoRoom) || errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT)
}

// noted tells Crowded when a write found no room.
func (k *Keeper) noted(err error) error {
	if noRoom(err) {
		select {
		case k.crowded <- struct{}{}:
		default:
		}
	}
	return err
}

// Crowded holds a mark when the disk had no room for a copy.
func (k *Keeper) Crowded() <-chan struct{} { return k.crowded }
