// SPDX-License-Identifier: Apache-2.0

// The pure decision on where tasks of a dataflow migrate. Any set of a worker's tasks can move without the others.

package migration

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// targets describes the supervisors to which tasks may move.
type targets struct {
	// open has the ports of the candidates, and used the assigned ports of all supervisors.
	open map[string][]int64
	used map[string]map[int64]bool
	// port, unless it is 0, is the only port that may be chosen. It may then be on the supervisor that the tasks are on.
	port int64
	// host gives a supervisor's machine, and racks has the known racks.
	host  func(node string) string
	racks map[string]string
}

// dataflowPlans returns the possible plans for executors of one worker of a dataflow, in the order that newPlan prefers. If there is
// none, the error has the reason.
func dataflowPlans(t *model.Topology, executors []storm.ExecutorID, among targets) ([]plan, error) {
	from, err := slotOfMovable(t, executors[0])
	if err != nil {
		return nil, err
	}
	workers := model.ExecutorsBySlot(model.SlotsByExecutor(t.Assignment))
	var plans []plan
	var refusals []string
	for node, ports := range among.open {
		for _, port := range ports {
			if among.port != port && (among.port != 0 || node == from.Node) {
				continue
			}
			m := plan{topology: t.ID, executors: executors, from: from, to: model.Slot{Node: node, Port: port}, host: among.host(node)}
			switch err := cmp.Or(m.checkDataflow(t, workers, among.used), m.checkRack(t, among.racks)); {
			case err == nil:
				plans = append(plans, m)
			case among.port != 0 || !errors.Is(err, errSlotTaken):
				refusals = append(refusals, err.Error())
			}
		}
	}
	switch {
	case len(plans) == 0 && len(refusals) == 0:
		return nil, errNoPlace
	case len(plans) == 0 && len(among.open) == 1:
		return nil, errors.New(refusals[0])
	case len(plans) == 0:
		return nil, fmt.Errorf("%w; %s", errNoPlace, slices.Min(refusals))
	}
	load := func(node string) float64 { return float64(len(among.used[node])) / float64(len(among.open[node])) }
	company := func(slot model.Slot) int { return cmp.Or(len(workers[slot]), len(t.Executors)) } // A free slot costs a new process.
	slices.SortFunc(plans, func(a, b plan) int {
		return cmp.Or(
			cmp.Compare(load(a.to.Node), load(b.to.Node)), cmp.Compare(company(a.to), company(b.to)),
			cmp.Compare(a.to.Node, b.to.Node), cmp.Compare(a.to.Port, b.to.Port),
		)
	})
	return plans, nil
}

var errSlotTaken = errors.New("the slot belongs to another topology")

// checkDataflow returns the reason why the target cannot take the tasks, or nil. workers has the dataflow's executors by slot.
func (m plan) checkDataflow(t *model.Topology, workers map[model.Slot][]storm.ExecutorID, used map[string]map[int64]bool) error {
	own, alone := t.ReplicaOf(m.executors[0]), true
	for slot, executors := range workers {
		if t.ReplicaOf(executors[0]) == own {
			alone = alone && slot == m.from
		} else if slot.Node == m.to.Node || t.Assignment.NodeHost[slot.Node] == m.host {
			return fmt.Errorf("the dataflow's other replica runs on %s, and the two must not share a machine", m.host)
		}
	}
	switch {
	case used[m.to.Node][m.to.Port] && len(workers[m.to]) == 0:
		return errSlotTaken
	case alone && m.to.Node == m.from.Node && len(m.executors) == len(workers[m.from]):
		// The new worker would find the states on its supervisor, and open them before it has heard of the old one.
		return errors.New("a dataflow's only worker cannot move as a whole within its supervisor; move only some of its tasks")
	}
	return nil
}

// checkRack refuses a target in a rack of the other replica, unless the two share a rack already.
func (m plan) checkRack(t *model.Topology, racks map[string]string) error {
	own := t.ReplicaOf(m.executors[0])
	foreign := map[string]bool{}
	for node := range t.NodesOfReplica(1 - own) {
		foreign[racks[node]] = racks[node] != ""
	}
	for node := range t.NodesOfReplica(own) {
		if foreign[racks[node]] {
			return nil
		}
	}
	if rack := racks[m.to.Node]; foreign[rack] {
		return fmt.Errorf("the dataflow's other replica runs in rack %s, and the two must not share a rack", rack)
	}
	return nil
}

// fitsDataflow is fits for a dataflow.
func (m plan) fitsDataflow(t *model.Topology, used map[string]map[int64]bool) bool {
	slots := model.SlotsByExecutor(t.Assignment)
	_, err := slotOfMovable(t, m.executors[0])
	return err == nil && !slices.ContainsFunc(m.executors, func(id storm.ExecutorID) bool { return slots[id] != m.from }) &&
		m.checkDataflow(t, model.ExecutorsBySlot(slots), used) == nil
}

// leavingTasks returns, by slot, the executors of a dataflow that change slots.
func leavingTasks(before, after *model.Topology) map[model.Slot][]storm.ExecutorID {
	slots, next := model.SlotsByExecutor(before.Assignment), model.SlotsByExecutor(after.Assignment)
	leaving := map[model.Slot][]storm.ExecutorID{}
	for id, slot := range slots {
		if next[id] != slot {
			leaving[slot] = append(leaving[slot], id)
		}
	}
	return leaving
}
