// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file upgrades from the releases before the last, which it compiles first.

package upgrade

import (
	"testing"

	"github.com/gust-stream/gust/internal/testbed/releasedapi"
)

func TestRollingUpgradeFromOlderReleases(t *testing.T) {
	versions := releasedapi.Versions(t)
	for _, version := range versions[:len(versions)-1] {
		t.Run(version, func(t *testing.T) { rollFrom(t, releasedapi.Binary(t, version)) })
	}
}
