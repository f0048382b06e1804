// SPDX-License-Identifier: Apache-2.0

// This file opens a store: the arena that an earlier process left or a new one, the snapshot, the journal behind it.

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

// expireEvery is how often namespaces that nobody uses are looked for.
const expireEvery = 10 * time.Minute

// Run opens the store, and works until ctx ends or the disk fails. The arena stays for the next process.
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
	group.Go(func() error { return s.tidy(ctx) }) // before others may use the group, or Wait could miss them
	close(s.ready)
	err = group.Wait()
	if !errors.Is(context.Cause(ctx), context.Canceled) { // whoever removes the directory and then stops the store wants it gone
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

// tidy takes snapshots that are due, and removes what nobody uses any more.
func (s *Store) tidy(ctx context.Context) error {
	ticker := time.NewTicker(expireEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
			s.expire(ctx, time.Now())
		case <-s.full:
			if err := s.Snapshot(ctx); err != nil && ctx.Err() == nil {
				s.log.Error("no snapshot was taken, the journal grows", zap.Error(err))
			}
		}
	}
}

// expire removes namespaces that nobody used for too long.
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
		if err := s.Remove(ctx, i.Name); err != nil {
			s.log.Warn("a state that nobody uses is not removed", zap.Any("state", i.Name), zap.Error(err))
			return
		}
		s.log.Info("removed a state that nobody used", zap.Any("state", i.Name), zap.Time("last_used", i.Opened))
	}
}

// start reads what there is.
func (s *Store) start(ctx context.Context) error {
	s.began = time.Now()
	states, used := map[uint64]*saved{}, map[uint64]bool{}
	m, whole, err := s.readManifest(func(one *saved) {
		states[one.ID] = one
		for _, i := range one.Images {
			used[i.File] = true
		}
	})
	if err != nil {
		return err
	}
	s.number, s.taken = m.Number, m.Position
	if !whole {
		s.full <- struct{}{} // a new snapshot has a twin
	}
	if s.journal, err = journal.Open(s.config.Dir, journal.Options{Start: m.Position}, s.log); err != nil {
		return err
	}
	if end := s.journal.End(); s.journal.Start() > m.Position || end < m.Position {
		return fmt.Errorf("the journal in %s has %d to %d, the snapshot goes on at %d: %w", s.config.Dir, s.journal.Start(), end, m.Position, stateapi.ErrCorrupt)
	}
	adopted, err := s.openArena()
	if err != nil {
		return err
	}
	pending, err := s.replay(ctx, m.Position, states, adopted, 0)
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
	for _, t := range adopted { // of what was removed, or never opened
		t.Free()
	}
	var building errgroup.Group
	building.SetLimit(runtime.GOMAXPROCS(0))
	for _, n := range s.names {
		later := pending[n.id]
		delete(pending, n.id)
		building.Go(func() error {
			s.bringUp(ctx, n, later)
			return ctx.Err()
		})
	}
	if err := building.Wait(); err != nil {
		return err
	}
	s.sweepImages(used)
	s.log.Info("states are open", zap.Int("states", len(s.names)), zap.Int("of_memory", inMemory), zap.Uint64("bytes", s.arena.InUse()),
		zap.Duration("took", time.Since(s.began)))
	return nil
}

// bringUp makes a namespace's table what the snapshot and later commits say. Where there is no room, it is tried again.
func (s *Store) bringUp(ctx context.Context, n *namespace, later []committed) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.fault != nil {
		s.log.Error("a state cannot be used", zap.Any("state", n.saved.Def.Name), zap.Error(n.fault))
		return
	}
	if n.table == nil {
		t, err := s.build(ctx, &n.saved)
		if n.fault = err; err != nil {
			s.log.Error("a state cannot be used", zap.Any("state", n.saved.Def.Name), zap.Error(err))
			if n.unbuilt = errors.Is(err, stateapi.ErrNoRoom); n.unbuilt {
				n.work(s)
			}
			return
		}
		n.show(t, 0)
	}
	n.queue = later
	if err := n.bring(s); err != nil {
		n.work(s)
		return
	}
	n.table.SetApplied(n.saved.Commit)
}

