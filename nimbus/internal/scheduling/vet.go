// SPDX-License-Identifier: Apache-2.0

// Pure functions that check the proposals of a Java scheduler.

package scheduling

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/thrift/storm"
)

// vet returns, by topology id, why each impossible proposal is refused. The remaining proposals can be stored together with the current
// assignments of the refused topologies: no slot then serves two topologies because of this round.
//
// A refused topology keeps its slots, which the scheduler may have given to another one. That one is then refused too, and so on.
func vet(round *model.Round, proposals map[string]model.Proposal) map[string]string {
	offered := map[scheduler.Slot]bool{}
	for _, s := range round.Supervisors {
		for _, port := range s.Ports {
			offered[scheduler.Slot{Node: s.ID, Port: port}] = true
		}
	}
	refused := map[string]string{}
	for _, t := range round.Topologies {
		placements := proposals[t.ID].Placements
		if why := cmp.Or(impossible(t, placements, offered), sharedMachine(t.Topology, placements, round.Supervisors)); why != "" {
			refused[t.ID] = why
		}
	}
	for refuseSharedSlots(round, proposals, refused) { // Each call refuses at least one more topology.
	}
	return refused
}

// impossible says why one topology cannot be placed like this, or returns "". A worker may stay on a slot that is not offered, because
// it outlives its supervisor.
func impossible(t model.RoundTopology, placements []scheduler.Placement, offered map[scheduler.Slot]bool) string {
	running := make(map[scheduler.Slot]bool, len(t.Running))
	for _, p := range t.Running {
		running[p.Slot] = true
	}
	placed := make(map[scheduler.Executor]bool, len(placements))
	firstOn := map[scheduler.Slot]scheduler.Executor{}
	for _, p := range placements {
		component, exists := t.Components[executorID(p.Executor)]
		first, shared := firstOn[p.Slot]
		switch {
		case !exists:
			return fmt.Sprintf("the topology has no executor [%d-%d]", p.Executor.Start, p.Executor.End)
		case placed[p.Executor]:
			return fmt.Sprintf("executor [%d-%d] is assigned twice", p.Executor.Start, p.Executor.End)
		case !offered[p.Slot] && !running[p.Slot]:
			return "no supervisor offers slot " + slotName(p.Slot)
		case !shared:
			firstOn[p.Slot] = p.Executor
		case t.Engines[first] != t.Engines[p.Executor]:
			return fmt.Sprintf("%s and %s share slot %s, but one runs on Go workers and the other on Java workers (see %s)",
				t.Components[executorID(first)], component, slotName(p.Slot), config.GustTopologyWorkerEngine)
		}
		placed[p.Executor] = true
	}
	return ""
}

// refuseSharedSlots refuses the topologies that would newly get a slot which another one has or gets. It reports whether there were any.
func refuseSharedSlots(round *model.Round, proposals map[string]model.Proposal, refused map[string]string) (found bool) {
	users := map[scheduler.Slot][]model.RoundTopology{}
	for _, t := range round.Topologies {
		placements := proposals[t.ID].Placements
		if refused[t.ID] != "" {
			placements = stored(t.Topology)
		}
		for _, p := range placements {
			if others := users[p.Slot]; len(others) == 0 || others[len(others)-1].ID != t.ID {
				users[p.Slot] = append(others, t)
			}
		}
	}
	for slot, sharing := range users {
		if len(sharing) == 1 {
			continue
		}
		for i, t := range sharing {
			if refused[t.ID] == "" && !t.HasSlot(model.Slot{Node: slot.Node, Port: int64(slot.Port)}) {
				refused[t.ID] = fmt.Sprintf("slot %s would also serve topology %s", slotName(slot), sharing[(i+1)%len(sharing)].ID)
				found = true
			}
		}
	}
	return found
}

// stored returns the current assignment of a topology in this site.
func stored(t *model.Topology) (placements []scheduler.Placement) {
	for id, info := range t.LocalSlots() {
		placements = append(placements, scheduler.Placement{Executor: model.SchedulerExecutor(id), Slot: schedulerSlot(model.SlotOf(info))})
	}
	return placements
}

// outcomeOf converts a proposal into the form in which gust's own schedulers decide.
func outcomeOf(t *model.Topology, proposal model.Proposal) scheduler.Outcome {
	out := scheduler.Outcome{ID: t.ID, Placements: slices.Clone(proposal.Placements), Changed: true, Status: proposal.Status}
	slices.SortFunc(out.Placements, func(a, b scheduler.Placement) int { return cmp.Compare(a.Executor.Start, b.Executor.Start) })
	placed, slots := map[scheduler.Executor]bool{}, map[scheduler.Slot]bool{}
	for _, p := range out.Placements {
		placed[p.Executor], slots[p.Slot] = true, true
	}
	out.Workers = len(slots)
	for _, id := range t.Executors {
		if e := model.SchedulerExecutor(id); !placed[e] {
			out.Unplaced = append(out.Unplaced, e)
		}
	}
	switch {
	case out.Status != "":
	case len(out.Unplaced) == 0:
		out.Status = "Fully Scheduled"
	default:
		out.Status = fmt.Sprintf("Not all executors scheduled: the scheduler plug-in has placed %d of %d", len(out.Placements), len(t.Executors))
	}
	return out
}

func executorID(e scheduler.Executor) storm.ExecutorID {
	return storm.ExecutorID{int64(e.Start), int64(e.End)}
}

func slotName(s scheduler.Slot) string { return fmt.Sprintf("%.100s:%d", s.Node, s.Port) }
