// SPDX-License-Identifier: Apache-2.0

// This file reconciles the outcome of a rebalance with the workers that run, so that as few as possible restart.
//
// A rebalance places a topology from scratch. That decides how many workers each engine gets and how they are spread over the nodes, but
// which executor goes where is arbitrary. KeepWorkers therefore keeps that shape and fills it again, beginning with the running workers.

package scheduler

import (
	"cmp"
	"maps"
	"slices"
)

// Keep says how far KeepWorkers may depart from an outcome.
type Keep int

const (
	// KeepPorts changes only the ports of the outcome's workers, so every node gets the executors that the scheduler chose for it.
	KeepPorts Keep = iota
	// KeepLoad also deals the executors out again, evenly, and exchanges nodes that have equally many free slots.
	KeepLoad
	// KeepSpread is like KeepLoad, but leaves a worker on a node with fewer free slots if the topology is spread as widely.
	KeepSpread
)

// keptWorker is a running or a planned worker. The port of a planned one is 0 until it has one.
type keptWorker struct {
	slot      Slot
	executors []Executor // ascending
}

// keepPass holds the working state of KeepWorkers.
type keepPass struct {
	t     *Topology
	nodes map[string]*keptNode
	// running holds the live workers that may stay on their slots, ordered by slot.
	running []keptWorker
	// busy holds the slots on which a worker runs now, is ending, or ran until it died.
	busy map[Slot]bool
}

// keptNode is a supervisor that may get work.
type keptNode struct {
	*Supervisor
	// ports are those that no other topology has, ascending.
	ports []int32
	// planned counts the workers that the node is to have, claimed those of them that stand for a running worker, and waiting the
	// running workers that may still claim one.
	planned, claimed, waiting int
}

// KeepWorkers returns the outcome of topology i, which was marked Rebalance in the pass that gave out, with as many unchanged workers as
// keep allows. A worker whose executors change gets a port on which no worker runs, if its node has one. It can then start while its
// predecessor stops, and no other worker mistakes the one for the other.
func KeepWorkers(in *Input, out *Output, i int, keep Keep) Outcome {
	o := out.Topologies[i]
	k := newKeepPass(in, out, i)
	planned := workersOf(o.Placements)
	if slices.ContainsFunc(planned, func(w keptWorker) bool { return k.nodes[w.slot.Node] == nil }) {
		return o
	}
	if keep != KeepPorts && len(o.Unplaced) == 0 && k.oneLayout() {
		planned = k.refill(planned, keep)
	}
	unfit := func(w keptWorker) bool {
		return (k.nodes[w.slot.Node].NoJava || k.t.LackingRelease[w.slot.Node]) && k.t.Engines[w.executors[0]] == ""
	}
	if slices.ContainsFunc(planned, unfit) && k.t.Dataflow == nil || !k.choosePorts(planned) {
		return o
	}
	o.Placements = nil
	for _, w := range planned {
		for _, e := range w.executors {
			o.Placements = append(o.Placements, Placement{e, w.slot})
		}
	}
	slices.SortFunc(o.Placements, func(a, b Placement) int { return compareExecutors(a.Executor, b.Executor) })
	o.Changed = differs(o.Placements, slices.SortedFunc(slices.Values(k.t.Current), func(a, b Current) int { return compareExecutors(a.Executor, b.Executor) }))
	return o
}

func newKeepPass(in *Input, out *Output, i int) *keepPass {
	k := &keepPass{t: &in.Topologies[i], nodes: map[string]*keptNode{}, busy: map[Slot]bool{}}
	taken, dead := map[Slot]bool{}, map[Slot]bool{}
	for other := range in.Topologies {
		for _, c := range in.Topologies[other].Current {
			k.busy[c.Slot] = true
			dead[c.Slot] = dead[c.Slot] || !c.Alive
		}
		for _, p := range out.Topologies[other].Placements {
			taken[p.Slot] = taken[p.Slot] || other != i
		}
	}
	for _, at := range k.t.Ending {
		k.busy[at] = true
	}
	for n := range in.Supervisors {
		if s := &in.Supervisors[n]; out.Blacklist[s.ID].Until == 0 {
			ports := slices.Compact(slices.Sorted(slices.Values(s.Ports)))
			k.nodes[s.ID] = &keptNode{Supervisor: s, ports: slices.DeleteFunc(ports, func(port int32) bool { return taken[Slot{s.ID, port}] })}
		}
	}
	current := make([]Placement, len(k.t.Current))
	for n, c := range k.t.Current {
		current[n] = c.Placement
	}
	k.running = slices.DeleteFunc(workersOf(current), func(w keptWorker) bool {
		return dead[w.slot] || k.nodes[w.slot.Node] == nil || !slices.Contains(k.nodes[w.slot.Node].ports, w.slot.Port)
	})
	return k
}

