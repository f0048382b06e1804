// SPDX-License-Identifier: Apache-2.0

// This file decides where the tasks of a dataflow run. The rules are:
//
//   - No machine has tasks of both replicas. A replica also stays off the machines that the other has in the current assignment, because
//     its workers there may still be running. The replicas share a rack only if one of them could not run otherwise.
//   - A replica gets slots for all of its waiting tasks or for none, because it cannot run in part.
//   - Waiting tasks go to new workers, up to the replica's share of the workers, and otherwise to those that run.
//   - Only a rebalance moves a live task away from its state, because only then does Nimbus move the state in time. It keeps as many
//     workers as it can, and gives each the same number of tasks of every stage, to within one.

package scheduler

import (
	"cmp"
	"slices"
)

// account is a scheduler's record of what the slots hold. Tasks are given by their index in the wish.
type usageTracker interface {
	// fits reports whether a task without a slot may be put on s, which is free or belongs to the dataflow.
	fits(k int, s slotRef) bool
	assign(k int, s slotRef)
	unassign(k int)
}

// arranger places one dataflow.
type arranger struct {
	*pass
	plan  *topologyPlan
	flow  *flow
	usage usageTracker
	// tasks lists the tasks of each replica, and before has their slots at the start.
	tasks  [maxReplicas][]int
	before []slotRef
	// replicaOn has the replica of each slot in use, and counts the number of a stage's tasks on a slot.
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
	// The replicas take turns, so that the first cannot occupy all machines.
	for grown := true; grown; {
		grown = false
		for r := range f.replicas {
			grown = a.grow(r) || grown
		}
	}
	// If both fail in the first round, one may fit on the machines that the other has given up.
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

// set puts task k on s, or on no slot, without any check.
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

// try moves task k to s if it fits there, and reports whether it did.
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

// restore returns tasks to the slots that places has at their indices.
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

// on returns the tasks of a replica that are on s, or that are waiting if s is none.
func (a *arranger) on(r int, s slotRef) []int {
	return slices.DeleteFunc(slices.Clone(a.tasks[r]), func(k int) bool { return a.plan.place[k] != s })
}

// wanted returns how many workers a replica should have. Those that moves have added are replaced when they fail.
func (f *flow) wanted(r int) int {
	share := max(1, (f.Workers+f.replicas-1-r)/f.replicas)
	if f.rebalance {
		return share
	}
	return max(share, len(f.assigned[r]))
}

// byLoad orders slots by their tasks of a stage, and then by all their tasks.
func (a *arranger) byLoad(stage Stage) func(x, y slotRef) int {
	return func(x, y slotRef) int {
		return cmp.Or(cmp.Compare(a.counts[stageOnSlot{stage, x}], a.counts[stageOnSlot{stage, y}]), cmp.Compare(a.slots[x].count, a.slots[y].count))
	}
}

// shrink frees the worst workers of a replica that has too many, and the tasks whose new resource requests no longer fit.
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

// grow gives a replica one more worker if it should have one, and reports whether it did.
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

// open moves task k to the best free slot on which it fits, and reports whether there was one.
func (a *arranger) open(k int, essential bool) bool {
	return slices.ContainsFunc(a.surroundings(a.flow.stages[k].Replica).freeSlots(essential), func(s slotRef) bool { return a.try(k, s) })
}

// deal gives each waiting task of a replica to the least loaded worker on which it fits, or else to a new one. It reports whether all
// have a slot.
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

// relocate replaces each worker of a replica by one in a better place, such as a machine that the replica does not use yet.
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

// level moves tasks until the workers of a replica have the same number of each stage, to within one.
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
