// SPDX-License-Identifier: Apache-2.0

// This file takes the server's metrics snapshot.

package drpc

import "time"

// MetricsSnapshot is a metrics snapshot.
type MetricsSnapshot struct {
	// Outcomes counts the requests that have ended, and has an entry for every outcome.
	Outcomes map[Outcome]int64
	// Spent is the total time from arrival to result of the requests that succeeded.
	Spent time.Duration
	// Fetches counts the polls of spouts, including empty ones.
	Fetches int64
	// Bytes is what requests, HTTP bodies and unsent results have taken of their limits.
	Bytes     int64
	Functions map[string]FunctionMetrics
}

// FunctionMetrics describes a function that has requests or spouts.
type FunctionMetrics struct {
	Queued, Running, Spouts int
	Succeeded               int64
}

// MetricsSnapshot returns a metrics snapshot.
func (s *Server) MetricsSnapshot() MetricsSnapshot {
	b := s.broker
	b.mu.Lock()
	defer b.mu.Unlock()
	facts := MetricsSnapshot{
		Outcomes: map[Outcome]int64{}, Spent: b.spent, Fetches: b.fetches, Bytes: b.bytes + b.results.used.Load() + s.bodies.Used(),
		Functions: make(map[string]FunctionMetrics, len(b.functions)),
	}
	for _, outcome := range []Outcome{Succeeded, Failed, TimedOut, Refused, Abandoned} {
		facts.Outcomes[outcome] = b.outcomes[outcome]
	}
	for name, f := range b.functions {
		facts.Functions[name] = FunctionMetrics{Queued: f.queue.Len(), Running: f.running, Spouts: f.spouts, Succeeded: f.succeeded}
	}
	return facts
}

// refuse counts a request that was refused before it reached the broker.
func (b *broker) refuse(a answer) answer {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.outcomes[Refused]++
	return a
}
