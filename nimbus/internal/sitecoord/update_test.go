// SPDX-License-Identifier: Apache-2.0

// This file tests when a member's workers count as drained.

package sitecoord

import (
	"testing"

	"github.com/gust-stream/gust/nimbus/stats"
)

func TestAWorkerThatDoesNotReportIsDoneOnlyWhenItsCountersStandStill(t *testing.T) {
	all := drains{}
	for i, want := range []struct {
		uptime int32
		done   bool
	}{{10, false}, {10, false}, {12, true}} {
		now := &stats.Topology{Workers: []*stats.Worker{{Port: 1, HasBeat: true, Uptime: want.uptime}, {Port: 2, HasBeat: true, Drained: new(true)}, {Port: 3}}}
		if got := all.isDone("words", now); got != want.done {
			t.Errorf("poll %d: got %t, want %t", i, got, want.done)
		}
	}
}
