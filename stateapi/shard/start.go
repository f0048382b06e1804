// SPDX-License-Identifier: Apache-2.0

// This file runs the store: it loads the namespaces at a start, and then takes snapshots and expires unused
// states.

package shard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/arena"
	"github.com/gust-stream/gust/stateapi/journal"
	"github.com/gust-stream/gust/stateapi/table"
)

// expireEvery is the interval between checks for unused namespaces.
const expireEvery = 10 * time.Minute

// Run opens the store and serves until ctx ends or the disk fails. It leaves the arena for the next process.
func (s *Store) Run(ctx context.Context) (err error) {
	if err := os.MkdirAll(s.config.Dir, 0o700); err != nil {
		return fmt.Errorf("open the store: %w", err)
	}
	group, ctx := errgroup.WithContext(ctx)
	s.group, s.ctx = group, ctx
	defer func() {
		if s.arena != nil {
			err = errors.Join(err, s.closeArena())
		}
	}()
	if err := s.start(ctx); err != nil {
		return errors.Join(fmt.Errorf("open the store: %w", err), group.Wait(), s.closeJournal())
	}
	group.Go(func() error { return s.maintain(ctx) }) // before ready is closed, so that Wait blocks while others add goroutines
	close(s.ready)
	err = group.Wait()
	if !errors.Is(context.Cause(ctx), context.Canceled) { // after a deliberate stop, a removed directory stays removed
		s.saveIfRemoved(context.WithoutCancel(ctx))
	}
	return errors.Join(err, s.closeJournal())
}

func (s *Store) closeJournal() error {
	if s.journal == nil {
		return nil
	}
	return s.journal.Close(context.Background())
}

// maintain takes snapshots when they are due, and expires unused namespaces.
func (s *Store) maintain(ctx context.Context) error {
	ticker := time.NewTicker(expireEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
			s.expire(ctx, time.Now())
		case <-s.snapshotDue:
			if err := s.Snapshot(ctx); err != nil && ctx.Err() == nil {
				s.log.Error("could not take a snapshot of keyed state; the journal grows until one succeeds", zap.Error(err))
			}
		}
	}
}

// expire removes the namespaces that have been unused for Config.Retain. It removes nothing until the store
// itself has run for that long, so that downtime does not count as disuse.
func (s *Store) expire(ctx context.Context, now time.Time) {
	if s.config.Retain <= 0 {
		return
	}
	if s.config.Connected != nil {
		for session := range s.config.Connected() {
			s.mu.Lock()
			n := s.sessions[session]
			s.mu.Unlock()
			if n != nil {
				n.mu.Lock()
				n.saved.Used = now
				n.mu.Unlock()
			}
		}
	}
	for _, i := range s.Namespaces() {
		if now.Sub(i.Opened) < s.config.Retain || now.Sub(s.began) < s.config.Retain {
			continue
		}
		err := s.Remove(Expiring(ctx), i.Name)
		if errors.Is(err, ErrLeftToNimbus) {
			s.log.Info("asked Nimbus to remove a state that was unused for the retention time", zap.Any("state", i.Name), zap.Time("last_used", i.Opened))
			continue
		}
		if err != nil {
			s.log.Warn("could not remove an unused state", zap.Any("state", i.Name), zap.Error(err))
			return
		}
		s.log.Info("removed a state that was unused for the retention time", zap.Any("state", i.Name), zap.Time("last_used", i.Opened))
	}
}

// start loads all namespaces after a restart, whether the previous process stopped or crashed.
//
// The disk is authoritative, and the arena is a cache of it. A commit reaches a table only after it is durable,
// and the table's position advances only after the whole batch is applied. A surviving table is therefore never
// ahead of the journal, and replay from its position completes it. The steps are:
//
//  1. Read the manifest, and open the journal, which must contain the manifest's position.
//  2. Adopt the arena of the previous process, if it survived. Its tables need no loading, and clients that
//     have mapped it keep reading throughout.
//  3. Replay the journal over the manifest's metadata. This restores sessions and prepared batches, and
//     collects the commits that the tables lack.
//  4. Build the missing tables from their images, in parallel, and apply the collected commits. A table stays
//     hidden while its images load, so a crash cannot leave a partial one for the next process to adopt. Large
//     snapshots are loaded in the background, while clients use them (load_disk.go).
//  5. Remove the image files of unfinished snapshots.
//
// No step changes data that the next start needs, so after a crash during a start it simply begins again.
// Damage that is confined to one namespace makes that namespace refuse requests, and does not fail the start.
func (s *Store) start(ctx context.Context) error {
	s.began = time.Now()
	work := s.BeginWork(stateapi.Name{}, stateapi.PhaseLoading)
	defer work.End()
	states, used := map[uint64]*saved{}, map[uint64]bool{}
	m, whole, err := s.readManifest(func(one *saved) {
		states[one.ID] = one
		for _, i := range one.stored() {
			used[i.File] = true
			work.Expect(i.Length)
		}
	})
	if err != nil {
		return err
	}
	s.number.Store(m.Number)
	s.taken = m.Position
	if !whole {
		s.snapshotDue <- struct{}{} // a new snapshot rewrites the manifest and its backup copy
	}
	if s.journal, err = journal.Open(s.config.Dir, journal.Options{Start: m.Position}, s.log); err != nil {
		return err
	}
	if end := s.journal.End(); s.journal.Start() > m.Position || end < m.Position {
		return fmt.Errorf("the journal in %s covers positions %d to %d, but the snapshot needs it from %d: %w",
			s.config.Dir, s.journal.Start(), end, m.Position, stateapi.ErrCorrupt)
	}
	adopted, err := s.openArena()
	if err != nil {
		return err
	}
	tails := s.planLoads(states, adopted)
	pending, err := s.replay(ctx, m.Position, states, adopted, tails, 0)
	if err != nil {
		return err
	}
	inMemory := len(adopted)
	for id, one := range states {
		n := newNamespace(*one)
		s.names[n.saved.Def.Name] = n
		if one.Session != 0 {
			s.sessions[one.Session] = n
		}
		n.table = adopted[id]
		delete(adopted, id)
	}
	for _, t := range adopted { // tables of namespaces that were removed or never became durable
		t.Free()
	}
	if err := s.loadTables(ctx, pending, tails); err != nil {
		return err
	}
	s.sweepImages(used)
	s.log.Info("states are open", zap.Int("states", len(s.names)), zap.Int("of_memory", inMemory),
		zap.Uint64("bytes", s.arena.InUse()), zap.Duration("took", time.Since(s.began)))
	return nil
}

