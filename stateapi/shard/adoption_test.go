// SPDX-License-Identifier: Apache-2.0

package shard

import (
	"errors"
	"fmt"
	"testing"

	"github.com/gust-stream/gust/stateapi"
)

// adoptUnsaved adopts 1000 keys without saving them, and opens a session.
func adoptUnsaved(t *testing.T, r *running) (*Adopting, uint64) {
	t.Helper()
	a, err := r.BeginAdoption(definition("bolt"))
	noError(t, err)
	noError(t, a.Apply(filling(1000, 1)))
	noError(t, a.Finish(t.Context(), Finish{Commit: 7, Mark: []byte("mark")}))
	return a, r.session(t, "bolt").Session
}

func TestARestartFindsNothingOfAnUnsavedAdoption(t *testing.T) {
	t.Parallel()
	for _, damaged := range []bool{false, true} {
		t.Run(fmt.Sprintf("damaged %t", damaged), func(t *testing.T) {
			t.Parallel()
			c := folders(t)
			name := definition("bolt").Name
			r := start(t, c)
			_, session := adoptUnsaved(t, r)
			_, err := r.Write(t.Context(), session, filling(10, 2))
			noError(t, err)
			if damaged {
				if err := r.Restore(t.Context(), name); !errors.Is(err, stateapi.ErrCorrupt) {
					t.Errorf("a reload from disk: %v", err)
				}
				noError(t, r.Snapshot(t.Context()))
			}
			r.end(t)
			c.NewArena = true
			r = start(t, c)
			defer r.end(t)
			if info, resumed := r.Inspect(name); resumed.Found {
				t.Errorf("the restart found a state with %d of 1000 keys", info.Entries)
			}
		})
	}
}
