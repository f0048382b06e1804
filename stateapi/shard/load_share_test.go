// SPDX-License-Identifier: Apache-2.0

package shard

import (
	"testing"
	"time"
)

func TestALoadGivesWayToItsTaskUntilTheOpen(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		age          time.Duration
		wanted, want bool
	}{
		{-time.Minute, false, false},
		{startingFrom, false, true},
		{startingFrom, true, false},
		{startingUntil, false, false},
	} {
		l := &Load{n: &namespace{}, began: time.Now().Add(-c.age)}
		l.n.wanted.Store(c.wanted)
		if got := l.taskStarts(); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
