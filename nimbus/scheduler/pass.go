// SPDX-License-Identifier: Apache-2.0

// This file holds the working state of one pass and how it is read from the input.

package scheduler

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/internal/format/javacompat"
)

// slotRef is an index into pass.slots. The constant none stands for no slot.
type slotRef = int32

const none slotRef = -1

// slot is the state of one slot during a pass.
type slot struct {
	Slot
	node  int32 // the slot's supervisor, as an index into pass.nodes; -1 if no present supervisor offers the slot
	owner int32 // the plan that uses the slot, as an index into pass.plans; -1 if the slot is unused
	count int32 // number of executors on the slot
	dead  bool  // an executor on the slot has died, so this pass does not give the slot away
}

// node is the state of one supervisor during a pass. Its slots are pass.slots[first:end], sorted by port.
type node struct {
	id         string
	host, rack string
	first, end slotRef
	free       int32 // number of the node's slots that can be assigned
	barred     bool  // the node gets no new workers: it is blacklisted, or cannot run the plan that is being placed
	slow       bool
	noJava     bool // the node gets no Java workers
	layout     int
	fetches    int32 // number of workers that this pass has placed on the node and that must fetch keyed state
}

// topologyPlan is the placement that a pass is building for one topology. Under the default scheduler, a topology with several engines has
// one plan for each engine. executors is sorted by first task, and place holds each executor's slot, or none.
type topologyPlan struct {
	workers int
	// requested is the number of workers that the plan has asked for, which is its engine's share of Topology.Workers. It is set only if
	// the plan may keep extra workers from migrations or from the recovery of lost states, and is 0 otherwise.
	requested int
	executors []Executor
	place     []slotRef
	used      []slotRef // the slots that hold the plan's executors, each listed once
	unplaced  int
	// previousSlots counts the plan's slots in the current assignment, dead or alive. The plan may keep that many workers, and only
	// replaces the dead workers. The field is 0 unless migrations or the recovery of lost states may have given the plan extra workers.
	previousSlots int
	// last is the index in pass.plans that follows the topology's last plan. Two plans belong to the same topology if this value is equal.
	last      int32
	java      bool
	noRelease map[string]bool // ids of the supervisors that lack the Storm release for the plan's Java workers
	stateful  bool
	states    map[Executor]State
	spread    Spread
	returned  bool  // this pass has moved an executor back to the primary of its large states
	flow      *flow // the plan's dataflow data; nil unless the topology is a dataflow
}

// inputTopology holds what a pass keeps of one entry of Input.Topologies. The topology's plans are pass.plans[first:last].
type inputTopology struct {
	id          string
	workers     int
	current     []Current // the topology's current assignment, sorted; read-only, because it may be the caller's slice
	engines     []Engine  // the engine of each plan; empty if the topology names no engines
	first, last int32
}

// pass is the working state of one scheduling pass. The default scheduler keeps the counters node.free, pass.free, slot.count and
// topologyPlan.unplaced up to date, so that checking whether a topology needs work takes constant time.
type pass struct {
	nodes   []node // the supervisors, sorted by id in Java's string order
	index   map[string]int32
	slots   []slot
	foreign map[Slot]slotRef // assigned slots that no supervisor offers any more
	inputs  []inputTopology
	plans   []topologyPlan
	free    int
	noJava  []int32 // indices of the nodes that get no Java workers
	order   []int32 // reused buffer for the node indices, sorted by free slots
}

func newPass(in Input) (*pass, error) {
	p := &pass{index: make(map[string]int32, len(in.Supervisors))}
	if err := p.addSupervisors(in.Supervisors); err != nil {
		return nil, err
	}
	p.inputs = make([]inputTopology, len(in.Topologies))
	p.plans = make([]topologyPlan, 0, len(in.Topologies))
	seen := make(map[string]bool, len(in.Topologies))
	for i := range in.Topologies {
		if seen[in.Topologies[i].ID] {
			return nil, fmt.Errorf("topology %q is %w", in.Topologies[i].ID, ErrDuplicate)
		}
		seen[in.Topologies[i].ID] = true
		p.addTopology(&p.inputs[i], &in.Topologies[i])
	}
	for i := range p.nodes {
		p.recount(&p.nodes[i])
	}
	return p, nil
}

