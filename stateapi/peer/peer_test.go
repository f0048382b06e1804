// SPDX-License-Identifier: Apache-2.0

package peer_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strconv"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

func definition() stateapi.Definition {
	return stateapi.Definition{
		Topology: "words", Owner: "alice", Component: "count", Task: 1, Tasks: 4, Shards: 8, Encoder: "bytes",
	}
}

// bolt is a client of a store. It remembers what the state should contain.
type bolt struct {
	t       testing.TB
	m       *machine
	def     stateapi.Definition
	session uint64
	truth   map[string]string
}

// open opens the state on a machine, and returns what is prepared.
func (b *bolt) open(m *machine) (prepared bool, txid int64) {
	b.t.Helper()
	b.m = m
	ctx, cancel := context.WithTimeout(b.t.Context(), patience)
	defer cancel()
	for {
		o, err := m.store.Open(ctx, b.def, 0)
		if err == nil {
			b.session = o.Session
			return o.Prepared, o.TxID
		}
		if !errors.Is(err, stateapi.ErrNotReady) || ctx.Err() != nil {
			b.t.Fatalf("open on %s: %v", m.id, err)
		}
	}
}

func batchOf(values map[string]string) []byte {
	var b stateapi.Batch
	for k, v := range values {
		b.Put([]byte(k), []byte(v))
	}
	return b.Bytes()
}

func (b *bolt) must(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatalf("on %s: %v", b.m.id, err)
	}
}

// change makes a change as clients do: it retries while a recovered state is not on disk yet.
func (b *bolt) change(do func(ctx context.Context) error) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.t.Context(), patience)
	defer cancel()
	err := do(ctx)
	for errors.Is(err, stateapi.ErrNotReady) && clock.Wait(ctx, 5*time.Millisecond) == nil {
		err = do(ctx)
	}
	b.must(err)
}

// commit commits values with a txid.
func (b *bolt) commit(txid int64, values map[string]string) {
	b.t.Helper()
	b.change(func(ctx context.Context) error { return b.m.store.Prepare(ctx, b.session, txid, batchOf(values)) })
	b.commitPrepared(txid)
	maps.Copy(b.truth, values)
}

func (b *bolt) commitPrepared(txid int64) {
	b.t.Helper()
	b.change(func(ctx context.Context) error {
		_, err := b.m.store.Commit(ctx, b.session, txid)
		return err
	})
}

// check compares all keys with the expected content.
func (b *bolt) check() {
	b.t.Helper()
	got := map[string]string{}
	for cursor, first := uint64(0), true; first || cursor != 0; first = false {
		entries, next, err := b.m.store.Iterate(b.t.Context(), b.session, cursor, 1<<20)
		b.must(err)
		for _, e := range entries {
			got[string(e.Key)] = string(e.Value)
		}
		cursor = next
	}
	if diff := cmp.Diff(b.truth, got); diff != "" {
		b.t.Fatalf("on %s (-want +got):\n%s", b.m.id, diff)
	}
}

func values(txid, count int) map[string]string {
	v := map[string]string{}
	for i := range count {
		v[fmt.Sprintf("key-%d", (txid*7+i)%5000)] = strconv.Itoa(txid)
	}
	return v
}

// move has the scheduler put a task on another machine.
func (s *site) move(def stateapi.Definition, to replica.Peer) {
	s.t.Helper()
	s.mu.Lock()
	s.homes[def.Name] = to
	s.mu.Unlock()
	s.decide(def.Name)
	s.until("the task's machine is the primary", func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		return s.records[def.Name].Config.Owner == to
	})
}

