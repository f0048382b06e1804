// SPDX-License-Identifier: Apache-2.0

// This file reads a dataflow into a pass, connects its placement to both schedulers, and describes the result.

package scheduler

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/gust-stream/gust/config"
)

// Dataflow describes a topology whose workers exchange executors while they run. All schedulers place it by the same rules
// (dataflow_arrange.go). These rules already keep workers in a rebalance, so callers do not apply KeepWorkers or KeepPlaced to it.
type Dataflow struct {
	// Workers is the number of workers of all replicas together.
	Workers int
	// Stages holds the stage and the replica to which each executor belongs.
	Stages map[Executor]Stage
	// Hosts maps the id of each supervisor in the current assignment to its host, so that the two replicas stay on different machines even
	// if a supervisor is now absent.
	Hosts map[string]string
}

// Stage identifies one replica of a stage of a dataflow. Replica is 0 or 1.
type Stage struct{ Index, Replica int }

// maxReplicas is the highest number of replicas of a dataflow.
const maxReplicas = 2

// flow is the part of a plan that only a dataflow has.
type flow struct {
	*Dataflow
	// stages holds the stage of each executor, at the same index as in topologyPlan.executors.
	stages   []Stage
	replicas int
	// assigned has the slots of each replica in the current assignment, dead or alive. A replica keeps as many workers as it has slots
	// here, and the other replica avoids the machines of these slots.
	assigned [maxReplicas]map[Slot]bool
	// favored and unfavored list the hosts that the topology's conf asks the resource-aware scheduler to prefer and to avoid.
	favored, unfavored []string
	// rebalance is true while a requested rebalance has yet to be carried out.
	// tried is true once the default scheduler has tried to place the dataflow, which it does only once in a pass.
	rebalance, tried bool
	// stuck is true for a replica whose rebalance has found no room for its tasks, which therefore stay on their old slots. The dataflow's
	// status reports the failed rebalance.
	stuck [maxReplicas]bool
}

// addDataflow creates the plan of a dataflow. Both replicas share one plan, and live executors keep their slots even in a rebalance.
func (p *pass) addDataflow(a *inputTopology, t *Topology, executors []Executor) {
	f := &flow{Dataflow: t.Dataflow, stages: make([]Stage, len(executors)), replicas: 1, rebalance: t.Rebalance}
	for k, e := range executors {
		f.stages[k] = f.Stages[e]
		f.replicas = max(f.replicas, f.stages[k].Replica+1)
	}
	if d := t.Demand; d != nil {
		f.favored, f.unfavored = d.Conf.Strings(config.TopologySchedulerFavoredNodes), d.Conf.Strings(config.TopologySchedulerUnfavoredNodes)
	}
	for r := range f.assigned {
		f.assigned[r] = map[Slot]bool{}
	}
	for _, c := range a.current {
		f.assigned[f.Stages[c.Executor].Replica][c.Slot] = true
	}
	a.first = int32(len(p.plans))
	a.last = a.first + 1
	p.plans = append(p.plans, topologyPlan{
		executors: executors, place: slices.Repeat([]slotRef{none}, len(executors)), unplaced: len(executors), last: a.last, states: t.States, flow: f,
		spread: Spread{Most: t.Spread.Most},
	})
	p.keepPlaced(a.first, a.current)
	plan := &p.plans[a.first]
	p.releaseMisfits(plan)
	if plan.waits() {
		plan.workers = max(f.Workers, len(f.assigned[0])+len(f.assigned[1]))
	}
}

// waits reports whether a topology has an executor without a slot, or is a dataflow that has yet to be rebalanced.
func (plan *topologyPlan) waits() bool {
	rebalancing := plan.flow != nil && plan.flow.rebalance
	return plan.unplaced > 0 || rebalancing
}

// placeDataflow places plan i under the default scheduler, if the plan is a dataflow that has unplaced tasks or awaits a rebalance. It
// tries each dataflow at most once in a pass.
func (p *pass) placeDataflow(i int32) {
	if plan := &p.plans[i]; plan.flow != nil && !plan.flow.tried && plan.waits() {
		plan.flow.tried = true
		arrange(p, plan, slotUsage{p, i})
	}
}

// slotUsage checks and records the placements of the plan pass.plans[index] under the default scheduler, which tracks only slots and state
// layouts, and no memory or CPU.
type slotUsage struct {
	*pass
	index int32
}

func (a slotUsage) fits(k int, s slotRef) bool {
	n := a.slots[s].node
	return n < 0 || a.nodes[n].fits(a.plans[a.index].state(k).Layout)
}

func (a slotUsage) assign(k int, s slotRef) {
	if a.take(a.index, k, s); a.slots[s].count == 1 && a.slots[s].node >= 0 {
		a.recount(&a.nodes[a.slots[s].node])
	}
}

func (a slotUsage) unassign(k int) {
	plan := &a.plans[a.index]
	s := plan.place[k]
	plan.place[k] = none
	plan.unplaced++
	if a.slots[s].count--; a.slots[s].count == 0 {
		a.release(plan, map[slotRef]bool{s: true})
	}
}

// resourceUsage checks and records the placements of one topology's executors under the resource-aware scheduler, which charges their
// resources in the ledger.
type resourceUsage struct {
	ledger *ledger
	job    *job
}

func (a resourceUsage) fits(k int, s slotRef) bool {
	return a.ledger.fits(a.job, &a.job.items[k], s) && a.isolates(s)
}

