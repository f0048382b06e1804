// SPDX-License-Identifier: Apache-2.0

// Remembering to which bolt a state belongs.
//
// The name "a/b" may be that of a bolt, or that of an additional state of the bolt "a". Only a topology that has the bolt can tell, so
// Nimbus notes the answer in the record for the time when the topology is killed or has lost that bolt.

package replication

import (
	"strings"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// componentWithBolt is stateapi.ComponentOf for a state whose record names a bolt, or "", which counts as existing.
func componentWithBolt(state, bolt string, exists func(component string) bool) string {
	return stateapi.ComponentOf(state, func(component string) bool { return component == bolt || exists(component) })
}

// boltOf returns the SetRecord.Bolt of a state. It replaces a known one only by a longer name, which a new bolt has taken.
func (s *recordSet) boltOf(w replica.SetRecord) string {
	if s.sides == nil || !strings.Contains(w.Def.Component, "/") || w.Def.Encoder == stateapi.DataflowEncoder { // An operator has only one state.
		return w.Bolt
	}
	t := s.sides.find(w.Def.Topology)
	if t == nil || t.Held {
		return w.Bolt
	}
	if running := t.ComponentOfState(w.Def.Component); t.FirstTask[running] > 0 && len(running) > len(w.Bolt) {
		return running
	}
	return w.Bolt
}

// isLeftBehind reports whether a state belongs to a bolt that its topology no longer has, although another bolt's name is a prefix of it.
func (s *recordSet) isLeftBehind(w replica.SetRecord) bool {
	if s.sides == nil || w.Bolt == "" {
		return false
	}
	return len(s.sides.find(w.Def.Topology).ComponentOfState(w.Def.Component)) < len(w.Bolt)
}

// bolts returns the known bolts of the states, indexed by withoutTask.
func (s *recordSet) bolts() map[stateapi.Name]string {
	bolts := map[stateapi.Name]string{}
	for name, k := range s.records {
		if k.Bolt != "" {
			bolts[withoutTask(name)] = k.Bolt
		}
	}
	return bolts
}
