// SPDX-License-Identifier: Apache-2.0

// What the failure detector passes to other parts.

package model

import (
	"maps"
	"time"

	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/thrift/storm"
)

// Verdict is the result of one run of the failure detector.
type Verdict struct {
	// Lost holds the supervisors that have failed together with their workers.
	Lost map[string]bool
	// Suspects holds the supervisors that will soon be lost, unless a probe reaches them or one of their workers.
	Suspects map[string]bool
	// Evicted holds the sick supervisors whose executors are in Dead although they may still run.
	Evicted map[string]bool
	// Separated holds the ids of the topologies that have executors in Dead because of a Departure.
	Separated map[string]bool
	// Unlaunchable holds the supervisors that have executors in Dead because they cannot launch their worker.
	Unlaunchable map[string]bool
	// Dead holds the executors that must be placed again, by topology id.
	Dead map[string]map[storm.ExecutorID]bool
	// Awaited holds the workers of lost supervisors that are not in Dead yet, because results may be only in their memory.
	Awaited map[WorkerID]Wait
	// Provisos is indexed by topology id.
	Provisos map[string]Proviso
}

// WorkerID names a worker by its topology's id and its slot.
type WorkerID struct {
	Topology string
	Slot     Slot
}

// Wait describes a worker that gets Storm's time.
type Wait struct {
	// Limit is the silence after which it is replaced.
	Limit time.Duration
	// Why names one of its components, and says what that would lose.
	Why string
}

// Proviso is the condition on which some executors of a topology are dead before Storm's time. Placing them must restart no worker that
// would lose results, as a scheduler does when it is short of slots.
type Proviso struct {
	// Early holds those executors.
	Early map[storm.ExecutorID]bool
	// Spared holds the slots of those workers.
	Spared map[Slot]bool
}

// WithoutEarly returns the verdict in which the executors of all provisos are alive.
func (j Verdict) WithoutEarly() Verdict {
	j.Dead = maps.Clone(j.Dead)
	for topology, p := range j.Provisos {
		dead := maps.Clone(j.Dead[topology])
		maps.DeleteFunc(dead, func(id storm.ExecutorID, _ bool) bool { return p.Early[id] })
		j.Dead[topology] = dead
	}
	return j
}

// IsDead reports whether an executor must be placed again.
func (j Verdict) IsDead(topology string, id storm.ExecutorID) bool { return j.Dead[topology][id] }

// Equal reports whether two verdicts lead to the same placement. It ignores suspects.
func (j Verdict) Equal(other Verdict) bool {
	sameProvisos := maps.EqualFunc(j.Provisos, other.Provisos, func(a, b Proviso) bool { return maps.Equal(a.Early, b.Early) && maps.Equal(a.Spared, b.Spared) })
	return sameProvisos && maps.Equal(j.Lost, other.Lost) && maps.EqualFunc(j.Dead, other.Dead, maps.Equal[map[storm.ExecutorID]bool, map[storm.ExecutorID]bool])
}

// WorkerDeaths is a supervisor's latest report on the workers of one slot, in this process's time. It is immutable.
type WorkerDeaths struct {
	// Received is when the report arrived.
	Received time.Time
	// Times lists when the workers died, in ascending order, and Why is the cause of the last death.
	Times []time.Time
	Why   string
	// Cause is the code of Why.
	Cause errcode.Code
	// Obstacle is the reason why no worker can be launched at all, or "".
	Obstacle string
	// Preparing is true while the supervisor installs the topology's dependencies.
	Preparing bool
}

// Later returns the later of two times.
func Later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
