// SPDX-License-Identifier: Apache-2.0

package shard

// This file compares a namespace that is being loaded with a map, under generated changes.

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/format/statettl"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/table"
)

const modelKeys = 600

// modelled is a session and what its state should contain.
type modelled struct {
	t       *testing.T
	random  *rand.Rand
	store   *Store
	session uint64
	want    map[string]string
}

func (m *modelled) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

func (m *modelled) open(s *Store) Opened {
	m.t.Helper()
	o, err := s.Open(ReadsWhileLoading(m.t.Context()), definition("count"), 0)
	m.must(err)
	m.store = s
	m.session = o.Session
	return o
}

// change writes, commits or rolls back a batch of puts and deletes, some of whose values are long or empty.
func (m *modelled) change(operations int) {
	m.t.Helper()
	ctx := m.t.Context()
	next := maps.Clone(m.want)
	var batch stateapi.Batch
	for range operations {
		key := fmt.Sprint("key-", m.random.IntN(modelKeys))
		length := []int{0, 1, 1, 1, 5, 5, 20, 20, 100}[m.random.IntN(9)]
		if m.random.IntN(100) == 0 {
			length = 10_000
		}
		if m.random.IntN(4) == 0 {
			batch.Delete([]byte(key))
			delete(next, key)
			continue
		}
		next[key] = strings.Repeat(strconv.Itoa(int(m.random.Int32())), length)
		batch.Put([]byte(key), []byte(next[key]))
	}
	var err error
	switch txid := m.random.Int64(); txid % 5 {
	case 0:
		m.must(m.store.Prepare(ctx, m.session, txid, batch.Bytes()))
		m.must(m.store.Rollback(ctx, m.session))
		return
	case 1, 2:
		m.must(m.store.Prepare(ctx, m.session, txid, batch.Bytes()))
		_, err = m.store.Commit(ctx, m.session, txid)
	default:
		_, err = m.store.Write(ctx, m.session, batch.Bytes())
	}
	m.must(err)
	m.want = next
}

func (m *modelled) readSome(count int) {
	m.t.Helper()
	for range count {
		key := fmt.Sprint("key-", m.random.IntN(modelKeys))
		value, found, err := m.store.Get(m.t.Context(), m.session, nil, []byte(key))
		m.must(err)
		if want, exists := m.want[key]; found != exists || string(value) != want {
			m.t.Fatalf("%s is %.20q (%v), want %.20q (%v)", key, value, found, want, exists)
		}
	}
}

func (m *modelled) readAll() {
	m.t.Helper()
	got := map[string]string{}
	for cursor := uint64(0); ; {
		page, next, err := m.store.Iterate(m.t.Context(), m.session, cursor, 1<<20)
		m.must(err)
		for _, e := range page {
			got[string(e.Key)] = string(e.Value)
		}
		cursor = next
		if next == 0 {
			break
		}
	}
	if !cmp.Equal(m.want, got) {
		m.t.Fatalf("the state has %d keys, which are not the %d of the model", len(got), len(m.want))
	}
}

func newModelled(t *testing.T, seed uint64, s *Store) *modelled {
	t.Helper()
	m := &modelled{t: t, random: rand.New(rand.NewPCG(seed, 0)), want: map[string]string{}}
	m.open(s)
	for range 10 {
		m.change(200)
	}
	return m
}

// flakySource answers from a map, incompletely, and fails every few calls.
type flakySource struct {
	values map[string]string
	calls  int
}

func (s *flakySource) LookUp(_ context.Context, _ int, keys [][]byte) ([]Value, error) {
	s.calls++
	if s.calls%100 == 0 {
		return nil, errors.New("the source cannot be reached")
	}
	value, found := s.values[string(keys[0])]
	return []Value{{Bytes: []byte(value), Found: found}}, nil
}

// beginLoadOf makes a store adopt the state of a model, none of whose shards has arrived.
func beginLoadOf(m *modelled, into *Store) (*Adopting, *Load) {
	m.t.Helper()
	def := m.store.Namespaces()[0].Definition
	a, err := into.BeginAdoption(def)
	m.must(err)
	l := a.BeginLoad(&flakySource{values: m.want})
	m.must(a.Finish(m.t.Context(), Finish{Commit: 1 << 32, Mark: []byte("mark")}))
	return a, l
}

