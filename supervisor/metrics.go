// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file is the snapshot of a supervisor's metrics.

import (
	"github.com/gust-stream/gust/internal/telemetry/histogram"
	"github.com/gust-stream/gust/stateapi/shard"
	"github.com/gust-stream/gust/supervisor/slot"
)

// MetricsSnapshot is a snapshot of a supervisor's metrics.
type MetricsSnapshot struct {
	// Started is set once the supervisor serves. Nimbus is set if Nimbus accepted the last report of heartbeats.
	Started, Nimbus bool
	// Slots counts the slots in each state.
	Slots map[slot.State]int
	// Launches counts attempts to start a worker. Relaunches counts how often a worker died, hung or did not come up.
	Launches, Relaunches int64
	// StateMemory is the directory of the in-memory state tables, or "" if keyed state is disabled. StateServed is set while the
	// state server is ready.
	StateMemory string
	StateServed bool
}

// MetricsSnapshot returns a metrics snapshot. It may be called at any time, and does no I/O.
func (s *Supervisor) MetricsSnapshot() MetricsSnapshot {
	f := MetricsSnapshot{
		Started: closed(s.ready), Nimbus: s.heard.Load(), Slots: map[slot.State]int{},
		StateMemory: s.cfg.State.Memory, StateServed: s.states.Store() != nil,
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range s.ports {
		f.Slots[slot.State(p.shown.state.Load())]++
		f.Launches += p.shown.launches.Load()
		f.Relaunches += p.shown.relaunches.Load()
	}
	return f
}

// States lists the keyed states of which this supervisor is the primary. It leaves out the replicas that it stores for others.
func (s *Supervisor) States() []shard.Info {
	if store := s.states.Store(); store != nil {
		return store.Namespaces()
	}
	return nil
}

// CommitTimes returns how long the commits of keyed state have taken since the state server started.
func (s *Supervisor) CommitTimes() histogram.Snapshot {
	if store := s.states.Store(); store != nil {
		return store.CommitTimes()
	}
	return histogram.Snapshot{}
}

func closed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
