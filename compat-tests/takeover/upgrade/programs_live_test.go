// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file starts the stored programs of every release, each of which it compiles first.

package upgrade

import (
	"testing"

	"github.com/gust-stream/gust/internal/testbed/releasedapi"
)

func TestStoredProgramsOfEveryRelease(t *testing.T) {
	for _, version := range releasedapi.Versions(t) {
		t.Run(version, func(t *testing.T) {
			released := releasedapi.Binary(t, version)
			t.Run("without a login", func(t *testing.T) { continuePrograms(t, released) })
			t.Run("with a ZooKeeper login", func(t *testing.T) {
				continuePrograms(t, released, "storm.zookeeper.auth.scheme: digest", `storm.zookeeper.auth.payload: "daemons:sesame"`)
			})
		})
	}
}
