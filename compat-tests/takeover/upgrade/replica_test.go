// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file recovers keyed state from a replica that a release has stored. Nimbus waits half a minute for the primary's supervisor.

package upgrade

import (
	"testing"
)

func TestStoredReplica(t *testing.T) {
	eachArchive(t, func(t *testing.T, w world, m manifest) {
		t.Helper()
		delete(w.asia.Supervisors, m.Primary)
		start(t, w.eu, w.us, w.asia)
		w.out.await(t, "kept", numbers)
	})
}