// workersOf groups placements by slot, in the order of the slots.
func workersOf(placements []Placement) []keptWorker {
	bySlot := map[Slot][]Executor{}
	for _, p := range placements {
		bySlot[p.Slot] = append(bySlot[p.Slot], p.Executor)
	}
	workers := make([]keptWorker, 0, len(bySlot))
	for at, executors := range bySlot {
		slices.SortFunc(executors, compareExecutors)
		workers = append(workers, keptWorker{at, executors})
	}
	slices.SortFunc(workers, func(a, b keptWorker) int {
		return cmp.Or(cmp.Compare(a.slot.Node, b.slot.Node), cmp.Compare(a.slot.Port, b.slot.Port))
	})
	return workers
}

// oneLayout reports whether any node can take any of the topology's keyed states.
func (k *keepPass) oneLayout() bool {
	for _, s := range k.t.States {
		if s.Layout != 0 {
			return false
		}
	}
	return true
}

// choosePorts gives each planned worker that keeps running its own port, and the others a free one. It returns false if a node has too few.
func (k *keepPass) choosePorts(planned []keptWorker) bool {
	byFirst, given := map[Executor]keptWorker{}, map[Slot]bool{}
	for _, w := range k.running {
		if !slices.Contains(k.t.Ending, w.slot) {
			byFirst[w.executors[0]] = w
		}
	}
	for n := range planned {
		w := &planned[n]
		w.slot.Port = 0
		if old := byFirst[w.executors[0]]; old.slot.Node == w.slot.Node && slices.Equal(old.executors, w.executors) {
			w.slot, given[old.slot] = old.slot, true
		}
	}
	for _, busy := range []bool{false, true} {
		for n := range planned {
			w := &planned[n]
			for _, port := range k.nodes[w.slot.Node].ports {
				if at := (Slot{w.slot.Node, port}); w.slot.Port == 0 && !given[at] && k.busy[at] == busy {
					w.slot, given[at] = at, true
				}
			}
		}
	}
	return len(given) == len(planned)
}

// claim gives one of the planned workers to a node on which a worker runs. If the plan has none left there, it takes one from a node
// that is no better a choice.
func (k *keepPass) claim(id string, keep Keep) bool {
	n := k.nodes[id]
	if n.claimed == n.planned {
		var from *keptNode
		for _, other := range k.nodes {
			if other.planned <= other.claimed+other.waiting || !n.asGoodAs(other, keep) {
				continue
			}
			if from == nil || cmp.Or(cmp.Compare(other.planned, from.planned), cmp.Compare(other.ID, from.ID)) > 0 {
				from = other
			}
		}
		if from == nil {
			return false
		}
		from.planned--
		n.planned++
	}
	n.claimed++
	return true
}

// asGoodAs reports whether one more worker on n is as good as the last one planned on other, in the order of pass.nextSlots.
func (n *keptNode) asGoodAs(other *keptNode, keep Keep) bool {
	if n.Slow != other.Slow {
		return other.Slow
	}
	if n.planned != other.planned-1 {
		return n.planned < other.planned
	}
	return keep == KeepSpread || len(n.ports) >= len(other.ports)
}

// unclaimed returns the node of each planned worker that stands for no running one, with one from each node in turn.
func (k *keepPass) unclaimed() (ids []string) {
	sorted := slices.Sorted(maps.Keys(k.nodes))
	for round, more := 0, true; more; round++ {
		more = false
		for _, id := range sorted {
			if n := k.nodes[id]; n.claimed+round < n.planned {
				ids, more = append(ids, id), true
			}
		}
	}
	return ids
}