func TestALoadedStateEqualsItsModel(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	for seed := range uint64(3) {
		from := start(t, folders(t))
		config := folders(t)
		into := start(t, config)
		m := newModelled(t, seed, from.Store)
		a, l := beginLoadOf(m, into.Store)
		if o := m.open(into.Store); o.Loading == nil || o.ArenaPath != "" {
			t.Fatalf("a client is offered a partial table: %+v", o)
		}
		name := definition("count").Name
		if _, _, err := into.Cut(t.Context(), []stateapi.Name{name}, 1<<20, 0); !errors.Is(err, stateapi.ErrNotReady) {
			t.Errorf("a cut of a partial table: %v", err)
		}
		for _, shard := range m.random.Perm(len(l.overlays)) {
			m.change(20)
			m.readSome(20)
			install := func(image []byte) error { return l.Install(shard, image) }
			m.must(from.ExportShard(t.Context(), name, shard, install))
			if shard%4 == 0 { // the transfer breaks
				m.must(errors.Join(into.Snapshot(t.Context()), l.Clear(shard), from.ExportShard(t.Context(), name, shard, install)))
				m.readSome(20)
			}
			m.must(l.Arrived(shard))
		}
		m.readAll()
		m.must(a.Save(t.Context()))
		from.end(t)
		into.end(t)
		config.NewArena = true
		again := start(t, config)
		m.open(again.Store)
		m.readAll()
		again.end(t)
	}
}

func TestAPartialStateDoesNotSurviveARestart(t *testing.T) {
	t.Parallel()
	from := start(t, folders(t))
	config := folders(t)
	defer from.end(t)
	into := start(t, config)
	m := newModelled(t, 1, from.Store)
	beginLoadOf(m, into.Store)
	m.open(into.Store)
	m.change(20)
	m.must(into.Snapshot(t.Context()))
	into.end(t)
	into = start(t, config)
	defer into.end(t)
	if left := into.Namespaces(); len(left) > 0 {
		t.Errorf("the restart has found %+v", left)
	}
}

// reboot starts a store without its memory. It reads no image until release is called.
func reboot(t *testing.T, c Config) (r *running, release func()) {
	t.Helper()
	c.NewArena = true
	s := New(c, zap.NewNop())
	s.backgroundBytes = 0
	s.loaders = make(chan struct{}, 1)
	s.loaders <- struct{}{}
	r, err := runStore(s)
	if err != nil {
		t.Fatal(err)
	}
	return r, func() { <-s.loaders }
}

func overlayBytes(n *namespace) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return changedBytes(n.load.overlays)
}

func TestAStateIsUsedWhileItIsLoadedFromDisk(t *testing.T) {
	t.Parallel()
	config := folders(t)
	config.Table = table.Options{Compress: 500}
	r := start(t, config)
	m := newModelled(t, 1, r.Store)
	for round := range 4 {
		m.must(r.Snapshot(t.Context()))
		m.change(100)
		r.end(t)
		var release func()
		r, release = reboot(t, config)
		if m.open(r.Store).Loading == nil {
			t.Fatal("the state is not loading")
		}
		if used := overlayBytes(r.all()[0]); used > 0 {
			t.Errorf("the journal takes %d bytes of the room for new commits", used)
		}
		m.readSome(300)
		m.change(100)
		m.must(r.Snapshot(t.Context()))
		m.change(100)
		m.readSome(300)
		if round%2 == 1 { // otherwise the next reboot interrupts the load
			release()
			m.readAll()
		}
	}
	m.must(r.Snapshot(t.Context()))
	r.end(t)
	r, release := reboot(t, config)
	defer r.end(t)
	release()
	m.open(r.Store)
	m.readAll()
}

