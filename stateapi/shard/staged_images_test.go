// SPDX-License-Identifier: Apache-2.0

// This file tests the images that a large staged state writes while it arrives.

package shard

import (
	"bytes"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
)

const largeKeys = 3 * flushBytes / 1000

// largeState returns the pieces of a state that changed while they were read, and its content.
func largeState(t *testing.T) (pieces []Piece, content map[string]string) {
	t.Helper()
	r, ctx, name := start(t, folders(t)), t.Context(), definition("count").Name
	defer r.end(t)
	session := r.session(t, "count").Session
	write := func(step int, value byte) {
		var b stateapi.Batch
		for i := 0; i < largeKeys; i += step {
			b.Put(fillingKey(i), bytes.Repeat([]byte{value}, 1000))
		}
		_, err := r.Write(ctx, session, b.Bytes())
		noError(t, err)
		_, _, err = r.Get(ctx, session, nil, nil) // waits for the table
		noError(t, err)
	}
	write(1, 1)
	content = contentOf(t, r.Store, name)
	cuts, _, err := r.Cut(ctx, []stateapi.Name{name}, 1<<30, 0)
	noError(t, err)
	write(7, 2)
	for p := (Piece{}); !p.Last; pieces = append(pieces, p) {
		p, err = cuts[0].Next(ctx, nil)
		noError(t, err)
	}
	return pieces, content
}

func installPieces(a *Adopting, pieces []Piece) (err error) {
	for _, p := range pieces {
		if err == nil && p.Image != nil {
			err = a.InstallIn(p.Image, p.Prefix, p.Depth)
		}
		if err == nil && p.Patch != nil {
			err = a.Apply(p.Patch)
		}
	}
	return err
}

func imageFiles(t *testing.T, c Config) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(c.Dir, imagesPrefix+"*"))
	noError(t, err)
	return files
}

// TestALargeStagedStateIsWrittenWhileItArrives takes snapshots in the middle of a load, and reads the result back from the disk. Whatever
// disturbs the order of the stream must make the store write the state again.
func TestALargeStagedStateIsWrittenWhileItArrives(t *testing.T) {
	testbed.Long(t)
	pieces, content := largeState(t)
	most := len(pieces) * 3 / 4
	for name, test := range map[string]struct {
		load func(a *Adopting, want map[string]string) error
		kept bool
	}{
		"in order": {kept: true, load: func(a *Adopting, _ map[string]string) error { return installPieces(a, pieces[most:]) }},
		"backwards": {load: func(a *Adopting, _ map[string]string) error {
			rest := slices.Clone(pieces[most:])
			slices.Reverse(rest)
			return installPieces(a, rest)
		}},
		"a late batch": {load: func(a *Adopting, want map[string]string) error {
			for i := range 100 {
				want[string(fillingKey(i))] = "\x09"
			}
			return errors.Join(installPieces(a, pieces[most:]), a.Apply(filling(100, 9)))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			c, ctx, def, want := folders(t), t.Context(), StagedAs("id", definition("count")), maps.Clone(content)
			r := start(t, c)
			defer func() { r.end(t) }()
			a, err := r.BeginAdoption(def)
			noError(t, err)
			noError(t, errors.Join(installPieces(a, pieces[:most]), r.Snapshot(ctx)))
			early := imageFiles(t, c)
			if len(early) != 1 {
				t.Fatalf("during the load, the image files are %v", early)
			}
			noError(t, errors.Join(test.load(a, want), a.Stage(ctx, Finish{}), r.Snapshot(ctx)))
			if files := imageFiles(t, c); len(files) != 1 || (files[0] == early[0]) != test.kept {
				t.Errorf("the load wrote %v, and the state is in %v", early, files)
			}
			for range 2 { // The snapshot after the first restart must not use the file's number again.
				r.end(t)
				c.NewArena = true
				r = start(t, c)
				if got := contentOf(t, r.Store, def.Name); !maps.Equal(got, want) {
					t.Fatalf("the disk has %d keys, which differ from the %d that were loaded", len(got), len(want))
				}
				_, err = r.Write(ctx, r.session(t, "other").Session, filling(10, 1))
				noError(t, errors.Join(err, r.Snapshot(ctx)))
			}
		})
	}
}

// TestAReplacedImageFileOfALoadIsRemoved makes the first snapshot write the state again, as it does when the store has too many files.
func TestAReplacedImageFileOfALoadIsRemoved(t *testing.T) {
	pieces, _ := largeState(t)
	c := folders(t)
	r := start(t, c)
	defer r.end(t)
	a, err := r.BeginAdoption(StagedAs("id", definition("count")))
	noError(t, errors.Join(err, installPieces(a, pieces)))
	r.snapshots.Lock()
	r.staleFiles[a.early.file.number] = true
	r.snapshots.Unlock()
	noError(t, a.Stage(t.Context(), Finish{}))
	if files := imageFiles(t, c); len(files) != 1 || files[0] == a.early.file.path {
		t.Errorf("the load wrote %s, and the image files are %v", a.early.file.path, files)
	}
}

func TestAnUnfinishedLoadLeavesNoImages(t *testing.T) {
	pieces, _ := largeState(t)
	begin := func(t *testing.T, r *running) (*Adopting, error) {
		t.Helper()
		a, err := r.BeginAdoption(StagedAs("id", definition("count")))
		noError(t, err)
		return a, installPieces(a, pieces)
	}
	for name, end := range map[string]func(t *testing.T, c Config){
		"cancelled": func(t *testing.T, c Config) {
			t.Helper()
			r := start(t, c)
			defer r.end(t)
			a, err := begin(t, r)
			noError(t, err)
			a.Cancel()
		},
		"restarted": func(t *testing.T, c Config) {
			t.Helper()
			r := start(t, c)
			a, err := begin(t, r)
			noError(t, errors.Join(err, a.early.file.close()))
			r.end(t)
			start(t, c).end(t)
		},
		"the manifest cannot be written": func(t *testing.T, c Config) {
			t.Helper()
			r := start(t, c)
			defer r.end(t)
			a, err := begin(t, r)
			noError(t, errors.Join(err, os.MkdirAll(filepath.Join(c.Dir, manifestFile+unfinished, "obstacle"), 0o700)))
			if a.Stage(t.Context(), Finish{}) == nil || len(r.Staged()) > 0 {
				t.Error("the state was staged without a manifest")
			}
		},
		"the disk is full": func(t *testing.T, c Config) {
			t.Helper()
			testbed.SmallDisk(t, c.Dir, "16m")
			r := start(t, c)
			defer r.end(t)
			a, err := begin(t, r)
			if a.Cancel(); !errors.Is(err, stateapi.ErrNoRoom) {
				t.Errorf("a load beyond the disk's size gives %v", err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := folders(t)
			if end(t, c); len(imageFiles(t, c)) > 0 {
				t.Errorf("the image files %v remain", imageFiles(t, c))
			}
		})
	}
}
