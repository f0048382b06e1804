// SPDX-License-Identifier: Apache-2.0

package multilang

// Tests of the window over which a child's busy time is averaged.

import (
	"math"
	"testing"
	"time"
)

func TestRecentUsageCoversTenMinutes(t *testing.T) {
	t.Parallel()
	u := Usage{began: time.Unix(0, 0)}
	for _, c := range []struct {
		minutes    int
		busy, want float64
	}{{2, 1, 1}, {2, 0, 0.5}, {6, 0, 0.2}, {2, 0, 0}} {
		for range 12 * c.minutes {
			u.busy = time.Duration(c.busy * float64(5*time.Second))
			u.endPeriod(u.began.Add(5 * time.Second))
		}
		if got := u.Recent(); math.Abs(got-c.want) > 0.03 {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
