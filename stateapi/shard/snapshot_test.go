// SPDX-License-Identifier: Apache-2.0

package shard

import (
	"bytes"
	"encoding/binary"
	"errors"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
)

// history is a state and what it must have.
type history struct {
	t    *testing.T
	r    *rand.Rand
	c    Config
	s    *running
	o    Opened
	want map[string][]byte
	txid int64
}

// TestHistory writes and deletes at random, with snapshots and starts in between, from memory and from the disk. Now and then the table grows to some
// ten segments or shrinks to one, so that images are of segments that have split or merged since.
func TestHistory(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	seed := uint64(time.Now().UnixNano())
	t.Logf("seed %d", seed)
	h := &history{t: t, r: rand.New(rand.NewPCG(seed, 0)), c: folders(t), want: map[string][]byte{}}
	h.s = start(t, h.c)
	h.o = h.s.session(t, "bolt")
	for range 150 {
		switch n := h.r.IntN(40); {
		case n < 12:
			h.snapshot()
		case n < 16:
			h.restart(n%2 == 0)
		case n == 16:
			if err := h.s.Restore(t.Context(), definition("bolt").Name); err != nil {
				t.Fatal(err)
			}
			h.check()
		case n == 17:
			if err := h.s.Drop(t.Context(), h.o.Session); err != nil {
				t.Fatal(err)
			}
			clear(h.want)
		case n == 18:
			h.shrink()
		case n < 24:
			h.write(20_000)
		default:
			h.write(5)
		}
	}
	h.restart(true)
	h.s.end(t)
}

// write changes keys: many of all, or few of a part of them.
func (h *history) write(count int) {
	h.t.Helper()
	var b stateapi.Batch
	for range count {
		key := binary.BigEndian.AppendUint64(nil, uint64(h.r.IntN(100_000)))
		if h.r.IntN(4) == 0 {
			b.Delete(key)
			delete(h.want, string(key))
			continue
		}
		value := binary.LittleEndian.AppendUint64(nil, h.r.Uint64())
		if h.r.IntN(20_000) == 0 {
			value = bytes.Repeat(value, 10_000) // outside of its segment
		}
		b.Put(key, value)
		h.want[string(key)] = value
	}
	h.commit(&b)
}

// shrink deletes most keys.
func (h *history) shrink() {
	h.t.Helper()
	var b stateapi.Batch
	for key := range h.want {
		if h.r.IntN(10) > 0 {
			b.Delete([]byte(key))
			delete(h.want, key)
		}
	}
	h.commit(&b)
}

func (h *history) commit(b *stateapi.Batch) {
	h.t.Helper()
	h.txid++
	err := h.s.Prepare(h.t.Context(), h.o.Session, h.txid, bytes.Clone(b.Bytes()))
	if err == nil && h.r.IntN(8) == 0 {
		err = h.s.Snapshot(h.t.Context())
	}
	if err == nil {
		_, err = h.s.Commit(h.t.Context(), h.o.Session, h.txid)
	}
	if err != nil {
		h.t.Fatal(err)
	}
}

func (h *history) restart(again bool) {
	h.t.Helper()
	h.s.end(h.t)
	c := h.c
	c.NewArena = again
	h.s = start(h.t, c)
	h.o = h.s.session(h.t, "bolt")
	h.check()
}

func (h *history) check() {
	h.t.Helper()
	got := map[string][]byte{}
	for cursor := uint64(0); ; {
		page, next, err := h.s.Iterate(h.t.Context(), h.o.Session, cursor, 1<<20)
		if err != nil {
			h.t.Fatal(err)
		}
		for _, e := range page {
			got[string(e.Key)] = e.Value
		}
		if cursor = next; next == 0 {
			break
		}
	}
	if !maps.EqualFunc(h.want, got, bytes.Equal) {
		wrong := 0
		for key, value := range h.want {
			if !bytes.Equal(got[key], value) {
				wrong++
			}
		}
		h.t.Fatalf("%d keys, want %d, of which %d are wrong", len(got), len(h.want), wrong)
	}
	if err := h.s.names[definition("bolt").Name].table.Verify(); err != nil {
		h.t.Fatal(err)
	}
}

