// SPDX-License-Identifier: Apache-2.0

// This file tests the bounds on the supervisors that arrive and leave.

package drain

import (
	"strconv"
	"testing"
	"time"
)

func TestArrivalsAreBounded(t *testing.T) {
	t.Parallel()
	now := time.Now()
	a := newArrivals()
	a.leave("leaves", now, func() []string { return []string{"topology"} })
	for i := range maxArrivals {
		a.since[strconv.Itoa(i)] = now
	}
	a.arrive("surplus", now)
	if len(a.since) != maxArrivals {
		t.Errorf("%d supervisors wait, want %d", len(a.since), maxArrivals)
	}
	a.arrive("late", now.Add(restartSpan+1))
	if left := len(a.since) + len(a.leaving) + len(a.broken); left != 1 {
		t.Errorf("%d entries are left after %v, want 1", left, restartSpan)
	}
}
