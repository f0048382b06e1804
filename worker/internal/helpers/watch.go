// SPDX-License-Identifier: Apache-2.0

package helpers

// This file notices when the totals of a merge are incomplete or very large. Like the memory of the bolt itself, they end with the task's
// worker. No key can be dropped earlier, because any instance may emit it again.

import (
	"errors"
	"fmt"
)

// manyKeys is the number of keys that is reported first, and keyBytes is roughly what each takes.
const manyKeys, keyBytes = 1_000_000, 130

var errTotalsLost = errors.New("the merge step lacks earlier results of a helper instance, because its task has moved or restarted; " +
	"totals that began before that are too low; to keep them, emit increments with the merge concat and add them up in a bolt with keyed state")

// Watch follows the merge step of one task. The zero value is ready.
type Watch struct {
	lives     map[int64]bool
	doublings int
}

// Hears takes the mark of each emit of a helper. It returns an error once for each helper whose first emits went elsewhere.
func (w *Watch) Hears(from Mark) error {
	if w.lives[from.Life] {
		return nil
	}
	if w.lives == nil {
		w.lives = map[int64]bool{}
	}
	if w.lives[from.Life] = true; from.Number > 1 {
		return errTotalsLost
	}
	return nil
}

// Holds takes the number of keys of a stream. It returns an error when they have become many, and whenever they have doubled again.
func (w *Watch) Holds(keys int) error {
	if keys < manyKeys<<w.doublings {
		return nil
	}
	w.doublings++
	return fmt.Errorf("the merge step holds %d keys in about %d MB, and must keep them all; "+
		"if there is no end of new keys, emit increments with the merge concat, which keeps none", keys, keys*keyBytes>>20)
}
