// SPDX-License-Identifier: Apache-2.0

// This file tests the flow control of a cycle through two sites.

package border

import (
	"bytes"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/testbed"
)

// cyclic returns words with a cycle of "bolt" in us and "tally" in eu.
func cyclic() multisite.Record {
	s := words()
	s.Plan.Placement.Sites["tally"] = []string{"eu"}
	s.Cycles = []multisite.Cycle{{Bolts: []string{"bolt", "tally"}, Fed: []string{"bolt", "spout", "tally"}}}
	return s
}

func TestAFullCycleStopsItsSpoutsAndNotItsBolts(t *testing.T) {
	eu := runEU(t, t.TempDir(), cyclic())
	us := New(Config{Site: "us", Span: cyclic()}, zap.NewNop())
	acker := &worker{}
	fromUS := &batch{from: &receiver{}, tuples: make([]deliveryRecord, 1)}
	eu.mu.Lock()
	eu.routes[2].worker = acker
	eu.trees.add(fromUS)
	eu.mu.Unlock()
	acked := func(root int64) bool {
		eu.mu.Lock()
		defer eu.mu.Unlock()
		return bytes.Contains(acker.out, eu.tasks.appendAck(nil, 2, anchor{root, 1, 3}))
	}
	statuses := framesOf(eu.conn)
	eu.emit(t, 3, 0, 100)
	awaitBlocked(t, statuses, 3) // The other site is unreachable.
	eu.far.Store(us)
	awaitBlocked(t, statuses)
	often.Until(t, "the congestion", eu.congested.Load)

	underWay := ref{fromUS, 0}.root()
	eu.emit(t, 3, 100, 101)
	testbed.Must(t, write(eu.conn, (&wireTuple{task: 3, source: 4, stream: 2, values: make([]byte, 1004)}).appendFrame(nil, underWay, 1)))
	often.Until(t, "the ack of the tuple that is under way", func() bool { return acked(underWay) })
	flow := eu.Flow("us")
	if acked(100) {
		t.Error("the spout's tuple was acked although the cycle is congested")
	}
	if !flow.Congested {
		t.Errorf("the flow is not reported as congested: %+v", flow)
	}
	if !flow.Blocked {
		t.Errorf("the flow is not reported as blocked: %+v", flow)
	}
	arrived(t, us, 102)
	often.Until(t, "the ack of the spout's tuple", func() bool { return acked(100) })
}

func TestTheCongestionOfAnotherSiteCounts(t *testing.T) {
	for site, want := range map[string]bool{"eu": true, "us": false} { // With tally in us, the cycle crosses no border.
		s := cyclic()
		s.Plan.Placement.Sites["tally"] = []string{site}
		b := New(Config{Site: "eu", Span: s, Congested: func() bool { return true }}, zap.NewNop())
		b.checkCongestion()
		if b.congested.Load() != want {
			t.Errorf("with tally in %s, congested is %t", site, !want)
		}
	}
}
