// SPDX-License-Identifier: Apache-2.0

// This file saves what it can when somebody removes the files of a running store.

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

// saveIfRemoved writes all states from memory to the disk if the store's directory was removed. It runs when the store takes no more
// changes, because the journal's open files have lost their names; the next Run begins a journal at the snapshot.
func (s *Store) saveIfRemoved(ctx context.Context) {
	if !s.journal.Removed() {
		return
	}
	err := os.MkdirAll(s.config.Dir, 0o700)
	if err == nil {
		err = s.Snapshot(ctx)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // cutting the journal finds its files gone
		s.log.Error("the directory of keyed state was removed, and its states could not be saved from memory", zap.Error(err))
	}
}

// closeArena leaves the arena to the next process. That cannot find a removed one, so its readers are told to open their states again.
func (s *Store) closeArena() error {
	var err error
	if removed(s.arena.Path()) {
		err = s.arena.Retire()
	}
	return errors.Join(err, s.arena.Close())
}
