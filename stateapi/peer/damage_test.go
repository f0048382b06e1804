// SPDX-License-Identifier: Apache-2.0

package peer_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/gust-stream/gust/stateapi"
)

// damage takes a snapshot and changes a byte of every image on a machine's disk.
func (m *machine) damage(t *testing.T) {
	t.Helper()
	if err := m.store.Snapshot(t.Context()); err != nil {
		t.Fatal(err)
	}
	paths, err := filepath.Glob(filepath.Join(m.dir, "own", "images-*"))
	if err != nil || len(paths) == 0 {
		t.Fatalf("no images: %v", err)
	}
	for _, path := range paths {
		b, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		b[len(b)/2] ^= 1
		if err := os.WriteFile(path, b, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// TestDamagedStateComesFromItsReplicas damages the primary's disk, which is then read either by the running process or by the next one.
func TestDamagedStateComesFromItsReplicas(t *testing.T) {
	t.Parallel()
	for name, read := range map[string]func(s *site, b *bolt){
		"running": func(_ *site, b *bolt) { b.must(b.m.store.Restore(b.t.Context(), b.def.Name)) },
		"at a start": func(s *site, b *bolt) {
			b.m.stop()
			b.must(os.RemoveAll(b.m.memory))
			s.start(b.m.id)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, 1, 3)
			b := &bolt{t: t, def: definition(), truth: map[string]string{}}
			b.open(s.machines["m0"])
			b.commit(1, values(1, 300))
			s.awaitReplicated(b.def)
			b.commit(2, values(2, 300))
			for txid := range int64(2) {
				b.m.damage(t)
				read(s, b)
				b.open(s.machines["m0"])
				b.check()
				b.commit(3+txid, values(int(3+txid), 300))
				s.awaitReplicated(b.def)
			}
		})
	}
}

// TestDamagedStateWithoutReplicas checks that a damaged state without replicas is reported as damaged until somebody removes it.
func TestDamagedStateWithoutReplicas(t *testing.T) {
	t.Parallel()
	s := newSite(t, 0, 1)
	b := &bolt{t: t, def: definition(), truth: map[string]string{}}
	b.open(s.machines["m0"])
	b.commit(1, values(1, 300))
	b.m.damage(t)
	if err := b.m.store.Restore(t.Context(), b.def.Name); !errors.Is(err, stateapi.ErrCorrupt) {
		t.Fatalf("restore: %v", err)
	}
	for range 2 {
		if _, err := s.machines["m0"].store.Open(t.Context(), b.def, 0); !errors.Is(err, stateapi.ErrCorrupt) {
			t.Fatalf("open: %v", err)
		}
		s.machines["m0"].stop()
		s.start("m0")
	}
	b.m = s.machines["m0"]
	b.must(b.m.store.Remove(t.Context(), b.def.Name))
	clear(b.truth)
	b.open(b.m)
	b.commit(1, values(9, 10))
	b.check()
}

// TestTheLossOfAStateWithoutReplicasIsReported checks that it begins a new history, which Nimbus records as an event.
func TestTheLossOfAStateWithoutReplicasIsReported(t *testing.T) {
	t.Parallel()
	s := newSite(t, 0, 1)
	b := &bolt{t: t, def: definition(), truth: map[string]string{}}
	b.open(s.machines["m0"])
	b.commit(1, values(1, 10))
	first := s.record().Config.Begun
	s.until("the record says that the state has data", func() bool { return s.record().Config.Epoch > first })
	s.lose("m0")
	s.start("m0")
	clear(b.truth)
	b.open(s.machines["m0"])
	b.commit(1, values(9, 10))
	if b.check(); s.record().Config.Begun == first {
		t.Error("the state has begun again within its history")
	}
}

// harms are the ways in which something outside gust can damage a file.
var harms = map[string]func(path string) error{
	"Emptied":   func(path string) error { return os.Truncate(path, 0) }, // the file then ends on an image boundary
	"Shortened": func(path string) error { return os.Truncate(path, 1000) },
	"Removed":   os.Remove,
	"Flipped": func(path string) error {
		b, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		b[100] ^= 1
		return os.WriteFile(path, b, 0o600)
	},
}

// replicatedSite returns a site with a small state of one shard on m0, and the file of its replica on m1.
func replicatedSite(t *testing.T) (s *site, b *bolt, file string) {
	t.Helper()
	s, b = newSite(t, 0, 2), &bolt{t: t, def: definition(), truth: map[string]string{}}
	b.def.Shards = 1
	b.open(s.machines["m0"])
	b.commit(1, values(1, 500))
	s.want(0, 1)
	s.coded(b.def, 0, 1)
	s.disk(1)
	return s, b, s.machines["m1"].kept()[0]
}

func TestADamagedReplicaIsRebuilt(t *testing.T) {
	t.Parallel()
	for name, harm := range harms {
		for by, find := range map[string]func(*machine, *bolt){
			"Scrub": func(m *machine, b *bolt) { m.host.Scrub(b.t.Context()) },
			"Merge": func(_ *machine, b *bolt) { b.commit(2, bulky(200, 1100)) },
		} {
			t.Run(name+by, func(t *testing.T) {
				t.Parallel()
				s, b, file := replicatedSite(t)
				b.must(harm(file))
				find(s.machines["m1"], b)
				s.until("another file has taken its place", func() bool {
					b.m.peers.Audit()
					s.coded(b.def, 0, 1)
					kept := s.machines["m1"].kept()
					return len(kept) > 0 && !slices.Contains(kept, file)
				})
				b.succeed(s, "m1")
			})
		}
	}
}

// A rebalance moves a state through its replicas, although its primary is alive.
func TestAStateMovesOffALivePrimaryWhoseOnlyReplicaIsUnusable(t *testing.T) {
	t.Parallel()
	for _, fault := range []string{"Lost", "Flipped", "Shortened"} {
		t.Run(fault, func(t *testing.T) {
			t.Parallel()
			s, b, file := replicatedSite(t)
			m := moving{s, b}
			s.start("m2")
			if harm := harms[fault]; harm != nil {
				b.must(harm(file))
				m.assign("m2")
			} else {
				s.machines["m1"].stop()
				s.move(b.def, "m2")
				s.lose("m1")
				s.repair()
			}
			s.until("m2 has the state", func() bool { c := m.config(); return c.Owner == "m2" && c.Opened })
			b.open(s.machines["m2"])
			b.check()
			b.commit(2, values(2, 10))
		})
	}
}
