// SPDX-License-Identifier: Apache-2.0

// This file tests the bound on the versions that a site passes on.

package multisite

import (
	"slices"
	"testing"
)

func TestOnlyTheNewestVersionsArePassedOn(t *testing.T) {
	t.Parallel()
	all := make([]Version, maxVersions+1)
	for i := range all {
		all[i].Number = i
	}
	if kept := LimitVersions(all); !slices.Equal(kept, all[1:]) {
		t.Errorf("the versions are %v, want the newest %d", kept, maxVersions)
	}
}