// loadTables gives every namespace a table with its pending commits. It only begins to load those that have a tail.
func (s *Store) loadTables(ctx context.Context, pending map[uint64][]committed, tails map[uint64]*journalTail) error {
	var building errgroup.Group
	building.SetLimit(runtime.GOMAXPROCS(0))
	for _, n := range s.names {
		later := pending[n.id]
		delete(pending, n.id)
		building.Go(func() error {
			if tail := tails[n.id]; tail != nil && n.fault == nil {
				s.loadInBackground(n, tail)
			} else {
				s.loadTable(ctx, n, later)
			}
			return ctx.Err()
		})
	}
	return building.Wait()
}

// loadTable builds a namespace's table from its images, unless it was adopted, and applies the later commits.
// If memory is short, it leaves the applier to retry.
func (s *Store) loadTable(ctx context.Context, n *namespace, later []committed) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.fault != nil {
		s.log.Error("a state cannot be used", zap.Any("state", n.saved.Def.Name), zap.Error(n.fault))
		return
	}
	if n.table == nil {
		t, err := s.build(ctx, &n.saved, later)
		n.fault = err
		if err != nil {
			s.log.Error("a state cannot be used", zap.Any("state", n.saved.Def.Name), zap.Error(err))
			n.needsRebuild = errors.Is(err, stateapi.ErrNoRoom)
			if n.needsRebuild {
				n.queue = later // for readers; see window.go
				n.startApplier(s)
			}
			return
		}
		n.publish(t, 0)
	}
	n.queue = later
	if err := n.applyQueue(s); err != nil {
		n.startApplier(s)
		return
	}
	n.table.SetApplied(n.saved.Commit)
}

