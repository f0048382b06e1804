// SPDX-License-Identifier: Apache-2.0

// This file decides where the tasks of a dataflow run. The rules are:
//
//   - No machine has tasks of both replicas. A replica also avoids the machines that the other replica has in the current assignment,
//     because the workers there may still be running. The replicas share a rack only if one replica could not run otherwise.
//   - A replica gets slots for all of its unplaced tasks or for none, because it cannot run in part.
//   - Unplaced tasks go to new workers, up to the replica's share of the workers, and otherwise to the replica's running workers.
//   - Only a rebalance moves a live task away from its state, because only then does Nimbus move the state in time. A rebalance keeps
//     as many workers as it can, and gives each worker the same number of tasks of every stage, to within one.

package scheduler

import (
	"cmp"
	"slices"
)

// usageTracker records which executors are on which slots, so that the rules for dataflows and for large states work with both schedulers.
// The argument k is an executor's index in topologyPlan.executors.
type usageTracker interface {
	// fits reports whether unplaced executor k may be put on slot s, which is free or belongs to the same topology.
	fits(k int, s slotRef) bool
	// assign puts unplaced executor k on slot s, without checking that it fits.
	assign(k int, s slotRef)
	// unassign takes executor k off its slot.
	unassign(k int)
}

// arranger places one dataflow.
type arranger struct {
	*pass
	plan  *topologyPlan
	flow  *flow
	usage usageTracker
	// tasks lists the tasks of each replica, as indices into the plan's executors. before holds the slot that each task had at the start,
	// to which a replica returns if not all of its tasks find room.
	tasks  [maxReplicas][]int
	before []slotRef
	// replicaOn maps each slot in use to the replica whose worker runs there. counts holds the number of tasks of each stage on each slot,
	// by which each stage is spread evenly over the workers.
	replicaOn map[slotRef]int
	counts    map[stageOnSlot]int
}

type stageOnSlot struct {
	stage Stage
	slot  slotRef
}

// arrange places the waiting tasks of a dataflow, and carries out its rebalance.
func arrange(p *pass, plan *topologyPlan, usage usageTracker) {
	f := plan.flow
	a := &arranger{
		pass: p, plan: plan, flow: f, usage: usage,
		before: slices.Clone(plan.place), replicaOn: map[slotRef]int{}, counts: map[stageOnSlot]int{},
	}
	for k, s := range plan.place {
		r := f.stages[k].Replica
		if a.tasks[r] = append(a.tasks[r], k); s != none {
			a.replicaOn[s] = r
			a.counts[stageOnSlot{f.stages[k], s}]++
		}
	}
	for r := 0; r < f.replicas && f.rebalance; r++ {
		a.shrink(r)
	}
	// The replicas open workers in turns, so that the first replica cannot occupy all machines.
	for grown := true; grown; {
		grown = false
		for r := range f.replicas {
			grown = a.grow(r) || grown
		}
	}
	// Place all remaining tasks of each replica, or else undo the replica's changes. Two replicas get two rounds: if both fail in the
	// first, one may then fit on the machines that the other has given up.
	for range f.replicas {
		for r := range f.replicas {
			if len(a.on(r, none)) > 0 && !a.deal(r) {
				a.restore(a.tasks[r], a.before)
				f.stuck[r] = len(a.on(r, none)) == 0
			}
		}
	}
	for r := 0; r < f.replicas && f.rebalance; r++ {
		a.relocate(r)
		a.level(r)
	}
	f.rebalance = false
}

// set moves task k to slot s without checking that it fits. If s is none, the task becomes unplaced.
func (a *arranger) set(k int, s slotRef) {
	stage := a.flow.stages[k]
	if from := a.plan.place[k]; from != none {
		a.counts[stageOnSlot{stage, from}]--
		a.usage.unassign(k)
	}
	if s != none {
		a.counts[stageOnSlot{stage, s}]++
		a.replicaOn[s] = stage.Replica
		a.usage.assign(k, s)
	}
}

// try moves task k to slot s if the task fits there, and reports whether it has moved the task.
func (a *arranger) try(k int, s slotRef) bool {
	to := a.plan.place[k]
	a.set(k, none)
	fits := a.usage.fits(k, s)
	if fits {
		to = s
	}
	a.set(k, to)
	return fits
}

// restore moves each task k in tasks back to the slot places[k].
func (a *arranger) restore(tasks []int, places []slotRef) {
	for _, k := range tasks {
		a.set(k, none)
	}
	for _, k := range tasks {
		a.set(k, places[k])
	}
}

// workers returns the slots of a replica, in ascending order.
func (a *arranger) workers(r int) []slotRef {
	slots := slices.DeleteFunc(slices.Clone(a.plan.used), func(s slotRef) bool { return a.replicaOn[s] != r })
	slices.Sort(slots)
	return slots
}

// on returns the tasks of replica r that are on slot s. If s is none, it returns the replica's unplaced tasks.
func (a *arranger) on(r int, s slotRef) []int {
	return slices.DeleteFunc(slices.Clone(a.tasks[r]), func(k int) bool { return a.plan.place[k] != s })
}

