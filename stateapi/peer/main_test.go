// SPDX-License-Identifier: Apache-2.0

package peer_test

// This file has the test site: several machines in one process, each with a store, a replica host and a socket, and a Nimbus that applies
// the rules of package replica.

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/peer"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/shard"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// patience is how long a test waits for a condition.
const patience = time.Minute

// site is Nimbus and the machines.
type site struct {
	t             testing.TB
	replicas      int
	data          int                 // the k of an erasure code
	pace          int                 // Config.CopyBytes of machines that start
	notifications []replica.SetRecord // the records that a machine finds when it starts
	rollback      peer.Rollback       // what machines that start are told
	tls           *peer.TLS           // of machines that start
	loads         gate                // holds the transfers of shards back
	answerDelay   time.Duration       // of machines that start

	mu        sync.Mutex
	records   map[stateapi.Name]replica.SetRecord
	homes     map[stateapi.Name]replica.Peer // each task's assignment; without one, it runs where it is asked for
	machines  map[replica.Peer]*machine
	target    replica.Peer        // the announced migration target of all tasks
	complete  chan replica.Report // if not nil, it receives a target's report of Complete instead of Nimbus
	term      uint64
	claims    map[replica.Peer]replica.Claim // on the only task
	surveying bool                           // Nimbus is waiting for a survey, and decides nothing
	full      replica.Peer                   // the machine that has reported a full disk
	decided   func(replica.SetRecord)        // if not nil, it sees each record
	slow      bool                           // reports go to delayed instead of Nimbus
	delayed   []replica.Report
	reads     int // how often a machine has read a record
}

func newSite(tb testing.TB, replicas, machines int) *site {
	tb.Helper()
	s := &site{
		t: tb, replicas: replicas, records: map[stateapi.Name]replica.SetRecord{}, homes: map[stateapi.Name]replica.Peer{},
		machines: map[replica.Peer]*machine{}, term: 1, claims: map[replica.Peer]replica.Claim{},
	}
	for i := range machines {
		s.start(replica.Peer(fmt.Sprintf("m%d", i)))
	}
	return s
}

// machine is the part of one supervisor that handles keyed state.
type machine struct {
	id     replica.Peer
	dir    string
	memory string
	addr   string
	store  *shard.Store
	host   *peer.ReplicaHost
	peers  *peer.Peers
	sent   atomic.Int64 // the bytes that the replica host has sent
	stop   func()
}

// start starts a machine, with the disk that it had.
func (s *site) start(id replica.Peer) {
	s.t.Helper()
	s.mu.Lock()
	old := s.machines[id]
	s.mu.Unlock()
	s.startWithDisk(id, old)
}

// startWithDisk starts a machine with the directories of old, or with new directories if old is nil.
func (s *site) startWithDisk(id replica.Peer, old *machine) {
	s.t.Helper()
	m := &machine{id: id}
	if old != nil {
		m.dir, m.memory = old.dir, old.memory
	} else {
		memory, err := os.MkdirTemp("/dev/shm", "gust-peer-test-")
		if err != nil {
			s.t.Fatal(err)
		}
		s.t.Cleanup(func() { _ = os.RemoveAll(memory) })
		m.dir, m.memory = s.t.TempDir(), memory
	}
	log := zaptest.NewLogger(s.t, zaptest.Level(zap.ErrorLevel)).Named(string(id))
	m.store = shard.New(shard.Config{Dir: filepath.Join(m.dir, "own"), ArenaDir: m.memory, Capacity: 1 << 33}, log)
	m.host = peer.NewReplicaHost(filepath.Join(m.dir, "copies"), log)
	if s.rollback != "" {
		s.noteRollback(m, s.rollback)
	}
	if err := m.host.Open(); err != nil {
		s.t.Fatal(err)
	}
	// Peers keep dialing a machine that has stopped, and all test sites share one key, so no other test may get this port.
	l, err := (&net.ListenConfig{}).Listen(s.t.Context(), "tcp", testbed.Addr(s.t))
	if err != nil {
		s.t.Fatal(err)
	}
	m.addr = l.Addr().String()
	if s.answerDelay > 0 {
		l = slowListener{l, s.answerDelay}
	}
	gated := newGatedListener(l, &s.loads, &m.sent)
	l = gated
	key := []byte("the key of this site")
	m.host.TLS = s.tls
	m.peers = peer.New(peer.Config{
		Self: id, Key: key, Store: m.store, Control: control{s}, CopyBytes: s.pace, Claims: claimant{s, id}, TLS: s.tls,
	}, log)
	m.store.SetReplicator(m.peers)
	m.host.FeedFrom(m.peers)
	for _, w := range s.notifications {
		m.peers.Configure(w)
	}
	below, stopStore := context.WithCancel(context.WithoutCancel(s.t.Context()))
	stored := make(chan error, 1)
	go func() { stored <- m.store.Run(below) }()
	ctx, cancel := context.WithCancel(below)
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return m.host.Serve(ctx, l, key) })
	group.Go(func() error { return m.host.Run(ctx, m.memory) })
	group.Go(func() error { return m.peers.Run(ctx) })
	var once sync.Once
	m.stop = func() {
		once.Do(func() {
			cancel()
			close(gated.stopped)
			err := group.Wait()
			stopStore() // last, as in server.Machine, because replication reads from the store
			if err = errors.Join(err, <-stored); err != nil && !errors.Is(err, context.Canceled) {
				s.t.Errorf("%s: %v", id, err)
			}
			if err := m.host.Close(context.WithoutCancel(s.t.Context())); err != nil {
				s.t.Errorf("%s: %v", id, err)
			}
		})
	}
	s.t.Cleanup(m.stop)
	s.mu.Lock()
	s.machines[id] = m
	s.mu.Unlock()
	select {
	case <-m.store.Ready():
	case err := <-stored:
		stored <- nil // for stop
		s.t.Fatalf("%s did not start: %v", id, err)
	}
}

