// SPDX-License-Identifier: Apache-2.0

// This file tests the warnings of states that are left behind.

package replication

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/config"
)

func TestStatesThatAreLeftBehindAreNamed(t *testing.T) {
	t.Parallel()
	conf := config.Conf{config.GustStateFields: map[string]any{"rank": []any{"rankings"}}}
	states := []string{"old", "old", "$checkpointspout", "count", "count/window", "count/fields", "rank/fields", "b-0/trident-state0"}
	got := unusedStates(conf, map[string]int32{"count": 2, "rank": 1, "b-0": 1}, states, time.Hour)
	want := []string{"gust.state.trident is not set", `does not name the bolt "count"`, `no component "old"`}
	if len(got) != len(want) {
		t.Fatalf("warnings: %q", got)
	}
	if bolts := fmt.Sprint(boltsWithFields(states)); bolts != "[count rank]" {
		t.Errorf("bolts with field state: %s", bolts)
	}
	for i := range want {
		if !strings.Contains(fmt.Sprint(got[i]), want[i]) {
			t.Errorf("%s lacks %s", got[i], want[i])
		}
	}
}
