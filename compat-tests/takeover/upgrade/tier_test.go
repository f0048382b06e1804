// SPDX-License-Identifier: Apache-2.0

//go:build !live

// This file chooses the archives that CI opens.

package upgrade

import (
	"slices"
	"testing"
)

// releasesInTier returns all releases for the tests of the formats that have changed most often, and the first and the last for the others.
func releasesInTier(t *testing.T, releases []string) []string {
	t.Helper()
	onAll := []string{"TestStoredData", "TestStoredCheckpoints", "TestStoredFieldsAndTridentState"}
	if len(releases) <= 2 || slices.Contains(onAll, t.Name()) {
		return releases
	}
	return []string{releases[0], releases[len(releases)-1]}
}
