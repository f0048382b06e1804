// SPDX-License-Identifier: Apache-2.0

// This file bounds the number of parts on a replica host. A small commit adds parts of a few bytes, which take long to reach the size that
// calls for a merge. Each part still costs memory, a place in the checkpoint and a visit by every scan.

package peer

import (
	"cmp"
	"context"
	"slices"
)

const (
	// A host may have minHostParts, or partsPerReplica for each of its replicas if that is more. A lower number for each replica would
	// make a host with many states rewrite a file for every few commits.
	minHostParts    = 4 << 10
	partsPerReplica = 32
	// baseBytesPerPart is the size of a base for which its tail may have one further part, so that small commits do not keep a large replica
	// being rewritten.
	baseBytesPerPart = 1 << 10
	// smallBaseBytes is the size up to which a base justifies no part. A base has whole segments, so even a few keys can take that much.
	smallBaseBytes = 256 << 10
	// requestsPerMerge limits these merges, because their syncs delay commits. A host whose commits each change many shards therefore has
	// more parts: for each replica, half as many as requestsPerMerge commits add.
	requestsPerMerge = 16
	// Each scan may make at least minScanMerges of these merges. It makes at most maxScanMerges, because other work waits for it.
	minScanMerges = 2
	maxScanMerges = 64
)

// tailSize is what the choice of a crowded tail needs to know of a replica.
type tailSize struct {
	parts     int
	baseBytes int64
}

// excess returns the number of parts beyond those that the base justifies.
func (t tailSize) excess() int {
	justified := int(max(t.baseBytes-smallBaseBytes, 0) / baseBytesPerPart)
	return max(t.parts-justified, 0)
}

// mostCrowded returns the indexes of the tails whose merges leave the host with few enough parts, beginning with the most crowded tail.
func mostCrowded(tails []tailSize) []int {
	surplus := -max(minHostParts, partsPerReplica*len(tails))
	for _, t := range tails {
		surplus += t.excess()
	}
	if surplus <= 0 {
		return nil
	}
	order := make([]int, len(tails))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Compare(tails[b].excess(), tails[a].excess()) })
	chosen := 0
	for ; surplus > 0; chosen++ {
		surplus -= tails[order[chosen]].excess()
	}
	return order[:chosen]
}

// mergeCrowded merges some tails, if the host has too many parts. It returns false if a merge has failed.
func (k *ReplicaHost) mergeCrowded(ctx context.Context, arenaDir string) bool {
	earned := int(min(k.requests.Swap(0)/requestsPerMerge, maxScanMerges))
	crowded := k.crowdedReplicas()
	for _, p := range crowded[:min(len(crowded), max(earned, minScanMerges))] {
		w, ok := k.takeCrowded(p)
		if ok && !k.mergeOrReport(ctx, w, arenaDir) {
			return false
		}
	}
	return true
}

// crowdedReplicas returns the replicas that mostCrowded chooses.
func (k *ReplicaHost) crowdedReplicas() (crowded []hostedID) {
	var ids []hostedID
	var tails []tailSize
	k.mu.Lock()
	for _, t := range k.tasks {
		for i, s := range t.shards {
			if s.Complete {
				ids = append(ids, hostedID{t.def, i})
				tails = append(tails, s.tailSize())
			}
		}
	}
	k.mu.Unlock()
	for _, i := range mostCrowded(tails) {
		crowded = append(crowded, ids[i])
	}
	return crowded
}

// takeCrowded returns a replica as it is now, and reports whether to merge it. A replica with an erasure code cannot be merged here, so it
// is marked to ask for a new piece. Nothing is merged while this host sends replicas to a recovery.
func (k *ReplicaHost) takeCrowded(id hostedID) (shardView, bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.fetches.Load() > 0 {
		return shardView{}, false
	}
	s := k.shard(id.task.Name, id.shard)
	if s == nil || !s.Complete {
		return shardView{}, false
	}
	s.crowded = s.Stripe.Coded()
	return shardView{k.tasks[id.task.Name].def, id.shard, *s}, !s.crowded
}

// tailSize leaves out the parts of a replica that has already asked for a new piece.
func (s *hostedShard) tailSize() tailSize {
	switch {
	case !s.Stripe.Coded():
		return tailSize{len(s.Tail), s.BaseBytes}
	case s.crowded:
		return tailSize{}
	default:
		return tailSize{len(s.Tail), pieceBytes(s.Stripe)}
	}
}
