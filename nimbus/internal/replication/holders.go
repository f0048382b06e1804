// SPDX-License-Identifier: Apache-2.0

// Telling the scheduler which supervisors hold large states.
//
// A task may not commit on a new supervisor while its former primary runs, so there it would wait for the whole state. That happens when
// several machines fail together and return one by one. Such a task therefore goes back to its primary. Only the leader that has seen the
// primary's absence knows this, because the record of a task that was moved on purpose looks the same.

package replication

import (
	"context"
	"maps"
	"slices"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// absence is the last time that the supervisor with a state on its disk was unreachable.
type absence struct {
	// primary is that supervisor, or "" once the task works again, there or elsewhere.
	primary replica.Peer
	// bytes is the size that the state had then. An inventory shows less while the state loads.
	bytes uint64
}

// storedOn returns the primary whose disk has every acknowledged change, or "".
func storedOn(c replica.Config) replica.Peer {
	switch {
	case c.Lost:
		return ""
	case c.Opened:
		return c.Owner
	}
	return c.Former
}

func (s *recordSet) liveSet() map[replica.Peer]bool {
	live := make(map[replica.Peer]bool, len(s.live))
	for _, c := range s.live {
		live[c.Peer] = true
	}
	return live
}

// noteAbsences begins and ends the absences. home returns the supervisor of a state's task, or "", and sizes is from cachedSizes.
func (s *recordSet) noteAbsences(home func(*stateapi.Definition) replica.Peer, sizes func(node string) map[stateapi.Name]uint64) {
	maps.DeleteFunc(s.absences, func(name stateapi.Name, _ absence) bool { return s.records[name] == nil })
	live := s.liveSet()
	for name, k := range s.records {
		primary := storedOn(k.Config)
		last := s.absences[name]
		switch {
		case primary != "" && !live[primary]:
			if last.primary != primary {
				s.absences[name] = absence{primary: primary, bytes: max(last.bytes, sizes(string(primary))[name])}
			}
		case last.primary == "":
		case last.primary != primary, slices.Contains([]replica.Peer{primary, ""}, home(&k.Def)):
			s.absences[name] = absence{bytes: last.bytes}
		}
	}
}

// heldState says where a state is.
type heldState struct {
	name stateapi.Name
	// node is its primary. With returned, it is instead the one that was absent, and to which the task should go back.
	node     string
	returned bool
	// bytes is absence.bytes, or 0.
	bytes uint64
}

// holders returns the states by topologyOf, and the supervisors to which tasks should go back.
func (s *recordSet) holders() (held map[stateapi.Name][]heldState, returns map[stateapi.Name]replica.Peer) {
	held = map[stateapi.Name][]heldState{}
	returns = map[stateapi.Name]replica.Peer{}
	live := s.liveSet()
	for name, k := range s.records {
		last := s.absences[name]
		h := heldState{name: name, node: string(k.Config.Owner), bytes: last.bytes}
		if live[last.primary] {
			h.node = string(last.primary)
			h.returned = true
			returns[name] = last.primary
		}
		held[topologyOf(name)] = append(held[topologyOf(name)], h)
	}
	return held, returns
}

// cachedSizes returns a SizesOn that reads each inventory once.
func (rc *Controller) cachedSizes(ctx context.Context) func(node string) map[stateapi.Name]uint64 {
	read := map[string]map[stateapi.Name]uint64{}
	return func(node string) map[stateapi.Name]uint64 {
		if _, known := read[node]; !known {
			read[node] = rc.SizesOn(ctx, node)
		}
		return read[node]
	}
}

// addHolders marks the large states of the topologies that the pass may change.
func (rc *Controller) addHolders(ctx context.Context, in *scheduler.Input, topologies []*model.Topology, p *snapshot) {
	sizes := rc.cachedSizes(ctx)
	now := rc.Now()
	for i, t := range topologies {
		w := &in.Topologies[i]
		if !w.Stateful || w.Rebalance || w.Spread.Above == 0 {
			continue
		}
		held := p.held[stateapi.Name{Topology: t.Name(), Owner: t.Code.Submitter()}]
		if isSettled(w) && !slices.ContainsFunc(held, func(h heldState) bool { return h.returned }) {
			continue
		}
		markLarge(w, t, held, func(h heldState) uint64 {
			if rc.Model.StateRoom(h.node, now).Used <= w.Spread.Above {
				return h.bytes
			}
			return max(h.bytes, sizes(h.node)[h.name])
		})
	}
}

// isSettled reports whether a topology has all its workers, and all its executors are alive.
func isSettled(w *scheduler.Topology) bool {
	slots := map[scheduler.Slot]bool{}
	for _, c := range w.Current {
		if !c.Alive {
			return false
		}
		slots[c.Slot] = true
	}
	return len(w.Current) >= len(w.Executors) && len(slots) >= min(w.Workers, len(w.Executors))
}

// markLarge marks the executors whose supervisor holds more of the topology's states than one worker should fetch.
func markLarge(w *scheduler.Topology, t *model.Topology, held []heldState, sizeOf func(heldState) uint64) {
	total := map[string]uint64{}
	for _, h := range held {
		total[h.node] += sizeOf(h)
	}
	runsOn := map[scheduler.Executor]string{}
	for _, c := range w.Current {
		if c.Alive {
			runsOn[c.Executor] = c.Slot.Node
		}
	}
	// If the states of an executor are on different supervisors, the largest decides.
	largest := map[scheduler.Executor]uint64{}
	for _, h := range held {
		id, ok := t.ExecutorOfState(h.name)
		if !ok || total[h.node] <= w.Spread.Above {
			continue
		}
		e := model.SchedulerExecutor(id)
		state := w.States[e]
		if state.Large && sizeOf(h) <= largest[e] {
			continue
		}
		largest[e] = sizeOf(h)
		state.Large = true
		state.Holder = ""
		if h.returned || h.node == runsOn[e] {
			state.Holder = h.node
		}
		w.States[e] = state
	}
}
