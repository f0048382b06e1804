// SPDX-License-Identifier: Apache-2.0

// This file takes the steps of an import.

package redisimport

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/topology"
)

const (
	// DefaultQuiet is three times Storm's default interval between checkpoints.
	DefaultQuiet = 3 * time.Second
	// copiers is the number of states that are copied at once.
	copiers = 8
)

// Options say what to import, and under which name.
type Options struct {
	Server Server
	Scope  relay.Scope
	// Force replaces the states that the topology has. NoWait returns before the new ones have their replicas.
	Force, NoWait bool
	// Tasks has the task ids of the components for which Redis also has states that must not be imported.
	Tasks map[string]TaskIDs
	// Shards is the number of shards of each state. 0 means stateapi.DefaultShards.
	Shards int32
	// Quiet is the least time for which the checkpoints in Redis must stay the same.
	Quiet time.Duration
	// Progress, if not nil, is told how many entries have been copied, and how many there are. It may be called concurrently.
	Progress func(done, total uint64)
}

// Result describes an import.
type Result struct {
	Topology   string      `json:"topology"`
	Owner      string      `json:"owner"`
	Components []Component `json:"components"`
	// Skipped lists the states whose names are not those of a task, because a bolt has created them itself.
	Skipped []string `json:"skipped,omitempty"`
	// Replicas is the number of replicas that every state has.
	Replicas int `json:"replicas"`
}

// Component describes the imported states of one component.
type Component struct {
	Component string  `json:"component"`
	Tasks     int32   `json:"tasks"`
	TaskIDs   TaskIDs `json:"taskIds"`
	// Entries counts the committed entries.
	Entries uint64 `json:"entries"`
}

// Run imports the states, and returns when the topology can be submitted.
func Run(ctx context.Context, c relay.Caller, o Options) (Result, error) {
	found, err := o.Server.survey(ctx)
	if err != nil {
		return Result{}, err
	}
	// A running topology is looked for first, because its checkpoints seem not to fit together.
	if err := clock.Wait(ctx, o.Quiet); err != nil {
		return Result{}, err
	}
	if err := o.confirmUnchanged(ctx, found); err != nil {
		return Result{}, err
	}
	sources, err := plan(found.states, o.Tasks)
	if err != nil {
		return Result{}, err
	}
	load, err := relay.BeginLoad(ctx, c, o.Scope, relay.LoadOptions{Force: o.Force})
	if err != nil {
		return Result{}, err
	}
	defer load.Close(ctx)
	if err := o.copyAll(ctx, load, sources); err != nil {
		return Result{}, fmt.Errorf("nothing was imported: %w", err)
	}
	if err := o.confirmUnchanged(ctx, found); err != nil {
		return Result{}, err
	}
	if err := load.Commit(ctx); err != nil {
		return Result{}, err
	}
	var status relay.LoadStatus
	if err = load.Await(ctx, !o.NoWait); err == nil {
		status, err = load.Status(ctx)
	}
	if err != nil {
		return Result{}, fmt.Errorf("the state is imported, but may not be ready for a submit yet: %w", err)
	}
	slices.Sort(found.others)
	return Result{
		Topology: load.Scope.Topology, Owner: load.Scope.Owner, Components: componentsOf(sources), Skipped: slices.Compact(found.others),
		Replicas: status.Replicas,
	}, nil
}

// confirmUnchanged returns an error if a state that may be imported differs from what an earlier survey has found.
func (o Options) confirmUnchanged(ctx context.Context, before survey) error {
	now, err := o.Server.survey(ctx)
	if err != nil {
		return err
	}
	for _, states := range []map[namespace]stored{before.states, now.states} {
		for n := range states {
			r, chosen := o.Tasks[n.component]
			if before.states[n] != now.states[n] && (!chosen || n.task >= r.First && n.task <= r.Last) {
				return fmt.Errorf("the topology is still writing to Redis, where %s has changed, so nothing was imported; "+
					"kill it on Storm, wait until its workers have ended, and import again", n)
			}
		}
	}
	return nil
}

func componentsOf(sources []source) (components []Component) {
	for _, s := range sources {
		if s.def.Task == 0 {
			components = append(components, Component{Component: s.def.Component, Tasks: s.def.Tasks, TaskIDs: TaskIDs{First: s.task}})
		}
		last := &components[len(components)-1]
		last.TaskIDs.Last, last.Entries = s.task, last.Entries+s.entries
	}
	return components
}

// leastEntryBytes is the memory that even a very small entry takes in a table. Redis does not tell the size of a state in advance.
const leastEntryBytes = 12

func (o Options) copyAll(ctx context.Context, load *relay.Load, sources []source) error {
	spout := sources[slices.IndexFunc(sources, func(s source) bool { return s.component == topology.CheckpointID })]
	format, err := formatOf(spout.step)
	if err != nil {
		return err
	}
	var done atomic.Uint64
	var total uint64
	sizes := make([]uint64, len(sources))
	for i, s := range sources {
		total += s.entries
		sizes[i] = s.entries * leastEntryBytes
	}
	nodes, err := relay.NewPlacer(load.Nodes, load.Free).PlaceAll(sizes)
	if err != nil {
		return err
	}
	count := func() {
		if n := done.Add(1); o.Progress != nil && (n%pageLength == 0 || n == total) {
			o.Progress(n, max(n, total))
		}
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(copiers)
	for i := range sources {
		s := &sources[i]
		s.def.Encoder = stateapi.ImportedEncoder(format.kryo)
		s.def.Shards = cmp.Or(o.Shards, stateapi.DefaultShards)
		group.Go(func() error { return o.copyState(ctx, s, format, load.State(s.def, nodes[i]), count) })
	}
	return group.Wait()
}

// copyState stages one state. A commit without a checkpoint leaves deletions among the committed entries, and they are taken off its count.
func (o Options) copyState(ctx context.Context, s *source, format stateFormat, w *relay.Writer, count func()) error {
	err := o.Server.eachField(ctx, s.node, s.String(), func(key, wrapped []byte) error {
		count()
		value, present, err := format.value(s.component == topology.CheckpointID, key, wrapped)
		if !present {
			s.entries -= min(s.entries, 1)
			return err
		}
		return w.Put(ctx, key, value)
	})
	if err != nil {
		return err
	}
	if s.progress.Prepared != nil {
		var prepared stateapi.Batch
		err := o.Server.eachField(ctx, s.preparedNode, s.String()+prepareSuffix, func(key, wrapped []byte) error {
			value, present, err := format.value(s.component == topology.CheckpointID, key, wrapped)
			if present {
				prepared.Put(key, value)
			} else {
				prepared.Delete(key)
			}
			return err
		})
		if err != nil {
			return err
		}
		if err := w.Write(ctx, relay.Record{Kind: relay.Prepared, Data: prepared.Bytes()}); err != nil {
			return err
		}
	}
	return w.Close(ctx, s.progress)
}