// snapshot takes two, of which the first may make images useless that the second clears away: then there are few files, and not much more on the disk
// than is needed.
func (h *history) snapshot() {
	h.t.Helper()
	for range 2 {
		if err := h.s.Snapshot(h.t.Context()); err != nil {
			h.t.Fatal(err)
		}
	}
	paths, err := filepath.Glob(filepath.Join(h.c.Dir, imagesPrefix+"*"))
	if err != nil || len(paths) > maxImageFiles {
		h.t.Fatalf("%d files of images, %v", len(paths), err)
	}
	var all, live int64
	for _, path := range paths {
		info, err := os.Stat(path)
		if err != nil {
			h.t.Fatal(err)
		}
		all += info.Size()
	}
	for _, i := range h.s.names[definition("bolt").Name].saved.Images {
		live += i.Length
	}
	if all > 2*live {
		h.t.Fatalf("%d bytes of images, of which %d are in use", all, live)
	}
}

// TestSnapshotCutShort ends a snapshot at each of its steps, as a kill or a full disk would, and starts from the disk then. What is left over is cleared
// away, and the next snapshot works.
func TestSnapshotCutShort(t *testing.T) {
	t.Parallel()
	images := func(r *running) string { return r.imagesPath(r.number.Load() + 1) }
	list := func(r *running) string { return filepath.Join(r.config.Dir, manifestFile+unfinished) }
	backup := func(r *running) string { return filepath.Join(r.config.Dir, manifestBackup) }
	block := func(path func(r *running) string) func(t *testing.T, r *running) func() {
		return func(t *testing.T, r *running) func() {
			t.Helper()
			return inTheWay(t, r, path(r))
		}
	}
	for name, end := range map[string]func(t *testing.T, r *running) (tidy func()){
		"before the images":   block(images),
		"before the manifest": block(list),
		"before the twin":     block(backup),
		"before it was whole": func(t *testing.T, r *running) func() {
			t.Helper()
			for _, path := range []string{images(r), list(r)} {
				if err := os.WriteFile(path, []byte("half of what"), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			return func() {}
		},
		"before old files go": beforeSweep,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := folders(t)
			r := start(t, c)
			o := r.session(t, "bolt")
			const count = 30_000
			for n := 1; n <= 30; n++ {
				if n == 10 || n == 20 {
					if _, err := r.Write(t.Context(), o.Session, filling(count, byte(n))); err != nil {
						t.Fatal(err)
					}
				}
				if n == 15 {
					if err := r.Snapshot(t.Context()); err != nil {
						t.Fatal(err)
					}
				}
				if _, err := r.Write(t.Context(), o.Session, round(n)); err != nil {
					t.Fatal(err)
				}
			}
			tidy := end(t, r)
			if _, err := r.Write(t.Context(), o.Session, round(31)); err != nil {
				t.Fatal(err)
			}
			r.end(t)
			c.NewArena = true
			for range 2 {
				r = start(t, c)
				o = r.session(t, "bolt")
				if n, err := check(r.Store, o.Session); n != 31 || err != nil {
					t.Errorf("%d rounds, %v", n, err)
				}
				r.has(t, o.Session, count, 20)
				tidy()
				if err := r.Snapshot(t.Context()); err != nil {
					t.Error(err)
				}
				if err := r.Verify(t.Context()); err != nil {
					t.Error(err)
				}
				r.end(t)
			}
			if left, err := filepath.Glob(c.Dir + "/*" + unfinished); err != nil || len(left) > 0 {
				t.Errorf("left over: %v, %v", left, err)
			}
			if left, err := filepath.Glob(c.Dir + "/" + imagesPrefix + "*"); err != nil || len(left) > 2 {
				t.Errorf("left over: %v, %v", left, err)
			}
		})
	}
}

