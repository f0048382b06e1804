// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file lets a new build continue from state whose values have other types.

import (
	"github.com/gust-stream/gust/dataflow/internal/codec"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/internal/format/statetype"
)

// Migrate gives the keyed operator that produces s a function that converts the values of an earlier build, and returns s. Adding or removing
// a field and widening a number need none.
//
// Old has the fields of the earlier type, under any name for the type itself. New is the operator's state, its accumulator or its stored
// records, or a part of those. The function converts every Old that is stored where a New now belongs, before the job reads a record. A key
// may have several accumulators for one window, which are merged afterwards. If the function fails, the job halts with its state unchanged.
//
// The function can be removed once the job has taken a checkpoint, unless you may still import an older export. An operator may have several.
func Migrate[Old, New, T any](s Stream[T], migrate func(Old) (New, error)) Stream[T] {
	n := s.node()
	n.require(migrate != nil, "migration function")
	switch m, err := codec.NewMigration(migrate); {
	case n.stage == nil || n.stage.convert == nil:
		n.failf("only a keyed operator has state to migrate; pass the stream that Aggregate, Process or a join returned")
	case err != nil:
		n.failf("its migration function: %w", err)
	case m.From == m.To:
		n.failf("both types of its migration function are stored as %s, so old values cannot be told from new ones; rename a field", m.From)
	default:
		n.stage.migrations = append(n.stage.migrations, m)
	}
	return s
}

// signatures returns the Migrations of graph.Stage.
func (spec *stageSpec) signatures() (all []statetype.Migration) {
	for _, m := range spec.migrations {
		all = append(all, m.Migration)
	}
	return all
}

// converter returns the Convert of graph.Stage.
func (spec *stageSpec) converter() func(string) (graph.Conversion, error) {
	if spec.convert == nil {
		return nil
	}
	return func(stateType string) (graph.Conversion, error) {
		stored, err := statetype.Compare(stateType, spec.stateType, spec.signatures())
		if err != nil {
			return nil, err
		}
		return spec.convert(stored, spec.migrations)
	}
}
