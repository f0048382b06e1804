// SPDX-License-Identifier: Apache-2.0

// This file tests the growth and the limit of delays.

package backoff

import (
	"math"
	"testing"
	"time"
)

func TestDelay(t *testing.T) {
	for _, c := range []struct {
		first, limit time.Duration
		n            int
		want         time.Duration
	}{
		{1, 15, -1, 1},
		{1, 15, 0, 1},
		{1, 15, 3, 8},
		{1, 15, 4, 15},
		{1, 16, 4, 16},
		{20, 15, 0, 15},
		{0, 15, 100, 0},
		{time.Second, time.Minute, math.MaxInt, time.Minute},
		{time.Second, math.MaxInt64, 40, math.MaxInt64},
	} {
		if got := Delay(c.first, c.limit, c.n); got != c.want {
			t.Errorf("Delay(%v, %v, %d) = %v, want %v", c.first, c.limit, c.n, got, c.want)
		}
	}
}