// inTheWay has a snapshot fail where it writes path.
func inTheWay(t *testing.T, r *running, path string) (tidy func()) {
	t.Helper()
	if err := errors.Join(os.RemoveAll(path), os.MkdirAll(path+"/full", 0o700)); err != nil {
		t.Fatal(err)
	}
	if err := r.Snapshot(t.Context()); err == nil {
		t.Error("a snapshot was taken")
	}
	return func() {
		if info, err := os.Lstat(path); err == nil && info.IsDir() {
			if err := os.RemoveAll(path); err != nil {
				t.Error(err)
			}
		}
	}
}

// beforeSweep takes a snapshot and brings back the files that it removed.
func beforeSweep(t *testing.T, r *running) func() {
	t.Helper()
	old := t.TempDir() + "/old"
	if err := os.CopyFS(old, os.DirFS(r.config.Dir)); err != nil {
		t.Fatal(err)
	}
	if err := r.Snapshot(t.Context()); err != nil {
		t.Fatal(err)
	}
	entries, err := os.ReadDir(old)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		path := filepath.Join(r.config.Dir, e.Name())
		if _, err := os.Lstat(path); err == nil {
			continue
		}
		if err := os.Rename(filepath.Join(old, e.Name()), path); err != nil {
			t.Fatal(err)
		}
	}
	return func() {}
}

// TestOlderLayout opens a directory that a program with snapshots of version 1 has left, goes on with it, and opens it
// again.
func TestOlderLayout(t *testing.T) {
	t.Parallel()
	c := folders(t)
	if err := os.CopyFS(c.Dir, os.DirFS("testdata/layout1")); err != nil {
		t.Fatal(err)
	}
	for i := range 3 {
		r := start(t, c)
		o, other := r.session(t, "bolt"), r.session(t, "other")
		if i == 0 {
			if !other.Prepared || other.TxID != 7 {
				t.Errorf("%d is prepared: %t", other.TxID, other.Prepared)
			}
			if _, err := r.Commit(t.Context(), other.Session, 7); err != nil {
				t.Error(err)
			}
		}
		if n, err := check(r.Store, other.Session); n != 2+i || err != nil {
			t.Errorf("%d rounds, %v", n, err)
		}
		for key := range 9000 {
			if value, _, err := r.Get(t.Context(), o.Session, nil, []byte{byte(key >> 8), byte(key)}); err != nil || !bytes.Equal(value, []byte{1}) {
				t.Fatalf("key %d has %d, %v", key, value, err)
			}
		}
		if _, err := r.Write(t.Context(), other.Session, round(3+i)); err != nil {
			t.Error(err)
		}
		if err := errors.Join(r.Snapshot(t.Context()), r.Verify(t.Context())); err != nil {
			t.Error(err)
		}
		r.end(t)
		c.NewArena = true
	}
}

// TestUnknownLayout refuses a newer program's directory and leaves it as it is.
func TestUnknownLayout(t *testing.T) {
	t.Parallel()
	c := folders(t)
	list, err := newManifest(c.Dir)
	if err == nil {
		err = errors.Join(list.end(manifest{Version: layoutVersion + 1}), list.place(), list.discard())
	}
	if err != nil {
		t.Fatal(err)
	}
	if _, err := run(c); err == nil || !strings.Contains(err.Error(), "use the program that wrote it") {
		t.Errorf("opened: %v", err)
	}
	if entries, err := os.ReadDir(c.Dir); len(entries) != 2 || err != nil {
		t.Errorf("%v, %v", entries, err)
	}
}

// TestSnapshotNamesOnlyWhatIsDurable takes a snapshot while a record waits for the disk: a machine that fails then must not have a snapshot that is ahead
// of its journal.
func TestSnapshotNamesOnlyWhatIsDurable(t *testing.T) {
	t.Parallel()
	r := start(t, folders(t))
	defer r.end(t)
	parts, err := record{Kind: KindRollback, ID: newID()}.encode(nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := r.journal.Append(1, parts...); err != nil {
		t.Fatal(err)
	}
	if err := r.Snapshot(t.Context()); err != nil {
		t.Fatal(err)
	}
	if synced := r.journal.Synced(); r.taken > synced {
		t.Errorf("the snapshot goes on at %d, the journal is durable up to %d", r.taken, synced)
	}
}
