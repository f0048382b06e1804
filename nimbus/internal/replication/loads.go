// SPDX-License-Identifier: Apache-2.0

// Writing the replica-set records of committed loads. internal/state/relay/load.go describes the protocol.

package replication

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

const (
	// surveyTimeout limits AwaitSurvey, and surveyPause is its polling interval.
	surveyTimeout = 45 * time.Second
	surveyPause   = 50 * time.Millisecond
)

// loadWatch lets reconciliations and submits skip a read of the cluster state while no load can be waiting there.
type loadWatch struct {
	// doubts counts the events after which there may be a load. cleared is one more than the count for which there was none.
	doubts, cleared atomic.Uint64
}

func (w *loadWatch) none() bool { return w.cleared.Load() == w.doubts.Load()+1 }

// CommitLoad stores a load, whose records the controller then writes.
func (rc *Controller) CommitLoad(ctx context.Context, load statestore.Load) error {
	defer rc.Wake()
	defer rc.loads.doubts.Add(1) // also after an error, because the write may have happened
	return rc.States.SetLoad(ctx, load)
}

// applyLoads writes the records of all committed loads, and then removes those loads.
func (rc *Controller) applyLoads(ctx context.Context, s *recordSet) error {
	if rc.loads.none() {
		return nil
	}
	doubts := rc.loads.doubts.Load()
	loads, err := rc.States.Loads(ctx)
	if err != nil {
		return err
	}
	for _, load := range loads {
		steps := s.loadSteps(load)
		s.checkLoad(load, steps)
		if err := rc.States.Apply(ctx, steps); err != nil {
			return err
		}
		s.applied(steps)
		rc.reportBreaches(s)
		rc.publish(s.snapshot()) // A submit may follow the removal at once.
		if err := rc.States.RemoveLoad(ctx, load.ID); err != nil {
			return err
		}
		rc.Log.Info("keyed states were imported", zap.String("topology", load.Topology), zap.Int("states", len(load.States)),
			zap.Int("removed", len(load.Remove)))
		rc.Events.Add(cluster.Event{Kind: cluster.StateLoaded, Why: fmt.Sprintf(
			"the keyed state of %s of topology %s was imported or rescaled", countTasks(len(load.States)), load.Topology,
		)})
		if why := unreplicated(load, len(s.live)); why != "" {
			rc.Events.Add(cluster.Event{Kind: cluster.FewReplicas, Why: why})
		}
	}
	rc.loads.cleared.Store(doubts + 1)
	return nil
}

// unreplicated returns a warning if a load replaces replicated states with ones whose replicas are yet to be built, and otherwise "".
func unreplicated(load statestore.Load, supervisors int) string {
	if load.Redundancy == nil || load.Redundancy.Copies == 0 || len(load.Replicas) > 0 || supervisors < 2 {
		return ""
	}
	return fmt.Sprintf("the new keyed state of topology %s has no replica until one is built, because a supervisor runs gust 0.3.0; "+
		"the loss of a machine would lose it meanwhile", load.Topology)
}

// loadSteps returns the updates of a load that have not been stored yet.
func (s *recordSet) loadSteps(load statestore.Load) (steps []statestore.Update) {
	add := func(def stateapi.Definition, next func(replica.SetRecord, replica.View) replica.SetRecord) {
		s.ensureRecord(def)
		k := s.records[def.Name]
		w := next(k.SetRecord(), replica.View{
			Live: s.live, After: s.after, Term: s.survey.term, Mixed: s.survey.mixed, Claims: s.claims[def.Name], Copies: k.Copies, Data: k.Data,
		})
		if !w.Same(k.SetRecord()) {
			k.next = replica.View{} // so that the next round decides on the new record
			steps = append(steps, statestore.Update{Old: k.Record, New: w, Tell: w.Concerns(k.SetRecord())})
		}
	}
	for i, state := range load.States {
		add(state.Def, func(w replica.SetRecord, v replica.View) replica.SetRecord {
			if w.Config.Load == load.ID {
				return w
			}
			if load.Redundancy != nil {
				w.Copies = load.Redundancy.Copies
				w.Data = load.Redundancy.Data
			}
			w = w.Loaded(v, load.ID, state.Def, state.Primary, load.Force).WithStagedReplicas(load.ReplicasOf(i))
			w.Routing = load.Routings[state.Def.Component]
			w.Basis = load.Bases[state.Def.Component]
			w.UsedSince = load.UsedSince
			return w.WithGaps(load.Gaps[state.Def.Component]...)
		})
	}
	for _, name := range load.Remove {
		add(stateapi.Definition{Name: name}, func(w replica.SetRecord, v replica.View) replica.SetRecord {
			removed := s.nextRecord(w, v, nil, true)
			removed.Gaps = nil // The load's states have taken over its keys and its gaps.
			return removed
		})
	}
	return steps
}

// checkLoads refuses to submit a topology of which only some imported states may have their records.
func (rc *Controller) checkLoads(ctx context.Context, topology string) error {
	if rc.loads.none() {
		return nil
	}
	loads, err := rc.States.Loads(ctx)
	if slices.ContainsFunc(loads, func(l statestore.Load) bool { return l.Topology == topology }) {
		return apierr.Invalid("Topology %s is not submitted, because its keyed state is being imported; try again", topology)
	}
	return err
}

// AwaitSurvey returns once the running supervisors have reported their states to this Nimbus, and all committed loads have their records.
// Only then does a missing record mean that there is no such state.
func (rc *Controller) AwaitSurvey(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, surveyTimeout)
	defer cancel()
	for !rc.loads.none() || !rc.currentSnapshot().surveyed {
		rc.Wake()
		if clock.Wait(ctx, surveyPause) != nil {
			return errors.New("not all supervisors have reported their keyed states to Nimbus yet; try again")
		}
	}
	return nil
}
