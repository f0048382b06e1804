// SPDX-License-Identifier: Apache-2.0

package peer_test

// This file tests the time in which a state is used while its shards are still arriving.

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/shard"
)

// openEarly opens the state as a client that can read during a load, and reports whether there is one.
func (b *bolt) openEarly(m *machine) (loading bool) {
	b.t.Helper()
	b.m = m
	b.change(func(ctx context.Context) error {
		o, err := m.store.Open(shard.ReadsWhileLoading(ctx), b.def, 0)
		b.session = o.Session
		loading = o.Loading != nil
		return err
	})
	return loading
}

// checkKeys reads the keys that values can make, and some that it cannot.
func (b *bolt) checkKeys() {
	b.t.Helper()
	var keys [][]byte
	for i := 0; i < 5100; i += 7 {
		keys = append(keys, fmt.Appendf(nil, "key-%d", i))
	}
	ctx, cancel := context.WithTimeout(b.t.Context(), patience)
	defer cancel()
	next := 0
	b.must(b.m.store.GetEach(ctx, b.session, keys, func(value []byte, found bool) bool {
		want, exists := b.truth[string(keys[next])]
		if found != exists || string(value) != want {
			b.t.Errorf("%s is %q (%v), want %q (%v)", keys[next], value, found, want, exists)
		}
		next++
		return !b.t.Failed()
	}))
	if next != len(keys) {
		b.t.Fatalf("%d of %d keys were right", next, len(keys))
	}
}

// remove deletes keys with a Write, which stays undecided on the replicas until the next change.
func (b *bolt) remove(values map[string]string) {
	b.t.Helper()
	var batch stateapi.Batch
	for key := range values {
		batch.Delete([]byte(key))
		delete(b.truth, key)
	}
	b.change(func(ctx context.Context) error {
		_, err := b.m.store.Write(ctx, b.session, batch.Bytes())
		return err
	})
}

func (b *bolt) isLoading() bool {
	info, _ := b.m.store.Inspect(b.def.Name)
	return info.Loading
}

// replicatedBolt fills a state on m0. Its replicas have a base, a tail and an undecided Write.
func replicatedBolt(t *testing.T, s *site, keys int) *bolt {
	t.Helper()
	replicas := s.replicas
	s.want(0, 0)
	b := &bolt{t: t, def: definition(), truth: map[string]string{}}
	b.open(s.machines["m0"])
	b.commit(1, values(1, 3000))
	more := map[string]string{}
	for i := range keys {
		more[fmt.Sprint("more-", i)] = strings.Repeat("v", 100)
	}
	b.commit(2, more)
	s.want(0, replicas)
	s.awaitReplicated(b.def)
	b.commit(3, values(300, 500))
	b.remove(values(20, 100))
	b.remove(values(50, 100))
	return b
}

// beginHeldLoad loses m0, and opens the state on a new machine to which no shard is sent.
func beginHeldLoad(s *site, b *bolt) {
	s.t.Helper()
	s.lose("m0")
	s.loads.hold()
	s.start("new")
	s.move(b.def, "new")
	if !b.openEarly(s.machines["new"]) {
		s.t.Fatal("the state is not loading")
	}
}

// work commits, deletes and reads.
func (b *bolt) work(txid int) {
	b.t.Helper()
	b.commit(int64(txid), values(31*txid, 200))
	b.remove(values(47*txid, 50))
	b.checkKeys()
}

// endLoad lets the state arrive, and checks that it then survives the loss of its new primary.
func endLoad(s *site, b *bolt) {
	s.t.Helper()
	s.loads.open()
	b.check()
	s.until("the state is on disk", func() bool { return s.record().Config.Opened })
	b.work(90)
	s.awaitReplicated(b.def)
	s.lose(b.m.id)
	s.start("last")
	s.move(b.def, "last")
	b.open(s.machines["last"])
	b.check()
}

func TestAStateIsUsedWhileItsShardsArrive(t *testing.T) {
	t.Parallel()
	for _, replicas := range []int{1, 2} {
		t.Run(fmt.Sprint(replicas, "Replicas"), func(t *testing.T) {
			t.Parallel()
			s := newSite(t, replicas, 3)
			b := replicatedBolt(t, s, 0)
			beginHeldLoad(s, b)
			for txid := 10; txid < 16; txid++ {
				b.work(txid)
				s.loads.admit(1)
			}
			if c := s.record().Config; !b.isLoading() || !c.ServesWhileLoading() {
				t.Fatalf("the load has ended without two of its shards: %+v", c)
			}
			endLoad(s, b)
		})
	}
}

