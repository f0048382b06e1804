// SPDX-License-Identifier: Apache-2.0

// This file tests the replicas of a site whose gateways a and b take turns.

package remotereplica

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/testbed"
)

// memoryLedger stands in for the ledger in the cluster state.
type memoryLedger struct {
	self   sitestore.GatewayID
	text   *atomic.Pointer[[]byte]
	fenced atomic.Bool
}

func (l *memoryLedger) Self() sitestore.GatewayID { return l.self }

func (l *memoryLedger) Read(_ context.Context, value any) error {
	if text := l.text.Load(); text != nil {
		return json.Unmarshal(*text, value)
	}
	return nil
}

func (l *memoryLedger) Write(_ context.Context, value any) error {
	if l.fenced.Load() {
		return sitestore.ErrTermEnded
	}
	text, err := json.Marshal(value)
	l.text.Store(&text)
	return err
}

func gatewayID(name string) sitestore.GatewayID { return sitestore.GatewayID{Host: name, Disk: name} }

// elect replaces the site's Store with that of the named gateway.
func (s *site) elect(t *testing.T, name string) *memoryLedger {
	t.Helper()
	s.stopStore()
	l := &memoryLedger{self: gatewayID(name), text: new(atomic.Pointer[[]byte])}
	if old, ok := s.ledger.(*memoryLedger); ok {
		l.text = old.text
	}
	s.ledger = l
	s.startStore(t, 1<<28)
	return l
}

// handOver runs the handover of the named standby, and returns how many replicas it has sent and how many it keeps.
func (s *site) handOver(t *testing.T, name string) (stored, kept int) {
	t.Helper()
	var taking sync.WaitGroup
	standby := New(Config{Site: s.name, Dir: filepath.Join(s.dir, name), Most: 1 << 28}, s, zap.NewNop())
	kept, err := standby.HandOver(t.Context(), func() (net.Conn, error) {
		near, far := net.Pipe()
		taking.Go(func() {
			defer func() { _ = far.Close() }()
			stored, _ = s.remoteStore.Load().TakeOver(t.Context(), gatewayID(name), far) // the standby gets the error
		})
		return near, nil
	})
	taking.Wait()
	testbed.Must(t, err)
	return stored, kept
}

// replicatedOnA returns two sites and a session of a state in eu, whose replica is on the gateway a of us.
func replicatedOnA(t *testing.T) (eu, us *site, session uint64) {
	t.Helper()
	eu, us = startPair(t, withStandby(multisite.Wait))
	us.elect(t, "a")
	session = eu.open(t, "count")
	testbed.Must(t, eu.write(t.Context(), session, put("a", "1")))
	return eu, us, session
}

// expectWait checks that a state cannot be filled because its replica is on another gateway.
func (s *site) expectWait(t *testing.T, k replicaKey) {
	t.Helper()
	if err := s.remoteStore.Load().seal(t.Context(), k); !errors.Is(err, errElsewhere) {
		t.Errorf("the replica can be read: %v", err)
	}
	if _, err := s.store.Open(shortContext(t), definition("count"), 0); err == nil {
		t.Error("the state opens without its replica")
	}
}

func countKey() replicaKey { return replicaKey{Topology: "counts-1", Task: 1, State: "count"} }

func TestATaskWaitsForTheReplicaOnAnotherGateway(t *testing.T) {
	t.Parallel()
	_, us, _ := replicatedOnA(t)
	status := us.replicaStatus()
	us.stopStore()
	next, err := us.topology().Slide("eu", multisite.Slide{From: "eu", To: "us", Away: []string{"eu"}, Copies: map[int32]multisite.Replica{1: status}})
	testbed.Must(t, err)
	us.setPlacement(next)
	us.elect(t, "b")
	us.expectWait(t, countKey())
	if stored, kept := us.handOver(t, "a"); stored != 1 || kept != 0 {
		t.Errorf("%d replicas were handed over, and %d kept", stored, kept)
	}
	if got := us.get(t, us.open(t, "count"), "a"); got != "1" {
		t.Errorf("a is %q", got)
	}
}

func TestAnOutdatedReplicaIsNeverUsed(t *testing.T) {
	t.Parallel()
	eu, us, session := replicatedOnA(t)
	us.elect(t, "b")
	testbed.Must(t, eu.write(t.Context(), session, put("a", "2")))
	eu.stopStore()
	us.elect(t, "a")
	if status := us.replicaStatus(); status.Whole || len(status.States) != 1 {
		t.Errorf("the gateway with the older replica reports %+v", status)
	}
	if stored, _ := us.handOver(t, "b"); stored != 1 {
		t.Errorf("%d replicas were handed over", stored)
	}
	takeOver(t, us)
	if got := us.get(t, us.open(t, "count"), "a"); got != "2" {
		t.Errorf("a is %q", got)
	}
}

func TestAStandbyDeletesOnlyWhatTheActiveGatewayHas(t *testing.T) {
	t.Parallel()
	eu, us, session := replicatedOnA(t)
	us.elect(t, "b")
	testbed.Must(t, eu.write(t.Context(), session, put("a", "2")))
	eu.stopStore()
	us.elect(t, "c")
	for _, step := range []struct {
		standby      string
		stored, kept int
	}{{"a", 0, 1}, {"b", 1, 0}, {"a", 0, 0}} {
		if stored, kept := us.handOver(t, step.standby); stored != step.stored || kept != step.kept {
			t.Errorf("%+v: %d replicas were handed over, and %d kept", step, stored, kept)
		}
	}
}

func TestAnEmptyGatewayDoesNotDenyAReplica(t *testing.T) {
	t.Parallel()
	eu, us, _ := replicatedOnA(t)
	us.stopStore()
	eu.wipe(t, "us")
	us.elect(t, "b")
	if holdings := us.remoteStore.Load().Holdings(); len(holdings) != 1 || holdings[0].For != "eu" {
		t.Errorf("holdings: %+v", holdings)
	}
	restore := Hello{Topology: "counts-1", Task: 1, State: "count", Restore: Origin{Home: "eu", Topology: "counts", Site: "eu", Tasks: 1}}
	if err := us.remoteStore.Load().Receive(t.Context(), "eu", restore, nil, nil); !errors.Is(err, errElsewhere) {
		t.Errorf("a restore: %v", err)
	}
	if count, err := us.remoteStore.Load().Forget(t.Context(), "a"); count != 1 || err != nil {
		t.Errorf("%d replicas are forgotten: %v", count, err)
	}
	if got := eu.get(t, eu.open(t, "count"), "a"); got != "" {
		t.Errorf("a is %q", got)
	}
}

func TestAReplacedGatewayCompletesNoReplica(t *testing.T) {
	t.Parallel()
	eu, us, session := replicatedOnA(t)
	eu.stopStore()
	l := us.elect(t, "b")
	l.fenced.Store(true)
	eu.startStore(t, 1<<28)
	often.Until(t, "the replica to be on the disk", func() bool {
		e := us.remoteStore.Load().entryOf(countKey())
		return e.complete()
	})
	if err := eu.write(shortContext(t), session, put("a", "2")); err == nil || us.replicaStatus().Whole {
		t.Errorf("the commit ended with %v, and the gateway reports %+v", err, us.replicaStatus())
	}
}