func TestATimeToLiveNeedsNoLoadUnlessItChanges(t *testing.T) {
	t.Parallel()
	config := folders(t)
	r := start(t, config)
	m := newModelled(t, 1, r.Store)
	for done := false; !done; {
		p, err := r.SetTTL(t.Context(), m.session, TTL{Seconds: 60, MaxGap: 60})
		m.must(err)
		done = p.Done
	}
	m.must(r.Snapshot(t.Context()))
	r.end(t)
	r, _ = reboot(t, config)
	defer r.end(t)
	ctx := ReadsWhileLoading(t.Context())
	if _, err := r.Open(ctx, definition("count"), 0); !errors.Is(err, stateapi.ErrEncoder) || !strings.Contains(err.Error(), statettl.TTLKey) {
		t.Errorf("an open without the time to live: %v", err)
	}
	o, err := r.OpenAs(ctx, definition("count"), 0, AnyValues)
	m.must(err)
	if p, err := r.SetTTL(ctx, o.Session, TTL{Seconds: 60, MaxGap: 60, Wall: 2000}); err != nil || !p.Done || p.Time != 2000 {
		t.Errorf("the same time to live, two seconds later: %+v, %v", p, err)
	}
	if _, err := r.SetTTL(ctx, o.Session, TTL{}); !errors.Is(err, stateapi.ErrNotReady) {
		t.Errorf("a conversion of a partial table: %v", err)
	}
}

func TestADamagedSnapshotEndsItsLoad(t *testing.T) {
	t.Parallel()
	config := folders(t)
	r := start(t, config)
	m := newModelled(t, 1, r.Store)
	m.must(r.Snapshot(t.Context()))
	r.end(t)
	flip(t, filepath.Join(config.Dir, "images-*"))
	r, release := reboot(t, config)
	defer r.end(t)
	m.open(r.Store)
	release()
	testbed.Until(t, "the damage is found", func() bool { return errors.Is(r.Namespaces()[0].Damage, stateapi.ErrCorrupt) })
	if _, _, err := r.Get(t.Context(), m.session, nil, []byte("key-1")); !errors.Is(err, stateapi.ErrCorrupt) {
		t.Errorf("a read of the damaged state: %v", err)
	}
	if left, err := os.ReadDir(config.Dir); err != nil || len(left) < 3 {
		t.Errorf("the files were not kept: %v, %v", left, err)
	}
}

func TestALateCommitDoesNotReviveAnAbandonedLoad(t *testing.T) {
	t.Parallel()
	from := start(t, folders(t))
	into := start(t, folders(t))
	defer from.end(t)
	defer into.end(t)
	m := newModelled(t, 1, from.Store)
	_, l := beginLoadOf(m, into.Store)
	m.open(into.Store)
	m.must(l.n.lockChanges(t.Context())) // as the commit does, so that the removal cannot follow
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if err := l.Abandon(ended, errors.New("its sources are lost")); err == nil {
		t.Fatal("the namespace was removed during a change")
	}
	m.must(into.write(t.Context(), l.n, record{Kind: KindWrite, ID: l.n.id}, round(1)))
	l.n.unlockChanges()
	testbed.Until(t, "the applier has ended", func() bool {
		l.n.mu.Lock()
		defer l.n.mu.Unlock()
		return !l.n.applying
	})
	if _, found, err := into.Get(t.Context(), m.session, nil, []byte("key-1")); err == nil {
		t.Errorf("the partial table has answered: found is %v", found)
	}
}

func TestAnImageWithoutItsLongValuesIsRefused(t *testing.T) {
	t.Parallel()
	r := start(t, folders(t))
	defer r.end(t)
	var batch stateapi.Batch
	batch.Put([]byte("long"), make([]byte, 1<<16))
	o := r.session(t, "count")
	if _, err := r.Write(t.Context(), o.Session, batch.Bytes()); err != nil {
		t.Fatal(err)
	}
	refused := 0
	for shard := range int(r.Namespaces()[0].Shards) {
		err := r.ExportShard(t.Context(), definition("count").Name, shard, func(image []byte) error {
			if _, err := table.ValidateOwn(image[:len(image)&^(1<<16)]); errors.Is(err, stateapi.ErrCorrupt) {
				refused++
			}
			_, err := table.ValidateOwn(image)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if refused != 1 {
		t.Errorf("%d images were refused, want the one with the value", refused)
	}
}
