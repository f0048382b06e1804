// SPDX-License-Identifier: Apache-2.0

// This file tests the bounds on the faults of plug-ins and on the queue of the notifier.

package plugins

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/nimbus/problems"
)

// follower is a Nimbus that does not lead, and so records no events.
type follower struct{}

func (follower) Ready() bool { return false }

func TestEndedFaultsAreForgotten(t *testing.T) {
	t.Parallel()
	now := time.Now()
	r := &Runner{Leader: follower{}, Log: zap.NewNop(), Now: func() time.Time { return now }}
	for i := range 10 {
		r.ReportRefused([]problems.PluginFault{{Topology: strconv.Itoa(i)}})
		now = now.Add(repeatAfter + 1)
	}
	if len(r.faults.known) != 2 {
		t.Errorf("%d faults are known, want the current one and the one that has just ended", len(r.faults.known))
	}
}

func TestAFullNotifierQueueDropsActions(t *testing.T) {
	t.Parallel()
	r := &Runner{Leader: follower{}, Log: zap.NewNop(), Now: time.Now, actions: make(chan action, 1)}
	r.Notify("words", "activate", "deactivate")
	if faults := r.Faults(); len(faults) != 1 || !strings.Contains(faults[0].Why, "deactivate of topology words was dropped") {
		t.Errorf("the faults are %v", faults)
	}
}
