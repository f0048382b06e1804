// SPDX-License-Identifier: Apache-2.0

// This file tests the placement of replicas.

package replica_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/gust-stream/gust/stateapi/replica"
)

func candidates(n, domains int) []replica.Candidate {
	var out []replica.Candidate
	for i := range n {
		c := replica.Candidate{Peer: replica.Peer(fmt.Sprintf("s%d", i))}
		if domains > 0 {
			c.Domain = fmt.Sprintf("rack%d", i%domains)
		}
		out = append(out, c)
	}
	return out
}

func loads(placed [][]replica.Peer) map[replica.Peer]int {
	held := map[replica.Peer]int{}
	for _, peers := range placed {
		for _, p := range peers {
			held[p]++
		}
	}
	return held
}

func TestPlaceBounds(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		n, replicas := rapid.IntRange(1, 20).Draw(t, "peers"), rapid.IntRange(0, 3).Draw(t, "copies")
		live := candidates(n, 0)
		placed := replica.Place(rapid.String().Draw(t, "task"), 32, replicas, "s0", live, nil)
		want := min(replicas, n-1)
		for shard, peers := range placed {
			if len(peers) != want {
				t.Fatalf("shard %d has the replica hosts %v, want %d", shard, peers, want)
			}
			if slices.Contains(peers, "s0") {
				t.Fatalf("shard %d has the replica hosts %v, want them without the primary s0", shard, peers)
			}
			if len(slices.Compact(slices.Sorted(slices.Values(peers)))) != want {
				t.Fatalf("shard %d has the replica hosts %v, want no host twice", shard, peers)
			}
		}
		for p, held := range loads(placed) {
			// With several replicas, a shard cannot move to a host that already has it, which can cost one more.
			if slack := max(want-1, 0); held > 32*want/(n-1)+1+slack {
				t.Fatalf("%s holds %d of %d x 32 shards over %d peers", p, held, want, n-1)
			}
		}
	})
}

func TestPlaceUsesOtherDomains(t *testing.T) {
	t.Parallel()
	live := candidates(9, 3)
	placed := replica.Place("t", 32, 2, "s0", live, nil)
	for p, held := range loads(placed) {
		if held > 64/6+2 {
			t.Errorf("%s holds %d shards", p, held)
		}
	}
	for shard, peers := range placed {
		racks := map[string]bool{"rack0": true}
		for _, p := range peers {
			racks[live[slices.IndexFunc(live, func(c replica.Candidate) bool { return c.Peer == p })].Domain] = true
		}
		if len(racks) != 3 {
			t.Errorf("shard %d: %v are not in two racks apart from the primary's", shard, peers)
		}
	}
}

// TestPlaceSurvivesTheLossOfThePrimarysDomain has fewer other domains than replicas, and most hosts in the primary's domain.
func TestPlaceSurvivesTheLossOfThePrimarysDomain(t *testing.T) {
	t.Parallel()
	live := append(candidates(8, 1), replica.Candidate{Peer: "x", Domain: "small"}, replica.Candidate{Peer: "y", Domain: "small"})
	for shard, peers := range replica.Place("t", 32, 2, "s0", live, nil) {
		if !slices.Contains(peers, "x") && !slices.Contains(peers, "y") {
			t.Errorf("shard %d is on %v, all in the primary's rack", shard, peers)
		}
	}
}

// TestPlaceUsesNewPeers adds hosts. They get shards, and then nothing moves any more.
func TestPlaceUsesNewPeers(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		few := rapid.IntRange(2, 5).Draw(t, "peers")
		many := few + rapid.IntRange(0, 10).Draw(t, "more")
		placed := replica.Place("t", 32, 1, "s0", candidates(few, 0), nil)
		placed = replica.Place("t", 32, 1, "s0", candidates(many, 0), placed)
		for p, held := range loads(placed) {
			if held > 32/(many-1)+1 {
				t.Fatalf("%s holds %d of 32 shards over %d peers", p, held, many-1)
			}
		}
		if again := replica.Place("t", 32, 1, "s0", candidates(many, 0), placed); !cmp.Equal(placed, again) {
			t.Fatalf("replicas move for nothing: %s", cmp.Diff(placed, again))
		}
	})
}

func TestPlaceKeepsTheReplicasOnLiveHosts(t *testing.T) {
	t.Parallel()
	before := replica.Place("t", 32, 1, "s0", candidates(9, 0), nil)
	after := replica.Place("t", 32, 1, "s0", candidates(8, 0), before) // s8 is gone
	for shard := range before {
		if before[shard][0] != "s8" && after[shard][0] != before[shard][0] {
			t.Errorf("shard %d moved from %s to %s for nothing", shard, before[shard][0], after[shard][0])
		}
		if after[shard][0] == "s8" {
			t.Errorf("shard %d stays on a dead peer", shard)
		}
	}
}