// addSupervisors creates the nodes, sorted by id, and their slots, sorted by port. Every later step relies on this order.
func (p *pass) addSupervisors(list []Supervisor) error {
	total := 0
	sorted := make([]*Supervisor, len(list))
	for i := range list {
		sorted[i] = &list[i]
		total += len(list[i].Ports)
	}
	slices.SortFunc(sorted, func(a, b *Supervisor) int { return javacompat.Compare(a.ID, b.ID) })
	p.nodes = make([]node, 0, len(sorted))
	p.slots = make([]slot, 0, total)
	anyJava := slices.ContainsFunc(sorted, func(s *Supervisor) bool { return !s.NoJava })
	for _, s := range sorted {
		if _, twice := p.index[s.ID]; twice {
			return fmt.Errorf("supervisor %q is %w", s.ID, ErrDuplicate)
		}
		n := int32(len(p.nodes))
		p.index[s.ID] = n
		ports := slices.Compact(slices.Sorted(slices.Values(s.Ports)))
		first := slotRef(len(p.slots))
		for _, port := range ports {
			p.slots = append(p.slots, slot{Slot: Slot{s.ID, port}, node: n, owner: -1})
		}
		p.nodes = append(p.nodes, node{
			id: s.ID, host: cmp.Or(s.Host, s.ID), rack: s.Rack, slow: s.Slow, layout: s.Layout, first: first, end: slotRef(len(p.slots)),
		})
		if s.NoJava && anyJava {
			p.nodes[n].noJava = true
			p.noJava = append(p.noJava, n)
		}
	}
	return nil
}

// addTopology creates the plans of a topology. Unless the topology is being rebalanced, its live executors keep their slots.
func (p *pass) addTopology(a *inputTopology, t *Topology) {
	a.id, a.workers = t.ID, t.Workers
	executors := slices.Clone(t.Executors)
	if !slices.IsSortedFunc(executors, compareExecutors) {
		slices.SortFunc(executors, compareExecutors)
	}
	executors = slices.Compact(executors)
	a.current = t.Current
	byExecutor := func(a, b Current) int { return compareExecutors(a.Executor, b.Executor) }
	if !slices.IsSortedFunc(a.current, byExecutor) {
		a.current = slices.Clone(a.current)
		slices.SortStableFunc(a.current, byExecutor)
	}
	if t.Dataflow != nil {
		p.addDataflow(a, t, executors)
		return
	}
	groups, workers := [][]Executor{executors}, []int{t.Workers}
	if len(t.Engines) > 0 && len(executors) > 0 {
		a.engines, groups = split(executors, t.Engines)
		if len(groups) > 1 {
			workers = shares(t.Workers, groups)
		}
	}
	a.first = int32(len(p.plans))
	a.last = a.first + int32(len(groups))
	for k, group := range groups {
		i := int32(len(p.plans))
		p.plans = append(p.plans, topologyPlan{
			workers: workers[k], executors: group, place: slices.Repeat([]slotRef{none}, len(group)), unplaced: len(group), last: a.last,
			stateful: t.Stateful, states: t.States, spread: t.Spread, java: len(a.engines) == 0 || a.engines[k] == "", noRelease: t.LackingRelease,
		})
		if !t.Rebalance {
			p.keepPlaced(i, a.current)
			plan := &p.plans[i]
			var engine Engine
			if len(a.engines) > 0 {
				engine = a.engines[k]
			}
			mayHaveSurplus := t.Stateful || len(plan.used) > plan.workers
			spread := t.Spread.Above > 0 && mayHaveSurplus
			migrated := t.Moves && engine != ""
			keepsSlots := spread || migrated
			if plan.workers > 0 && keepsSlots {
				plan.requested = plan.workers
				plan.previousSlots = slotsOfEngine(t, engine)
				plan.workers = max(plan.workers, plan.previousSlots)
			}
			if len(groups) > 1 && len(plan.used) > plan.workers {
				// This engine has more than its share of the topology's workers, and could starve the other engines, so it is placed from
				// scratch.
				p.releaseAll(plan)
			}
			p.releaseMisfits(plan)
		}
	}
}

