// SPDX-License-Identifier: Apache-2.0

// This file has the test fixture: two sites, each with one store, Replicator and Store. Maps stand in for their cluster states,
// and pipes connect their stores.

package remotereplica

import (
	"context"
	"errors"
	"net"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/federation/internal/mirror"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/shard"
	"github.com/gust-stream/gust/thrift/storm"
)

// often does not slow down, because some conditions drive the test or hold only for a moment.
var often = testbed.Poll{Every: 10 * time.Millisecond}

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// countsTopology returns a topology whose only task, number 1, has keyed state and runs in eu.
func countsTopology() multisite.Record {
	return multisite.Record{ID: "counts-1", Home: "eu", Name: "counts", Host: "127.0.0.1", Keyed: map[string][]string{"eu": {"count"}}, Plan: multisite.Plan{
		Components: []multisite.Component{{ID: "count", First: 1, Last: 1}},
		Placement:  multisite.Placement{Members: []string{"eu", "us"}, Sites: map[string][]string{"count": {"eu"}}},
	}}
}

func withStandby(mode multisite.ReplicationMode) multisite.Record {
	s := countsTopology()
	s.Copy, s.Plan.Placement.Standbys = mode, map[string]string{"eu": "us"}
	return s
}

// site is one test site. It also implements its own cluster state, and a shard.Replicator that makes no replicas within the site.
type site struct {
	name, dir   string
	other       *site
	store       *shard.Store
	remoteStore atomic.Pointer[Store]
	stopStore   func()
	changed     chan struct{}
	parts       *sync.WaitGroup
	ends        func() (near, far net.Conn) // returns the ends of a new stream to the other site
	ledger      sitestore.Ledger            // that of the current gateway, or nil; see ledger_test.go
	mirrors     *mirror.Set                 // that of the next gateway, or nil; see mirror_test.go

	mu         sync.Mutex
	record     multisite.Record
	port       int
	fetch      string   // the site that a new state asks for its replica
	holdings   Reported // what eu has reported
	progress   replica.Progress
	assignment *storm.Assignment
	records    map[stateapi.Name]replica.SetRecord
}

func startPair(t *testing.T, s multisite.Record) (eu, us *site) {
	t.Helper()
	parts := new(sync.WaitGroup)
	newSite := func(name string) *site {
		return &site{name: name, dir: t.TempDir(), record: s, changed: make(chan struct{}, 1), records: map[stateapi.Name]replica.SetRecord{}, parts: parts, ends: net.Pipe}
	}
	eu, us = newSite("eu"), newSite("us")
	eu.other, us.other = us, eu
	t.Cleanup(parts.Wait)
	for _, one := range []*site{eu, us} {
		one.store = shard.New(shard.Config{Dir: filepath.Join(one.dir, "state"), ArenaDir: one.dir, Capacity: 1 << 30}, zap.NewNop())
		c := NewReplicator(one.name, "m", one.store, one, one, zap.NewNop())
		one.store.SetReplicator(c)
		storeCtx, stop := context.WithCancel(context.Background())
		parts.Go(func() { _ = one.store.Run(storeCtx) })
		<-one.store.Ready()
		parts.Go(func() {
			defer stop()
			c.Run(t.Context())
		})
		one.startStore(t, 1<<28)
	}
	return eu, us
}

func (s *site) storeDir() string {
	if s.ledger != nil {
		return filepath.Join(s.dir, s.ledger.Self().Disk)
	}
	return filepath.Join(s.dir, "depot")
}

func (s *site) newStore(limit uint64) *Store {
	return New(Config{Site: s.name, Dir: s.storeDir(), Ledger: s.ledger, Mirrors: s.mirrors, Most: limit, Listen: "127.0.0.1:0", Open: s.call, Spans: func() []multisite.Record {
		return []multisite.Record{s.topology()}
	}, Holdings: func() map[string]Reported {
		s.mu.Lock()
		defer s.mu.Unlock()
		return map[string]Reported{"eu": s.holdings}
	}}, s, zap.NewNop())
}

func (s *site) startStore(t *testing.T, limit uint64) {
	t.Helper()
	d := s.newStore(limit)
	s.remoteStore.Store(d)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	s.stopStore = func() {
		cancel()
		<-ended
	}
	s.parts.Go(func() {
		defer close(ended)
		if err := d.Run(ctx); err != nil && ctx.Err() == nil {
			t.Error(err)
		}
	})
	often.Until(t, "the depot", func() bool { return d.Keeping(s.topology()).Copies != nil })
}

