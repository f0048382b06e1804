// SPDX-License-Identifier: Apache-2.0

// This file tests that a state can be read and emptied while shared memory is full.

package shard

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/segment"
)

// starvedState is a state whose last commit does not fit into memory.
type starvedState struct {
	*running
	config  Config
	session uint64
	truth   map[string]string
}

// starve commits a state of some keys and takes a snapshot. It then fills the tmpfs, and commits a batch that adds, changes and deletes keys.
func starve(t *testing.T, keys int) *starvedState {
	t.Helper()
	s := &starvedState{config: folders(t), truth: map[string]string{}}
	s.config.ArenaDir = small(t, 16)
	s.running = start(t, s.config)
	t.Cleanup(func() { s.end(t) })
	s.session = s.running.session(t, "bolt").Session
	write := func(count, among int) {
		var b stateapi.Batch
		for range count {
			key := fillingKey(rand.IntN(among))
			if rand.IntN(10) == 0 {
				b.Delete(key)
				delete(s.truth, string(key))
				continue
			}
			value := strings.Repeat(string(rune('a'+rand.IntN(26))), rand.IntN(60))
			b.Put(key, []byte(value))
			s.truth[string(key)] = value
		}
		if _, err := s.Write(t.Context(), s.session, b.Bytes()); err != nil {
			t.Fatal(err)
		}
	}
	write(keys, keys)
	if err := s.Snapshot(t.Context()); err != nil {
		t.Fatal(err)
	}
	hog(t, filepath.Join(s.config.ArenaDir, "hog"))
	write(40_000, keys+40_000)
	testbed.Until(t, "the table lacks memory", s.isStarved)
	return s
}

func (s *starvedState) isStarved() bool {
	return errors.Is(s.Namespaces()[0].Damage, stateapi.ErrNoRoom)
}

// restartWithoutTable leaves the state only on disk.
func (s *starvedState) restartWithoutTable(t *testing.T) {
	t.Helper()
	s.end(t)
	s.config.NewArena = true
	s.config.MemoryMax = 128 << 10
	s.running = start(t, s.config)
	if !s.isStarved() {
		t.Fatal("the state fits into memory")
	}
}

// readers has every way to read a whole state.
var readers = map[string]func(t *testing.T, s *starvedState, found func(key, value []byte)) error{
	"export": func(t *testing.T, s *starvedState, found func(key, value []byte)) error {
		t.Helper()
		for shard := range stateapi.DefaultShards {
			first, last := shardRange(shard, stateapi.DefaultShards)
			err := s.ExportShard(t.Context(), definition("bolt").Name, shard, func(image []byte) error { return eachIn(image, first, last, found) })
			if err != nil {
				return err
			}
		}
		return nil
	},
	"cut": func(t *testing.T, s *starvedState, found func(key, value []byte)) error {
		t.Helper()
		cuts, _, err := s.Cut(t.Context(), []stateapi.Name{definition("bolt").Name}, 1<<20, 0)
		for piece := (Piece{}); err == nil && !piece.Last; {
			piece, err = cuts[0].Next(t.Context(), nil)
			if err == nil && len(piece.Image) > 0 {
				first, last := rangeAround(piece.Prefix, piece.Depth)
				err = eachIn(piece.Image, first, last, found)
			}
		}
		return err
	},
	"browse": func(t *testing.T, s *starvedState, found func(key, value []byte)) error {
		t.Helper()
		for cursor := uint64(0); ; {
			page, next, err := s.Browse(t.Context(), definition("bolt").Name, cursor, PageLimits{Entries: 5000, Bytes: 1 << 20, Value: 100})
			for _, sample := range page {
				found(sample.Key, sample.Value)
			}
			if err != nil || next == 0 {
				return err
			}
			cursor = next
		}
	},
	"iterate": func(t *testing.T, s *starvedState, found func(key, value []byte)) error {
		t.Helper()
		for cursor := uint64(0); ; {
			page, next, err := s.Iterate(t.Context(), s.session, cursor, 200_000)
			for _, e := range page {
				found(e.Key, e.Value)
			}
			if err != nil || next == 0 {
				return err
			}
			cursor = next
		}
	},
}

