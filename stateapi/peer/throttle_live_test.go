// SPDX-License-Identifier: Apache-2.0

//go:build live

package peer_test

import (
	"testing"
	"time"
)

func TestALearnerWithLongRoundTripsCatchesUp(t *testing.T) {
	t.Parallel()
	def := definition()
	def.Shards = 1
	learnerCatchesUp(t, def, 2100*time.Millisecond, 10*time.Millisecond) // The pause bounds the backlog on a fast disk.
}
