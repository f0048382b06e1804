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
	return s.verify(ctx, s.all(), s.verifyDisk)
}

// VerifySome is like Verify for the namespaces that picks accepts. It checks their tables and images, but not the journal and the
// manifest, which all namespaces share.
func (s *Store) VerifySome(ctx context.Context, picks func(stateapi.Name) bool) error {
	some := slices.DeleteFunc(s.all(), func(n *namespace) bool { return !picks(n.info().Name) })
	return s.verify(ctx, some, func(ctx context.Context) error {
		s.snapshots.Lock()
		defer s.snapshots.Unlock()
		return s.verifyImages(ctx, some)
	})
}

func (s *Store) verify(ctx context.Context, namespaces []*namespace, verifyDisk func(context.Context) error) error {
	var damage error
	for _, n := range namespaces {
		if ctx.Err() != nil {
			return errors.Join(damage, ctx.Err())
		}
		damage = errors.Join(damage, n.verify(s))
	}
	onDisk := verifyDisk(ctx)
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
	return errors.Join(damage, s.verifyImages(ctx, all))
}

// verifyImages checks the images of namespaces in the newest snapshot. The caller holds s.snapshots.
func (s *Store) verifyImages(ctx context.Context, namespaces []*namespace) (damage error) {
	for _, n := range namespaces {
		n.mu.Lock()
		images := n.saved.Images
		if n.gone { // A snapshot may have deleted its files since the caller listed it.
			images = nil
		}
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