// keepPlaced puts the live executors of plan i on their current slots, unless another plan has the slot already. It marks the slots of dead
// executors as withheld.
func (p *pass) keepPlaced(i int32, current []Current) {
	plan := &p.plans[i]
	k := 0
	for _, c := range current {
		for k < len(plan.executors) && compareExecutors(plan.executors[k], c.Executor) < 0 {
			k++
		}
		if k == len(plan.executors) || plan.executors[k] != c.Executor {
			continue // The executor no longer exists, because the topology's parallelism has changed.
		}
		s := p.find(c.Slot)
		if !c.Alive {
			p.slots[s].dead = true
			continue
		}
		available := p.slots[s].owner == -1 || p.slots[s].owner == i
		if plan.place[k] == none && available {
			p.take(i, k, s)
		}
	}
}

// find returns the index of a slot in p.slots. If no supervisor offers the slot, find adds an entry for it, because executors may still be
// running there.
func (p *pass) find(at Slot) slotRef {
	if n, ok := p.index[at.Node]; ok {
		own := p.slots[p.nodes[n].first:p.nodes[n].end]
		if k, ok := slices.BinarySearchFunc(own, at.Port, func(s slot, port int32) int { return cmp.Compare(s.Port, port) }); ok {
			return p.nodes[n].first + slotRef(k)
		}
	}
	if s, ok := p.foreign[at]; ok {
		return s
	}
	if p.foreign == nil {
		p.foreign = make(map[Slot]slotRef)
	}
	s := slotRef(len(p.slots))
	p.slots = append(p.slots, slot{Slot: at, node: -1, owner: -1})
	p.foreign[at] = s
	return s
}

// take puts executor k of plan i on slot s. The caller must update the node's count of free slots.
func (p *pass) take(i int32, k int, s slotRef) {
	plan := &p.plans[i]
	if p.slots[s].owner == -1 {
		p.slots[s].owner = i
		plan.used = append(plan.used, s)
	}
	p.slots[s].count++
	plan.place[k] = s
	plan.unplaced--
}

// recount recomputes the number of free slots of node n, and updates the cluster's total.
func (p *pass) recount(n *node) {
	p.free -= int(n.free)
	n.free = 0
	if !n.barred {
		for s := n.first; s < n.end; s++ {
			if p.assignable(s) {
				n.free++
			}
		}
	}
	p.free += int(n.free)
}

// assignable reports whether slot s is offered by a supervisor, is unused, and has had no dead executor in this pass. It ignores the
// blacklist.
func (p *pass) assignable(s slotRef) bool {
	return p.slots[s].node >= 0 && p.slots[s].owner == -1 && !p.slots[s].dead
}

// heldBack reports whether this pass withholds an unused slot because a worker has died on it. The next pass may use that slot.
func (p *pass) heldBack() bool {
	return slices.ContainsFunc(p.slots, func(s slot) bool { return s.dead && s.node >= 0 && s.owner == -1 })
}

// hideBlacklisted bars the blacklisted supervisors from new workers, so that their slots no longer count as free.
func (p *pass) hideBlacklisted(b Blacklist) {
	for id, r := range b {
		if n, ok := p.index[id]; ok && r.Until > 0 {
			p.nodes[n].barred = true
			p.recount(&p.nodes[n])
		}
	}
}

func compareExecutors(a, b Executor) int {
	if c := cmp.Compare(a.Start, b.Start); c != 0 {
		return c
	}
	return cmp.Compare(a.End, b.End)
}
