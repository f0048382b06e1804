// SPDX-License-Identifier: Apache-2.0

// Keeping the states that an update empties, or makes unfit for the previous version, until the new version is healthy.
//
// Step 5 copies them to names of their own (stateapi.PriorName), before it converts anything. A rollback of the unhealthy version puts the
// copies back in its own step 5. Both are loads, so each takes effect whole or not at all, and a new leader can repeat it.

package rollout

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/kafkaspout"
	"github.com/gust-stream/gust/internal/rescale"
	"github.com/gust-stream/gust/internal/state/inspect"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/thrift/extension"
)

// notePrior records in the proposed version which states it keeps a copy of, and says so. A version with several sites keeps none.
func (p *proposal) notePrior() {
	x := p.version
	x.Recovers = recoveredBy(p.history, p.target)
	if x.Recovers != "" {
		x.Converts = true
		p.warnings = append(p.warnings, fmt.Sprintf("the state of %.200q returns to what it was before version %d, and lacks that version's input",
			p.history.Current().Prior, p.history.Current().Number))
		return
	}
	if x.Kind == update.Reverted {
		return
	}
	x.Emptied = slices.Concat(p.submission.Emptied, p.submission.Dropped)
	x.Prior = slices.Compact(slices.Sorted(slices.Values(slices.Concat(x.Emptied, p.submission.Unfit, p.unfit))))
	if len(x.Prior) == 0 {
		return
	}
	x.Converts = true
	next := p.next.Code
	x.Discards = slices.DeleteFunc(slices.Clone(x.Prior), func(bolt string) bool {
		return !kafkaspout.Rereads(next.Conf, next.User, cmp.Or(x.Renamed[bolt], bolt))
	})
	fate := "a rollback before then brings it back"
	if len(x.Discards) > 0 {
		fate = "no rollback brings it back, because the spouts begin again"
	}
	p.warn(fmt.Sprintf("the previous version could not continue the state of %.200q after this one; the old data is kept until this version is healthy, and %s",
		x.Prior, fate))
}

// recoveredBy returns the id of the running version if a rollback to target undoes it before it has been healthy, and brings back the states
// that it has kept. Both arguments may be nil.
func recoveredBy(v *model.Versions, target *model.Version) string {
	if v == nil || target == nil {
		return ""
	}
	x := v.Current()
	if x.Status == update.Running || len(x.Prior) == 0 || len(x.Discards) > 0 || target.Number != previousOf(v).Number {
		return ""
	}
	return x.ID
}

// priorMoves returns the loads that are still due for the version x: one that keeps the originals, and one that does not.
func priorMoves(t *model.Topology, x *model.Version, states []relay.State) (copied, moved *rescale.Target) {
	anywhere := func(stateapi.Definition) string { return "" }
	copied = &rescale.Target{Renamed: map[string]string{}, Restores: true, Node: anywhere, Copies: true}
	moved = &rescale.Target{Renamed: map[string]string{}, Restores: true, Node: anywhere}
	has := func(name string) bool {
		return slices.ContainsFunc(states, func(s relay.State) bool { return s.Component == name })
	}
	for _, s := range states {
		bolt := boltOfState(s, x.Prior)
		prior := stateapi.PriorName(x.ID, s.Component)
		switch id, original, _ := stateapi.ParsePrior(s.Component); {
		case x.Recovers != "" && id == x.Recovers:
			moved.Renamed[s.Component] = original
		case !slices.Contains(x.Prior, bolt) || has(prior):
		case slices.Contains(x.Emptied, bolt):
			moved.Renamed[s.Component] = prior
		default:
			copied.Renamed[s.Component] = prior
		}
	}
	if x.Recovers != "" {
		moved.Replaces = supersededBy(t, x, states, slices.Collect(maps.Values(moved.Renamed)))
	}
	return copied, moved
}

// supersededBy returns the states that the failed version has had in the place of those that come back, under either name of their bolts.
func supersededBy(t *model.Topology, x *model.Version, states []relay.State, originals []string) (names []string) {
	var bolts []string
	for _, state := range originals {
		bolts = append(bolts, t.ComponentOfState(state))
	}
	for name, former := range x.Renamed {
		if slices.Contains(bolts, former) {
			bolts = append(bolts, name)
		}
	}
	for _, s := range states {
		if slices.Contains(bolts, boltOfState(s, bolts)) {
			names = append(names, s.Component)
		}
	}
	return names
}

// boltOfState returns the bolt to which a state belongs, given some of the bolts that there are.
func boltOfState(s relay.State, bolts []string) string {
	return stateapi.ComponentOf(s.Component, func(id string) bool { return id == s.Bolt || slices.Contains(bolts, id) })
}

// movePrior makes the loads of priorMoves. o has the scope and the callbacks.
func movePrior(ctx context.Context, states relay.Caller, t *model.Topology, x *model.Version, o rescale.Options) error {
	if len(x.Prior) == 0 && x.Recovers == "" {
		return nil
	}
	listing, err := relay.List().Ask(ctx, states, o.Scope, "", struct{}{})
	copied, moved := priorMoves(t, x, listing.States)
	for _, o.Target = range []*rescale.Target{copied, moved} {
		if err == nil && len(o.Target.Renamed) > 0 {
			_, err = rescale.Run(ctx, states, o)
		}
	}
	return err
}

// removePrior deletes the copies that any version of a topology has kept. One that stays expires like any unused state.
func (c *Controller) removePrior(ctx context.Context, t *model.Topology) {
	err := c.removeStates(ctx, t, func(s relay.State) bool {
		_, _, isPrior := stateapi.ParsePrior(s.Component)
		return isPrior
	})
	if err != nil {
		c.Log.Warn("cannot remove the keyed state that was kept for a rollback", zap.String("topology_id", t.ID), zap.Error(err))
	}
}

func (c *Controller) removeStates(ctx context.Context, t *model.Topology, picks func(relay.State) bool) error {
	scope := relay.Scope{Topology: t.Name(), Owner: t.StateOwner()}
	listing, err := relay.List().Ask(ctx, c.States, scope, "", struct{}{})
	removed := map[string]bool{}
	for _, s := range listing.States {
		if err != nil || removed[s.Component] || !picks(s) {
			continue
		}
		removed[s.Component] = true
		var outcome inspect.Outcome
		outcome, err = inspect.Remove().Ask(ctx, c.States, scope, "", inspect.RemoveRequest{Component: s.Component})
		if extension.CodeOf(err) == extension.NotFound { // The name of a bolt has selected its fields too.
			err = nil
		} else if err == nil && len(outcome.Failures) > 0 {
			err = errors.New(outcome.Failures[0])
		}
	}
	return err
}
