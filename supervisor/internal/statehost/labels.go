// SPDX-License-Identifier: Apache-2.0

// This file reads the labels of dataflows' states for the inventory.

package statehost

import (
	"context"
	"slices"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/shard"
)

// addLabels gives each line of a dataflow's component the label of one of its states. If that cannot be read now, the line keeps the
// label that it has in last.
func addLabels(ctx context.Context, store *shard.Store, all []shard.Info, lines, last []statestore.StateComponent) {
	for i := range all {
		n := &all[i]
		if n.Encoder != stateapi.DataflowEncoder || n.Entries == 0 {
			continue
		}
		own := func(c statestore.StateComponent) bool {
			return c.Topology == n.Topology && c.Owner == n.Owner && c.Component == n.Component && c.Tasks == n.Tasks
		}
		line := &lines[slices.IndexFunc(lines, own)]
		if line.Here[0] != n.Task {
			continue
		}
		reading, cancel := context.WithTimeout(ctx, reportInterval)
		value, _, err := store.Get(reading, n.Session, nil, []byte(stateapi.LabelKey))
		cancel()
		if err == nil {
			line.Label = string(value[:min(len(value), stateapi.MaxLabel)])
		} else if at := slices.IndexFunc(last, own); at >= 0 {
			line.Label = last[at].Label
		}
	}
}
