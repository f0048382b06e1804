// SPDX-License-Identifier: Apache-2.0

package engine

// This file converts a task's state when a new build has changed the types of its values.
//
// All entries are converted before the operator opens, and are written by its first checkpoint, which also has the new build. The store
// therefore has either the old state or the new one, whole. Until that checkpoint is committed, the operator reads the entries from memory.

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/internal/format/statetype"
)

// maxConverted leaves room for other changes below the 256 MiB that a state server accepts at once.
const maxConverted = 192 << 20

var errUnconvertible = errors.New("the state of this kind of operator cannot be converted")

// conversion returns what converts the entries that a stage has stored with another StateType.
func conversion(s *graph.Stage, stateType string) (graph.Conversion, error) {
	if s.Convert == nil {
		return nil, errUnconvertible
	}
	return s.Convert(stateType)
}

// checkUndoing refuses a conversion that would delete the results of an earlier migration. migrations is the value of keyMigrations.
func checkUndoing(s *graph.Stage, stateType string, migrations []byte) error {
	if len(migrations) == 0 {
		return nil
	}
	if _, err := statetype.CompareBuilds(stateType+string(migrations), statetype.JoinLines(s.StateType, s.Migrations)); err != nil {
		return fmt.Errorf("%w: the state of operator %q cannot be converted, and is unchanged: %w", ErrHalted, s.Name, err)
	}
	return nil
}

// convert fills t.converted, and adds its entries to the next checkpoint.
func (t *task) convert(stateType string) error {
	convert, err := conversion(t.stage.Stage, stateType)
	if err != nil {
		return err
	}
	migrations, _, err := t.store.Get(nil, []byte(keyMigrations))
	if err != nil {
		return err
	}
	if err := checkUndoing(t.stage.Stage, stateType, migrations); err != nil {
		return err
	}
	t.converted = map[string][]byte{}
	return t.store.Each(func(key, value []byte) error {
		if len(key) == 0 || key[0] == 0 {
			return nil
		}
		converted, err := convert(key, value)
		if err == nil && converted != nil && !bytes.Equal(converted, value) {
			t.converted[string(key)] = converted
			if t.changes.Put(key, converted); len(t.changes.Bytes()) > maxConverted {
				err = fmt.Errorf(`one task can convert at most %d MiB; raise KeyGroups in this build, and let "gust state rescale" convert it`, maxConverted>>20)
			}
		}
		if err != nil {
			return fmt.Errorf("%w: convert the state of operator %q, which is unchanged: %w", ErrHalted, t.stage.Name, err)
		}
		return nil
	})
}
