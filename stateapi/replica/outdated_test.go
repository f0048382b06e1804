// SPDX-License-Identifier: Apache-2.0

package replica_test

// This file tests how a primary finds out that its data is outdated.

import (
	"testing"

	"github.com/gust-stream/gust/stateapi/replica"
)

func TestOnlyAnEarlyWriteMayBeTakenBack(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		kind             replica.Kind
		number           uint64
		restarted, ahead bool
	}{
		{replica.Prepare, 9, true, false},
		{replica.Write, 10, true, false},
		{replica.Write, 10, false, true},
		{replica.Write, 11, true, true},
		{replica.Prepare, 10, true, true},
		{replica.Clear, 10, true, true},
	} {
		r := replica.Replica{Epoch: 2, Complete: true}
		r.Advance(replica.Change{Number: c.number, Kind: c.kind, Shards: 1})
		knows := replica.Knowledge{Below: 10, Restarted: c.restarted}
		if got := r.IsAheadOf(2, knows); got != c.ahead {
			t.Errorf("%+v: IsAheadOf its primary = %v, want %v", c, got, c.ahead)
		}
		if r.IsAheadOf(1, knows) {
			t.Errorf("%+v: IsAheadOf the primary of an earlier epoch = true, want false", c)
		}
		if r.IsAheadOf(2, replica.Knowledge{}) {
			t.Errorf("%+v: IsAheadOf a primary that sends no Knowledge = true, want false", c)
		}
	}
}

func TestAPossiblyOutdatedPrimaryAsksShardZeroFirst(t *testing.T) {
	t.Parallel()
	o := replica.NewPrimary(make([]replica.Position, 2), 9, replica.Change{})
	o.Doubt(9)
	o.Configure(0, 1, []replica.Peer{"a", "hung"}, nil, []replica.Peer{"learner"})
	o.Configure(1, 1, []replica.Peer{"b"}, nil, nil)
	o.Compared("a", 0)
	if syncs := o.Syncs(""); len(syncs) != 2 || !o.Doubting() {
		t.Errorf("before all have answered, it sends %+v", syncs)
	}
	o.SetFull([]replica.Peer{"hung"})
	if syncs := o.Syncs(""); len(syncs) != 4 || o.Doubting() {
		t.Errorf("with a host that is to be replaced, it sends %+v", syncs)
	}
}
