// SPDX-License-Identifier: Apache-2.0

// The owners of topologies after the user that runs Nimbus has changed.

package nimbus_test

import (
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus"
	"github.com/gust-stream/gust/nimbus/nimbustest"
)

func TestATopologyCanBeUpdatedAfterTheUserOfNimbusHasChanged(t *testing.T) {
	t.Parallel()
	u := startUpdated(t)
	u.StopNimbus()
	u.StartNimbus(t, func(c *nimbus.Config) { c.User = "2000" })
	if _, err := u.ask(nil, nimbustest.WordCount(1, 2, 2)); err != nil {
		t.Error(err)
	}
}

func TestASubmitWithoutALoginFindsTheStatesOfAFormerUser(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{Tune: func(c *nimbus.Config) { c.User = "2000" }})
	line := func(topology, owner string, age time.Duration) statestore.StateComponent {
		opened := time.Now().Add(-age).UnixMilli()
		return statestore.StateComponent{Topology: topology, Owner: owner, Component: "count", Tasks: 2, Here: []int32{0}, Opened: opened}
	}
	lines := []statestore.StateComponent{
		line("former", "storm", 0),
		line("several", "1500", time.Hour), line("several", "storm", 0),
		line("own", "2000", time.Hour), line("own", "storm", 0),
		line("part", "eu/storm", 0),
		line("expired", "storm", 8*24*time.Hour),
	}
	if err := statestore.New(site.State).SetInventory(t.Context(), "gone", statestore.Inventory{Components: lines}); err != nil {
		t.Fatal(err)
	}
	c := site.Client(t)
	for name, want := range map[string]string{"former": "storm", "several": "storm", "own": "2000", "part": "2000", "expired": "2000", "new": "2000"} {
		if got := savedConf(t, c, nimbustest.Submit(t, c, name, nil, stateful(2)))[config.TopologySubmitterUser]; got != want {
			t.Errorf("%s belongs to %v, want %s", name, got, want)
		}
	}
}
