// SPDX-License-Identifier: Apache-2.0

// This file tests which states a rescale changes.

package rescale

import (
	"testing"

	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/stateapi"
)

func TestBoltsWithASlashInTheirNames(t *testing.T) {
	var states []relay.CutState
	for component, tasks := range map[string]int32{"count": 2, "count/window": 2, "count/daily": 3, "count/daily/window": 3} {
		states = append(states, relay.CutState{Definition: stateapi.Definition{Name: stateapi.Name{Component: component}, Tasks: tasks}})
	}
	for _, c := range []struct {
		named, component, part string
		ok                     bool
	}{
		{"count", "count", "", true},
		{"count", "count/window", "window", true},
		{"count", "count/daily", "", false},
		{"count/daily", "count", "", false},
		{"count/daily", "count/daily", "", true},
		{"count/daily", "count/daily/window", "window", true},
	} {
		bolt, part, ok := boltOf(states, c.component, map[string]int32{c.named: 3})
		if err := checkBolts(states, []string{c.named}); err != nil || ok != c.ok || ok && (bolt != c.named || part != c.part) {
			t.Errorf("%+v: got %q, %q, %t, %v", c, bolt, part, ok, err)
		}
	}
	if (relay.LoadOptions{Components: []string{"count"}}).Covers("count/daily") {
		t.Error("a rescale of count deletes the states of count/daily")
	}
}
