// SPDX-License-Identifier: Apache-2.0

package shard

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/arena"
)

// has reports whether a state has what filling wrote last.
func (r *running) has(tb testing.TB, session uint64, count int, number byte) {
	tb.Helper()
	if err := filled(r.Store, session, count, number); err != nil {
		tb.Fatal(err)
	}
}

// damage changes a key wherever it lies in the arena: what a table has outgrown may still have it too.
func damage(t *testing.T, path string, key []byte) {
	t.Helper()
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	memory := make([]byte, 64<<20)
	if _, err := file.ReadAt(memory, 0); err != nil {
		t.Fatal(err)
	}
	found := false
	for at := 0; ; at++ {
		next := bytes.Index(memory[at:], key)
		if next < 0 {
			break
		}
		found, at = true, at+next
		if _, err := file.WriteAt([]byte{memory[at] ^ 1}, int64(at)); err != nil {
			t.Fatal(err)
		}
	}
	if err := file.Close(); err != nil || !found {
		t.Fatalf("%s is in memory: %t, %v", key, found, err)
	}
}

// TestDamageInMemory changes a byte of a table in memory: it is found, and the table comes back from the disk with what was committed since the last
// snapshot, while another state works on.
func TestDamageInMemory(t *testing.T) {
	t.Parallel()
	const count = 50_000
	name := definition("bolt").Name
	for way, find := range map[string]func(r *running, session uint64) error{
		"verify": func(r *running, _ uint64) error {
			if err := r.Verify(context.Background()); err == nil {
				return errors.New("verify found nothing")
			}
			return nil
		},
		"snapshot": func(r *running, session uint64) error {
			_, err := r.Write(context.Background(), session, filling(count, 3)) // else old images would do
			return errors.Join(err, r.Snapshot(context.Background()))
		},
		"restore": func(r *running, _ uint64) error { return r.Restore(context.Background(), name) },
	} {
		t.Run(way, func(t *testing.T) {
			t.Parallel()
			r := start(t, folders(t))
			defer r.end(t)
			o, other := r.session(t, "bolt"), r.session(t, "other")
			for number := range byte(3) {
				_, err := r.Write(t.Context(), o.Session, filling(count, number))
				if number == 1 {
					_, wrong := r.Write(t.Context(), other.Session, round(1))
					err = errors.Join(err, wrong, r.Snapshot(t.Context()))
				}
				if err != nil {
					t.Fatal(err)
				}
			}
			r.has(t, o.Session, count, 2)
			before := r.arena.InUse()
			r.find(name).mu.Lock()
			damage(t, r.arena.Path(), fillingKey(count/2))
			r.find(name).mu.Unlock()
			if err := find(r, o.Session); err != nil {
				t.Fatal(err)
			}
			if _, err := r.Write(t.Context(), other.Session, filling(10, 1)); err != nil {
				t.Error(err)
			}
			want := byte(2)
			if way == "snapshot" {
				want = 3
			}
			r.has(t, o.Session, count, want) // waits for it
			again, err := r.Open(t.Context(), definition("bolt"), o.Session)
			if err != nil || again.Session != o.Session {
				t.Errorf("resumed as %x, %v", again.Session, err)
			}
			if _, err := r.Write(t.Context(), o.Session, filling(count, 4)); err != nil {
				t.Error(err)
			}
			r.has(t, o.Session, count, 4)
			if err := r.Verify(t.Context()); err != nil {
				t.Error(err)
			}
			if now := r.arena.InUse(); now > before+before/4 {
				t.Errorf("%d bytes of memory are taken, %d before", now, before)
			}
		})
	}
}

// TestShortenedArena takes the arena's end away: the store ends, saying why, and the next one has everything again. Readers are told.
func TestShortenedArena(t *testing.T) {
	t.Parallel()
	c := folders(t)
	r := start(t, c)
	o := r.session(t, "bolt")
	if _, err := r.Write(t.Context(), o.Session, filling(50_000, 1)); err != nil {
		t.Fatal(err)
	}
	r.has(t, o.Session, 1, 1)
	view, err := arena.Map(o.ArenaPath, o.ArenaID)
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := view.Close(); err != nil {
			t.Error(err)
		}
	}()
	if err := os.Truncate(o.ArenaPath, 300<<10); err != nil {
		t.Fatal(err)
	}
	if _, _, err := r.Get(t.Context(), o.Session, nil, fillingKey(1)); !errors.Is(err, stateapi.ErrNotReady) {
		t.Errorf("get: %v", err)
	}
	<-r.ctx.Done()
	if err := r.stop(); !errors.Is(err, stateapi.ErrCorrupt) || !strings.Contains(err.Error(), "shortened") {
		t.Errorf("the store ended with %v", err)
	}
	r = start(t, c)
	defer r.end(t)
	if !view.Retired() {
		t.Error("readers were not told")
	}
	o, err = r.Open(t.Context(), definition("bolt"), o.Session)
	if err != nil {
		t.Fatal(err)
	}
	r.has(t, o.Session, 50_000, 1)
}

// TestStartCutShort kills a process while it reads the disk into memory. The next process must not mistake the partial tables for
// complete ones.
func TestStartCutShort(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	base := folders(t).ArenaDir
	c := Config{Dir: base + "/disk", ArenaDir: base + "/memory"}
	r := start(t, c)
	const count = 1_000_000
	o := r.session(t, "bolt0")
	if _, err := r.Write(t.Context(), o.Session, filling(count, 1)); err != nil {
		t.Fatal(err)
	}
	if err := r.Snapshot(t.Context()); err != nil {
		t.Fatal(err)
	}
	whole := r.arena.InUse()
	r.end(t)
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), childEnv+"="+base, childEnv+"_ANEW=1")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	taken := func() uint64 {
		paths, err := filepath.Glob(c.ArenaDir + "/arena-*")
		if err != nil || len(paths) != 1 || paths[0] == o.ArenaPath {
			return 0
		}
		var stat unix.Stat_t
		if err := unix.Stat(paths[0], &stat); err != nil {
			return 0 // it has gone meanwhile
		}
		return uint64(stat.Blocks) * 512
	}
	for limit := time.Now().Add(time.Minute); taken() < whole/3; {
		if time.Now().After(limit) {
			t.Fatal("nothing comes into memory")
		}
	}
	if err := cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = cmd.Wait() // it was killed
	t.Logf("killed with %d of %d bytes in memory", taken(), whole)
	r = start(t, c)
	defer r.end(t)
	if infos := r.Namespaces(); len(infos) != 1 || infos[0].Entries != count {
		t.Errorf("after the start: %+v", infos)
	}
}
