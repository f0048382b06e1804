// SPDX-License-Identifier: Apache-2.0

// This file takes the steps of a rescale.

package rescale

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/gust-stream/gust/internal/state/relay"
)

// MaxTasks is the highest number of tasks that a topology can have.
const MaxTasks = 32767

// Options say what to rescale. Tasks, Removal, Program or Target is set, or the last two for an update of a dataflow.
type Options struct {
	Scope relay.Scope
	// Tasks has the new number of tasks of each bolt.
	Tasks map[string]int32
	// Fields, if not nil, are those by which the inputs of the bolts in Tasks will be grouped.
	Fields []string
	// Keys is one of KeyFormats. If it is empty, the format is inferred from the keys.
	Keys string
	// IntegerBits is 32 if the grouped integers are Integers, 64 if they are Longs, or 0 to infer that from the keys.
	IntegerBits int32
	// TrustKeys permits moving keys that cannot be checked: those of a single task, and lists whose order their tasks do not show.
	TrustKeys bool
	// Program is the new build of a dataflow.
	Program *Program
	// Target is the version of a topology that is about to start. The caller has seen to it that no worker runs.
	Target *Target
	// Removal is what to remove from a bolt's field state, whose number of tasks stays.
	Removal *Removal
	// Progress, if not nil, is told how many entries have been moved, and roughly how many there are. It may be called concurrently.
	Progress func(done, total uint64)
	// Waiting, if not nil, is told why the rescale is about to be repeated.
	Waiting func(why error)
}

// Result describes a rescale. Components is empty if all states had the wanted numbers of tasks already.
type Result struct {
	Topology   string      `json:"topology"`
	Owner      string      `json:"owner"`
	Components []Component `json:"components"`
	// Unreplicated is set if the new states have no replicas at first, because a supervisor runs gust 0.3.0.
	Unreplicated bool `json:"unreplicated,omitempty"`
}

// Component describes the states of one component that were rescaled.
type Component struct {
	Component string `json:"component"`
	// Renamed is the component's new name, if it has one.
	Renamed string `json:"renamed,omitempty"`
	From    int32  `json:"from"`
	To      int32  `json:"to"`
	// Regrouped describes the change of the bolt's grouping for which the entries move, if there is one.
	Regrouped string `json:"regrouped,omitempty"`
	// Rehashed is set if the entries move because the bolt is in Target.Rehashed.
	Rehashed bool `json:"rehashed,omitempty"`
	// Entries counts the committed entries of the old states.
	Entries uint64 `json:"entries"`
	// Removed counts the entries that a Removal has removed.
	Removed uint64 `json:"removed,omitempty"`
	// Keys is the format of a bolt's keys.
	Keys string `json:"keys,omitempty"`
}

// run is one rescale.
type run struct {
	Options
	old  *oldStates
	load *relay.Load

	done  atomic.Uint64
	total uint64
}

// attempt takes the steps once.
func attempt(ctx context.Context, c relay.Caller, o Options) (Result, error) {
	old, err := openOldStates(ctx, c, o.Scope, o.Target != nil)
	if err != nil {
		return Result{}, err
	}
	r := &run{Options: o, old: old}
	result := Result{Topology: old.scope.Topology, Owner: old.scope.Owner, Components: []Component{}}
	changes, err := r.plan(ctx)
	if err != nil || !slices.ContainsFunc(changes, (*change).alters) {
		return result, err
	}
	options := relay.LoadOptions{Force: true}
	if o.Target != nil {
		options.Components = slices.Clone(o.Target.Replaces)
	}
	for _, c := range changes {
		options.Components = append(options.Components, c.def.Component)
		if o.Target == nil || !o.Target.Copies {
			options.Components = append(options.Components, c.Component.Component)
		}
		r.total += c.estimate * uint64(waves(c.To))
	}
	if r.load, err = relay.BeginLoad(ctx, c, old.scope, options); err != nil {
		return result, err
	}
	defer r.load.Close(ctx)
	if err := r.place(changes, relay.NewPlacer(r.load.Nodes, r.load.Free)); err != nil {
		return result, err
	}
	result.Unreplicated = r.load.Unstaged
	for _, c := range changes {
		if err := r.stage(ctx, c); err != nil {
			return result, c.refuse(err)
		}
		if c.alters() {
			result.Components = append(result.Components, c.Component)
		}
	}
	if err := old.confirm(ctx); err != nil {
		return result, fmt.Errorf("nothing was changed: %w", err)
	}
	if err := r.load.Commit(ctx); err != nil {
		return result, err
	}
	if err := r.load.Await(ctx, false); err != nil {
		return result, fmt.Errorf("the state is rescaled, but may not be ready for a submit yet: %w", err)
	}
	return result, nil
}

// plan returns the work for each component.
func (r *run) plan(ctx context.Context) ([]*change, error) {
	switch {
	case r.Removal != nil:
		return r.planRemoval(ctx)
	case r.Program != nil:
		return r.planDataflow()
	case r.Target != nil:
		return r.planTarget(ctx)
	}
	return r.planBolts(ctx)
}

// advance counts entries that have been read for the new states.
func (r *run) advance(entries int) {
	if done := r.done.Add(uint64(entries)); r.Progress != nil {
		r.Progress(done, max(done, r.total))
	}
}
