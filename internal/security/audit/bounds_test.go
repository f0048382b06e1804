// SPDX-License-Identifier: Apache-2.0

// This file tests the bound on the entries that a period remembers.

package audit

import (
	"strconv"
	"testing"
)

func TestAPeriodIsBoundedForAnyNumberOfUsers(t *testing.T) {
	t.Parallel()
	p := routinePeriod()
	p.begin(func() {})
	defer p.timer.Stop()
	for i := range maxKinds + 10 {
		p.admit(Entry{User: strconv.Itoa(i)})
	}
	if len(p.counts) != maxKinds+1 || len(p.kinds) != maxKinds {
		t.Errorf("the period has %d entries of %d users, want %d and one for the rest", len(p.counts), len(p.kinds), maxKinds)
	}
}
