// SPDX-License-Identifier: Apache-2.0

// The pure decisions on what moves to machines that have returned.

package migration

import (
	"cmp"
	"maps"
	"slices"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// relocation takes a whole worker to a slot of an idle supervisor.
type relocation struct {
	topology string // an id
	from, to model.Slot
}

// planRefill does what Storm 3's EvenScheduler does for idle supervisors, which are those of stable that have no worker. The topologies
// take turns. Each gives up the worker on the highest port of the supervisor where it has the most, but never its only one there, until the
// idle supervisors have an even share of its workers or limit, if that is positive. supervisors is the number that can take work.
func planRefill(topologies []*model.Topology, stable map[string][]int64, used map[string]map[int64]bool, supervisors, limit int) (moves []relocation) {
	var targets []model.Slot
	idle := 0
	for _, node := range slices.Sorted(maps.Keys(stable)) {
		if len(used[node]) == 0 && len(stable[node]) > 0 {
			idle++
			for _, port := range slices.Sorted(slices.Values(stable[node])) {
				targets = append(targets, model.Slot{Node: node, Port: port})
			}
		}
	}
	if idle == 0 {
		return nil
	}
	topologies = slices.SortedFunc(slices.Values(topologies), func(a, b *model.Topology) int { return cmp.Compare(a.ID, b.ID) })
	budgets, ports := make([]int, len(topologies)), make([]map[string][]int64, len(topologies))
	for i, t := range topologies {
		if budgets[i], ports[i] = int(t.Base.NumWorkers)/supervisors*idle, map[string][]int64{}; limit > 0 {
			budgets[i] = min(budgets[i], limit)
		}
		for slot := range model.ExecutorsBySlot(model.SlotsByExecutor(t.Assignment)) {
			ports[i][slot.Node] = append(ports[i][slot.Node], slot.Port)
		}
	}
	for moved := true; moved; {
		moved = false
		for i, t := range topologies {
			own := ports[i]
			if budgets[i] == 0 || len(own) == 0 || len(moves) == len(targets) {
				continue
			}
			node := slices.MaxFunc(slices.Sorted(maps.Keys(own)), func(a, b string) int { return len(own[a]) - len(own[b]) })
			if len(own[node]) < 2 {
				continue
			}
			port, to := slices.Max(own[node]), targets[len(moves)]
			own[node], own[to.Node] = slices.DeleteFunc(own[node], func(p int64) bool { return p == port }), append(own[to.Node], to.Port)
			moves, moved = append(moves, relocation{t.ID, model.Slot{Node: node, Port: port}, to}), true
			budgets[i]--
		}
	}
	return moves
}

// planSpread gives one worker to an idle supervisor of stable, from the supervisor that has the most and at least two. Storm's rule moves
// nothing where each topology has fewer workers than there are supervisors.
func planSpread(topologies []*model.Topology, stable map[string][]int64, used map[string]map[int64]bool) []relocation {
	nodes := slices.Sorted(maps.Keys(stable))
	idle := slices.IndexFunc(nodes, func(node string) bool { return len(used[node]) == 0 && len(stable[node]) > 0 })
	if idle < 0 {
		return nil
	}
	to := model.Slot{Node: nodes[idle], Port: slices.Min(stable[nodes[idle]])}
	var candidates []relocation
	for _, t := range topologies {
		for from := range model.ExecutorsBySlot(model.SlotsByExecutor(t.Assignment)) {
			if len(used[from.Node]) >= 2 {
				candidates = append(candidates, relocation{t.ID, from, to})
			}
		}
	}
	if len(candidates) == 0 {
		return nil
	}
	return []relocation{slices.MaxFunc(candidates, func(a, b relocation) int {
		return cmp.Or(len(used[a.from.Node])-len(used[b.from.Node]), cmp.Compare(a.from.Node, b.from.Node), cmp.Compare(a.from.Port, b.from.Port))
	})}
}

// planRegain returns the tasks that one replica of a dataflow gives to an additional worker, if it has fewer than wanted. Each list comes
// from one worker, and has tasks of all its operators.
func planRegain(t *model.Topology, replica, wanted int) (shares [][]storm.ExecutorID) {
	var workers [][]storm.ExecutorID
	tasks := 0
	for _, executors := range model.ExecutorsBySlot(model.SlotsByExecutor(t.Assignment)) {
		if t.ReplicaOf(executors[0]) == replica {
			workers, tasks = append(workers, slices.SortedFunc(slices.Values(executors), model.CompareExecutors)), tasks+len(executors)
		}
	}
	if len(workers) >= min(wanted, tasks) {
		return nil
	}
	slices.SortFunc(workers, func(a, b []storm.ExecutorID) int { return cmp.Or(len(b)-len(a), model.CompareExecutors(a[0], b[0])) })
	even := tasks / (len(workers) + 1)
	kept, missing := (tasks-even)/max(len(workers), 1), even
	for _, executors := range workers {
		var share []storm.ExecutorID
		for i, n := 0, min(len(executors)-kept, missing); i < n; i++ {
			share = append(share, executors[(2*i+1)*len(executors)/(2*n)])
		}
		if missing -= len(share); share != nil {
			shares = append(shares, share)
		}
	}
	return shares
}