func TestTheFirstCommitNeedsNoMoreOfALargerState(t *testing.T) {
	t.Parallel()
	sentBeforeCommit := func(keys int) int64 {
		s := newSite(t, 1, 2)
		b := replicatedBolt(t, s, keys)
		beginHeldLoad(s, b)
		b.commit(10, values(10, 10))
		return s.machines["m1"].sent.Load()
	}
	small := sentBeforeCommit(0)
	large := sentBeforeCommit(20_000)
	if small == 0 || large > 2*small {
		t.Errorf("the source has sent %d bytes of a small state, and %d of one with 2 MB more", small, large)
	}
}

func TestALargeReplicaIsIndexedBeforeItsFirstLookUp(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1, 2)
	b := &bolt{t: t, def: definition(), truth: map[string]string{}}
	b.def.Shards = 1
	b.open(s.machines["m0"])
	s.awaitReplicated(b.def)
	b.commit(1, values(1, 3000))
	large := largeValues(0)
	maps.Copy(large, largeValues(1))
	b.commit(2, large) // A merge between two commits would leave a small base.
	txid := 10
	s.until("the base and a tail are indexed", func() bool {
		txid++
		b.commit(int64(txid), values(txid, 20))
		replicas, parts := s.machines["m1"].host.Indexed()
		return replicas == 1 && parts > 1
	})
	b.commit(int64(txid+1), values(300, 500)) // The index lacks this part.
	beginHeldLoad(s, b)
	b.work(txid + 2)
	s.loads.open()
	b.check()
}

func TestALoadKeepsAPreparedBatchApart(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1, 2)
	b := replicatedBolt(t, s, 0)
	prepared := values(400, 2000)
	b.must(b.m.store.Prepare(t.Context(), b.session, 4, batchOf(prepared)))
	beginHeldLoad(s, b)
	b.checkKeys()
	b.commitPrepared(4)
	maps.Copy(b.truth, prepared)
	b.checkKeys()
	endLoad(s, b)
}

func TestADropEndsALoad(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1, 2)
	b := replicatedBolt(t, s, 0)
	beginHeldLoad(s, b)
	b.change(func(ctx context.Context) error { return b.m.store.Drop(ctx, b.session) })
	clear(b.truth)
	b.work(10)
	b.check() // which would wait for a load
	endLoad(s, b)
}

func TestAReleasedClientWaitsForTheLoad(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1, 2)
	b := replicatedBolt(t, s, 0)
	beginHeldLoad(s, b)
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if _, err := b.m.store.Open(ctx, b.def, 0); !errors.Is(err, stateapi.ErrNotReady) {
		t.Errorf("an open during the load: %v", err)
	}
	s.loads.open()
	b.open(b.m)
	b.check()
}

func TestALoadSurvivesTheLossOfASource(t *testing.T) {
	t.Parallel()
	s := newSite(t, 2, 3)
	b := replicatedBolt(t, s, 0)
	beginHeldLoad(s, b)
	b.commit(10, values(10, 200))
	before, _ := b.m.store.Inspect(b.def.Name)
	s.lose("m1")
	b.checkKeys() // before Nimbus knows
	committed := make(chan error, 1)
	go func() { committed <- b.m.store.Prepare(t.Context(), b.session, 11, batchOf(values(11, 200))) }()
	s.until("the commit waits for the lost source", func() bool {
		info, _ := b.m.store.Inspect(b.def.Name)
		return info.Prepared
	})
	s.repair()
	b.must(<-committed)
	b.work(12)
	if after, _ := b.m.store.Inspect(b.def.Name); !after.Loading || after.NamespaceID != before.NamespaceID {
		t.Errorf("the load was %+v, and is %+v", before, after)
	}
	s.start("m3") // for the second replica
	endLoad(s, b)
}