func TestALostMachineLosesNothing(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1, 4)
	b := &bolt{t: t, def: definition(), truth: map[string]string{}}
	b.open(s.machines["m0"])
	for txid := range 20 {
		b.commit(int64(txid+1), values(txid, 300))
	}
	s.awaitReplicated(b.def)
	for txid := 20; txid < 40; txid++ {
		b.commit(int64(txid+1), values(txid, 300))
	}
	prepared, plain := values(99, 100), map[string]string{"plain": "before the loss"}
	b.must(b.m.store.Prepare(t.Context(), b.session, 99, batchOf(prepared)))
	_, err := b.m.store.Write(t.Context(), b.session, batchOf(plain)) // what is prepared stays so
	b.must(err)
	maps.Copy(b.truth, plain)
	for i, next := range []replica.Peer{"m1", "m2"} {
		s.lose(b.m.id)
		s.move(b.def, next)
		has, txid := b.open(s.machines[next])
		if i == 0 && !has {
			t.Fatal("the recovered state has no prepared batch, want the batch of txid 99")
		}
		if i == 0 && txid != 99 {
			t.Fatalf("the prepared batch has txid %d, want 99", txid)
		}
		b.check()
		if i == 0 {
			b.commitPrepared(99)
			maps.Copy(b.truth, prepared)
			b.check()
		}
		b.commit(int64(200+i), values(200+i, 50))
		s.awaitReplicated(b.def)
	}
}

// TestTheFirstCommitSurvivesTheLossOfThePrimary commits Storm's first txid, 0, again after the machine that committed it was lost.
func TestTheFirstCommitSurvivesTheLossOfThePrimary(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1, 2)
	b := &bolt{t: t, def: definition(), truth: map[string]string{}}
	b.open(s.machines["m0"])
	b.commit(0, values(1, 10))
	s.awaitReplicated(b.def)
	s.lose("m0")
	s.move(b.def, "m1")
	b.open(s.machines["m1"])
	b.commitPrepared(0)
	b.check()
}

func TestARecoveryBeginsBeforeAClientOpensTheState(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1, 2)
	b := &bolt{t: t, def: definition(), truth: map[string]string{}}
	b.open(s.machines["m0"])
	b.commit(1, values(1, 10))
	s.awaitReplicated(b.def)
	s.lose("m0")
	s.move(b.def, "m1")
	s.until("the state is there though nobody has opened it", func() bool {
		there := s.machines["m1"].store.Namespaces()
		return len(there) == 1 && there[0].Entries == 10
	})
}

func TestAnOldPrimaryIsFenced(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1, 3)
	b := &bolt{t: t, def: definition(), truth: map[string]string{}}
	old := s.machines["m0"]
	b.open(old)
	b.commit(1, values(1, 100))
	s.awaitReplicated(b.def)
	session := b.session
	// The old primary must not hear of its replacement, so it is removed from the machines that are notified.
	s.mu.Lock()
	delete(s.machines, "m0")
	s.mu.Unlock()
	s.move(b.def, "m1")
	b.open(s.machines["m1"])
	b.check()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if err := old.store.Prepare(ctx, session, 2, batchOf(values(2, 10))); !errors.Is(err, stateapi.ErrFenced) {
		t.Errorf("the old primary answered: %v", err)
	}
	b.commit(2, values(3, 10))
	b.check()
}

func TestProcessesRestart(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1, 3)
	b := &bolt{t: t, def: definition(), truth: map[string]string{}}
	b.open(s.machines["m0"])
	b.commit(1, values(1, 100))
	s.awaitReplicated(b.def)
	for i := range 4 {
		for _, id := range []replica.Peer{"m0", "m1", "m2"} {
			if id == "m0" || i%2 == 0 {
				s.machines[id].stop()
				s.start(id)
			}
		}
		b.open(s.machines["m0"])
		b.check()
		b.commit(int64(i+2), values(i+2, 300))
		_, err := b.m.store.Write(t.Context(), b.session, batchOf(map[string]string{"plain": strconv.Itoa(i)}))
		b.must(err)
		b.truth["plain"] = strconv.Itoa(i)
	}
	s.awaitReplicated(b.def)
	s.lose("m0")
	s.move(b.def, "m2")
	b.open(s.machines["m2"])
	b.check()
}
