// SPDX-License-Identifier: Apache-2.0

// This file converts the plans at the end of a pass into the outcomes and status texts that the caller gets.

package scheduler

import (
	"fmt"
	"slices"

	"github.com/gust-stream/gust/internal/format/errcode"
)

// fullyScheduled is the status of a completely scheduled topology. Storm's clients match this text.
const fullyScheduled = errcode.FullyScheduled

func (p *pass) outcome(a *inputTopology) Outcome {
	o := Outcome{ID: a.id}
	plans := p.plans[a.first:a.last]
	placed := 0
	for i := range plans {
		placed += len(plans[i].executors) - plans[i].unplaced
	}
	if placed > 0 {
		o.Placements = make([]Placement, 0, placed)
	}
	for i := range plans {
		plan := &plans[i]
		o.Workers += len(plan.used)
		o.Returned = o.Returned || plan.returned
		for k, s := range plan.place {
			if s == none {
				o.Unplaced = append(o.Unplaced, plan.executors[k])
				continue
			}
			o.Placements = append(o.Placements, Placement{plan.executors[k], p.slots[s].Slot})
		}
	}
	if len(plans) > 1 {
		slices.SortFunc(o.Placements, func(a, b Placement) int { return compareExecutors(a.Executor, b.Executor) })
		slices.SortFunc(o.Unplaced, compareExecutors)
	}
	o.Changed = differs(o.Placements, a.current)
	o.Status = p.status(a, &o)
	o.Stuck = len(plans) > 0 && plans[0].flow.isStuck()
	return o
}

// differs reports whether a new placement differs from the previous assignment. Both must be sorted by executor.
func differs(now []Placement, before []Current) bool {
	if len(now) != len(before) {
		return true
	}
	for i := range now {
		if now[i] != before[i].Placement {
			return true
		}
	}
	return false
}

// status returns the scheduling status that users see, which says how much of the topology is placed and why the rest is not. It also sets
// o.Lack to the error code of the shortage.
func (p *pass) status(a *inputTopology, o *Outcome) string {
	if plan := &p.plans[a.first]; plan.flow != nil {
		return p.dataflowStatus(plan)
	}
	placed, all := len(o.Placements), len(o.Placements)+len(o.Unplaced)
	needs := a.needs()
	workers := a.workers
	if workers > 0 {
		workers = max(workers, len(a.engines))
	}
	var why string
	if len(o.Unplaced) > 0 || o.Workers < min(workers, all) {
		why, o.Lack = p.why(workers)
		if unfit, lack := p.whyUnfit(a); workers > 0 && unfit != "" {
			why = unfit
			o.Lack = lack
		}
	}
	switch {
	case len(o.Unplaced) > 0:
		status := fmt.Sprintf("Not all executors scheduled: %d of %d placed on %d of %d workers, %s", placed, all, o.Workers, workers, why)
		if p.free > 0 && slices.ContainsFunc(o.Unplaced, func(e Executor) bool { return p.plans[a.first].states[e].Layout != 0 }) {
			status += ", but on supervisors with another layout of keyed states"
		}
		if needs != "" {
			status += ", the topology takes " + needs
		}
		return status
	case o.Workers < min(workers, all) && o.Lack == "" && p.awaitsRebalance(a):
		o.Lack = errcode.NoRebalance
		return fmt.Sprintf("%s on %d of %d workers, because its tasks stay with their large keyed states", fullyScheduled, o.Workers, workers)
	case o.Workers < min(workers, all):
		return fmt.Sprintf("%s on %d of %d workers, %s", fullyScheduled, o.Workers, workers, why)
	case needs != "":
		return fullyScheduled + " on " + needs
	default:
		return fullyScheduled
	}
}

// awaitsRebalance reports whether slots are free that a topology cannot use until a rebalance, because its executors stay with their large
// states.
func (p *pass) awaitsRebalance(a *inputTopology) bool {
	return p.free > 0 && slices.ContainsFunc(p.plans[a.first:a.last], func(plan topologyPlan) bool { return plan.hasLargeStates() })
}

// why returns the part of a status that explains why a topology gets no more slots, and the matching error code, if there is one.
func (p *pass) why(workers int) (string, errcode.Code) {
	if workers <= 0 {
		return fmt.Sprintf("the topology asks for %d workers", workers), ""
	}
	if p.free > 0 {
		return fmt.Sprintf("%d slots are free", p.free), ""
	}
	var dead, barred, offered int
	for i := range p.nodes {
		n := &p.nodes[i]
		offered += int(n.end - n.first)
		for s := n.first; s < n.end; s++ {
			switch {
			case p.slots[s].owner != -1:
			case n.barred:
				barred++
			case p.slots[s].dead:
				dead++
			}
		}
	}
	text := fmt.Sprintf("no free slot: %d supervisors offer %d", len(p.nodes), offered)
	if dead > 0 {
		text += fmt.Sprintf(", %d held back because a worker died there", dead)
	}
	if barred > 0 {
		text += fmt.Sprintf(", %d blacklisted", barred)
	}
	return text, errcode.NoSlot
}
