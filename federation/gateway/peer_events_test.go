// SPDX-License-Identifier: Apache-2.0

// This file tests the quota of events that other sites cause.

package gateway

import (
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/federation/multisite"
)

func TestAFloodOfEventsIsCountedAndHidesNoOther(t *testing.T) {
	t.Parallel()
	var events peerEvents
	now := time.Now()
	for range eventBurst + 1000 {
		events.add("mal", multisite.Notice{Why: "of mal"}, now)
	}
	events.add("us", multisite.Notice{Why: "of us"}, now)
	if due := events.take(now); len(due) != eventBurst+1 || due[eventBurst].Why != "of us" {
		t.Errorf("%d events are due at once", len(due))
	}
	if due := events.take(now.Add(eventPause + time.Second)); len(due) != 1 || !strings.HasPrefix(due[0].Why, "1000 more") {
		t.Errorf("later: %v", due)
	}
}
