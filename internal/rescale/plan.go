// SPDX-License-Identifier: Apache-2.0

// This file decides which states change, and what the new ones have in common.

package rescale

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/format/routing"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/stateapi"
)

// change is the work for the states of one component.
type change struct {
	Component
	// def and progress are those of all new states, apart from the task's index.
	def      stateapi.Definition
	progress relay.Progress
	// routing is that of the new states. regroup is nil unless it sends their keys to other tasks.
	routing string
	regroup *routing.Change
	basis   string
	// removes is set for a Removal, and edited if that has found anything.
	removes, edited bool
	// hasStray is set if a rehash leaves entries on tasks to which their keys may not go.
	hasStray bool
	// old has the index in the cut of each old task's state, or absent.
	old      []int
	estimate uint64
	// bytes is the memory of the old states, and nodes has the supervisor of each new one.
	bytes uint64
	nodes []string
	// fill sends the entries of some new tasks, and returns the number of entries that it has read.
	fill func(ctx context.Context, to *newStates) (entries uint64, err error)
}

// absent stands for the state of a task that has none.
const absent = -1

// alters reports whether the states get another number of tasks, another name or other entries.
func (c *change) alters() bool {
	return c.From != c.To || c.Renamed != "" || c.edited || c.regroup != nil || c.Rehashed
}

// rename gives the new states the name of another component, or of the same.
func (c *change) rename(component string) {
	if c.def.Component = component; component != c.Component.Component {
		c.Renamed = component
	}
}

func (c *change) refuse(err error) error {
	if c.removes {
		return fmt.Errorf("cannot remove anything from %s, and nothing was changed: %w", c.Component.Component, err)
	}
	if c.regroup != nil {
		return fmt.Errorf("cannot move the keyed state of %s, and nothing was changed: %v, and %w", c.Component.Component, c.regroup, err)
	}
	return fmt.Errorf("cannot rescale %s, and nothing was changed: %w", c.Component.Component, err)
}

// componentsOf returns the components that have states, in the order of the cut.
func componentsOf(states []relay.CutState) (components []string) {
	for _, s := range states {
		components = append(components, s.Component)
	}
	return slices.Compact(components)
}

// newChange plans to give a component that has states another number of tasks. With to == 0, the number stays.
func (r *run) newChange(component string, to int32) (*change, error) {
	states := r.old.states
	first := slices.IndexFunc(states, func(s relay.CutState) bool { return s.Component == component })
	def := states[first].Definition
	if to == 0 {
		to = def.Tasks
	}
	c := &change{Component: Component{Component: component, From: def.Tasks, To: to}, def: def, routing: states[first].Routing, removes: r.Removal != nil}
	c.basis = states[first].Basis
	if to < 1 || max(to, def.Tasks) > MaxTasks {
		return nil, c.refuse(fmt.Errorf("the number of tasks must be from 1 to %d", MaxTasks))
	}
	next := first
	for task := range def.Tasks {
		found := next < len(states) && states[next].Component == component && states[next].Task == task
		if !found && r.Target != nil && r.Target.Restores && r.Program == nil {
			c.old = append(c.old, absent)
			continue
		}
		if !found || states[next].Tasks != def.Tasks {
			return nil, c.refuse(fmt.Errorf("task %d of %d has no state in this site; let all tasks run here once", task, def.Tasks))
		}
		if err := c.include(&states[next]); err != nil {
			return nil, c.refuse(err)
		}
		c.old = append(c.old, next)
		next++
	}
	c.def.Tasks = to
	return c, nil
}

// include accounts for an old state. If any has prepared a checkpoint, all new states get a prepared batch for it, even an empty one,
// because the checkpoint spout may tell every task to commit it.
func (c *change) include(s *relay.CutState) error {
	switch {
	case c.def.Imported() && c.def.Accepts(s.Encoder):
		c.def.Encoder = s.Encoder
	case !s.Accepts(c.def.Encoder):
		return fmt.Errorf("its tasks have different encoders, %q and %q", c.def.Encoder, s.Encoder)
	}
	if s.Prepared != nil {
		if other := c.progress.Prepared; other != nil && *other != *s.Prepared {
			return fmt.Errorf("its tasks have prepared different transactions, %d and %d; let them commit or roll back first", *other, *s.Prepared)
		}
		c.progress.Prepared = s.Prepared
	}
	if s.Committed != nil && (c.progress.Committed == nil || *s.Committed > *c.progress.Committed) {
		c.progress.Committed = s.Committed
	}
	c.estimate += s.Entries
	c.bytes += s.Bytes
	return nil
}

// boltOf returns the named bolt to which a component's states belong. "count/window" is an additional state of the bolt "count", and part
// is then "window". A bolt's own name may have a slash too, which shows if it is named, if the state's record says so, or
// if it has another number of tasks.
func boltOf(states []relay.CutState, component string, named map[string]int32) (bolt, part string, ok bool) {
	stateOf := func(component string) stateapi.Definition {
		for _, s := range states {
			if s.Component == component || fieldstate.BoltOf(s.Component, s.Encoder) == component {
				return s.Definition
			}
		}
		return stateapi.Definition{}
	}
	state := stateOf(component)
	if bolt = fieldstate.BoltOf(state.Component, state.Encoder); bolt != component && named[component] == 0 {
		return bolt, strings.TrimPrefix(component, bolt+"/"), named[bolt] != 0
	}
	for end := len(component); end > 0; end = strings.LastIndexByte(bolt, '/') {
		bolt = component[:end]
		if _, ok = named[bolt]; ok {
			own := stateOf(bolt).Tasks
			return bolt, strings.TrimPrefix(component[end:], "/"), own == 0 || own == state.Tasks
		}
		if bolt == recordedBolt(states, component) {
			break
		}
	}
	return "", "", false
}

// recordedBolt returns the bolt to which Nimbus has seen a component's states belong, or "".
func recordedBolt(states []relay.CutState, component string) string {
	for i := range states {
		if states[i].Component == component {
			return states[i].Bolt
		}
	}
	return ""
}

// checkBolts returns an error unless all named components are bolts with state.
func checkBolts(states []relay.CutState, named []string) error {
	var known []string
	for _, s := range states {
		if s.Encoder == stateapi.DataflowEncoder {
			return errors.New("this topology is a dataflow; set KeyGroups in its program, and name the new build with --program")
		}
		base := fieldstate.BoltOf(s.Component, s.Encoder)
		if base == s.Component {
			base, _, _ = strings.Cut(base, "/")
		}
		if !strings.HasPrefix(base, "$") && !slices.Contains(known, base) {
			known = append(known, base)
		}
	}
	for _, component := range named {
		hasSlash := strings.Contains(component, "/") && slices.Contains(componentsOf(states), component)
		if !hasSlash && !slices.Contains(known, component) {
			return fmt.Errorf("no bolt %q has keyed state; those that have are: %s", component, strings.Join(known, ", "))
		}
	}
	return nil
}
