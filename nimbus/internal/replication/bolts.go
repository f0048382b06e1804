// SPDX-License-Identifier: Apache-2.0

// Remembering to which bolt a state belongs.
//
// The name "a/b" may be that of a bolt, or that of an additional state of the bolt "a". Only a topology that has the bolt can tell, so
// Nimbus notes the answer in the record for the time when the topology is killed or has lost that bolt.

package replication

import (
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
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

// checkBoltNames refuses a bolt that has the name of another's additional state. recorded is the result of recordSet.bolts.
func checkBoltNames(c *model.Code, recorded map[stateapi.Name]string) error {
	for _, id := range slices.Sorted(maps.Keys(c.User.Bolts)) {
		base := stateapi.ComponentOf(id, func(other string) bool { return other != id && c.User.Bolts[other] != nil })
		if base == id || c.User.Bolts[base] == nil {
			continue
		}
		state := stateapi.Name{Topology: c.Conf.String(config.TopologyName, ""), Owner: c.Submitter(), Component: id}
		if recorded[state] == base || opensState(c, base, id[len(base):]) {
			return apierr.Invalid("Bolt %s has the name of an additional keyed state of the bolt %s; give it another name", id, base)
		}
	}
	return nil
}

// opensState reports whether a Java bolt opens the state that has its own name and a suffix.
func opensState(c *model.Code, bolt, suffix string) bool {
	object := c.User.Bolts[bolt].BoltObject
	if object == nil || object.SerializedJava == nil {
		return false
	}
	switch {
	case slices.Contains([]string{"/window", "/window-partitions", "/window-systemstate"}, suffix):
		return boltContains(c, bolt, "PersistentWindowedBoltExecutor")
	case suffix == fieldstate.Suffix:
		fields, _ := fieldstate.Parse(c.Conf[config.GustStateFields]) // The choice of engines refuses a malformed value.
		return fields.Covers(bolt)
	}
	return strings.HasPrefix(suffix, fieldstate.TridentInfix) && c.Conf.Bool(config.GustStateTrident, false) && fieldstate.HasTridentState(object.SerializedJava)
}
