// SPDX-License-Identifier: Apache-2.0

package topologycmd

import (
	"testing"

	"github.com/gust-stream/gust/cluster"
)

func TestTheEventsOfADrainNameTheMachine(t *testing.T) {
	t.Parallel()
	for _, kind := range []cluster.EventKind{cluster.DrainBegun, cluster.DrainUndone, cluster.HostDrained} {
		if got := eventText(&cluster.Event{Kind: kind, Host: "node3", Why: "by ann"}); got != "node3; by ann" {
			t.Errorf("%s: got %q", kind, got)
		}
	}
}
