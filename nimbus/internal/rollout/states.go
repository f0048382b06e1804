// SPDX-License-Identifier: Apache-2.0

// The checks of step 1 that ask whether a new version finds the keyed states of the running one.

package rollout

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/topology"
)

// recordsWithin is how long an update waits for a new leader to read the replica-set records.
const recordsWithin = 10 * time.Second

// statefulFunc reports whether a component has keyed state in this site.
type statefulFunc func(t *model.Topology, component string) bool

// discardRule refuses a proposal that would not find some keyed state, unless its order says that it need not. Otherwise it returns the
// components whose states the proposal abandons. missing lists the components that it neither has nor renames.
type discardRule func(p *proposal, missing []string, stateful statefulFunc) (abandoned []string, _ error)

// checkContent makes the checks that all kinds of job share, and describes the changes.
func (c *Controller) checkContent(ctx context.Context, p *proposal, discards discardRule) (err error) {
	if err := c.checkStates(ctx, p, discards); err != nil {
		return err
	}
	if p.version.Changes, err = c.compare(ctx, p.running, p.submission, p.version.Renamed); err != nil {
		return err
	}
	return c.checkFields(ctx, p, c.Replication.StatefulComponents())
}

// checkStates refuses a version that would not find the keyed states of the running one. It warns about those that the version leaves
// behind, and notes the components whose states it deletes.
func (c *Controller) checkStates(ctx context.Context, p *proposal, discards discardRule) error {
	t := p.running
	next := p.next
	stateful := c.Replication.StatefulComponents()
	for began := c.Now(); stateful == nil && c.Now().Sub(began) < recordsWithin && clock.Wait(ctx, slowPoll) == nil; {
		stateful = c.Replication.StatefulComponents()
	}
	switch {
	case (next.MultiSite == nil) != (t.MultiSite == nil):
		return errors.New("only one of the two versions spans sites")
	case next.StateOwner() != t.StateOwner():
		return apierr.Denied(fmt.Sprintf("topology %s and its keyed state belong to %s, and only that user can update it", t.Name(), t.StateOwner()))
	case next.IsDataflow() != t.IsDataflow():
		return errors.New("only one of the two versions is a dataflow")
	case stateful == nil:
		return extension.WithCode(extension.Unavailable, errors.New("the new leader has not read yet where keyed states are; try again"))
	}
	warnings := next.Code.Conf.Strings(config.GustStateWarnings)
	missing := slices.DeleteFunc(missingComponents(t.Code, next.Code), func(id string) bool { return p.version.Renamed[id] != "" })
	for _, id := range p.removed {
		if givesUpState(p, id) {
			continue
		}
		if next.TaskCount(id) > 0 {
			return fmt.Errorf("the component %q is declared as removed, but the new version has it", id)
		} else if !slices.Contains(missing, id) && !isFieldOf(next.Code, id) {
			warnings = append(warnings, fmt.Sprintf("the component %q is declared as removed, but the running version does not have it", id))
		}
	}
	abandoned, err := discards(p, missing, stateful)
	if err != nil {
		return err
	}
	ofDiscards, deleted := describeDiscards(t, next, abandoned)
	p.warnings = slices.Concat(warnings, ofDiscards)
	p.version.Discards = deleted
	return nil
}

// givesUpState reports whether a proposal has a bolt that does not continue all its state.
func givesUpState(p *proposal, bolt string) bool {
	if p.next.IsDataflow() || p.next.Code.User.Bolts[bolt] == nil {
		return false
	}
	old := p.running.Code.Bases[bolt]
	next := p.next.Code.Bases[bolt]
	leavesFields := old.Fields != nil && next.Fields == nil
	hadTrident := p.running.Code.Conf.Bool(config.GustStateTrident, false)
	return leavesFields || hadTrident || next.Provider != old.Provider || slices.Contains(p.submission.Emptied, bolt)
}

// userComponents returns the sorted ids of the spouts and bolts that the user has declared, or the names of a dataflow's operators.
func userComponents(code *model.Code) (ids []string) {
	for _, stage := range topology.StagesOf(code.User) {
		ids = append(ids, stage.Name)
	}
	if ids == nil {
		ids = slices.AppendSeq(slices.Collect(maps.Keys(code.User.Spouts)), maps.Keys(code.User.Bolts))
		ids = slices.DeleteFunc(ids, func(id string) bool { return id == topology.CheckpointID })
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// missingComponents returns the userComponents of old that next lacks.
func missingComponents(old, next *model.Code) []string {
	kept := userComponents(next)
	return slices.DeleteFunc(userComponents(old), func(id string) bool { return slices.Contains(kept, id) })
}
