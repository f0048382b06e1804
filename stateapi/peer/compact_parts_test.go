// SPDX-License-Identifier: Apache-2.0

// This file tests that small commits leave a bounded number of parts.

package peer_test

import (
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

// TestSmallCommitsLeaveABoundedNumberOfParts commits all the time, because an idle host merges every tail.
func TestSmallCommitsLeaveABoundedNumberOfParts(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	s := newSite(t, 1, 2)
	b := openManyShards(t, s)
	s.awaitReplicated(b.def)
	b.expectBoundedParts(s)
}

func TestSmallCommitsLeaveABoundedNumberOfPartsBehindAnErasureCode(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	s := newSite(t, 0, 4)
	b := openManyShards(t, s)
	s.want(2, 3)
	s.coded(b.def, 2, 3)
	b.expectBoundedParts(s)
}

func openManyShards(t *testing.T, s *site) *bolt {
	t.Helper()
	b := &bolt{t: t, def: definition(), truth: map[string]string{}}
	b.def.Shards = 32
	b.open(s.machines["m0"])
	return b
}

// expectBoundedParts makes three times as many parts as m1 may have, and then recovers the state there.
func (b *bolt) expectBoundedParts(s *site) {
	const allowed = 5_000 // It is a little more than minHostParts.
	txid := 0
	commit := func(keys int) {
		txid++
		b.commit(int64(txid), values(txid, keys))
	}
	for range 3 * allowed / 27 {
		commit(60) // These keys are in about 27 shards.
	}
	s.until("the parts are within the bound", func() bool {
		commit(1)
		return s.machines["m1"].host.Parts() <= allowed
	})
	b.t.Logf("%d parts are left after %d commits", s.machines["m1"].host.Parts(), txid)
	b.succeed(s, "m1")
}
