// SPDX-License-Identifier: Apache-2.0

// This file keeps running workers in place during a rebalance under the resource-aware scheduler, which would otherwise pack all executors
// into new workers.

package scheduler

import "slices"

// KeepPlaced returns an outcome for the rebalanced topology i in which the executors that still exist keep their slots, and only the new
// executors are placed. The argument out must be the result of Schedule for the argument in, with topology i marked Rebalance, and the
// rebalance should change no resource requests. KeepPlaced falls back to the outcome in out if keeping the slots leaves executors unplaced,
// or if either placement changes another topology.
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
