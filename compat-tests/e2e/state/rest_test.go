// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file asks "gust ui" about stateful bolts in Java workers.

package state

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/stateview"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
)

func TestRESTTellsOfSlowBolts(t *testing.T) {
	m := newMachinesWith(t, []string{"gust.nimbus.detection.timeout.secs: 30", `ui.host: "127.0.0.1"`}, "one", "two")
	m.start(gustcluster.UI)
	m.slow("two")
	m.submit("compat.pause.ms=5", "topology.max.spout.pending=50")
	id, err := m.site.TopologyID(m.ctx, "keyed")
	if err != nil {
		t.Fatal(err)
	}
	var told struct {
		Stragglers []cluster.Straggler
		States     []stateview.Line
	}
	ask := func(what string) {
		answer, err := http.Get(fmt.Sprintf("http://127.0.0.1:%d/api/v1/topology/%s/%s", m.site.UIPort, id, what))
		if err == nil {
			err = errors.Join(json.NewDecoder(answer.Body).Decode(&told), answer.Body.Close())
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	m.await("a straggler", func() bool {
		ask("stragglers")
		return len(told.Stragglers) > 0
	})
	if s := told.Stragglers[0]; s.Component != "ids" || !slices.Contains(m.site.SlotPorts("two"), int(s.Port)) {
		t.Errorf("stragglers: %+v", told.Stragglers)
	}
	ask("state")
	if !slices.ContainsFunc(told.States, func(l stateview.Line) bool { return l.Component == "ids" && l.Copies != nil && l.Copies.Complete }) {
		t.Errorf("states: %+v", told.States)
	}
}