// wanted returns how many workers replica r should have: its share of the dataflow's workers. Except in a rebalance, the result is at least
// the replica's current number, so that a worker that a migration has added is replaced when it fails.
func (f *flow) wanted(r int) int {
	share := max(1, (f.Workers+f.replicas-1-r)/f.replicas)
	if f.rebalance {
		return share
	}
	return max(share, len(f.assigned[r]))
}

// byLoad returns a comparison that orders slots by their number of tasks of one stage, and then by their total number of tasks.
func (a *arranger) byLoad(stage Stage) func(x, y slotRef) int {
	return func(x, y slotRef) int {
		return cmp.Or(cmp.Compare(a.counts[stageOnSlot{stage, x}], a.counts[stageOnSlot{stage, y}]), cmp.Compare(a.slots[x].count, a.slots[y].count))
	}
}

// shrink begins the rebalance of replica r. It frees workers, those on the least suitable slots first, until the replica has no more than
// its share of the workers. It also unassigns the tasks whose changed resource requests no longer fit on their slots.
func (a *arranger) shrink(r int) {
	for workers := a.workers(r); len(workers) > a.flow.wanted(r); workers = a.workers(r) {
		around := a.surroundings(r)
		worst := slices.MaxFunc(workers, func(x, y slotRef) int {
			return cmp.Or(around.drawbacks(x).compare(around.drawbacks(y)), cmp.Compare(a.slots[y].count, a.slots[x].count))
		})
		for _, k := range a.on(r, worst) {
			a.set(k, none)
		}
	}
	for _, k := range a.tasks[r] {
		if s := a.plan.place[k]; s != none && !a.try(k, s) {
			a.set(k, none)
		}
	}
}

// grow opens one more worker for replica r if the replica has too few, and reports whether it did. The worker starts with an unplaced task,
// or, in a rebalance, with a task from the most crowded worker.
func (a *arranger) grow(r int) bool {
	workers := a.workers(r)
	if len(workers) >= a.flow.wanted(r) {
		return false
	}
	tasks := a.on(r, none)
	if len(tasks) > 0 {
		return a.open(tasks[0], len(workers) == 0)
	}
	tasks = slices.DeleteFunc(slices.Clone(a.tasks[r]), func(k int) bool { return a.slots[a.plan.place[k]].count == 1 })
	if !a.flow.rebalance || len(tasks) == 0 {
		return false
	}
	crowd := func(k int) int { return a.counts[stageOnSlot{a.flow.stages[k], a.plan.place[k]}] }
	return a.open(slices.MaxFunc(tasks, func(x, y int) int { return cmp.Compare(crowd(x), crowd(y)) }), false)
}

// open starts a new worker by moving task k to the best free slot on which it fits, and reports whether it found a slot. essential means
// that the replica cannot run without the worker, which may then use a blacklisted supervisor or the other replica's rack.
func (a *arranger) open(k int, essential bool) bool {
	return slices.ContainsFunc(a.surroundings(a.flow.stages[k].Replica).freeSlots(essential), func(s slotRef) bool { return a.try(k, s) })
}

// deal puts each unplaced task of replica r on the least loaded worker on which it fits, or else on a new worker. It reports whether all
// tasks now have a slot.
func (a *arranger) deal(r int) bool {
	for _, k := range a.on(r, none) {
		workers := slices.DeleteFunc(a.workers(r), func(s slotRef) bool { return a.slots[s].dead })
		slices.SortStableFunc(workers, a.byLoad(a.flow.stages[k]))
		if !slices.ContainsFunc(workers, func(s slotRef) bool { return a.try(k, s) }) && !a.open(k, true) {
			return false
		}
	}
	return true
}

// relocate moves each worker of replica r to a more suitable free slot, if all the worker's tasks fit there. An example is a slot on a
// machine that the replica does not use yet. Only a rebalance does this.
func (a *arranger) relocate(r int) {
	for _, from := range a.workers(r) {
		around := a.surroundings(r)
		tasks := a.on(r, from)
		places := slices.Clone(a.plan.place)
		for _, to := range around.freeSlots(false) {
			if around.drawbacks(to).compare(around.drawbacks(from)) >= 0 {
				break
			}
			if !slices.ContainsFunc(tasks, func(k int) bool { return !a.try(k, to) }) {
				break
			}
			a.restore(tasks, places)
		}
	}
}

// level moves tasks between the workers of replica r until, for each stage, the workers' numbers of tasks differ by at most one, or no
// further task fits.
func (a *arranger) level(r int) {
	workers := a.workers(r)
	for moved := true; moved; {
		moved = false
		for _, k := range slices.Backward(a.tasks[r]) {
			stage := a.flow.stages[k]
			from := a.plan.place[k]
			if from == none {
				return
			}
			most, least := slices.MaxFunc(workers, a.byLoad(stage)), slices.MinFunc(workers, a.byLoad(stage))
			if own := a.counts[stageOnSlot{stage, from}]; own == a.counts[stageOnSlot{stage, most}] && own > a.counts[stageOnSlot{stage, least}]+1 {
				moved = a.try(k, least) || moved
			}
		}
	}
}
