// SPDX-License-Identifier: Apache-2.0

package shard

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
)

// small mounts a file system of so many MiB.
func small(t *testing.T, size int) string {
	t.Helper()
	dir := t.TempDir()
	testbed.SmallDisk(t, dir, fmt.Sprintf("%dm", size))
	return dir
}

// TestNoRoom fills a small disk, or the small memory, by what is committed, or by another program's file. The refusal says so, what was committed is there,
// and when there is room again changes go on without a start; then a start from the disk has all.
func TestNoRoom(t *testing.T) {
	t.Parallel()
	for _, what := range []string{"disk", "memory"} {
		for _, others := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, others %t", what, others), func(t *testing.T) {
				t.Parallel()
				c, dir := folders(t), small(t, 24)
				if what == "disk" {
					c.Dir = filepath.Join(dir, "state")
				} else {
					c.ArenaDir = filepath.Join(dir, "state")
				}
				c.SnapshotBytes = 4 << 20
				r := start(t, c)
				f := &filler{t: t, r: r, o: r.session(t, "bolt"), limit: time.Now().Add(time.Minute)}
				if others {
					f.write(20)
					hog(t, filepath.Join(dir, "hog"))
				}
				refused := f.fill()
				if !errors.Is(refused, stateapi.ErrNoRoom) {
					t.Fatalf("refused with %v", refused)
				}
				t.Logf("after %d: %v", f.done, refused)
				if what == "disk" {
					f.check() // from memory
					if err := r.Snapshot(t.Context()); err != nil && !errors.Is(err, stateapi.ErrNoRoom) {
						t.Errorf("snapshot: %v", err)
					}
				}
				if others {
					if err := os.Remove(filepath.Join(dir, "hog")); err != nil {
						t.Fatal(err)
					}
				} else if err := unix.Mount("tmpfs", dir, "tmpfs", unix.MS_REMOUNT, "size=200m"); err != nil {
					t.Fatal(err)
				}
				f.check()
				f.write(20)
				if err := errors.Join(r.Snapshot(t.Context()), r.Verify(t.Context())); err != nil {
					t.Error(err)
				}
				r.end(t)
				c.NewArena = true
				r = start(t, c)
				defer r.end(t)
				f.r, f.o = r, r.session(t, "bolt")
				f.check()
			})
		}
	}
}

// hog takes all that is left.
func hog(t *testing.T, path string) {
	t.Helper()
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	for size := 1 << 20; size >= 4<<10; {
		if _, err := f.Write(make([]byte, size)); err != nil {
			size /= 2
		}
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
}

// filler writes values one by one.
type filler struct {
	t     *testing.T
	r     *running
	o     Opened
	done  int // values that are committed
	limit time.Time
}

func valueOf(i int) []byte { return bytes.Repeat([]byte{byte(i), byte(i >> 8)}, 10<<10) }

func (f *filler) one() error {
	var b stateapi.Batch
	b.Put(fillingKey(f.done), valueOf(f.done))
	_, err := f.r.Write(f.t.Context(), f.o.Session, b.Bytes())
	if err == nil {
		f.done++
	}
	return err
}

// fill writes until there is no room.
func (f *filler) fill() error {
	for {
		if err := f.one(); err != nil {
			return err
		}
	}
}

// write writes more, as soon as there is room.
func (f *filler) write(count int) {
	f.t.Helper()
	for end := f.done + count; f.done < end; {
		if err := f.one(); err != nil && (!errors.Is(err, stateapi.ErrNoRoom) || time.Now().After(f.limit)) {
			f.t.Fatal(err)
		}
	}
}

// check reads all values, as soon as there is room for them.
func (f *filler) check() {
	f.t.Helper()
	for i := 0; i < f.done; {
		value, found, err := f.r.Get(f.t.Context(), f.o.Session, nil, fillingKey(i))
		switch {
		case errors.Is(err, stateapi.ErrNoRoom) && time.Now().Before(f.limit):
		case err != nil || !found || !bytes.Equal(value, valueOf(i)):
			f.t.Fatalf("value %d of %d: %d bytes, %v", i, f.done, len(value), err)
		default:
			i++
		}
	}
}

func TestAStoreStartsWithoutAnyMemory(t *testing.T) {
	t.Parallel()
	c := folders(t)
	r := start(t, c)
	f := &filler{t: t, r: r, o: r.session(t, "bolt")}
	f.limit = time.Now().Add(time.Minute)
	f.write(20)
	r.end(t)

	c.ArenaDir = small(t, 8) // as after a reboot
	hogged := filepath.Join(c.ArenaDir, "hog")
	hog(t, hogged)
	restart := func(want string) {
		f.r = start(t, c)
		defer f.r.end(t)
		f.o = f.r.session(t, "bolt")
		if !strings.HasPrefix(f.o.ArenaPath, want) {
			t.Errorf("the tables are in %s, and not in %s", f.o.ArenaPath, want)
		}
		f.check()
		f.write(5)
	}
	restart(c.Dir)
	restart(c.Dir)
	if err := os.Remove(hogged); err != nil {
		t.Fatal(err)
	}
	restart(c.ArenaDir)
	if left, _ := filepath.Glob(filepath.Join(c.Dir, "*", "arena-*")); len(left) > 0 {
		t.Errorf("the disk still has %v", left)
	}
}
