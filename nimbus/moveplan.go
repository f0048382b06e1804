// SPDX-License-Identifier: Apache-2.0

// What goes where when an executor is to leave its supervisor: a pure decision.

package nimbus

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/gust-stream/gust/thrift/storm"
)

// plannedMove takes executors of one slot to a slot of another supervisor: a free one, or one with a Go worker of the same topology.
type plannedMove struct {
	topology  string // an id
	executors []storm.ExecutorID
	from, to  slotKey
	why       string
}

// errNoPlace says that none of the supervisors in question can take what is to move.
var errNoPlace = errors.New("no other supervisor in question has a slot for it")

// planMove finds a place for an executor on the supervisor with the smallest part of its ports in use. open has the ports of those in question.
// A bolt on Go goes alone; all else takes its worker along: Java workers halt when their executors change, and what spouts and ackers know of trees
// is in their memory only.
func planMove(t *topologyState, id storm.ExecutorID, open map[string][]int64, used map[string]map[int64]bool) (plannedMove, error) {
	if !t.readable() || t.base.Status != storm.TopologyStatus_ACTIVE && t.base.Status != storm.TopologyStatus_INACTIVE {
		return plannedMove{}, fmt.Errorf("topology %s is being killed or rebalanced, or cannot be read", t.name())
	}
	slots := slotMap(t.assignment)
	from, ok := slots[id]
	if !ok {
		return plannedMove{}, errors.New("it has no slot")
	}
	workers := group(slots)
	m := plannedMove{topology: t.id, executors: workers[from], from: from}
	joins := false
	if t.onGo(id) && t.code.user.Bolts[t.components[id]] != nil {
		// The last one of a worker opens another, unless there is one to spare: the scheduler would make up for it by moving others.
		m.executors, joins = []storm.ExecutorID{id}, len(workers[from]) > 1 || len(workers) > t.leastWorkers()
	}
	type candidate struct {
		slot slotKey
		load float64
		// company is how many executors are there; a free slot counts as more than any, since it costs a process.
		company int
	}
	var all []candidate
	for node, ports := range open {
		load := float64(len(used[node])) / float64(max(len(ports), 1))
		for _, port := range ports {
			slot := slotKey{node, port}
			switch there := workers[slot]; {
			case node == from.node:
			case !used[node][port]:
				all = append(all, candidate{slot, load, len(slots)})
			case joins && len(there) > 0 && t.onGo(there[0]):
				all = append(all, candidate{slot, load, len(there)})
			}
		}
	}
	if len(all) == 0 {
		return plannedMove{}, errNoPlace
	}
	m.to = slices.MinFunc(all, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(a.load, b.load), cmp.Compare(a.company, b.company), cmp.Compare(a.slot.node, b.slot.node), cmp.Compare(a.slot.port, b.slot.port))
	}).slot
	return m, nil
}

// fits says whether a move that was planned a while ago can be made now.
func (m plannedMove) fits(t *topologyState, used map[string]map[int64]bool) bool {
	return slices.ContainsFunc(m.executors, func(id storm.ExecutorID) bool {
		now, err := planMove(t, id, map[string][]int64{m.to.node: {m.to.port}}, used)
		return err == nil && now.from == m.from && slices.Equal(now.executors, m.executors)
	})
}

// onGo says whether an executor runs on a Go worker.
func (t *topologyState) onGo(id storm.ExecutorID) bool { return t.engines[executorOf(id)] != "" }

// leastWorkers is how many slots the scheduler wants a topology to have: those asked for, and one for each engine.
func (t *topologyState) leastWorkers() int {
	if len(t.engines) > 0 && len(t.engines) < len(t.executors) {
		return max(int(t.base.NumWorkers), 2)
	}
	return int(t.base.NumWorkers)
}

// startTimes are those of the assignment after the move. All executors of a slot have the start time of its worker, and a move leaves it as it is: by
// that a Go worker and its supervisor tell a move, which the worker follows, from other changes, for which it starts anew. fresh is the time of a new worker.
func (m plannedMove) startTimes(old *storm.Assignment, fresh int64) map[storm.ExecutorID]int64 {
	times := map[storm.ExecutorID]int64{}
	maps.Copy(times, old.ExecutorStartTimeSecs)
	if there := group(slotMap(old))[m.to]; len(there) > 0 {
		fresh = times[there[0]]
	}
	for _, id := range m.executors {
		times[id] = fresh
	}
	return times
}
