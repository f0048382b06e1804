// SPDX-License-Identifier: Apache-2.0

// This file handles the deletion of a running store's files by another process.

package shard

import (
	"context"
	"errors"
	"io/fs"
	"os"

	"go.uber.org/zap"
)

// Removed returns the path of the store's directory or memory if somebody has removed it, and otherwise "". The store must be ready.
func (s *Store) Removed() string {
	switch {
	case s.journal.Removed():
		return s.config.Dir
	case removed(s.arena.Path()):
		return s.arena.Path()
	}
	return ""
}

func removed(path string) bool {
	_, err := os.Lstat(path)
	return errors.Is(err, fs.ErrNotExist)
}

// saveIfRemoved writes all states from memory to disk if the store's directory was removed. It runs only after
// the store has stopped accepting changes, because they would go to journal files that have been unlinked. The
// next Run begins a new journal at the snapshot's position.
func (s *Store) saveIfRemoved(ctx context.Context) {
	if !s.journal.Removed() {
		return
	}
	err := os.MkdirAll(s.config.Dir, 0o700)
	if err == nil {
		err = s.Snapshot(ctx)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // truncating the journal fails because its files are gone
		s.log.Error("the directory of keyed state was removed, and its states could not be saved from memory", zap.Error(err))
	}
}

// closeArena unmaps the arena and leaves it for the next process. If the file was removed, that process cannot
// find it, so the arena is retired to make its readers open their states again.
func (s *Store) closeArena() error {
	var err error
	if removed(s.arena.Path()) {
		err = s.arena.Retire()
	}
	return errors.Join(err, s.arena.Close())
}
