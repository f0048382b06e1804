// SPDX-License-Identifier: Apache-2.0

// Package scheduler decides which slot runs which executor. [Schedule] is a pure
// function: it takes an [Input] (the supervisors, the topologies with their current
// placement, the previous blacklist and the time) and returns an [Output] with an
// [Outcome] for each topology and the next blacklist. Nimbus decides which
// executors are alive, and writes the assignments.
//
// The package corresponds to Storm's DefaultScheduler, EvenScheduler,
// ResourceAwareScheduler, Cluster and BlacklistScheduler, and to the part of Nimbus
// that hides the slots of dead executors. compat-tests/parity/scheduler compares it with
// Storm's classes on generated clusters. [ParseKind] refuses all other schedulers.
//
// # Terms
//
//   - A node is a supervisor. A group is a supervisor, a host, a rack or the whole cluster,
//     in the tree that the resource-aware scheduler ranks. Its children are the next level.
//   - A plan is the placement that a pass builds for one topology, or, under the default
//     scheduler, for one of its engines. "Executor k" is an index into the plan's executors,
//     and the slot "none" means that an executor is unplaced, or waiting.
//   - A withheld slot is one on which an executor has died. It is free again in the next pass.
//   - A layout is a version of the replication protocol. A supervisor can host only keyed
//     states of its own layout, and layout 0 matches every other.
//   - Lost state was on a lost supervisor, so the executor's new supervisor must fetch it.
//     Large states take long to copy, so their executor should run on their primary.
//   - A replica of a dataflow is one of up to two complete sets of its tasks.
//   - The ledger is the resource-aware scheduler's account of used and free resources.
//     A job is a topology in the ledger, and a search is one attempt to place its executors.
//   - A generic resource is any resource other than memory and CPU, such as a GPU.
//     A pool is the resources that are guaranteed to one user.
//
// A rebalance places a topology from scratch. [KeepWorkers] and [KeepPlaced] then adjust
// the workers that it has planned, so that as few running workers as possible restart.
//
// # One pass
//
//  1. Read the input (pass.go). Live executors keep their slots, unless their
//     topology is marked Rebalance. A slot with a dead executor is hidden from this
//     pass, but the next pass may use it again.
//  2. Update the blacklist (blacklist.go). A supervisor that has vanished or has a
//     newly dead slot gets a fault. By default, three faults within 300 s exclude it
//     for 1800 s. If slots are short, the supervisor excluded longest is released early.
//  3. Place executors (even.go), in the order of Input.Topologies. A topology needs
//     work if it has fewer slots than it asked for, or an executor without a slot.
//     Its slots whose executor counts do not fit an even split are freed. It then
//     gets one port of the emptiest node, one of the second emptiest, and so on, and
//     executor i goes to slot i mod n.
//  4. Report what is placed, and why the rest is not (outcome.go).
//
// # The resource-aware pass
//
// The files named resource*.go replace step 3. They run only if an executor has no
// slot, so a cluster that is taken over or idle is left exactly as it is.
//
//  1. The ledger charges the running executors to their supervisors.
//  2. The topologies are ordered by their owners' guarantees and their priority.
//  3. In that order, each waiting topology gets all of its missing executors placed,
//     or none. Its executors are put in the order of their streams, and a search gives
//     each the first slot that fits on the best supervisor, backtracking if need be.
//     If that fails, topologies are evicted from the end of the order, and it runs
//     again. Evictions that do not lead to a placement are undone.
//  4. Evicted topologies that still fit on their old slots return there. Topologies
//     that are still waiting are tried once more, with their largest executors first.
//
// Step 3 makes the same choices as Storm, down to its ties and its oddities, because
// bin packing has no best answer: any other heuristic would fail on some cluster where
// Storm's heuristic succeeds. Step 4 uses only the resources that step 3 has left. The
// speed comes from keeping one ledger with an exact undo where Storm copies the cluster,
// and from ranking hosts only as far as they are needed. [NeedsJava] reports the
// settings that are not built in.
//
// # Dataflows
//
// The workers of a dataflow exchange executors without a restart, and its two
// replicas must not fail together. Both schedulers therefore leave dataflows to the files
// named dataflow*.go; dataflow_arrange.go lists the rules. The resource-aware scheduler
// contributes its limits, its priorities and its evictions, but not its search.
//
// # Invariants
//
// Tests check these on generated clusters:
//
//   - A slot serves at most one topology, and only ports that a supervisor offers are assigned.
//   - All executors of a slot use the same engine (engines.go). A topology's workers
//     are divided among its engines, and each engine gets at least one.
//   - An executor has at most one slot.
//   - No machine has executors of both replicas of a dataflow.
//   - The resource-aware scheduler adds nothing to a supervisor or worker beyond its limits.
//   - The same input gives the same output.
//   - A live executor stays unless its topology is rebalanced or evicted, or its slot
//     is freed in step 3. A second pass of the default scheduler changes nothing.
//
// # Differences from Storm
//
//   - The blacklist is per supervisor. Storm blacklists the host, which also excludes
//     the healthy supervisors on it and leaves their slots unused.
//   - A vanished supervisor gets one fault, not one per pass, because events trigger
//     passes here, not a ten-second timer. If all vanish together, none gets a fault.
//   - Topologies are served in the given order, which Nimbus makes oldest first.
//     Storm uses the order of a hash map, which depends on the Java release.
//   - After one topology's unevenly filled slots are freed, the unplaced executors of
//     all topologies are placed, as in Storm 2. Storm 3 places only that topology's.
//   - Workers with keyed state that are placed in one pass are spread over as many
//     nodes as possible, across topologies. Storm gives each worker the emptiest node.
//     Large states of a lost node get more workers than were asked for (states.go).
//   - A topology that asks for no workers but has a running worker is left alone. In
//     Storm, that topology makes the pass fail.
//   - If only some of several equally filled slots can stay, Storm keeps the slots that
//     come first in a hash map. hashorder.go reproduces that order, except for
//     collisions within a bucket (3 of 30,000 generated clusters).
//
// This package is a part of gust's implementation, and is not meant to be imported.
package scheduler
