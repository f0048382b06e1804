// SPDX-License-Identifier: Apache-2.0

// Checking that no decision gives up a copy of a state. stateapi/replica/safety.go states the rule.

package replication

import (
	"fmt"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// breach is a decision that breaks the rule.
type breach struct {
	state stateapi.Name
	err   error
}

// checkStep notes a breach if a decision on the record w has given up a copy.
func (s *recordSet) checkStep(w, next replica.SetRecord, v replica.View, reports []replica.Report) {
	if err := w.CheckSafety(next, v, reports); err != nil {
		s.breaches = append(s.breaches, breach{w.Def.Name, err})
	}
}

// checkLoad notes a breach if a load has a state with fewer copies than one of those that it replaces. Any key may go to any new state.
func (s *recordSet) checkLoad(load statestore.Load, steps []statestore.Update) {
	if load.Redundancy == nil { // It replaces nothing, or an earlier release has decided it.
		return
	}
	had := 0
	for _, step := range steps {
		if step.Old.Exists() {
			had = max(had, step.Old.FewestReplicas(s.live))
		}
	}
	for i, state := range load.States {
		has := 1
		if hosts := load.ReplicasOf(i); len(hosts) > 0 {
			has += len(hosts[0])
		}
		if has < had {
			s.breaches = append(s.breaches, breach{state.Def.Name, fmt.Errorf("it has %d complete copies, and replaces a state with %d", has, had)})
		}
	}
}

// reportBreaches logs the breaches of the decisions that have just been stored.
func (rc *Controller) reportBreaches(s *recordSet) {
	for _, b := range s.breaches {
		rc.Log.Error(replica.SafetyBreach, zap.Any("state", b.state), zap.Error(b.err))
	}
	s.breaches = nil
}
