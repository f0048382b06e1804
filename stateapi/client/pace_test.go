// SPDX-License-Identifier: Apache-2.0

package client

// This file tests the rule for when to commit. The tests of Java and Python have the same cases.

import (
	"testing"
	"time"
)

func TestTheCommitRule(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ halfShare, tookMillis, acks, wantMillis int }{
		{2000, 3, 1, 20}, {2000, 3, 999, 20}, {2000, 3, 1000, 100}, {2000, 3, 2000, 3}, {10, 3, 10, 3}, {10, 50, 10, 20},
	} {
		p := commitPace{halfShare: c.halfShare, began: time.UnixMilli(0), ended: time.UnixMilli(int64(c.tookMillis))}
		due := time.UnixMilli(int64(c.tookMillis + c.wantMillis))
		if p.isDue(due.Add(-1), c.acks) || !p.isDue(due, c.acks) {
			t.Errorf("%+v: the commit is not due at that time", c)
		}
	}
}
