// SPDX-License-Identifier: Apache-2.0

// This file distributes the executors of a rebalanced topology over its planned workers, and keeps the running workers that still fit.

package scheduler

import (
	"maps"
	"slices"
)

// engineShare holds the executors and workers of one engine that have yet to be placed while a rebalance is adjusted to keep running
// workers. left is the set of these executors. In an even split, each worker gets either small or small+1 executors.
type engineShare struct {
	left  map[Executor]bool
	small int
	// workers counts the engine's planned workers that have no node yet.
	// An even split gives each worker either small or small+1 executors. smalls counts the workers with small executors that the split
	// still needs, and bigs counts the workers with small+1 executors that it still needs.
	workers, smalls, bigs int
	// nodes has one node id for each of the engine's workers that must start anew. The remaining executors are divided among these workers.
	nodes []string
}

// refill takes the workers that a rebalance has planned, and redistributes their executors so that as many running workers as possible stay
// unchanged. The result has the same number of workers for each engine, and is spread over the nodes just as evenly.
func (k *keepPass) refill(planned []keptWorker, keep Keep) (workers []keptWorker) {
	engines := k.engineShares(planned)
	for _, w := range k.running {
		if engines[k.t.Engines[w.executors[0]]].size(w) != nil {
			k.nodes[w.slot.Node].waiting++
		}
	}
	intact := slices.DeleteFunc(slices.Clone(k.running), func(w keptWorker) bool { return engines[k.t.Engines[w.executors[0]]].size(w) == nil })
	slices.SortStableFunc(intact, func(a, b keptWorker) int { return k.tracking(b) - k.tracking(a) })
	stays := map[Slot]bool{}
	for _, w := range intact {
		k.nodes[w.slot.Node].waiting--
		share := engines[k.t.Engines[w.executors[0]]]
		if count := share.size(w); count != nil && k.claim(w.slot.Node, keep) {
			*count--
			share.workers--
			for _, e := range w.executors {
				delete(share.left, e)
			}
			workers, stays[w.slot] = append(workers, w), true
		}
	}
	// The remaining running workers must restart. Their successors stay on the same nodes if possible, so that their keyed state need not
	// move.
	names, homes := slices.Sorted(maps.Keys(engines)), k.homes()
	for _, w := range k.running {
		if share := engines[k.engineOfTask(w.executors[0].Start)]; !stays[w.slot] && share != nil && share.workers > 0 && k.claim(w.slot.Node, keep) {
			share.workers--
			share.nodes = append(share.nodes, w.slot.Node)
		}
	}
	free := k.unclaimed()
	for _, name := range names {
		share := engines[name]
		share.nodes, free = append(share.nodes, free[:share.workers]...), free[share.workers:]
		workers = append(workers, k.deal(share, homes)...)
	}
	return workers
}

// tracking counts a worker's spouts and ackers. A rebalance prefers to keep the workers with the most, because restarting them loses the
// pending tuple trees.
func (k *keepPass) tracking(w keptWorker) (n int) {
	for _, e := range w.executors {
		if k.t.Tracking[e] {
			n++
		}
	}
	return n
}

// engineShares groups the workers and executors that a rebalance has planned by engine, and computes each engine's even split. It also
// counts the workers planned for each node in keptNode.planned.
func (k *keepPass) engineShares(planned []keptWorker) map[Engine]*engineShare {
	engines := map[Engine]*engineShare{}
	for _, w := range planned {
		k.nodes[w.slot.Node].planned++
		name := k.t.Engines[w.executors[0]]
		if engines[name] == nil {
			engines[name] = &engineShare{left: map[Executor]bool{}}
		}
		engines[name].workers++
		for _, e := range w.executors {
			engines[name].left[e] = true
		}
	}
	for _, share := range engines {
		share.small, share.bigs = len(share.left)/share.workers, len(share.left)%share.workers
		share.smalls = share.workers - share.bigs
	}
	return engines
}

// size checks whether running worker w can stay unchanged in a rebalance. It can if none of its executors has been given to another worker,
// and the engine's even split still needs a worker with that many executors. size then returns the counter of the needed workers of that
// size, for the caller to decrement. Otherwise, or if s is nil, it returns nil.
func (s *engineShare) size(w keptWorker) *int {
	switch {
	case s == nil || slices.ContainsFunc(w.executors, func(e Executor) bool { return !s.left[e] }):
	case len(w.executors) == s.small && s.smalls > 0:
		return &s.smalls
	case len(w.executors) == s.small+1 && s.bigs > 0:
		return &s.bigs
	}
	return nil
}

// engineOfTask returns the engine on which a task runs after the rebalance.
func (k *keepPass) engineOfTask(task int32) Engine {
	for e, engine := range k.t.Engines {
		if e.Start <= task && task <= e.End {
			return engine
		}
	}
	return ""
}

// homes returns the node on which each task runs now, by task id, so that a rebalance can leave tasks with their keyed state. The result is
// empty if the topology has no keyed state.
func (k *keepPass) homes() map[int32]string {
	homes := map[int32]string{}
	for _, c := range k.t.Current {
		for task := c.Executor.Start; len(k.t.States) > 0 && task <= c.Executor.End; task++ {
			homes[task] = c.Slot.Node
		}
	}
	return homes
}

// deal creates the workers of an engine that a rebalance must start anew, and gives them the executors that no kept worker runs. Executors
// with keyed state go first and stay on their current node (homes), unless a worker would then get more than an even share of them. The
// rest go round robin, which spreads each component over the workers.
func (k *keepPass) deal(s *engineShare, homes map[int32]string) []keptWorker {
	if len(s.nodes) == 0 {
		return nil
	}
	workers := make([]keptWorker, len(s.nodes))
	hasRoom := func(n int) bool {
		return len(workers[n].executors) < s.small || len(workers[n].executors) == s.small && s.bigs > 0
	}
	give := func(n int, e Executor) {
		if len(workers[n].executors) == s.small {
			s.bigs--
		}
		workers[n].executors = append(workers[n].executors, e)
		delete(s.left, e)
	}
	stateful := slices.DeleteFunc(slices.SortedFunc(maps.Keys(s.left), compareExecutors), func(e Executor) bool {
		_, ok := k.t.States[e]
		return !ok
	})
	most := (len(stateful) + len(workers) - 1) / len(workers)
	for _, anywhere := range []bool{false, true} {
		for _, e := range stateful {
			for n := range workers {
				if s.left[e] && (anywhere || s.nodes[n] == homes[e.Start]) && len(workers[n].executors) < most && hasRoom(n) {
					give(n, e)
				}
			}
		}
	}
	next := 0
	for _, e := range slices.SortedFunc(maps.Keys(s.left), compareExecutors) {
		for !hasRoom(next) {
			next = (next + 1) % len(workers)
		}
		give(next, e)
		next = (next + 1) % len(workers)
	}
	for n := range workers {
		workers[n].slot.Node = s.nodes[n]
		slices.SortFunc(workers[n].executors, compareExecutors)
	}
	return workers
}
