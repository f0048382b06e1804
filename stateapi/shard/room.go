// SPDX-License-Identifier: Apache-2.0

// This file reports how much memory the tables take, and puts them on the disk if there is none at all.

package shard

import (
	"errors"
	"os"
	"path/filepath"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/sys/platform"
	"github.com/gust-stream/gust/internal/sys/room"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/arena"
)

// diskArenaDir is the directory, within Config.Dir, of an arena for which Config.ArenaDir had no room.
const diskArenaDir = "tables"

// TableBytes returns the memory of all tables, or 0 until the store is ready. It takes no namespace's lock.
func (s *Store) TableBytes() uint64 {
	select {
	case <-s.ready:
		return s.arena.Allocated()
	default:
		return 0
	}
}

// createArena creates an arena in Config.ArenaDir, or on the store's disk if not even its header fits there. Without an arena, the states
// could be neither read nor moved, and the machine would serve no replicas.
func (s *Store) createArena() (*arena.Arena, error) {
	a, full := arena.Create(s.config.ArenaDir, s.config.Capacity)
	if !errors.Is(full, stateapi.ErrNoRoom) && !platform.DiskFull(full) {
		return a, full
	}
	dir := filepath.Join(s.config.Dir, diskArenaDir)
	err := os.MkdirAll(dir, 0o700)
	if err == nil {
		a, err = arena.Create(dir, s.config.Capacity)
	}
	if err != nil {
		return nil, errors.Join(full, err)
	}
	s.log.Warn("shared memory is full, so the tables of keyed state are on the disk, which is slower; make room and restart the supervisor",
		zap.String("dir", dir), zap.Error(full))
	return a, nil
}

// discardDiskArenas removes what createArena has put on the disk, so that each start tries the memory again.
func (s *Store) discardDiskArenas() error {
	paths, err := filepath.Glob(filepath.Join(s.config.Dir, diskArenaDir, "arena-*"))
	for _, path := range paths {
		err = errors.Join(err, arena.Discard(path))
	}
	return err
}

// HasRoom reports whether tables of so many more bytes are likely to fit. The store must have begun to run.
func (s *Store) HasRoom(bytes int64) bool {
	if limit := s.config.MemoryMax; limit != 0 && s.arena.InUse()+uint64(bytes) > limit {
		return false
	}
	space, err := room.Of(filepath.Dir(s.arena.Path()))
	return err == nil && space.Fits(uint64(bytes))
}
