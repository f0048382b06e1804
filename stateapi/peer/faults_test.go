// SPDX-License-Identifier: Apache-2.0

package peer_test

// This file loses and fills disks, and brings back machines that have missed much.

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// images counts the files with images of shards that a machine keeps for others.
func (m *machine) images(tb testing.TB) (n int) {
	tb.Helper()
	all, err := os.ReadDir(filepath.Join(m.dir, "copies"))
	if err != nil {
		tb.Fatal(err)
	}
	for _, e := range all {
		if strings.HasPrefix(e.Name(), "base-") {
			n++
		}
	}
	return n
}

// forget has all machines look for copies that nobody needs.
func (s *site) forget() {
	s.t.Helper()
	s.mu.Lock()
	machines := maps.Clone(s.machines)
	s.mu.Unlock()
	for id, m := range machines {
		if err := m.keeper.Forget(s.t.Context(), id, 0, control{s}.Word); err != nil {
			s.t.Errorf("%s: %v", id, err)
		}
	}
}

func TestAMachineReturnsWithOldCopies(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1, 4)
	b := &bolt{t: t, def: definition(), truth: map[string]string{}}
	b.open(s.machines["m0"])
	b.commit(1, values(1, 2000))
	s.whole(b.def)
	away := s.machines["m1"] // it has copies, of which others take the place while it is away
	s.lose("m1")
	s.whole(b.def)
	b.commit(2, values(2, 2000))
	s.move(b.def, "m2")
	b.open(s.machines["m2"])
	b.commit(3, values(3, 2000))
	s.whole(b.def)
	s.mu.Lock()
	s.machines["m1"] = away // with the disk that it had
	s.mu.Unlock()
	s.start("m1")
	s.whole(b.def)
	s.until("no machine has copies that nobody needs", func() bool {
		s.forget()
		s.mu.Lock()
		defer s.mu.Unlock()
		images := 0
		for _, m := range s.machines {
			images += m.images(t)
		}
		return images == int(b.def.Shards)
	})
	b.check()
	s.lose("m2")
	s.move(b.def, "m1")
	b.open(s.machines["m1"])
	b.check()
}

// TestTheClusterStateIsLost has Nimbus begin with nothing while owner and copies are on their disks.
func TestTheClusterStateIsLost(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1, 3)
	b := &bolt{t: t, def: definition(), truth: map[string]string{}}
	b.open(s.machines["m1"])
	s.whole(b.def)
	s.move(b.def, "m0")
	b.open(s.machines["m0"])
	b.commit(1, values(1, 300))
	s.whole(b.def)
	for _, id := range []replica.Peer{"m0", "m1", "m2"} {
		s.machines[id].stop()
	}
	s.mu.Lock()
	clear(s.words)
	clear(s.homes)
	s.mu.Unlock()
	for _, id := range []replica.Peer{"m0", "m1", "m2"} {
		s.start(id)
	}
	s.until("the state is open again", func() bool {
		b.open(s.machines["m0"])
		s.repair()
		_, err := b.m.store.Write(t.Context(), b.session, batchOf(map[string]string{"plain": "a"}))
		return err == nil
	})
	b.truth["plain"] = "a"
	b.check()
	for i, next := range []replica.Peer{"m1", "m2"} {
		s.whole(b.def)
		b.commit(int64(i+2), values(i+2, 300))
		s.lose(b.m.id)
		s.move(b.def, next)
		b.open(s.machines[next])
		b.check()
	}
}

func TestADiskWithoutRoomForCopies(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1, 2)
	small := filepath.Join(t.TempDir(), "small")
	if err := os.Mkdir(small, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := unix.Mount("gust-test", small, "tmpfs", 0, "size=12m"); err != nil {
		t.Fatalf("mount a tmpfs (tests of full disks need the right to; run them as root): %v", err)
	}
	t.Cleanup(func() { _ = unix.Unmount(small, unix.MNT_DETACH) })
	s.lose("m1")
	s.mu.Lock()
	s.machines["m1"] = &machine{dir: small, memory: t.TempDir()}
	s.mu.Unlock()
	s.start("m1")
	b := &bolt{t: t, def: definition(), truth: map[string]string{}}
	b.def.Shards = 1
	b.open(s.machines["m0"])
	b.commit(1, values(1, 100))
	s.whole(b.def)
	value := strings.Repeat("x", 100_000)
	for i := 0; ; i++ {
		ctx, cancel := context.WithTimeout(t.Context(), patience/30)
		large := map[string]string{}
		for _, key := range []string{"a", "b", "c", "d", "e", "f", "g", "h"} {
			large[key+strings.Repeat("y", i)] = value
		}
		_, err := b.m.store.Write(ctx, b.session, batchOf(large))
		cancel()
		maps.Copy(b.truth, large) // it is on the owner's disk whatever the copies say
		if err != nil {
			if !errors.Is(err, stateapi.ErrNotReady) {
				t.Fatalf("a change that finds no room at a copy: %v", err)
			}
			break
		}
	}
	s.mu.Lock()
	crowded := s.machines["m1"].keeper.Crowded()
	s.mu.Unlock()
	select {
	case <-crowded:
	default:
		t.Fatal("the keeper does not say that it has no room")
	}
	// Nimbus takes a machine without room for one that is away, and names another one.
	s.start("m2")
	s.mu.Lock()
	full := s.machines["m1"]
	delete(s.machines, "m1")
	s.mu.Unlock()
	s.whole(b.def)
	b.open(b.m) // as clients do after they were told that the state is not ready
	b.commit(2, values(2, 100))
	if err := full.keeper.Forget(t.Context(), "m1", 0, control{s}.Word); err != nil {
		t.Errorf("to forget copies on a full disk: %v", err)
	}
	s.lose("m0")
	s.move(b.def, "m2")
	b.open(s.machines["m2"])
	b.check()
}
