// SPDX-License-Identifier: Apache-2.0

// This file tests the bounds on the files of a store.

package shard

import (
	"errors"
	"maps"
	"os"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
)

// A damaged state keeps the journal, which has its latest commits. They return once its image file is repaired.
func TestADamagedStateDoesNotHoldTheJournal(t *testing.T) {
	t.Parallel()
	c := folders(t)
	r := start(t, c)
	o := r.session(t, "bolt")
	write := func(number byte) {
		if _, err := r.Write(t.Context(), o.Session, filling(100, number)); err != nil {
			t.Fatal(err)
		}
	}
	restart := func() {
		r.end(t)
		c.NewArena = true
		r = start(t, c)
	}
	write(1)
	r.has(t, o.Session, 100, 1)
	if err := r.Snapshot(t.Context()); err != nil {
		t.Fatal(err)
	}
	write(2)
	path := r.imagesPath(r.number.Load())
	intact, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	flip(t, path)
	restart()
	defer func() { r.end(t) }()
	_, err = r.Open(t.Context(), definition("bolt"), 0)
	if !errors.Is(err, stateapi.ErrCorrupt) {
		t.Errorf("the damage is reported as: %v", err)
	}
	for range 2 { // The second snapshot finds the commits set aside already.
		other := r.session(t, "other")
		if _, err := r.Write(t.Context(), other.Session, filling(100, 3)); err != nil {
			t.Fatal(err)
		}
		end := r.journal.End()
		testbed.Must(t, r.Snapshot(t.Context()))
		m, _, err := r.readManifest(func(*saved) {})
		if err != nil || m.Position < end {
			t.Fatalf("the snapshot needs the journal from %d, and not from %d: %v", m.Position, end, err)
		}
		restart()
	}
	testbed.Must(t, os.WriteFile(path, intact, 0o600))
	for range 2 { // The second start follows a snapshot of the repaired state.
		restart()
		r.has(t, r.session(t, "bolt").Session, 100, 2)
		testbed.Must(t, r.Snapshot(t.Context()))
	}
}

func TestSurplusImageFilesAreReplaced(t *testing.T) {
	t.Parallel()
	s := New(Config{Dir: t.TempDir()}, zap.NewNop())
	n := &namespace{}
	for number := range uint64(maxImageFiles) {
		if err := os.WriteFile(s.imagesPath(number), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		n.saved.Images = append(n.saved.Images, image{File: number, Length: int64(number) + 1})
	}
	next := &snapshot{store: s}
	next.choose([]*namespace{n})
	if want := map[uint64]bool{0: true}; !maps.Equal(next.staleFiles, want) {
		t.Errorf("the files to replace are %v, want only the smallest", next.staleFiles)
	}
}

func TestAFeedThatNobodyReadsEnds(t *testing.T) {
	t.Parallel()
	n := &namespace{}
	f := &Feed{n: n}
	n.feeds = map[string]*Feed{f.who: f}
	batch := make([]byte, 1<<20)
	for range MaxFeedBytes/len(batch) + 1 {
		f.add(record{Kind: KindPrepare}, batch)
	}
	if len(f.queue) > 1 || len(n.feeds) != 0 {
		t.Errorf("%d changes are queued, and %d feeds are left", len(f.queue), len(n.feeds))
	}
}
