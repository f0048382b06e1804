// SPDX-License-Identifier: Apache-2.0

// This file tests the search for the leader among Nimbuses that are down, frozen or standbys.

package leader

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

// standIn is a Nimbus that names the leader of the test's choice, and can freeze.
type standIn struct {
	storm.Nimbus

	addr   *net.TCPAddr
	names  atomic.Pointer[standIn]
	frozen atomic.Bool
	asked  atomic.Int64
}

func (s *standIn) GetLeader(ctx context.Context) (*storm.NimbusSummary, error) {
	defer s.asked.Add(1)
	if s.frozen.Load() {
		<-ctx.Done()
	}
	if s.names.Load() == nil {
		return nil, nil
	}
	at := s.names.Load().addr
	return &storm.NimbusSummary{Host: at.IP.String(), Port: int32(at.Port)}, ctx.Err()
}

// start starts a Nimbus that names the given leader, or itself if that is nil.
func start(t *testing.T, leader *standIn) *standIn {
	t.Helper()
	s := &standIn{}
	if leader == nil {
		leader = s
	}
	s.names.Store(leader)
	server := rpc.New(rpc.Config{Addr: "127.0.0.1:0", ShutdownGrace: time.Millisecond}, storm.NewNimbusProcessor(s), zap.NewNop())
	addr, err := server.Listen()
	if err != nil {
		t.Fatal(err)
	}
	s.addr, _ = addr.(*net.TCPAddr)
	var running sync.WaitGroup
	running.Go(func() { _ = server.Run(t.Context()) })
	t.Cleanup(running.Wait)
	return s
}

// patient returns settings under which no call ends by its own timeout during a test.
func patient(seeds ...string) Config {
	return Config{Seeds: seeds, RPC: rpc.ClientConfig{ConnectTimeout: time.Hour, CallTimeout: time.Hour}}
}

func expectLeader(t *testing.T, cfg Config, want *standIn) {
	t.Helper()
	nimbus, err := Dial(t.Context(), cfg)
	if err != nil {
		t.Errorf("seeds %v: %v", cfg.Seeds, err)
		return
	}
	defer func() { _ = nimbus.Close() }()
	if nimbus.Addr() != want.addr.String() || !nimbus.Leads(t.Context()) {
		t.Errorf("seeds %v lead to %s, not to %s", cfg.Seeds, nimbus.Addr(), want.addr)
	}
}

func TestNoSeedHidesTheLeader(t *testing.T) {
	t.Parallel()
	leading := start(t, nil)
	standby, frozen, down := start(t, leading).addr.String(), start(t, nil), testbed.Addr(t)
	frozen.frozen.Store(true)
	for _, seeds := range [][]string{
		{standby},
		{down, leading.addr.String()},
		{frozen.addr.String(), leading.addr.String()},
		{frozen.addr.String(), down, down, standby},
	} {
		expectLeader(t, patient(seeds...), leading)
	}
}

func TestASearchOutlastsAFrozenLeader(t *testing.T) {
	t.Parallel()
	frozen := start(t, nil)
	standby := start(t, frozen)
	frozen.frozen.Store(true)
	var dialing sync.WaitGroup
	defer dialing.Wait()
	dialing.Go(func() { expectLeader(t, patient(standby.addr.String(), frozen.addr.String()), standby) })
	if err := testbed.Await(t.Context(), "a question", time.Millisecond, func() (bool, error) { return standby.asked.Load() > 0, nil }); err != nil {
		t.Error(err)
	}
	standby.names.Store(standby)
}

func TestTheErrorNamesEverySeed(t *testing.T) {
	t.Parallel()
	first, second := start(t, nil), start(t, nil)
	first.names.Store(second)
	second.names.Store(first)
	down := testbed.Addr(t)
	_, err := Dial(t.Context(), patient(first.addr.String(), down))
	if !errors.Is(err, ErrNone) || !strings.Contains(err.Error(), "dial tcp "+down) || !strings.Contains(err.Error(), "names "+second.addr.String()) {
		t.Errorf("two Nimbuses that name each other, and one that is down: %v", err)
	}
}

func TestANimbusThatStartsDiffersFromOneThatIsDown(t *testing.T) {
	t.Parallel()
	starting := start(t, nil)
	starting.names.Store(nil)
	if _, err := Dial(t.Context(), patient(starting.addr.String())); !errors.Is(err, ErrNone) || !errors.Is(err, ErrElecting) {
		t.Errorf("a Nimbus that starts: %v", err)
	}
	if _, err := Dial(t.Context(), patient(testbed.Addr(t))); !errors.Is(err, ErrNone) || errors.Is(err, ErrElecting) {
		t.Errorf("a Nimbus that is down: %v", err)
	}
}

func TestACallToAFrozenLeaderEndsAtTheFailover(t *testing.T) {
	t.Parallel()
	old := start(t, nil)
	standby := start(t, old)
	cfg := patient(old.addr.String(), standby.addr.String())
	nimbus, err := Dial(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	old.frozen.Store(true)
	standby.names.Store(standby)
	defer nimbus.CloseWhenReplaced(t.Context(), func(ctx context.Context) (*Nimbus, error) { return Dial(ctx, cfg) })()
	if _, err := nimbus.GetLeader(t.Context()); !errors.Is(err, net.ErrClosed) {
		t.Errorf("the call ended with %v", err)
	}
}
