// SPDX-License-Identifier: Apache-2.0

package shard

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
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

func TestAStarvedAdoptionIsSaved(t *testing.T) {
	t.Parallel()
	const count = 60_000
	for _, then := range []string{"restart", "reboot", "snapshot and reboot"} {
		t.Run(then, func(t *testing.T) {
			t.Parallel()
			c := folders(t)
			c.ArenaDir = small(t, 16)
			r := start(t, c)
			t.Cleanup(func() { r.end(t) })
			a, session := adoptUnsaved(t, r)
			want := map[string]string{}
			for i := range count {
				want[string(fillingKey(i))] = "\x01"
			}
			var puts, deletes stateapi.Batch
			for i := 1000; i < count; i++ {
				puts.Put(fillingKey(i), []byte{1})
			}
			deletes.Delete(fillingKey(3))
			delete(want, string(fillingKey(3)))
			hog(t, filepath.Join(c.ArenaDir, "hog"))
			_, err := r.Write(t.Context(), session, puts.Bytes())
			noError(t, err)
			testbed.Until(t, "the table lacks memory", func() bool { return errors.Is(r.Namespaces()[0].Damage, stateapi.ErrNoRoom) })
			commit, err := r.Write(t.Context(), session, deletes.Bytes())
			noError(t, err)

			noError(t, a.Save(t.Context()))
			noError(t, r.Snapshot(t.Context())) // It must keep the images and the journal.
			if then == "snapshot and reboot" {
				noError(t, os.Remove(filepath.Join(c.ArenaDir, "hog")))
				testbed.Until(t, "the table has memory", func() bool { return r.Namespaces()[0].Damage == nil })
				noError(t, r.Snapshot(t.Context()))
			}
			r.end(t)
			noError(t, os.RemoveAll(filepath.Join(c.ArenaDir, "hog")))
			c.NewArena = then != "restart"
			r = start(t, c)
			o, got := contents(t, r.Store, definition("bolt"))
			if !maps.Equal(got, want) || o.Commit != commit {
				t.Errorf("found %d keys at commit %d, want %d at %d", len(got), o.Commit, len(want), commit)
			}
		})
	}
}
