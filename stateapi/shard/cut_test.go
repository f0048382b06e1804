// SPDX-License-Identifier: Apache-2.0

// This file tests cuts and staged states.

package shard

import (
	"errors"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
)

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func contentOf(t *testing.T, s *Store, name stateapi.Name) map[string]string {
	t.Helper()
	content := map[string]string{}
	for cursor := uint64(0); ; {
		page, next, err := s.Entries(t.Context(), name, cursor, 1<<20)
		noError(t, err)
		for _, e := range page {
			content[string(e.Key)] = string(e.Value)
		}
		if cursor = next; next == 0 {
			return content
		}
	}
}

// TestACutShowsItsCommit changes the state between the pieces, so that segments split or merge, and loads the pieces into another state.
func TestACutShowsItsCommit(t *testing.T) {
	t.Run("InMemory", func(t *testing.T) { cutShowsItsCommit(t, 1<<30) })
	t.Run("OnDisk", func(t *testing.T) { cutShowsItsCommit(t, 10_000) })
}

func cutShowsItsCommit(t *testing.T, memory int64) {
	t.Helper()
	const count = 9000
	r, ctx := start(t, folders(t)), t.Context()
	defer r.end(t)
	for name, change := range map[string]func(b *stateapi.Batch, i int){
		"grows":   func(b *stateapi.Batch, i int) { b.Put(fillingKey(rand.IntN(count*2)+i), []byte(strconv.Itoa(i))) },
		"shrinks": func(b *stateapi.Batch, i int) { b.Delete(fillingKey(i + 100)) },
	} {
		session, def := r.session(t, name).Session, definition(name)
		_, err := r.Write(ctx, session, filling(count, 1))
		noError(t, err)
		cuts, _, err := r.Cut(ctx, []stateapi.Name{def.Name}, memory, 0)
		noError(t, err)
		want, copied := contentOf(t, r.Store, def.Name), StagedAs("id", def)
		a, err := r.BeginAdoption(copied)
		noError(t, err)
		for p, changes := (Piece{}), 0; !p.Last; changes++ {
			p, err = cuts[0].Next(ctx, nil)
			noError(t, err)
			if p.Image != nil {
				noError(t, a.InstallIn(p.Image, p.Prefix, p.Depth))
			}
			if p.Patch != nil {
				noError(t, a.Apply(p.Patch))
			}
			if changes < 2 {
				var b stateapi.Batch
				for i := range count {
					change(&b, i)
				}
				_, err = r.Write(ctx, session, b.Bytes())
				noError(t, err)
				_, _, err = r.Get(ctx, session, nil, nil) // waits for the table
				noError(t, err)
			}
		}
		noError(t, a.Finish(ctx, Finish{}))
		if got := contentOf(t, r.Store, copied.Name); len(want) != count || !maps.Equal(got, want) {
			t.Errorf("a state that %s: the cut has %d keys and differs from the %d of its commit", name, len(got), len(want))
		}
		if left := cuts[0].room.Load(); left != memory || len(r.find(def.Name).cuts) > 0 {
			t.Errorf("a state that %s: the finished cut is still maintained, with %d bytes", name, memory-left)
		}
	}
}

func TestACutFailsWithoutHarmingCommits(t *testing.T) {
	r, ctx := start(t, folders(t)), t.Context()
	defer r.end(t)
	session, names := r.session(t, "count").Session, []stateapi.Name{definition("count").Name}
	cuts, release, err := r.Cut(ctx, names, 1000, time.Hour)
	noError(t, err)
	if !r.find(names[0]).changeLock.taken || !release() {
		t.Error("changes were not held until the release")
	}
	var b stateapi.Batch
	for i := range 100 {
		b.Put(fillingKey(i), nil)
	}
	_, err = r.Write(ctx, session, b.Bytes()) // uses up the memory
	noError(t, err)
	b = stateapi.Batch{}
	b.Put([]byte("large"), make([]byte, extentBytes))
	for range 3 {
		_, err = r.Write(ctx, session, b.Bytes())
		noError(t, err)
	}
	_, _, err = r.Get(ctx, session, nil, nil) // waits for the table
	noError(t, err)
	if _, err := cuts[0].Next(ctx, nil); !errors.Is(err, stateapi.ErrNoRoom) {
		t.Errorf("a cut beyond its memory and its file gives %v", err)
	}
	_, release, err = r.Cut(ctx, names, 1000, time.Millisecond)
	noError(t, err)
	_, err = r.Write(ctx, session, filling(1, 2)) // returns once the hold has expired
	if noError(t, err); release() {
		t.Error("a hold that has let a change pass counts as intact")
	}
}

func TestAStagedStateIsHiddenUntilItIsActivated(t *testing.T) {
	c, ctx, def := folders(t), t.Context(), definition("count")
	testbed.SmallDisk(t, c.Dir, "16m")
	r := start(t, c)
	defer func() { r.end(t) }()
	restart := func() {
		r.end(t)
		c.NewArena = true
		r = start(t, c)
	}
	stage := func() error {
		a, err := r.BeginAdoption(StagedAs("id", def))
		noError(t, errors.Join(err, a.Apply(filling(500, 2))))
		return a.Stage(ctx, Finish{HasCommitted: true, CommittedTx: 7})
	}
	_, err := r.Write(ctx, r.session(t, "count").Session, filling(900, 1))
	noError(t, err)
	filler := testbed.Fill(t, c.Dir)
	if err := stage(); !errors.Is(err, stateapi.ErrNoRoom) {
		t.Fatalf("staging on a full disk gives %v", err)
	}
	noError(t, errors.Join(os.Remove(filler), stage()))
	restart()
	if staged, listed := r.Staged(), r.Namespaces(); len(staged) != 1 || staged[0].Definition != def || len(listed) != 1 || listed[0].Entries != 900 {
		t.Fatalf("staged are %+v, and listed %+v", staged, listed)
	}
	mark := func(Finish) ([]byte, error) { return []byte("mark"), nil }
	noError(t, errors.Join(r.Activate(ctx, "other", def, mark), filled(r.Store, r.session(t, "count").Session, 900, 1)))
	noError(t, errors.Join(r.Activate(ctx, "id", def, mark), r.Activate(ctx, "id", def, mark)))
	restart()
	session := r.session(t, "count").Session
	_, err = r.Commit(ctx, session, 7)
	noError(t, errors.Join(err, filled(r.Store, session, 500, 2)))
	if info, resumed := r.Inspect(def.Name); info.Entries != 500 || string(resumed.Mark) != "mark" || len(r.Staged()) > 0 {
		t.Errorf("after the activation, the state is %+v with the mark %q", info, resumed.Mark)
	}
}

func TestADroppedStagedStateLeavesTheDisk(t *testing.T) {
	c, ctx := folders(t), t.Context()
	r := start(t, c)
	defer r.end(t)
	a, err := r.BeginAdoption(StagedAs("id", definition("count")))
	noError(t, err)
	noError(t, errors.Join(a.Apply(filling(500, 2)), a.Stage(ctx, Finish{})))
	pattern := filepath.Join(c.Dir, "images-*")
	if files, _ := filepath.Glob(pattern); len(files) != 1 {
		t.Fatalf("the staged state has the image files %v", files)
	}
	noError(t, r.DropStaged(ctx, r.Staged()))
	noError(t, testbed.Await(ctx, "the deletion of the images", time.Millisecond, func() (bool, error) {
		files, err := filepath.Glob(pattern)
		return len(files) == 0, err
	}))
}