// replay applies the journal, from the position from, to the metadata in states. It returns, by namespace id,
// the commits that the tables in inMemory lack, except for those that it notes in tails. It deletes the tail of a namespace whose keys have
// all been removed. If only is not 0, it ignores the records of all other namespaces.
func (s *Store) replay(
	ctx context.Context, from uint64, states map[uint64]*saved, inMemory map[uint64]*table.Table, tails map[uint64]*journalTail, only uint64,
) (map[uint64][]committed, error) {
	pending, lost := map[uint64][]committed{}, map[uint64]string{}
	for r, err := range s.records(ctx, from, states) {
		if damage, ok := errors.AsType[*journal.DamageError](err); ok {
			s.damaged(states, damage, inMemory, lost)
			continue
		}
		if err != nil {
			return nil, err
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		s.works.advance(stateapi.Name{}, stateapi.PhaseLoading, 0)
		if only != 0 && r.Tag != only {
			continue
		}
		h, batch, err := decode(r.Body)
		if err != nil {
			return nil, fmt.Errorf("journal at %d: %w", r.Position, err)
		}
		one := states[h.ID]
		switch {
		case h.Kind == kindRemove:
			delete(states, h.ID)
			delete(pending, h.ID)
			continue
		case one == nil && h.Kind == kindOpen && h.Def != nil && !h.Adopted:
			one = &saved{ID: h.ID, Def: *h.Def, Position: r.Position, Damaged: lost[h.ID]}
			states[h.ID] = one
		case one == nil, r.Position < one.Position: // the snapshot already reflects the record, or a later removal, or lacks the adoption
			continue
		}
		t := inMemory[h.ID]
		if h.Kind == KindCommit && !one.Prepared && (t == nil || t.Position() < r.End) {
			one.Damaged = cmp.Or(one.Damaged, fmt.Sprintf("journal at %d: a commit without its batch", r.Position))
		}
		if h.Kind == KindDrop {
			delete(tails, h.ID)
		}
		c := one.replayRecord(r, h, batch, tails[h.ID])
		hasCommit := t != nil && r.End <= t.Position()
		if c != nil && !hasCommit {
			pending[h.ID] = append(pending[h.ID], *c)
		}
	}
	return pending, nil
}

// replayRecord is applyRecord for a record that was read from the journal. It returns the commit, if there is one and no tail takes it.
func (s *saved) replayRecord(r journal.Record, h record, batch []byte, tail *journalTail) (c *committed) {
	if commit, ok := s.applyRecord(h, batch); ok {
		commit.position = r.End
		c = &commit
	}
	if count := len(s.Changes); count > 1 { // Only the last change can still be on its way to a replica.
		s.Changes[count-2].Batch = nil
	}
	if tail == nil {
		return c
	}
	if err := tail.note(r, h.Kind, batch, c); err != nil {
		s.Damaged = cmp.Or(s.Damaged, fmt.Sprintf("journal at %d: %v", r.Position, err))
	}
	return nil
}

// damaged marks the namespace of an unreadable journal range as damaged, or all namespaces if the range's tag
// is unknown. It spares a namespace whose snapshot or in-memory table is past the range. A table that is past
// it has lost at most a prepared batch that was not committed.
func (s *Store) damaged(states map[uint64]*saved, d *journal.DamageError, inMemory map[uint64]*table.Table, lost map[uint64]string) {
	s.log.Error("the journal of keyed state is damaged", zap.Error(d))
	if d.Known {
		lost[d.Tag] = d.Error()
	}
	for id, one := range states {
		t := inMemory[id]
		if (!d.Known || d.Tag == id) && d.End > one.Position && (t == nil || t.Position() < d.End) {
			one.Damaged = d.Error()
		}
	}
}

// openArena adopts the arena of the previous process and returns its tables by namespace id. If there is no
// usable arena, it creates an empty one. It retires all others, which makes their readers open their states
// again.
func (s *Store) openArena() (map[uint64]*table.Table, error) {
	if err := os.MkdirAll(s.config.ArenaDir, 0o700); err != nil {
		return nil, err
	}
	paths, err := filepath.Glob(filepath.Join(s.config.ArenaDir, "arena-*"))
	if err != nil {
		return nil, err
	}
	if err := s.discardDiskArenas(); err != nil {
		return nil, err
	}
	var tables map[uint64]*table.Table
	for _, path := range paths {
		a, err := arena.Adopt(path)
		if errors.Is(err, arena.ErrInUse) {
			return nil, err
		}
		if err != nil {
			s.log.Warn("cannot reuse the previous process's shared memory; loading states from disk",
				zap.String("file", path), zap.Error(err))
			if err := arena.Discard(path); err != nil {
				return nil, err
			}
			continue
		}
		if s.arena == nil && !s.config.NewArena {
			if tables, err = s.adopt(a); err == nil {
				s.arena = a
				continue
			}
			s.log.Warn("cannot reuse the previous process's shared memory; loading states from disk",
				zap.String("file", path), zap.Error(err))
		}
		if err := errors.Join(a.Retire(), a.Close()); err != nil {
			return nil, err
		}
	}
	if s.arena == nil {
		if s.arena, err = s.createArena(); err != nil {
			return nil, err
		}
		tables = nil
	}
	s.arena.SetLimit(s.config.MemoryMax)
	s.arena.ObeyCgroup()
	return tables, nil
}

// adopt opens the tables of an arena and drops the damaged ones. It rejects the whole arena if a table is ahead
// of the journal, because the arena then belongs to other disk contents.
func (s *Store) adopt(a *arena.Arena) (map[uint64]*table.Table, error) {
	tables := map[uint64]*table.Table{}
	for offset, id := range a.Descriptors() {
		t, err := table.Open(a, offset, &s.config.Table)
		if err != nil {
			s.log.Warn("a state is damaged in memory; reloading it from disk", zap.Uint64("namespace", id), zap.Error(err))
			a.Drop(offset)
			continue
		}
		if t.Position() > s.journal.End() {
			return nil, fmt.Errorf("shared memory contains changes that are not in the journal: %w", stateapi.ErrCorrupt)
		}
		tables[id] = t
		s.works.advance(stateapi.Name{}, stateapi.PhaseLoading, int(t.Stats().Bytes))
	}
	return tables, a.Sweep()
}

// build loads a namespace's images into a new table, which stays hidden from readers. It leaves the table empty if
// one of the later commits removes all keys, because there may be no memory for them.
func (s *Store) build(ctx context.Context, of *saved, later []committed) (*table.Table, error) {
	images := of.Images
	if lastClear(later) >= 0 {
		images = nil
	}
	t, err := table.NewHidden(s.arena, of.ID, int(of.Def.Shards), &s.config.Table)
	if err != nil {
		return nil, err
	}
	install := func(image []byte) error {
		s.works.advance(of.Def.Name, stateapi.PhaseLoading, len(image))
		return t.InstallOwn(image)
	}
	if err := s.eachImage(ctx, images, install); err != nil {
		t.Free()
		return nil, err
	}
	t.SetPosition(of.Position)
	return t, nil
}
