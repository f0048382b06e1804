// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file upgrades from the releases before the last, which it compiles first.

package upgrade

import (
	"testing"

	"github.com/gust-stream/gust/internal/released"
)

func TestRollingUpgradeFromOlderReleases(t *testing.T) {
	versions := released.Versions(t)
	for _, version := range versions[:len(versions)-1] {
		t.Run(version, func(t *testing.T) { rollFrom(t, released.Binary(t, version)) })
	}
}
