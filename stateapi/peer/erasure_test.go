// SPDX-License-Identifier: Apache-2.0

package peer_test

// This file tests states whose snapshots are erasure-coded.

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// bulky returns values of 1 KB.
func bulky(txid, count int) map[string]string {
	v := values(txid, count)
	for key := range v {
		v[key] = strings.Repeat(fmt.Sprintf("%12s%8d", key, txid), 50)
	}
	return v
}

// want configures a k-of-n code, or full replicas if k is 0.
func (s *site) want(k, n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.data, s.replicas = k, n
}

func (s *site) recordOf(def stateapi.Definition) replica.SetRecord {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.records[def.Name]
}

// coded waits until each shard has exactly n replicas in Copies, all of one stripe with the given k.
func (s *site) coded(def stateapi.Definition, k, n int) {
	s.t.Helper()
	s.until(fmt.Sprintf("replicas are %d-of-%d", k, n), func() bool {
		s.repair()
		c := s.recordOf(def).Config
		return c.Opened && c.Data == k && c.Need == k && len(slices.Concat(c.Learners...)) == 0 && s.machines[c.Owner].peers.AtRest(def) &&
			!slices.ContainsFunc(c.Copies, func(peers []replica.Peer) bool { return len(peers) != n })
	})
}

// kept returns the snapshot and piece files that a machine stores as a replica host.
func (m *machine) kept() []string {
	paths, _ := filepath.Glob(filepath.Join(m.dir, "copies", "base-*")) // the pattern is good
	return paths
}

// disk waits until the site has the given number of base and piece files, and returns their total size.
func (s *site) disk(files int) (bytes int64) {
	s.t.Helper()
	s.until("old files are removed", func() bool {
		s.forget()
		found := 0
		bytes = 0
		for _, m := range s.machines {
			for _, path := range m.kept() {
				if info, err := os.Stat(path); err == nil {
					found, bytes = found+1, bytes+info.Size()
				}
			}
		}
		return found == files
	})
	return bytes
}

// filled returns a site with a state of 4 MB in two shards on m0, without replicas.
func filled(t *testing.T, machines int) (*site, *bolt) {
	t.Helper()
	s := newSite(t, 0, machines)
	b := &bolt{t: t, def: definition(), truth: map[string]string{}}
	b.def.Shards = 2
	b.open(s.machines["m0"])
	b.commit(1, bulky(1, 4000))
	b.commit(2, values(2, 10))
	return s, b
}

// succeed loses the primary together with other machines, and checks the state on a new primary.
func (b *bolt) succeed(s *site, next replica.Peer, lost ...replica.Peer) {
	b.t.Helper()
	for _, p := range append(lost, b.m.id) {
		s.lose(p)
	}
	s.move(b.def, next)
	b.open(s.machines[next])
	b.check()
}

// TestCodedStateTakesHalfTheDisk compares 4-of-6 with three full replicas. Both survive the loss of the primary and two replica hosts.
func TestCodedStateTakesHalfTheDisk(t *testing.T) {
	t.Parallel()
	s, b := filled(t, 7)
	s.want(0, 3)
	s.coded(b.def, 0, 3)
	whole := s.disk(2 * 3)
	s.want(4, 6)
	s.coded(b.def, 4, 6)
	coded := s.disk(2 * 6)
	t.Logf("three full replicas: %d bytes, 4-of-6: %d", whole, coded)
	if whole < 3*4e6 || coded > whole*53/100 {
		t.Error("4-of-6 should take half")
	}
	b.commit(3, values(3, 500))
	prepared := values(900, 100)
	b.must(b.m.store.Prepare(t.Context(), b.session, 4, batchOf(prepared)))
	b.succeed(s, "m1", "m2", "m5")
	b.commitPrepared(4)
	maps.Copy(b.truth, prepared)
	s.coded(b.def, 0, 3) // three machines are left to host replicas, and two of them may still be lost
	b.succeed(s, "m6", "m3", "m4")
}

// TestHostsAreReplacedWhileCommitsGoOn ends with none of the machines that had the first pieces.
func TestHostsAreReplacedWhileCommitsGoOn(t *testing.T) {
	t.Parallel()
	s, b := filled(t, 4)
	s.want(2, 3)
	s.coded(b.def, 2, 3)
	txid := 2
	for old, next := range map[replica.Peer]replica.Peer{"m1": "m4", "m2": "m5", "m3": "m6"} {
		s.start(next)
		s.lose(old)
		s.until("the new host has its replicas", func() bool {
			s.repair()
			txid++
			b.commit(int64(txid), bulky(txid*10, 60))
			return len(slices.Concat(s.recordOf(b.def).Config.Copies...)) == 2*3
		})
	}
	b.succeed(s, "m4", "m6")
}

// TestALongTailIsCodedIntoNewPieces overwrites a state repeatedly, and restarts all processes in between.
func TestALongTailIsCodedIntoNewPieces(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	s, b := filled(t, 4)
	s.want(2, 3)
	for txid := 3; txid < 6; txid++ {
		s.coded(b.def, 2, 3)
		b.commit(int64(txid), bulky(txid, 3000))
		s.until("the batch is in new pieces", func() bool {
			b.m.peers.Audit()
			s.coded(b.def, 2, 3)
			return s.machines["m1"].host.TailBytes() == 0
		})
		b.commit(int64(txid+10), values(txid*100, 50))
		for _, id := range []replica.Peer{"m0", "m1", "m2", "m3"} {
			if id != "m3" { // m3 replays its journal instead
				b.must(s.machines[id].host.LeaveJournal(t.Context()))
			}
			s.machines[id].stop()
			s.start(id)
		}
		b.open(s.machines["m0"])
	}
	b.succeed(s, "m1", "m3")
}

