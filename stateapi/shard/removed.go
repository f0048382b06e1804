// SPDX-License-Identifier: Apache-2.0

// This file saves what it can when somebody removes the files of a running store.

package shard

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
)

// Files returns the file that holds the states in memory, and one that is on the disk as long as the store is. The store must be ready.
func (s *Store) Files() (memory, disk string) { return s.arena.Path(), s.journal.MarkPath() }

func removed(path string) bool {
	_, err := os.Lstat(path)
	return errors.Is(err, fs.ErrNotExist)
}

// SaveIfRemoved writes all states from memory to the disk if the store's directory was removed. The journal's open files have no names
// any more, so the store must not take changes afterwards; the next Run begins a journal at the snapshot.
func (s *Store) SaveIfRemoved(ctx context.Context) error {
	if !removed(s.journal.MarkPath()) {
		return nil
	}
	if err := os.MkdirAll(s.config.Dir, 0o700); err != nil {
		return fmt.Errorf("save the states of a removed directory: %w", err)
	}
	if err := s.Snapshot(ctx); err != nil && !errors.Is(err, fs.ErrNotExist) { // cutting the journal finds its files gone
		return fmt.Errorf("save the states of a removed directory: %w", err)
	}
	return nil
}

// closeArena leaves the arena to the next process. That cannot find a removed one, so its readers are told to open their states again.
func (s *Store) closeArena() error {
	var err error
	if removed(s.arena.Path()) {
		err = s.arena.Retire()
	}
	return errors.Join(err, s.arena.Close())
}