// isolates reports whether a worker on slot s would obey topology.isolate.machines, which only the round-robin strategy enforces. If the
// topology does not use the slot's supervisor yet, the topology must be below its limit of machines, and the supervisor must run no other
// topology.
func (a resourceUsage) isolates(s slotRef) bool {
	l := a.ledger
	j := a.job
	if j.strategy != roundRobinStrategy || j.machines == math.MaxInt32 || l.slots[s].node < 0 {
		return true
	}
	nodes := map[string]bool{}
	for _, own := range j.used {
		nodes[l.slots[own].Node] = true
	}
	limit := j.machines
	if j.flow != nil {
		limit = max(limit, j.flow.replicas) // Each replica of a dataflow needs a machine of its own, even above the limit.
	}
	return nodes[l.slots[s].Node] || len(nodes) < limit && l.exclusive(j, l.supervisors[l.slots[s].node])
}

func (a resourceUsage) assign(k int, s slotRef) { a.ledger.assign(a.job, k, s) }
func (a resourceUsage) unassign(k int)          { a.ledger.unassign(a.job, k) }

// scheduleDataflow places a dataflow under the resource-aware scheduler. If tasks remain unplaced, it evicts the less important topologies
// in lower, the last first. It undoes the evictions that do not help to place another replica.
func (l *ledger) scheduleDataflow(j *job, lower []*job) {
	// Exclude the dataflow from the pass's last try, which places the largest executors first and would not keep the replicas apart.
	j.hopeless = true
	arrange(l.pass, j.topologyPlan, resourceUsage{l, j})
	var evicted []*job
	for _, victim := range slices.Backward(lower) {
		waiting := j.unplaced
		if waiting == 0 || len(victim.used) == 0 {
			continue
		}
		victim.before = l.unassignAll(victim)
		evicted = append(evicted, victim)
		arrange(l.pass, j.topologyPlan, resourceUsage{l, j})
		if j.unplaced < waiting {
			for _, victim := range evicted {
				victim.evictedBy = j.id
			}
			evicted = nil
		}
	}
	for _, victim := range evicted {
		l.assignAll(victim, victim.before)
		victim.before = nil
	}
}

// hostOf returns the host of a slot's supervisor. For an absent supervisor, it falls back to Dataflow.Hosts and then to the supervisor's
// id.
func (p *pass) hostOf(f *flow, at Slot) string {
	if n, present := p.index[at.Node]; present {
		return p.nodes[n].host
	}
	return cmp.Or(f.Hosts[at.Node], at.Node)
}

// racksOf returns the known racks in which each replica has a worker.
func (p *pass) racksOf(plan *topologyPlan) (racks [maxReplicas][]string) {
	for k, s := range plan.place {
		if s == none || p.slots[s].node < 0 {
			continue
		}
		own := &racks[plan.flow.stages[k].Replica]
		if rack := p.nodes[p.slots[s].node].rack; rack != "" && rack != defaultRack && !slices.Contains(*own, rack) {
			*own = append(*own, rack)
		}
	}
	return racks
}

// commonRack returns a rack that both replicas use, or "".
func commonRack(racks [maxReplicas][]string) string {
	if i := slices.IndexFunc(racks[0], func(rack string) bool { return slices.Contains(racks[1], rack) }); i >= 0 {
		return racks[0][i]
	}
	return ""
}

const inOneRack = "; both replicas run in rack "

// RackStatus returns the warning to append to a dataflow's status if both replicas run in one rack, and otherwise "". It is for placements
// that a scheduler outside this package has made. racks maps the ids of supervisors to their racks.
func (d *Dataflow) RackStatus(placements []Placement, racks map[string]string) string {
	var used [maxReplicas][]string
	for _, p := range placements {
		own := &used[d.Stages[p.Executor].Replica]
		if rack := racks[p.Slot.Node]; rack != "" && rack != defaultRack && !slices.Contains(*own, rack) {
			*own = append(*own, rack)
		}
	}
	if rack := commonRack(used); rack != "" {
		return inOneRack + rack
	}
	return ""
}

func (f *flow) isStuck() bool { return f != nil && slices.Contains(f.stuck[:], true) }

// dataflowStatus returns the text for Outcome.Status of a dataflow. The text mentions unplaced replicas, missing workers, a rebalance
// without room, and a rack that both replicas share.
func (p *pass) dataflowStatus(plan *topologyPlan) string {
	f := plan.flow
	var incomplete [maxReplicas]bool
	for k, s := range plan.place {
		incomplete[f.stages[k].Replica] = incomplete[f.stages[k].Replica] || s == none
	}
	if r := slices.Index(incomplete[:], true); r >= 0 {
		status := fmt.Sprintf("Not all executors scheduled: %d of %d placed; ", len(plan.place)-plan.unplaced, len(plan.place))
		if f.replicas == 1 || incomplete[1-r] {
			return status + "no supervisor has a free slot and the resources for the dataflow"
		}
		return status + fmt.Sprintf("replica %d of the dataflow needs a machine on which replica %d does not run, and no such machine has room for it", r+1, 2-r)
	}
	status := fullyScheduled
	if workers := min(f.Workers, len(plan.place)); len(plan.used) < workers {
		status += fmt.Sprintf(" on %d of %d workers; it gets the others when there is room for them", len(plan.used), workers)
	}
	if f.isStuck() {
		status += "; the cluster has no room for the requested resources, so tasks have stayed where they were"
	}
	if f.replicas > 1 {
		if rack := commonRack(p.racksOf(plan)); rack != "" {
			status += inOneRack + rack
		}
	}
	return status
}