func eachIn(image []byte, first, last uint64, found func(key, value []byte)) error {
	return segment.Each(image[:segment.Length(image)], func(key []byte, v segment.Value) bool {
		if hash := segment.Hash(key); hash >= first && hash <= last {
			found(key, v.Bytes)
		}
		return true
	})
}

func (s *starvedState) checkReaders(t *testing.T) {
	t.Helper()
	for name, read := range readers {
		got := map[string]string{}
		count := 0
		err := read(t, s, func(key, value []byte) {
			got[string(key)] = string(value)
			count++
		})
		if err != nil || count != len(s.truth) || !maps.Equal(got, s.truth) {
			t.Errorf("%s: %d entries with %d keys differ from the %d committed ones: %v", name, count, len(got), len(s.truth), err)
		}
	}
	for i := range 30 {
		key := fillingKey(i * 1000)
		want, exists := s.truth[string(key)]
		sample, found, err := s.Peek(t.Context(), definition("bolt").Name, key, 100)
		if err != nil || found != exists || string(sample.Value) != want {
			t.Errorf("peek of %s: %q, %t, %v", key, sample.Value, found, err)
		}
		value, found, err := s.Get(t.Context(), s.session, nil, key)
		if err != nil || found != exists || string(value) != want {
			t.Errorf("get of %s: %q, %t, %v", key, value, found, err)
		}
	}
}

func TestAStateIsReadWhileMemoryIsFull(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	for _, keys := range []int{10, 60_000} {
		t.Run(fmt.Sprintf("%d keys", keys), func(t *testing.T) {
			t.Parallel()
			s := starve(t, keys)
			s.checkReaders(t)
			if !s.isStarved() {
				t.Fatal("the state fits into memory")
			}
			s.restartWithoutTable(t)
			s.checkReaders(t)
		})
	}
}

func TestRemovingKeysEndsAShortage(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	for _, how := range []string{"deletes", "drop", "drop without a table"} {
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			s := starve(t, 150_000)
			if _, err := s.Write(t.Context(), s.session, filling(1, 1)); !errors.Is(err, stateapi.ErrNoRoom) {
				t.Fatalf("a put gave %v", err)
			}
			var err error
			switch how {
			case "deletes":
				var b stateapi.Batch
				for key := range s.truth {
					if rand.IntN(20) > 0 {
						b.Delete([]byte(key))
						delete(s.truth, key)
					}
				}
				_, err = s.Write(t.Context(), s.session, b.Bytes())
			case "drop without a table":
				s.restartWithoutTable(t)
				fallthrough
			default:
				clear(s.truth)
				err = s.Drop(t.Context(), s.session)
			}
			if err != nil {
				t.Fatal(err)
			}
			testbed.Until(t, "the table is up to date", func() bool { return s.Namespaces()[0].Damage == nil })
			s.checkReaders(t)
		})
	}
}

func TestExpiryEndsAShortage(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	c := folders(t)
	c.MemoryMax = 3 << 20
	r := start(t, c)
	defer r.end(t)
	session := r.session(t, "bolt").Session
	for done := false; !done; {
		progress, err := r.SetTTL(t.Context(), session, TTL{Seconds: 1, MaxGap: 100, Wall: time.Now().UnixMilli()})
		if err != nil {
			t.Fatal(err)
		}
		done = progress.Done
	}
	for i := 0; r.Namespaces()[0].Damage == nil; i++ {
		var b stateapi.Batch
		for j := range 2000 {
			b.Put(fillingKey(i*2000+j), append(make([]byte, 50), 1, 0, 0, 0)) // Its deadline is the state's first second.
		}
		if _, err := r.Write(t.Context(), session, b.Bytes()); err != nil && !errors.Is(err, stateapi.ErrNoRoom) {
			t.Fatal(err)
		}
	}
	r.StartSweeping(t.Context(), session, Reading{Time: 5000, Wall: time.Now().UnixMilli()})
	testbed.Until(t, "only the record of the time to live is left", func() bool {
		info := r.Namespaces()[0]
		return info.Damage == nil && info.Entries == 1
	})
}