func TestAnIdleHostFreesTheJournalBehindACodedTail(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	s, b := filled(t, 4)
	s.want(2, 3)
	s.coded(b.def, 2, 3)
	host := s.machines["m1"].host
	b.commit(3, values(3, 50))
	b.must(host.PadJournal())
	b.commit(4, values(4, 50))
	s.until("the journal's first file is gone", func() bool { return host.JournalStart() > 0 })
	b.succeed(s, "m1", "m3")
}

// flip changes a byte of each piece that a machine stores.
func (m *machine) flip(t *testing.T, at int) {
	t.Helper()
	for _, path := range m.kept() {
		piece, err := os.ReadFile(path)
		if err == nil {
			piece[at] ^= 1
			err = os.WriteFile(path, piece, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestDamagedPieces(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]func(t *testing.T, s *site, b *bolt){
		"EachInAnotherRow": func(t *testing.T, s *site, b *bolt) {
			t.Helper()
			for row, id := range []replica.Peer{"m1", "m2", "m3"} {
				s.machines[id].flip(t, row*256<<10+100)
			}
			b.succeed(s, "m1")
		},
		"FoundAndReplaced": func(t *testing.T, s *site, b *bolt) {
			t.Helper()
			s.machines["m1"].flip(t, 100)
			b.must(os.Truncate(s.machines["m2"].kept()[0], 1000))
			for _, m := range s.machines {
				m.host.Scrub(t.Context())
			}
			b.m.peers.Audit()
			s.coded(b.def, 2, 3)
			b.succeed(s, "m1", "m3")
		},
		"TooMany": func(t *testing.T, s *site, b *bolt) {
			t.Helper()
			s.lose("m0")
			s.lose("m3")
			s.machines["m2"].flip(t, 100)
			s.move(b.def, "m1")
			s.until("the state is refused with the reason", func() bool {
				ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
				defer cancel()
				_, err := s.machines["m1"].store.Open(ctx, b.def, 0)
				if !errors.Is(err, stateapi.ErrNotReady) {
					t.Fatalf("open: %v", err)
				}
				return strings.Contains(err.Error(), "too few intact pieces") && strings.Contains(err.Error(), "peer m2")
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, b := filled(t, 4)
			s.want(2, 3)
			s.coded(b.def, 2, 3)
			s.disk(2 * 3)
			test(t, s, b)
		})
	}
}

func TestTooFewPiecesAreWaitedFor(t *testing.T) {
	t.Parallel()
	s, b := filled(t, 4)
	s.want(2, 3)
	s.coded(b.def, 2, 3)
	offline := s.machines["m2"]
	for _, id := range []replica.Peer{"m0", "m2", "m3"} {
		s.lose(id)
	}
	s.decide(b.def.Name, replica.Report{Def: b.def, From: "m1", Wanted: true})
	if w := s.recordOf(b.def); w.Config.Owner != "m0" || !slices.Equal(w.Missing, []replica.Peer{"m0", "m2", "m3"}) {
		t.Fatalf("with one piece: %+v", w)
	}
	s.mu.Lock()
	s.machines["m2"] = offline
	s.mu.Unlock()
	s.start("m2")
	s.move(b.def, "m1")
	b.open(s.machines["m1"])
	b.check()
}

// TestMissedRecordsAreReadAgain lets a primary miss the record that replaces its replica host. Its commits would wait for that host forever.
func TestMissedRecordsAreReadAgain(t *testing.T) {
	t.Parallel()
	s, b := filled(t, 2)
	s.want(0, 1)
	s.coded(b.def, 0, 1)
	s.lose("m1")
	s.mu.Lock()
	s.records[b.def.Name] = s.records[b.def.Name].Decide(replica.View{Copies: 1, Live: []replica.Candidate{{Peer: "m0"}}}, nil)
	s.mu.Unlock()
	b.must(b.m.peers.Reread(t.Context()))
	b.commit(3, values(3, 10))
}

// TestCodedStateMovesToOneOfItsHosts checks that the source replaces the migration target as a replica host.
func TestCodedStateMovesToOneOfItsHosts(t *testing.T) {
	t.Parallel()
	m := newMoving(t, 0, 4)
	m.want(2, 3)
	m.coded(m.bolt.def, 2, 3)
	m.setMigrationTarget("m1")
	m.ready("m1")
	m.worksOn("m1")
	m.setMigrationTarget("")
	m.bolt.succeed(m.site, "m0", "m2")
}

// TestAStateThatNobodyOpensIsCoded restarts a primary. Its last change counts as in progress until a client opens the state.
func TestAStateThatNobodyOpensIsCoded(t *testing.T) {
	t.Parallel()
	s, b := filled(t, 4)
	s.want(0, 3)
	s.coded(b.def, 0, 3)
	s.machines["m3"].stop()
	s.until("a change is left under way", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		err := b.m.store.Prepare(ctx, b.session, 3, batchOf(values(3, 10)))
		return err != nil && strings.Contains(err.Error(), "[m3]")
	})
	b.m.stop()
	s.start("m0")
	s.start("m3")
	s.want(2, 3)
	s.coded(b.def, 2, 3)
	b.succeed(s, "m1", "m2")
}
