// SPDX-License-Identifier: Apache-2.0

// This file tests that the names of former peers are forgotten.

package addresses

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"testing"
	"time"
)

func TestANameThatIsNotNeededIsForgotten(t *testing.T) {
	t.Parallel()
	now := time.Now()
	p := &Peers{Now: func() time.Time { return now }, Lookup: func(context.Context, string) ([]netip.Addr, error) { return nil, nil }}
	for _, host := range []string{"old", "recent", "new"} {
		p.resolve(t.Context(), host, "")
		now = now.Add(forgetAfter)
	}
	if hosts := slices.Sorted(maps.Keys(p.known)); !slices.Equal(hosts, []string{"new", "recent"}) {
		t.Errorf("the known names are %v", hosts)
	}
}