// lose takes a machine away for good.
func (s *site) lose(id replica.Peer) {
	s.mu.Lock()
	m := s.machines[id]
	delete(s.machines, id)
	s.mu.Unlock()
	m.stop()
}

// decide lets Nimbus decide on a task, with or without reports, and notifies every machine.
func (s *site) decide(name stateapi.Name, reports ...replica.Report) {
	s.mu.Lock()
	if s.surveying {
		s.mu.Unlock()
		return
	}
	v := replica.View{Home: s.homes[name], Copies: s.replicas, Data: s.data, Term: s.term, Claims: slices.Collect(maps.Values(s.claims))}
	v.Heir = s.target
	for id := range s.machines {
		v.Live = append(v.Live, replica.Candidate{Peer: id, Full: id == s.full})
	}
	w := s.records[name].Decide(v, reports)
	s.records[name] = w
	if s.decided != nil {
		s.decided(w)
	}
	notified := slices.Collect(maps.Values(s.machines))
	s.mu.Unlock()
	for _, m := range notified {
		m.peers.Configure(w)
	}
}

// repair lets Nimbus repair the replica sets of all tasks.
func (s *site) repair() {
	s.mu.Lock()
	names := slices.Collect(maps.Keys(s.records))
	s.mu.Unlock()
	for _, name := range names {
		s.decide(name)
	}
}

// awaitReplicated waits until every shard of a task has its replicas.
func (s *site) awaitReplicated(def stateapi.Definition) {
	s.t.Helper()
	s.until("the state has its replicas", func() bool {
		s.repair()
		s.mu.Lock()
		defer s.mu.Unlock()
		c := s.records[def.Name].Config
		for i := range def.Shards {
			if len(c.Copies) <= int(i) || len(c.Copies[i]) < s.replicas {
				return false
			}
		}
		return true
	})
}

func (s *site) until(what string, done func() bool) {
	s.t.Helper()
	testbed.Poll{Every: 20 * time.Millisecond, Explain: func() string {
		s.mu.Lock()
		defer s.mu.Unlock()
		return fmt.Sprintf("%+v", s.records)
	}}.Until(s.t, what, done)
}

// control implements peer.Control on the site's Nimbus.
type control struct{ *site }

func (c control) Word(_ context.Context, name stateapi.Name) (replica.SetRecord, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reads++
	return c.records[name], nil
}

func (c control) Report(_ context.Context, r replica.Report) error {
	if !c.delay(r) && !c.withhold(r) {
		c.decide(r.Def.Name, r)
	}
	return nil
}

func (c control) Addr(_ context.Context, p replica.Peer) (string, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	m := c.machines[p]
	if m == nil {
		return "", fmt.Errorf("%s is unreachable", p)
	}
	return m.addr, nil
}

// claimant takes one machine's claims.
type claimant struct {
	*site
	id replica.Peer
}

func (c claimant) Claim(_ context.Context, claim replica.Claim) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.claims[c.id] = claim
	return nil
}

func (c claimant) Withdraw(context.Context, stateapi.Name) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.claims, c.id)
	return nil
}
