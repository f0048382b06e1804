// SPDX-License-Identifier: Apache-2.0

// This file imports and verifies an export.

package backup

import (
	"context"
	"fmt"

	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/stateapi/table"
)

// Import sends the states of an export to a load, and commits it. After an error before the commit, no state has changed.
func Import(ctx context.Context, load *relay.Load, store Store, m *Manifest, o Options) error {
	if m.Sites() != nil {
		return fmt.Errorf("export %s has the states of several sites", m.ID)
	}
	return Loads{"": load}.Import(ctx, store, m, o)
}

// stage sends the states of an export to a load. It calls count for each record.
func stage(ctx context.Context, load *relay.Load, store Store, m *Manifest, count func(context.Context, relay.Record) error) error {
	sizes := make([]uint64, len(m.States))
	for i := range m.States {
		sizes[i] = m.States[i].Bytes
	}
	nodes, err := relay.NewPlacer(load.Nodes, load.Free).PlaceAll(sizes)
	if err != nil {
		return err
	}
	return inParallel(ctx, len(m.States), func(ctx context.Context, next func() (int, bool)) error {
		r := &reader{store: store, manifest: m}
		for i, ok := next(); ok; i, ok = next() {
			s := &m.States[i]
			load.SetRouting(s.Definition.Component, s.Routing)
			load.SetBasis(s.Definition.Component, s.Basis)
			load.AddGaps(s.Definition.Component, s.Gaps)
			w := load.State(s.Definition, nodes[i])
			err := r.each(ctx, s, func(record relay.Record) error {
				if err := count(ctx, record); err != nil {
					return err
				}
				return w.Write(ctx, record)
			})
			if err == nil {
				err = w.Close(ctx, s.Progress)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// Verify reads a whole export, and makes the checks that an import would make.
func Verify(ctx context.Context, store Store, m *Manifest, o Options) error {
	count := o.meter(m.States)
	return inParallel(ctx, len(m.States), func(ctx context.Context, next func() (int, bool)) error {
		r := &reader{store: store, manifest: m}
		for i, ok := next(); ok; i, ok = next() {
			err := r.each(ctx, &m.States[i], func(record relay.Record) error {
				if err := checkRecord(record); err != nil {
					return fmt.Errorf("%w: the state of %s: %w", ErrDamaged, relay.TaskOf(m.States[i].Definition.Name), err)
				}
				return count(ctx, record)
			})
			if err != nil {
				return err
			}
		}
		return nil
	})
}

func checkRecord(r relay.Record) error {
	if r.Kind != relay.Image {
		return table.Check(r.Data)
	}
	_, err := table.CheckImage(r.Data)
	return err
}
