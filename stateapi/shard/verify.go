// SPDX-License-Identifier: Apache-2.0

// This file verifies the tables in memory and the files on disk.

package shard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/journal"
	"github.com/gust-stream/gust/stateapi/table"
)

// Verify checks every table, the newest snapshot and the journal, and returns all damage as one joined error.
// If the tables are intact, it repairs damage on disk by taking a snapshot. A damaged table is reloaded from
// disk.
func (s *Store) Verify(ctx context.Context) error {
	var damage error
	for _, n := range s.all() {
		if ctx.Err() != nil {
			return errors.Join(damage, ctx.Err())
		}
		damage = errors.Join(damage, n.verify(s))
	}
	onDisk := s.verifyDisk(ctx)
	if damage == nil && onDisk != nil && ctx.Err() == nil {
		return errors.Join(onDisk, s.Snapshot(ctx))
	}
	return errors.Join(damage, onDisk)
}

func (n *namespace) verify(s *Store) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.gone {
		return nil
	}
	if n.fault == nil {
		if err := n.table.Verify(); err != nil {
			n.markDamaged(s, err)
		}
	}
	if n.fault != nil {
		return n.faultError()
	}
	return nil
}

// verifyDisk checks the newest snapshot and the journal after it, and marks damaged image files for
// replacement.
func (s *Store) verifyDisk(ctx context.Context) error {
	s.snapshots.Lock()
	defer s.snapshots.Unlock()
	m, whole, damage := s.readManifest(func(*saved) {})
	if damage == nil && !whole {
		damage = fmt.Errorf("%s and %s are not the same: %w", manifestFile, manifestBackup, stateapi.ErrCorrupt)
	}
	all := s.all()
	for _, err := range s.journal.Read(m.Position) {
		if lost, ok := errors.AsType[*journal.DamageError](err); ok && lost.Known {
			if i := slices.IndexFunc(all, func(n *namespace) bool { return n.id == lost.Tag }); i >= 0 {
				err = fmt.Errorf("%s: %w", all[i], err)
			}
		}
		damage = errors.Join(damage, err)
		if ctx.Err() != nil {
			return errors.Join(damage, ctx.Err())
		}
	}
	for _, n := range all {
		n.mu.Lock()
		images := n.saved.Images
		n.mu.Unlock()
		for i := range images {
			err := s.eachImage(ctx, images[i:i+1], func(bytes []byte) error {
				_, err := table.CheckImage(bytes)
				return err
			})
			if err != nil {
				s.staleFiles[images[i].File] = true
				damage = errors.Join(damage, fmt.Errorf("%s: %w", n, err))
			}
		}
	}
	return damage
}

func compareNames(a, b stateapi.Name) int {
	return cmp.Or(
		cmp.Compare(a.Topology, b.Topology),
		cmp.Compare(a.Owner, b.Owner),
		cmp.Compare(a.Component, b.Component),
		cmp.Compare(a.Task, b.Task),
	)
}
