// SPDX-License-Identifier: Apache-2.0

// This file loads a namespace that comes from other machines.

package shard

import (
	"context"
	"fmt"
	"math/bits"
	"time"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/table"
)

// Adopting is a namespace that is being loaded from other machines, in a recovery or a migration. Nothing of it
// is journaled. It becomes visible with Finish and durable with the next snapshot, so a crash before that
// snapshot leaves no adopted namespace on disk.
type Adopting struct {
	store *Store
	n     *namespace
	early *earlyImages // used only by InstallIn
	work  *Work
	done  bool
}

// Finish holds everything of an adopted namespace other than its keys and values.
type Finish struct {
	Commit      uint64 // not lower than any commit number that the state has had
	Prepared    bool
	TxID        int64
	Pending     []byte
	CommittedTx int64
	// HasCommitted reports whether CommittedTx is valid.
	HasCommitted bool
	Mark         []byte
}

// BeginAdoption creates an empty namespace to be filled. It is not listed in the store until Finish.
func (s *Store) BeginAdoption(def stateapi.Definition) (*Adopting, error) {
	id := newID()
	t, err := table.New(s.arena, id, int(def.Shards), &s.config.Table)
	if err != nil {
		return nil, err
	}
	n := newNamespace(saved{ID: id, Def: def, Used: time.Now()})
	n.table = t
	return &Adopting{store: s, n: n, early: &earlyImages{}, work: s.BeginWork(def.Name, stateapi.PhaseFetching)}, nil
}

// Work returns the progress of the adoption. Install and Apply advance it, and Finish or Cancel ends it.
func (a *Adopting) Work() *Work { return a.work }

// Install adds the keys of an image that belong to the given shard.
func (a *Adopting) Install(shard int, image []byte) error {
	a.work.Advance(len(image))
	valid, err := table.Validate(image) // outside the lock, because images arrive from many hosts at once
	if err != nil {
		return err
	}
	first, _ := shardRange(shard, a.n.table.Shards())
	a.n.mu.Lock()
	defer a.n.mu.Unlock()
	return a.n.table.InstallValid(valid, first, uint8(bits.TrailingZeros(uint(a.n.table.Shards()))))
}

// Apply applies a batch to the namespace's table.
func (a *Adopting) Apply(batch []byte) error {
	a.work.Advance(len(batch))
	a.n.mu.Lock()
	defer a.n.mu.Unlock()
	if err := a.beforeApply(batch); err != nil {
		return err
	}
	return a.n.table.Apply(batch, 0)
}

// Clear removes all keys of a shard.
func (a *Adopting) Clear(shard int) error {
	first, _ := shardRange(shard, a.n.table.Shards())
	a.n.mu.Lock()
	defer a.n.mu.Unlock()
	return a.n.table.Clear(first, uint8(bits.TrailingZeros(uint(a.n.table.Shards()))))
}

// Unmarked records a change that the namespace contains but its replication mark does not account for.
func (a *Adopting) Unmarked(c Change) { a.n.saved.Changes = append(a.n.saved.Changes, c) }

// Finish publishes the namespace, replacing any other of the same name. The next snapshot makes it durable.
func (a *Adopting) Finish(ctx context.Context, f Finish) error {
	if err := a.store.remove(ctx, a.n.saved.Def.Name); err != nil {
		return fmt.Errorf("remove the local state that an incoming one replaces: %w", err)
	}
	a.n.mu.Lock()
	s := &a.n.saved
	s.Commit, s.Prepared, s.TxID, s.Batch = f.Commit, f.Prepared, f.TxID, f.Pending
	s.LastTx, s.HasLast, s.Mark = f.CommittedTx, f.HasCommitted, f.Mark
	a.n.table.SetApplied(f.Commit)
	a.store.mu.Lock() // A snapshot that misses the namespace must not truncate the journal beyond its position.
	s.Position = a.store.journal.End()
	a.store.names[s.Def.Name] = a.n
	a.store.mu.Unlock()
	a.n.table.SetPosition(s.Position)
	adopted := *s
	a.n.adopted = &adopted
	if a.n.load == nil {
		a.work.End()
	}
	a.n.mu.Unlock()
	a.done = true
	return nil
}

// Save blocks until a finished adoption is on disk. The namespace may change meanwhile.
func (a *Adopting) Save(ctx context.Context) error {
	n := a.n
	if err := n.awaitLoad(ctx); err != nil {
		return err
	}
	info := n.info()
	work := a.store.BeginWork(info.Name, stateapi.PhaseSaving)
	defer work.End()
	work.Expect(int64(info.Bytes))
	for {
		if err := a.store.Snapshot(ctx); err != nil {
			return err
		}
		n.mu.Lock()
		saved := !n.unsaved()
		n.mu.Unlock()
		if saved {
			return nil
		}
		// A snapshot leaves out the keys of a namespace that is damaged.
		if err := n.lockCurrent(ctx); err != nil {
			return err
		}
		n.mu.Unlock()
	}
}

// Cancel frees an unfinished adoption. It does nothing after Finish.
func (a *Adopting) Cancel() {
	if !a.done {
		a.work.End()
		a.n.mu.Lock()
		a.n.giveUpLoad(context.Canceled)
		a.n.mu.Unlock()
		a.discardEarly()
		a.n.table.Free()
		a.done = true
	}
}
