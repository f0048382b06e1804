// SPDX-License-Identifier: Apache-2.0

// This file fits the states of a topology to its next version. The work follows from the states that exist, and not from the previous
// version, so it can be repeated after a crash at any point.

package rescale

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/gust-stream/gust/internal/format/routing"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/stateapi"
)

// Target describes the version of a topology that is to use the states.
type Target struct {
	// Tasks has the number of tasks of each of its components, or 0 to leave the number of a component's states as it is.
	Tasks map[string]int32
	// Renamed has the new name of each component that has one. No name is both old and new.
	Renamed map[string]string
	// Copies leaves the renamed states in place too. Replaces names the states that are removed in the same step.
	Copies   bool
	Replaces []string
	// Routings has the inputs of its bolts. Unmoved names those whose entries stay on their tasks when their grouping changes.
	Routings map[string]routing.Inputs
	Unmoved  []string
	// Rehashed has the bolts whose entries were placed by hash codes of identities, each with the class of its grouped values.
	Rehashed map[string]string
	// Unused reports whether none of its tasks opens a state, although it has the bolt. It may be nil.
	Unused func(state string) bool
	// Counts is like Tasks, but never 0.
	Counts map[string]int32
	// Restores is set for a rollback. A task of a bolt that has no state, as after gust state rm --lost, then counts as empty.
	Restores bool
	// Node returns the supervisor of the task that will open a state, or "".
	Node func(def stateapi.Definition) string
}

// of returns what a state's component is called in the target, the name of an additional state within its task, and its number of tasks.
// bolt is the one that the state's record names, or "".
func (t *Target) of(state, bolt string) (name, part string, tasks int32) {
	component := stateapi.ComponentOf(state, func(component string) bool {
		_, has := t.Tasks[component]
		return has || component == bolt || t.Renamed[component] != ""
	})
	next, rest := cmp.Or(t.Renamed[component], component), state[len(component):]
	return next + rest, strings.TrimPrefix(rest, "/"), t.Tasks[next]
}

// OmitUndone leaves out the renames whose new name has states. It serves the rollback of a failed version, whose own rename has then not
// happened, because a leftover state was in its way.
func (t *Target) OmitUndone(states []relay.State) {
	maps.DeleteFunc(t.Renamed, func(_, to string) bool {
		return slices.ContainsFunc(states, func(s relay.State) bool { return s.Component == to || s.Bolt == to })
	})
}

// Changes describes what must be done to states so that they fit. The error names a state that is in the way of a renamed one.
func (t *Target) Changes(states []relay.State) (changes []Component, _ error) {
	for _, s := range states {
		name, part, tasks := t.of(s.Component, s.Bolt)
		c := Component{Component: s.Component, From: s.Tasks, To: cmp.Or(tasks, s.Tasks), Rehashed: t.Rehashed[boltWithout(name, part)] != ""}
		if name != s.Component {
			c.Renamed = name
		}
		if _, regroup := t.routingOf(s.Component, s.Bolt, s.Routing, s.Tasks); regroup != nil {
			c.Regrouped = regroup.String()
		}
		fits := c.From == c.To && c.Renamed == "" && c.Regrouped == "" && !c.Rehashed
		if fits || slices.Contains(changes, c) {
			continue
		}
		if slices.ContainsFunc(states, func(other relay.State) bool { return other.Component == c.Renamed }) {
			return nil, fmt.Errorf("cannot rename %s to %s, which has keyed state from an earlier version; remove that with: "+
				"gust state rm %s --component %[2]s --all-machines", s.Component, name, s.Topology)
		}
		changes = append(changes, c)
	}
	return changes, nil
}

// Check returns why the states of a topology's bolts could not be fitted to o.Target, as far as a sample of their keys and the free
// memory show. The topology may be running.
func Check(ctx context.Context, c relay.Caller, o Options) error {
	cut, err := relay.OpenCut(ctx, c, o.Scope)
	if err != nil {
		return err
	}
	cut.Close(ctx)
	r := &run{Options: o, old: &oldStates{caller: c, scope: cut.Scope, states: cut.States, late: make([]map[string][]byte, len(cut.States)), inUse: true}}
	changes, err := r.planTarget(ctx)
	if err != nil {
		return err
	}
	listing, err := relay.List().Ask(ctx, c, o.Scope, "", struct{}{})
	if err != nil || len(listing.Free) == 0 {
		return err
	}
	return r.place(changes, relay.NewPlacer(slices.Sorted(maps.Keys(listing.Free)), listing.Free))
}

// planTarget plans a change for each state of a bolt that does not fit the target.
func (r *run) planTarget(ctx context.Context) (changes []*change, _ error) {
	for _, component := range componentsOf(r.old.states) {
		first := r.old.states[slices.IndexFunc(r.old.states, func(s relay.CutState) bool { return s.Component == component })]
		name, part, tasks := r.Target.of(component, first.Bolt)
		next, regroup := r.Target.routingOf(component, first.Bolt, first.Routing, first.Tasks)
		differs := func(s relay.CutState) bool { return s.Component == component && tasks != 0 && s.Tasks != tasks }
		class := r.Target.Rehashed[boltWithout(name, part)]
		if name == component && regroup == nil && class == "" && !slices.ContainsFunc(r.old.states, differs) {
			continue
		}
		c, err := r.newChange(component, tasks)
		if err != nil {
			return nil, err
		}
		c.rename(name)
		c.routing = next
		switch {
		case regroup != nil:
			err = r.planRegroup(ctx, c, regroup, part)
		case c.From != c.To:
			err = r.planDivision(ctx, c, part)
		case class != "":
			err = r.planRehash(ctx, c, class, part)
		default:
			c.fill = func(ctx context.Context, to *newStates) (uint64, error) { return r.copyStates(ctx, c, to) }
		}
		if err != nil {
			return nil, err
		}
		changes = append(changes, c)
	}
	return changes, nil
}

// copyStates leaves each entry with its task.
func (r *run) copyStates(ctx context.Context, c *change, to *newStates) (uint64, error) {
	var entries atomic.Uint64
	err := r.old.each(ctx, c, func(ctx context.Context, task int, read reading) error {
		n, err := r.route(ctx, func(task int, _ []byte) (int, error) { return task, nil }, task, read, to)
		entries.Add(n)
		return err
	})
	return entries.Load(), err
}