// replay plays the journal from a position on over what a snapshot has: what each namespace is, and the commits since that are not in memory. only is a
// namespace's id if others do not matter, else 0.
func (s *Store) replay(ctx context.Context, from uint64, states map[uint64]*saved, inMemory map[uint64]*table.Table, only uint64) (map[uint64][]committed, error) {
	pending, lost := map[uint64][]committed{}, map[uint64]string{}
	for r, err := range s.journal.Read(from) {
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
		case one == nil && h.Kind == kindOpen && h.Def != nil:
			one = &saved{ID: h.ID, Def: *h.Def, Position: r.Position, Damaged: lost[h.ID]}
			states[h.ID] = one
		case one == nil, r.Position < one.Position: // removed already when the snapshot was taken, or in it
			continue
		}
		t := inMemory[h.ID]
		if h.Kind == KindCommit && !one.Prepared && (t == nil || t.Position() < r.End) {
			one.Damaged = cmp.Or(one.Damaged, fmt.Sprintf("journal at %d: a commit without its batch", r.Position))
		}
		if c, ok := one.note(h, batch); ok {
			if c.position = r.End; t != nil && c.position <= t.Position() {
				continue
			}
			pending[h.ID] = append(pending[h.ID], c)
		}
	}
	return pending, nil
}

// damaged notes what part of the journal is lost, with the namespace that it was about or, if that cannot be told, with all. One whose
// table has later commits in memory has lost nothing but, perhaps, a batch that nobody committed.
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

// openArena takes over the tables that an earlier process left in memory, by namespace, or makes an arena without any.
func (s *Store) openArena() (map[uint64]*table.Table, error) {
	if err := os.MkdirAll(s.config.ArenaDir, 0o700); err != nil {
		return nil, err
	}
	paths, err := filepath.Glob(filepath.Join(s.config.ArenaDir, "arena-*"))
	if err != nil {
		return nil, err
	}
	var tables map[uint64]*table.Table
	for _, path := range paths {
		a, err := arena.Adopt(path)
		if errors.Is(err, arena.ErrInUse) {
			return nil, err
		}
		if err != nil {
			s.log.Warn("memory of an earlier process cannot be used, the disk is read", zap.String("file", path), zap.Error(err))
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
			s.log.Warn("memory of an earlier process cannot be used, the disk is read", zap.String("file", path), zap.Error(err))
		}
		if err := errors.Join(a.Retire(), a.Close()); err != nil {
			return nil, err
		}
	}
	if s.arena == nil {
		if s.arena, err = arena.Create(s.config.ArenaDir, s.config.Capacity); err != nil {
			return nil, err
		}
		tables = nil
	}
	s.arena.SetLimit(s.config.MemoryMax)
	return tables, nil
}

// adopt opens the tables of an arena. One that is ahead of the journal belongs to another disk.
func (s *Store) adopt(a *arena.Arena) (map[uint64]*table.Table, error) {
	tables := map[uint64]*table.Table{}
	for offset, id := range a.Descriptors() {
		t, err := table.Open(a, offset, &s.config.Table)
		if err != nil {
			s.log.Warn("a state in memory is damaged, it is read from the disk", zap.Uint64("namespace", id), zap.Error(err))
			a.Drop(offset)
			continue
		}
		if t.Position() > s.journal.End() {
			return nil, fmt.Errorf("it knows of changes that the journal does not have: %w", stateapi.ErrCorrupt)
		}
		tables[id] = t
	}
	return tables, a.Sweep()
}

// build makes a table of what a snapshot has. Nobody finds it yet.
func (s *Store) build(ctx context.Context, of *saved) (*table.Table, error) {
	t, err := table.NewHidden(s.arena, of.ID, int(of.Def.Shards), &s.config.Table)
	if err != nil {
		return nil, err
	}
	if err := s.eachImage(ctx, of.Images, t.InstallOwn); err != nil {
		t.Free()
		return nil, err
	}
	t.SetPosition(of.Position)
	return t, nil
}
