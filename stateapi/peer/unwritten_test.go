// SPDX-License-Identifier: Apache-2.0

// This file tests that a primary tells Nimbus of the first data in a dataflow's state.

package peer_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

func TestTheFirstCommitIsReportedAfterTheFirstEpoch(t *testing.T) {
	t.Parallel()
	s := newSite(t, 0, 1)
	b := &bolt{t: t, def: definition(), truth: map[string]string{}}
	b.def.Encoder = stateapi.DataflowEncoder
	b.open(s.machines["m0"])
	config := func() replica.Config {
		s.mu.Lock()
		defer s.mu.Unlock()
		return s.records[b.def.Name].Config
	}
	epoch := config().Epoch
	s.decide(b.def.Name, replica.Report{Def: b.def, From: "m0", Epoch: epoch, Newer: epoch + 1})
	if c := config(); !c.Unwritten || c.Epoch == c.Begun {
		t.Fatalf("before the first commit: %+v", c)
	}
	b.commit(1, values(1, 100))
	if c := config(); c.Unwritten {
		t.Errorf("after the first commit: %+v", c)
	}
}

// writeUnheard opens a dataflow's new state and writes to it, while no report reaches Nimbus. The channel gets the outcome of the write.
func writeUnheard(ctx context.Context, t *testing.T) (*site, *bolt, <-chan error) {
	t.Helper()
	s := newSite(t, 0, 1)
	b := &bolt{t: t, def: definition(), truth: map[string]string{}}
	b.def.Encoder = stateapi.DataflowEncoder
	b.open(s.machines["m0"])
	s.setSlow(true)
	done := make(chan error, 1)
	go func() {
		_, err := b.m.store.Write(ctx, b.session, batchOf(values(1, 100)))
		done <- err
	}()
	s.awaitDelayed("the first change is reported", func(r replica.Report) bool { return r.HasState })
	return s, b, done
}

func TestNoDataIsAcknowledgedOrShownBeforeNimbusKnowsOfIt(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	s, b, done := writeUnheard(ctx, t)
	cancel()
	if err := <-done; err == nil {
		t.Fatal("the write is acknowledged, although the loss of the disk would begin the state empty")
	}
	s.machines["m0"].stop()
	s.start("m0")
	brief, stop := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer stop()
	if _, err := s.machines["m0"].store.Open(brief, b.def, 0); err == nil {
		t.Fatal("a restarted primary shows the write")
	}

	s.setSlow(false)
	b.truth = values(1, 100)
	b.open(s.machines["m0"])
	b.check()
	s.machines["m0"].stop()
	empty := s.startOn("m0", t.TempDir(), t.TempDir())
	if _, err := empty.store.Open(t.Context(), b.def, 0); !errors.Is(err, stateapi.ErrLost) {
		t.Errorf("opening the lost state gave %v", err)
	}
}

// A Nimbus of gust 0.3.0 ignores HasState for an open state, and drops Unwritten from any record that it writes.
func TestTheFirstCommitEndsUnderAnOlderNimbus(t *testing.T) {
	t.Parallel()
	s, b, done := writeUnheard(t.Context(), t)
	asked := s.awaitDelayed("the primary asks for another epoch", func(r replica.Report) bool { return !r.HasState && r.Newer > r.Epoch })
	s.mu.Lock()
	w := s.records[b.def.Name]
	w.Config.Unwritten = false
	s.records[b.def.Name] = w
	s.mu.Unlock()
	s.decide(b.def.Name, asked)
	if err := <-done; err != nil {
		t.Error(err)
	}
}
