// SPDX-License-Identifier: Apache-2.0

// Holding back a task that has no record after a loss of the cluster state, while a supervisor that may have its data is down.

package replication

import (
	"maps"
	"slices"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// traces is what one survey knows of the states without a record.
type traces struct {
	// wiped is true if the cluster state was new when the survey began, so that any topology may have had state.
	wiped bool
	// peers has the supervisors that the claimed records name, by topologyOf.
	peers map[stateapi.Name]map[replica.Peer]bool
	// tasks has the number of tasks of each claimed state, by withoutTask.
	tasks map[stateapi.Name]int32
	// registered has the states of this Nimbus's register that may be on supervisors which have not answered.
	registered []registered
}

func (s *recordSet) noteTraces() {
	s.forgetSettled()
	t := &s.survey.traces
	for name, claims := range s.claims {
		for _, c := range claims {
			if s.recordOf(name).Exists() || !c.HasData() {
				continue
			}
			if t.peers == nil {
				t.peers = map[stateapi.Name]map[replica.Peer]bool{}
				t.tasks = map[stateapi.Name]int32{}
			}
			t.tasks[withoutTask(name)] = c.Def.Tasks
			if c.Record == nil {
				continue
			}
			if t.peers[topologyOf(name)] == nil {
				t.peers[topologyOf(name)] = map[replica.Peer]bool{}
			}
			for _, peer := range c.Record.Config.Peers() {
				t.peers[topologyOf(name)][peer] = true
			}
		}
	}
}

// mayBeElsewhere reports whether a supervisor that has not answered may have the data of a state of which nobody has told. The register
// may name it, it may have held other states, or the other tasks of the bolt may have turned up.
func (u *survey) mayBeElsewhere(def stateapi.Definition) bool {
	if slices.ContainsFunc(u.traces.registered, func(r registered) bool { return r.Name == withoutTask(def.Name) }) {
		return true
	}
	for topology, peers := range u.traces.peers {
		concerned := u.traces.wiped || topology == topologyOf(def.Name)
		if concerned && slices.ContainsFunc(slices.Collect(maps.Keys(peers)), u.unanswered) {
			return true
		}
	}
	return u.traces.tasks[withoutTask(def.Name)] == def.Tasks
}

// Halted returns the tasks that wait for such a supervisor.
func (rc *Controller) Halted() []stateapi.Name { return rc.currentSnapshot().halted }

// AcceptEmpty lets the tasks of a topology start empty that wait for such a supervisor, and returns their number.
func (rc *Controller) AcceptEmpty(picks func(stateapi.Name) bool) (count int) {
	snapshot := rc.currentSnapshot()
	for _, name := range snapshot.halted {
		if picks(name) {
			rc.acceptedEmpty.Store(name, snapshot.term)
			count++
		}
	}
	rc.Wake()
	return count
}

// isAcceptedEmpty reports whether an operator has let a task start empty during the survey of a term.
func (rc *Controller) isAcceptedEmpty(name stateapi.Name, term uint64) bool {
	accepted, _ := rc.acceptedEmpty.Load(name)
	return accepted == term
}
