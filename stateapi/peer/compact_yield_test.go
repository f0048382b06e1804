// SPDX-License-Identifier: Apache-2.0

package peer

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestAMergeWaitsForRecoveriesWithinABound(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var k ReplicaHost
		wait := k.yieldToRecoveries(t.Context(), time.Minute)
		expect := func(when string, want time.Duration) {
			began := time.Now()
			noError(t, wait())
			if got := time.Since(began); got != want {
				t.Errorf("%s, the merge waited for %v, want %v", when, got, want)
			}
		}
		expect("without a recovery", 0)
		k.fetches.Add(1)
		time.AfterFunc(time.Second-yieldPause/2, func() { k.fetches.Add(-1) })
		expect("during a short recovery", time.Second)
		k.fetches.Add(1)
		expect("during an endless one", time.Minute-time.Second)
		expect("after the bound", 0)
		wait = k.yieldToRecoveries(t.Context(), time.Minute)
		expect("having begun during a recovery", 0)
	})
}
