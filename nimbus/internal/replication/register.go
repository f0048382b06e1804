// SPDX-License-Identifier: Apache-2.0

// The register, a file in which the leader notes who holds each keyed state. After a loss of the cluster state, it tells of the states whose
// supervisors are all down.

package replication

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/localstate"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// register is the content of the file. Term is that of the survey in which it was written.
type register struct {
	Term   uint64       `json:"term"`
	States []registered `json:"states"`
}

// registered stands for the states with one name in all tasks of a bolt.
type registered struct {
	Name  stateapi.Name  `json:"name"`
	Tasks int32          `json:"tasks"`
	Peers []replica.Peer `json:"peers"`
}

// statesAfter returns the states for a leader that finds a term in the cluster state. A later term shows that the register is out of date.
func (r register) statesAfter(term uint64) []registered {
	if term > r.Term {
		return nil
	}
	return r.States
}

// forgetSettled keeps only those states of the former register of which a task lacks its record while a holder has not answered.
func (s *recordSet) forgetSettled() {
	if len(s.survey.traces.registered) == 0 {
		return
	}
	recorded := map[stateapi.Name]int32{}
	for name, k := range s.records {
		if k.Exists() || len(k.Discarded) > 0 {
			recorded[withoutTask(name)]++
		}
	}
	s.survey.traces.registered = slices.DeleteFunc(s.survey.traces.registered, func(r registered) bool {
		return recorded[r.Name] >= r.Tasks || !slices.ContainsFunc(r.Peers, s.survey.unanswered)
	})
}

// register returns the states that have records, and those that are still missing.
func (s *recordSet) register() register {
	states := map[stateapi.Name]registered{}
	add := func(name stateapi.Name, tasks int32, peers []replica.Peer) {
		peers = slices.Concat(states[name].Peers, peers)
		slices.Sort(peers)
		states[name] = registered{Name: name, Tasks: max(tasks, states[name].Tasks), Peers: slices.Compact(peers)}
	}
	for _, r := range s.survey.traces.registered {
		add(r.Name, r.Tasks, r.Peers)
	}
	for name, k := range s.records {
		if k.Exists() {
			add(withoutTask(name), k.Def.Tasks, k.Config.Peers())
		}
	}
	byName := func(a, b registered) int {
		return cmp.Or(cmp.Compare(a.Name.Topology, b.Name.Topology), cmp.Compare(a.Name.Owner, b.Name.Owner), cmp.Compare(a.Name.Component, b.Name.Component))
	}
	return register{Term: s.survey.term, States: slices.SortedFunc(maps.Values(states), byName)}
}

// readRegister returns an empty register if the file cannot be read. The supervisors' claims are then the only evidence.
func (rc *Controller) readRegister() (r register) {
	data, err := os.ReadFile(rc.cfg.Register)
	if err == nil {
		err = json.Unmarshal(data, &r)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		rc.Log.Warn("cannot read who has held keyed state; the file will be replaced", zap.String("path", rc.cfg.Register), zap.Error(err))
		return register{}
	}
	return r
}

// offerRegister replaces the register that waits to be written. Only the reconciliation calls it.
func (rc *Controller) offerRegister(r register) {
	select {
	case <-rc.registers:
	default:
	}
	rc.registers <- r
}

// writeRegisters runs until ctx ends. It is apart from the reconciliation, which a slow disk must not delay.
func (rc *Controller) writeRegisters(ctx context.Context) {
	var written []byte
	hasFailed := false
	for rc.cfg.Register != "" {
		select {
		case <-ctx.Done():
			return
		case r := <-rc.registers:
			data, _ := json.Marshal(r) // It has only strings and integers.
			if bytes.Equal(data, written) {
				continue
			}
			err := localstate.WriteFile(rc.cfg.Register, data, 0o600)
			if err == nil {
				written = data
			} else if !hasFailed {
				rc.Log.Warn("cannot note who holds keyed state", zap.String("path", rc.cfg.Register), zap.Error(err))
			}
			hasFailed = err != nil
		}
	}
}