func TestALoadBeginsAgainFromASourceThatItHadNotSealed(t *testing.T) {
	t.Parallel()
	s := newSite(t, 2, 3)
	b := replicatedBolt(t, s, 0)
	s.machines["m2"].stop()
	s.lose("m0")
	s.loads.hold()
	s.start("new")
	s.move(b.def, "new")
	s.until("the load may be used", func() bool { return s.record().Config.ServesWhileLoading() })
	s.start("m2")
	b.openEarly(s.machines["new"])
	b.work(10)
	first, _ := b.m.store.Inspect(b.def.Name)
	s.lose("m1")
	s.repair()
	s.until("the load has begun again", func() bool {
		now, local := b.m.store.Inspect(b.def.Name)
		return local.Found && now.NamespaceID != first.NamespaceID
	})
	b.openEarly(b.m)
	b.work(11)
}

func TestALoadWaitsForItsOnlySource(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1, 2)
	b := replicatedBolt(t, s, 0)
	beginHeldLoad(s, b)
	b.commit(10, values(10, 20))
	s.machines["m1"].stop()
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if value, found, err := b.m.store.Get(ctx, b.session, nil, []byte("key-2000")); !errors.Is(err, stateapi.ErrNotReady) {
		t.Errorf("a key without a source is %q, %v, %v", value, found, err)
	}
	s.start("m1")
	b.work(11)
	endLoad(s, b)
}

func TestCommitsDuringALoadSurviveAPowerLoss(t *testing.T) {
	t.Parallel()
	for name, victims := range map[string][]replica.Peer{"Primary": {"new"}, "Source": {"m1"}, "Both": {"m1", "new"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			disk := testbed.NewPowerDisk(t)
			s := newSite(disk.Tolerant(), 1, 2)
			s.start("new")
			for _, id := range victims {
				s.machines[id].stop()
				s.machines[id].dir = disk.Dir + "/" + string(id)
				s.start(id)
			}
			spare := s.machines["new"]
			s.lose("new")
			b := replicatedBolt(t, s, 0)
			s.mu.Lock()
			s.machines["new"] = spare // for its directories
			s.mu.Unlock()
			beginHeldLoad(s, b)
			s.loads.admit(3)
			b.work(10)
			disk.Cut()
			for _, id := range victims {
				m := s.machines[id]
				m.stop()
				b.must(errors.Join(os.RemoveAll(m.memory), os.Mkdir(m.memory, 0o700)))
			}
			disk.Reboot()
			for _, id := range victims {
				s.start(id)
			}
			b.openEarly(s.machines["new"])
			b.work(11)
			endLoad(s, b)
		})
	}
}

func TestTheFormerPrimaryReturnsDuringALoad(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1, 2)
	b := replicatedBolt(t, s, 0)
	former := b.m
	session := b.session
	beginHeldLoad(s, b)
	b.work(10)
	s.mu.Lock()
	s.machines["m0"] = former
	s.mu.Unlock()
	s.start("m0")
	s.repair()
	if _, err := s.machines["m0"].store.Write(t.Context(), session, batchOf(values(99, 10))); err == nil {
		t.Error("the former primary has accepted a change")
	}
	b.work(11)
	endLoad(s, b)
}

func TestATaskMovesOnDuringItsLoad(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1, 2)
	b := replicatedBolt(t, s, 0)
	beginHeldLoad(s, b)
	b.work(10)
	first := b.m
	s.start("other")
	s.move(b.def, "other")
	s.until("the partial state is removed", func() bool { return len(first.store.Namespaces()) == 0 })
	b.openEarly(s.machines["other"])
	b.work(11)
	endLoad(s, b)
}

func TestADamagedSourceYieldsNoValue(t *testing.T) {
	t.Parallel()
	s := newSite(t, 2, 3)
	b := replicatedBolt(t, s, 0)
	for i, path := range s.machines["m1"].kept() {
		content, err := os.ReadFile(path)
		if errors.Is(err, os.ErrNotExist) { // A merge has replaced it.
			continue
		}
		b.must(err)
		// In turn: the image's length, its prefix, its depth, and its entries.
		content[[]int{1, 8 + 23, 8 + 24, len(content) / 2}[i%4]] ^= 0x20
		b.must(os.WriteFile(path, content, 0o600))
	}
	beginHeldLoad(s, b)
	b.checkKeys()
	s.loads.open()
	b.check()
}