// call opens a stream to the other site's Store.
func (s *site) call(ctx context.Context, _ string, hello Hello) (net.Conn, error) {
	near, far := s.ends()
	answer := make(chan error, 2)
	s.parts.Go(func() {
		defer func() { _ = far.Close() }()
		answer <- s.other.remoteStore.Load().Receive(ctx, s.name, hello, far, func() error {
			answer <- nil
			return nil
		})
	})
	return near, <-answer
}

func (s *site) topology() multisite.Record {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.record
}

func (s *site) setPlacement(p multisite.Placement) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.record.Plan.Placement = p
	notify(s.changed)
}

func (s *site) view() multisite.View {
	now := s.topology()
	return multisite.View{Placements: map[string]multisite.Placement{now.ID: now.Plan.Placement}, Keeping: map[string]multisite.Keeping{now.ID: s.remoteStore.Load().Keeping(now)}}
}

func (s *site) replicaStatus() multisite.Replica {
	return s.remoteStore.Load().Keeping(s.topology()).Copies[1]
}

func definition(state string) stateapi.Definition {
	return stateapi.Definition{Topology: "counts", Component: state, Tasks: 1, Shards: 4}
}

// open opens a state as a client would, retrying until it is ready, and returns the session.
func (s *site) open(t *testing.T, state string) (session uint64) {
	t.Helper()
	often.Until(t, "the state to open", func() bool {
		opened, err := s.store.Open(t.Context(), definition(state), 0)
		if session = opened.Session; !errors.Is(err, stateapi.ErrNotReady) {
			testbed.Must(t, err)
		}
		return err == nil
	})
	return session
}

func put(key, value string) []byte {
	var b stateapi.Batch
	b.Put([]byte(key), []byte(value))
	return b.Bytes()
}

func (s *site) write(ctx context.Context, session uint64, batch []byte) error {
	_, err := s.store.Write(ctx, session, batch)
	return err
}

func (s *site) get(t *testing.T, session uint64, key string) string {
	t.Helper()
	value, _, err := s.store.Get(t.Context(), session, nil, []byte(key))
	testbed.Must(t, err)
	return string(value)
}

func (s *site) Spans(context.Context) ([]multisite.Record, error) {
	return []multisite.Record{s.topology()}, nil
}

func (s *site) WatchSpans(ctx context.Context, changed func()) error {
	for {
		changed()
		select {
		case <-s.changed:
		case <-ctx.Done():
			return nil
		}
	}
}

func (s *site) StateWord(_ context.Context, name stateapi.Name) (statestore.Record, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return statestore.Record{Word: s.records[name]}, nil
}

func (s *site) StateWords(context.Context) (all []statestore.Record, _ uint64, _ error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, w := range s.records {
		all = append(all, statestore.Record{Word: w})
	}
	return all, 0, nil
}

func (s *site) ReportCopies(_ context.Context, r replica.Report) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.records[r.Def.Name] = s.records[r.Def.Name].Decide(replica.View{Home: "m", After: 1, Term: 1, Fetch: s.fetch, Live: []replica.Candidate{{Peer: "m"}}}, []replica.Report{r})
	return nil
}

func (s *site) Assignment(context.Context, string) (*storm.Assignment, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.assignment, nil
}

func (s *site) SetDepotPort(_ context.Context, port int) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.port = port
	return nil
}

func (s *site) DepotPort(context.Context) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.port, nil
}

func (s *site) GatewayProof(context.Context) ([]byte, error) { return []byte(s.name), nil }

func (s *site) Ready(ctx context.Context, def stateapi.Definition) (stateapi.Definition, error) {
	return def, s.ReportCopies(ctx, replica.Report{Def: def, From: "m", Wanted: true})
}

func (*site) Begin(context.Context, stateapi.Definition, shard.Kind, int64, []byte) ([]byte, error) {
	return nil, nil
}
func (*site) Abandon(stateapi.Name)                             {}
func (*site) Spread(context.Context, stateapi.Definition) error { return nil }
func (*site) Forget(context.Context, stateapi.Definition) error { return nil }
func (*site) Damaged(stateapi.Name)                             {}
