// SPDX-License-Identifier: Apache-2.0

package host

// This file adds the edges between sites to a worker's gauges.

import (
	"time"

	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/thrift/monitor"
)

// describeBorder describes an outbox or an inbox, without any statistics.
func describeBorder(s *graph.Stage, into *monitor.StageGauge) {
	b := s.Border
	if b == nil {
		return
	}
	if into.Kind = monitor.Outbox; s.IsInbox() {
		into.Kind = monitor.Inbox
	}
	into.Crossing = &monitor.Crossing{
		Outbox: b.Outbox, Inbox: b.Inbox, From: b.From, To: b.To, Operator: b.Operator, Combined: b.Combined, State: monitor.CrossingUnknown,
	}
}

// laneSeen is what a task of an outbox or an inbox has reported before.
type laneSeen struct {
	// latest and earlier are the bytes at the last two reports.
	latest, earlier reading
	// down is when it was first seen without a connection. It is zero while it has one.
	down time.Time
}

type reading struct {
	at    time.Time
	bytes int64
}

// lane returns a task's part of an edge.
func (g *gauges) lane(t *engine.TaskStats, now time.Time) *monitor.Crossing {
	b, id := t.Border, taskID{t.Stage, t.Index}
	seen := g.lanes[id]
	if now.Sub(seen.latest.at) >= shortestSpan {
		seen.earlier = seen.latest
	}
	seen.latest = reading{now, b.Bytes}
	c := &monitor.Crossing{State: monitor.CrossingConnected, Reason: reasonOf(b.Reason), Bytes: b.Bytes, Full: b.Full}
	if !seen.earlier.at.IsZero() {
		c.ByteRate = float64(max(b.Bytes-seen.earlier.bytes, 0)) / now.Sub(seen.earlier.at).Seconds()
	}
	if g.layout.graph.Stages[t.Stage].IsOutbox() {
		c.BacklogBytes, c.BacklogRecords = &b.BacklogBytes, &b.BacklogRecords
	}
	if b.Connected {
		seen.down = time.Time{}
	} else if c.State = monitor.CrossingUnreachable; seen.down.IsZero() {
		seen.down = now
	} else {
		c.DownMillis = now.Sub(seen.down).Milliseconds()
	}
	if b.Halted {
		c.State = monitor.CrossingHalted
	}
	g.lanes[id] = seen
	return c
}
