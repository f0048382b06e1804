// SPDX-License-Identifier: Apache-2.0

// This file decides what remains listed of supervisors that are down or have been removed.

package stateview

import (
	"context"
	"slices"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// withoutObsolete marks the lines of supervisors that are not registered, and takes out the tasks for which they no longer matter.
// An inventory outlasts its supervisor, and nothing else tells a machine that was removed from one that will return.
func withoutObsolete(ctx context.Context, state *cluster.State, lines []Line, records []statestore.Record) ([]Line, error) {
	registered, err := state.Supervisors(ctx)
	if err != nil || !slices.ContainsFunc(lines, func(l Line) bool { return registered[l.Node] == nil }) {
		return lines, err
	}
	removals, err := statestore.New(state).Removals(ctx)
	if err != nil {
		return nil, err
	}
	known := map[stateapi.Name]*replica.SetRecord{}
	for name, removal := range removals {
		known[name] = new(removal.SetRecord())
	}
	for i := range records {
		known[records[i].Def.Name] = &records[i].Word
	}
	kept := lines[:0]
	for _, l := range lines {
		if l.Down = registered[l.Node] == nil; l.Down {
			l.StateComponent = l.Without(func(n stateapi.Name) bool { return obsolete(known[n], replica.Peer(l.Node)) })
		}
		if len(l.Here) > 0 || !l.Down {
			kept = append(kept, l)
		}
	}
	return kept, nil
}

// obsolete reports whether a task's state need not be listed for a supervisor that is down. w is nil if nothing is known of the task.
func obsolete(w *replica.SetRecord, node replica.Peer) bool {
	switch {
	case w == nil:
		return false
	case len(w.Missing) > 0: // The task has a line of its own, which names the supervisors that it waits for.
		return true
	case w.Config.Owner == node:
		return false
	}
	// Without replicas, a task that runs elsewhere has started empty. Its data is only on this supervisor, unless it was removed.
	return w.Copies > 0 || len(w.Discarded) > 0
}
