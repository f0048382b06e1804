// SPDX-License-Identifier: Apache-2.0

// This file keeps workers through a rebalance under the resource-aware scheduler, whose placement from scratch packs all workers again.

package scheduler

import "slices"

// KeepPlaced returns an outcome for topology i, which was marked Rebalance in the pass that gave out, in which the executors that still
// exist stay where they are and only the others are placed. It is meant for a rebalance that changes no requests. If that outcome leaves
// executors unplaced, or if either outcome goes with a change of another topology, it returns
// the one in out.
func KeepPlaced(in *Input, out *Output, i int) Outcome {
	next := *in
	next.Topologies, next.Resources.NoEviction = slices.Clone(in.Topologies), true
	next.Topologies[i].Rebalance = false
	tried, err := Schedule(next)
	if err != nil || len(tried.Topologies[i].Unplaced) > 0 {
		return out.Topologies[i]
	}
	for n := range tried.Topologies {
		if n != i && (tried.Topologies[n].Changed || out.Topologies[n].Changed) {
			return out.Topologies[i]
		}
	}
	return tried.Topologies[i]
}
