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

// Current is one executor's entry in a topology's existing assignment. Alive is true if the executor's worker sends heartbeats or still has
// time to start.
type Current struct {
	Placement
	Alive bool
}

// Supervisor is a registered supervisor with all its ports, used or not, in any order. Only the resource-aware scheduler reads Resources.
// Host and Rack affect only the resource-aware scheduler and the placement of dataflows.
type Supervisor struct {
	ID    string
	Host  string
	Ports []int32
	// Slow is true if the supervisor should get work only when no other supervisor has a free slot.
	Slow bool
	// NoJava is true if the supervisor cannot start Java workers. It still gets Java workers if no supervisor can start them, so that the
	// failed launch shows the cause to the user.
	NoJava bool
	// Layout is the version of the replication protocol that the supervisor runs. The supervisor can host only keyed states that
	// supervisors of the same version store. 0 means that it can host any state.
	Layout int
	// Rack is the rack of the supervisor's host, or "" for the default rack.
	Rack string
	// Resources holds the supervisor's capacity of each resource, by the name that the supervisor registers, such as "memory.mb".
	Resources map[string]float64
	// Reserved lists the parts of Resources that no new executor may get, such as the memory that keyed state occupies.
	Reserved []topology.Request
	// StandbyJVMs is true if the supervisor gives each Java worker a warm standby JVM, whatever the topology's conf says.
	StandbyJVMs bool
}

// Topology describes the workers and executors that one topology needs, and where its executors run now.
type Topology struct {
	ID string
	// Workers is the number of slots the topology may use (StormBase.num_workers).
	Workers int
	// Executors lists all executors that the topology should run, in any order.
	Executors []Executor
	// Engines names the engine of each executor that does not run on Java; executors
	// of different engines never share a slot.
	Engines map[Executor]Engine
	// LackingRelease holds the ids of the supervisors that get no Java workers of the topology, because they lack the topology's release of
	// Storm or its version of field state.
	LackingRelease map[string]bool
	// Moves is true if non-Java executors may have been migrated individually. Their slots are then kept even if they are unevenly filled
	// or outnumber the requested workers, so that a pass does not undo the migrations.
	Moves bool
	// Current is the topology's assignment as Nimbus last wrote it, in any order. It is empty if the topology has no assignment.
	Current []Current
	// Rebalance makes the pass ignore Current and place all executors from scratch. The topology's old slots are free for reuse in the same
	// pass.
	Rebalance bool
	// Stateful is true if the topology's executors have keyed state that must be transferred when they move.
	Stateful bool
	// States describes the keyed state of each executor for which it is known.
	States map[Executor]State
	// Spread holds the limits within which the topology gets more workers than Workers, to fetch a lost supervisor's large states in
	// parallel. The extra workers stay until a rebalance, or until another topology lacks slots. The zero value adds none.
	Spread Spread
	// Demand describes the topology's resource requests. Only the resource-aware scheduler places executors by them, and it ignores the
	// fields Workers and Moves.
	Demand *Demand
	// Tracking marks the spouts and ackers, whose restart loses the pending tuple trees. When KeepWorkers limits the restarts of a
	// rebalance, it prefers to keep the workers that run these executors. Nothing else reads the field.
	Tracking map[Executor]bool
	// Ending lists the slots whose workers are shutting down, or must restart even if their executors stay. When KeepWorkers chooses the
	// ports after a rebalance, it prefers other slots, so that a new worker need not wait. Nothing else reads the field.
	Ending []Slot
	// Dataflow is nil unless the topology is a dataflow.
	Dataflow *Dataflow
}

// Input holds all the data on which a scheduling pass depends.
type Input struct {
	// Now is the current time in seconds. Only differences between passes matter, so any origin will do.
	Now int64
	// Kind is the scheduler to use; the zero value is the default one.
	Kind Kind
	// Supervisors lists the supervisors that are present. No id may occur twice.
	Supervisors []Supervisor
	// Topologies lists the topologies in the order in which they get slots when slots are scarce. No id may occur twice.
	Topologies []Topology
	// Blacklist is Output.Blacklist of the previous pass, or nil for the first pass.
	Blacklist Blacklist
	// Limits says when a supervisor is blacklisted. The zero value switches the blacklist off.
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
	// Released lists, sorted, the supervisors that this pass took off the blacklist early because topologies lacked slots.
	Released []string
	// Again is true if a topology lacks slots while this pass withholds slots on which a worker has died. The next pass may use the
	// withheld slots, so the caller should run another pass after writing the assignments.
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
	// Changed is true if Placements differs from the topology's current assignment.
	Changed bool
	// Status is the scheduling status that users see. It is "Fully Scheduled", or says how much is placed and what is missing.
	Status string
	// Lack is the error code for the shortage that Status describes, or "" if there is no such code.
	Lack errcode.Code
	// EvictedBy is the id of the more important topology that has evicted this topology in this pass, or "". The evicted topology may have
	// been placed again on other slots.
	EvictedBy string
	// Stuck is true if the rebalance of a dataflow has found no room for the tasks of a replica, so these tasks keep their old slots.
	Stuck bool
	// Returned is true if this pass has moved executors back to the supervisor that stores their large states (State.Holder).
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
	// Extra workers are taken back only after executors have returned to their large states, because a returning executor could refill a
	// freed slot.
	p.reclaimSurplus()
	switch in.Kind {
	case Even:
		p.placeAll()
	default:
		p.balance()
	}
	for i := range p.plans {
		// A dataflow's tasks can join its running workers, so they are placed even if the steps above stopped for lack of free slots.
		p.placeDataflow(int32(i))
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
