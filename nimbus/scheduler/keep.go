// SPDX-License-Identifier: Apache-2.0

// This file adjusts the outcome of a rebalance so that as few running workers as possible have to restart.
//
// A rebalance places a topology from scratch. That decides how many workers each engine gets and how they are spread over the nodes, but
// which executor goes to which worker is arbitrary. KeepWorkers therefore keeps the number and spread of the workers, and distributes the
// executors again, beginning with the workers that already run.

package scheduler

import (
	"cmp"
	"maps"
	"slices"
)

// Keep says how much KeepWorkers may change the scheduler's outcome in order to keep running workers.
type Keep int

const (
	// KeepPorts lets KeepWorkers change only the ports of workers, so every node gets the executors that the scheduler chose for it.
	KeepPorts Keep = iota
	// KeepLoad lets KeepWorkers change ports, and also redistribute the executors evenly over the workers. A running worker may stay on its
	// node instead of the node that the scheduler chose, if its own node has at least as many available slots and the spread stays as even.
	KeepLoad
	// KeepSpread lets KeepWorkers change ports and redistribute the executors. A running worker may stay on its node instead of the node
	// that the scheduler chose, even if its own node has fewer available slots, provided that the topology is spread just as evenly.
	KeepSpread
)

// keptWorker is a worker of a rebalanced topology: either one that runs now, or one that is planned to run after the rebalance. The port of
// a planned worker is chosen last, and means nothing until then.
type keptWorker struct {
	slot      Slot
	executors []Executor // the worker's executors, sorted by first task
}

// keepPass holds the working state of KeepWorkers, which adjusts one topology's rebalance so that few workers restart.
type keepPass struct {
	t     *Topology
	nodes map[string]*keptNode
	// running holds the topology's live workers that the rebalance could leave in place, because their supervisor is not blacklisted and no
	// other topology gets their slot. They are ordered by slot.
	running []keptWorker
	// busy holds the slots on which a worker runs now, is ending, or ran until it died. A new worker gets such a slot only if its node has
	// no other, because it might have to wait for the old worker to stop.
	busy map[Slot]bool
}

// keptNode is a supervisor that is not blacklisted, and may therefore get workers of the rebalanced topology.
type keptNode struct {
	*Supervisor
	// ports lists the ports that the rebalanced topology may use on the supervisor, which are those that no other topology gets, in
	// ascending order.
	ports []int32
	// planned counts the topology's workers that the node is to have after the rebalance.
	// claimed counts the planned workers that are reserved for a worker that runs on the node now, or for that worker's replacement.
	// waiting counts the node's running workers that could stay unchanged but have not been considered yet. As many planned workers must
	// remain on the node, and cannot be moved to another node.
	planned, claimed, waiting int
}

// KeepWorkers returns an outcome for the rebalanced topology i that leaves as many running workers unchanged as keep allows. The argument
// out must be the result of Schedule for the argument in, with topology i marked Rebalance. A worker whose executors change gets a port on
// which no worker runs, if its node has such a port. The new worker can then start while its predecessor stops, and other workers do not
// confuse the two.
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

// oneLayout reports whether no keyed state of the topology is tied to a layout, so that every node can host every state.
func (k *keepPass) oneLayout() bool {
	for _, s := range k.t.States {
		if s.Layout != 0 {
			return false
		}
	}
	return true
}

// choosePorts sets the port of each planned worker. A worker that runs unchanged keeps its port, and the other workers get ports on which
// nothing runs, if possible. choosePorts returns false if a node has too few ports.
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

// claim reserves one of the workers planned for node id for a worker that runs there now, so that the running worker need not change nodes
// in the rebalance. If all of the node's planned workers are reserved, claim moves an unreserved planned worker there from another node,
// provided that the placement gets no worse. It reports whether it has reserved a worker.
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

// asGoodAs reports whether one of the workers planned for node other may go to node n instead without making the placement worse. Like the
// default scheduler, it prefers a node that is not slow, then one with fewer of the topology's workers, and then, unless keep is
// KeepSpread, one with more available ports.
func (n *keptNode) asGoodAs(other *keptNode, keep Keep) bool {
	if n.Slow != other.Slow {
		return other.Slow
	}
	if n.planned != other.planned-1 {
		return n.planned < other.planned
	}
	return keep == KeepSpread || len(n.ports) >= len(other.ports)
}

// unclaimed returns the nodes for the entirely new workers of a rebalance: one node id for each planned worker that neither keeps nor
// replaces a worker running on that node. The nodes take turns in the list, so that consecutive workers are on different nodes where
// possible.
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
