// SPDX-License-Identifier: Apache-2.0

// This file holds the types of the package and Schedule.

package scheduler

import (
	"errors"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/topology"
)

// Executor is a range of tasks that run in one thread. Both Start and End are inclusive.
type Executor struct {
	Start, End int32
}

// Slot is one port of one supervisor. Node is the supervisor's id.
type Slot struct {
	Node string
	Port int32
}

// Placement puts an executor on a slot.
type Placement struct {
	Executor Executor
	Slot     Slot
}

// Current is one entry of a topology's assignment. Alive is true if the worker sends heartbeats or still has
// time to start.
type Current struct {
	Placement
	Alive bool
}

// Supervisor is a registered supervisor with all its ports, used or not, in any order. Only the resource-aware
// scheduler looks at Resources. Host and Rack matter to it and to dataflows.
type Supervisor struct {
	ID    string
	Host  string
	Ports []int32
	// Slow says that it gets work only when no other has a free slot.
	Slow bool
	// NoJava says that it cannot start Java workers. It gets them only if no supervisor can, so that their failure names the cause.
	NoJava bool
	// Layout is the layout of the keyed states that it can host, or 0 for any.
	Layout int
	// Rack is the rack of its host, or "" for the default rack.
	Rack string
	// Resources is what it offers, under the names of SupervisorInfo.resources_map.
	Resources map[string]float64
	// Reserved is the part of that which no new executor may get, such as the memory of keyed state.
	Reserved []topology.Request
	// StandbyJVMs says that it gives each Java worker a warm standby JVM, whatever the topology's conf says.
	StandbyJVMs bool
}

// Topology is what one topology wants and has.
type Topology struct {
	ID string
	// Workers is the number of slots the topology may use (StormBase.num_workers).
	Workers int
	// Executors are all executors it should run, in any order.
	Executors []Executor
	// Engines names the engine of each executor that does not run on Java; executors
	// of different engines never share a slot.
	Engines map[Executor]Engine
	// LackingRelease has the supervisors that get none of its Java workers, because they lack its release of Storm or its version
	// of field state.
	LackingRelease map[string]bool
	// Moves is true if non-Java executors may have been migrated individually. Their slots are then kept even
	// if they are unevenly filled or outnumber Workers.
	Moves bool
	// Current is its assignment as last written, in any order; empty if none.
	Current []Current
	// Rebalance ignores Current: all executors are placed from scratch, and their slots are free in this same
	// pass.
	Rebalance bool
	// Stateful is true if its executors have keyed state that must be transferred when they move.
	Stateful bool
	// States describes the keyed state of each executor for which it is known.
	States map[Executor]State
	// Spread lets it have more than Workers after the loss of large states.
	Spread Spread
	// Demand is what the resource-aware scheduler needs to know. That scheduler ignores Workers and Moves.
	Demand *Demand
	// Tracking marks the spouts and ackers, whose tuple trees a restart loses. Only KeepWorkers reads it, and keeps their workers first.
	Tracking map[Executor]bool
	// Ending lists the slots whose workers are ending, or must restart even if their executors stay. Only KeepWorkers reads it, and
	// uses these slots last.
	Ending []Slot
	// Dataflow is nil unless the topology is a dataflow.
	Dataflow *Dataflow
}

// Input is everything a pass looks at.
type Input struct {
	// Now is the time in seconds; only differences count.
	Now int64
	// Kind is the scheduler to use; the zero value is the default one.
	Kind Kind
	// Supervisors are those present, each id once.
	Supervisors []Supervisor
	// Topologies are served in this order when slots are scarce, each id once.
	Topologies []Topology
	// Blacklist is Output.Blacklist of the pass before; nil at first.
	Blacklist Blacklist
	// Limits of the blacklist; the zero value switches it off.
	Limits BlacklistLimits
	// Resources holds the settings of the resource-aware scheduler.
	Resources Resources
}

// Output is the result of a pass.
type Output struct {
	// Topologies has one outcome for each of Input.Topologies, in the same order.
	Topologies []Outcome
	// Blacklist goes into the next pass's Input.
	Blacklist Blacklist
	// Released are the supervisors that this pass took off the blacklist before
	// their time because slots were lacking, sorted.
	Released []string
	// Again is true if a topology lacks slots while some are withheld because a worker died on them. The next
	// pass may use those, so the caller should run one after writing the assignments.
	Again bool
}

// Outcome is what a pass decided for one topology.
type Outcome struct {
	ID string
	// Placements has every executor that has a slot, by ascending first task.
	Placements []Placement
	// Unplaced are the executors without a slot, by ascending first task.
	Unplaced []Executor
	// Workers is the number of slots in use.
	Workers int
	// Changed says that Placements differs from the topology's Current.
	Changed bool
	// Status is one sentence for people: "Fully Scheduled", or how much is
	// placed and what is missing.
	Status string
	// Lack is the code of what Status says is missing, or "".
	Lack errcode.Code
	// EvictedBy is the id of the topology for which this one has lost its workers in this pass, or "". It may have been placed again.
	EvictedBy string
	// Stuck says that the rebalance of a dataflow has found no room for its tasks, which keep their slots.
	Stuck bool
	// Returned says that executors have gone back to their State.Holder.
	Returned bool
}

// ErrDuplicate marks an input that names a supervisor or a topology twice.
var ErrDuplicate = errors.New("named twice")

// Schedule runs one pass. It fails only if the input names a supervisor or a topology twice. Other
// inconsistencies, such as a duplicate executor, two topologies on one slot or an unknown node, affect only
// the entry concerned.
func Schedule(in Input) (Output, error) {
	if in.Kind == ResourceAware {
		return scheduleResources(in)
	}
	p, err := newPass(in)
	if err != nil {
		return Output{}, fmt.Errorf("schedule %d topologies: %w", len(in.Topologies), err)
	}
	next := in.Blacklist.observe(in.Now, in.Limits, p)
	next, released := next.release(p)
	p.hideBlacklisted(next)
	for i := range p.plans {
		p.regroup(int32(i))
	}
	p.reclaimSurplus() // Before regroup, it would free slots that their executors take again.
	switch in.Kind {
	case Even:
		p.placeAll()
	default:
		p.balance()
	}
	for i := range p.plans {
		p.placeDataflow(int32(i)) // It can do without free slots, so it may not have had its turn.
		p.joinWorkers(int32(i))
	}
	out := Output{
		Topologies: make([]Outcome, len(p.inputs)),
		Blacklist:  next,
		Released:   released,
	}
	out.Again = p.heldBack() && slices.ContainsFunc(p.plans, func(plan topologyPlan) bool { return plan.lacking() > 0 })
	out.Again = out.Again || slices.ContainsFunc(p.plans, p.awaitsOwnWorker)
	for i := range p.inputs {
		out.Topologies[i] = p.outcome(&p.inputs[i])
	}
	return out, nil
}
