// SPDX-License-Identifier: Apache-2.0

// This file tests how the record follows the configured erasure code and the live machines.

package replica_test

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi/replica"
)

func TestParseRedundancy(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"", "4", "4/6", "1-of-3", "3-of-3", "4-of-17", "-2-of-3", "2-of-3 ", "2-of-99999999999999999999"} {
		if r, err := replica.ParseRedundancy(1, text); err == nil {
			t.Errorf("%q is %+v", text, r)
		}
	}
	for replicas, want := range []replica.Redundancy{{}, {Copies: 6, Data: 4}} {
		if r, err := replica.ParseRedundancy(replicas, "4-of-6"); r != want || err != nil {
			t.Errorf("with %d replicas: %+v, %v", replicas, r, err)
		}
	}
}

// settle brings learners in sync one at a time, in any order, and returns how many there were.
func settle(t *rapid.T, c *replica.Config, s replica.Site) (made int) {
	for range 5000 {
		next, changed := c.Repair(s)
		var waiting []int
		for shard, peers := range next.Learners {
			if len(peers) > 0 {
				waiting = append(waiting, shard)
			}
		}
		if *c = next; len(waiting) > 0 && !changed { // the record also stabilizes without them
			shard := rapid.SampledFrom(waiting).Draw(t, "shard")
			*c, _ = c.Reported("s0", map[int][]replica.Peer{shard: c.Learners[shard][:1]})
			made++
		} else if !changed {
			return made
		}
	}
	t.Fatalf("the placement never converges: %+v", c)
	return made
}

func TestSeveralReplicasGoToMachinesThatJoin(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	rapid.Check(t, func(t *rapid.T) {
		replicas, racks := rapid.IntRange(2, 5).Draw(t, "copies"), rapid.SampledFrom([]int{0, 0, 2, 4}).Draw(t, "racks")
		few := replicas + rapid.IntRange(1, 3).Draw(t, "few")
		many := few + rapid.IntRange(1, 8).Draw(t, "more")
		s := replica.Site{Task: "t", Shards: 16, Copies: replicas, Live: candidates(few, racks)}
		c := replica.First(s, 0, "s0")
		settle(t, &c, s)
		s.Live = candidates(many, racks)
		made, held, mean := settle(t, &c, s), loads(c.Copies), 16*replicas/(many-1)
		if racks > 0 { // failure domains take priority over balance, so only convergence is checked
			return
		}
		for _, m := range s.Live[1:] {
			if held[m.Peer] < mean || held[m.Peer] > mean+1 {
				t.Fatalf("not even: %v", held)
			}
		}
		if made > (many-few)*(mean+1)*3/2 {
			t.Fatalf("%d replicas were made for %v", made, held)
		}
	})
}

func TestAFullHostServesARecoveryButGetsNoNewReplicas(t *testing.T) {
	t.Parallel()
	c := replica.Config{Epoch: 3, Owner: "a", Opened: true, Copies: [][]replica.Peer{{"full"}}}
	s := replica.Site{Shards: 1, Copies: 1, Live: []replica.Candidate{{Peer: "full", Full: true}, {Peer: "b"}, {Peer: "c"}}}
	c, ok := c.Succeed(s, "b")
	if !ok {
		t.Fatal("the state waits for room")
	}
	c, _ = c.HasState(c.Epoch)
	c, _ = c.Repair(s)
	if !slices.Equal(c.Copies[0], []replica.Peer{"full"}) || !slices.Equal(c.Learners[0], []replica.Peer{"c"}) {
		t.Errorf("before the successor is complete: %+v", c)
	}
	allFull := s
	allFull.Live = []replica.Candidate{{Peer: "full", Full: true}, {Peer: "b", Full: true}, {Peer: "c", Full: true}}
	if next, _ := c.Repair(allFull); !slices.Equal(next.Copies[0], []replica.Peer{"full"}) || len(next.Learners[0]) > 0 {
		t.Errorf("when all are full: %+v", next)
	}
	c, _ = c.Reported("b", map[int][]replica.Peer{0: {"c"}})
	c, _ = c.Repair(s)
	if !slices.Equal(c.Copies[0], []replica.Peer{"c"}) {
		t.Errorf("after the successor is complete: %+v", c)
	}
}
