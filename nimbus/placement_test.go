// SPDX-License-Identifier: Apache-2.0

// This file tests where a running Nimbus places keyed states and their replicas.

package nimbus_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/move"
)

// keepsReplicas registers a supervisor as a replica host.
func keepsReplicas(t *testing.T, site *nimbustest.Site, id string, peer statestore.Host) {
	t.Helper()
	if err := statestore.New(site.State).SetHost(t.Context(), id, peer); err != nil {
		t.Fatal(err)
	}
}

// stateIsOn makes supervisor "a" request a topology's state, and waits until its primary and replica hosts are exactly these.
func stateIsOn(t *testing.T, site *nimbustest.Site, topology string, want ...replica.Peer) {
	t.Helper()
	def := stateapi.Definition{Topology: topology, Component: "count", Tasks: 1, Shards: 32}
	if err := statestore.New(site.State).SendReport(t.Context(), replica.Report{Def: def, From: "a", Wanted: true}); err != nil {
		t.Fatal(err)
	}
	nimbustest.Until(t, fmt.Sprint("the state is on ", want), func() bool {
		w, err := statestore.New(site.State).Record(t.Context(), def.Name)
		return err == nil && slices.Equal(w.Config.Peers(), want)
	})
}

func TestReplicasGoToOtherDomainsOfTheSameVersion(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{})
	for id, peer := range map[string]statestore.Host{
		"a": {Domain: "left", Version: 2}, "b": {Domain: "left", Version: 2}, "c": {Domain: "right", Version: 2}, "d": {Domain: "right"},
	} {
		site.Supervisor(t, id, 6700)
		keepsReplicas(t, site, id, peer)
	}
	stateIsOn(t, site, "words", "a", "c")
	keepsReplicas(t, site, "d", statestore.Host{Domain: "right", Version: 2})
	stateIsOn(t, site, "words", "a", "c", "d")
	keepsReplicas(t, site, "c", statestore.Host{Domain: "right", Version: 3})
	stateIsOn(t, site, "words", "a", "d")
}

func TestStatefulWorkersOfALostSupervisorAreSpread(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{Tune: func(c *nimbus.Config) { c.Detection = 3 * time.Second }})
	lost := site.Supervisor(t, "a", 6700, 6701)
	var ids []string
	for _, name := range []string{"first", "second"} {
		stateIsOn(t, site, name, "a")
		id := nimbustest.Submit(t, site.Client(t), name, nil, stateful(1))
		nimbustest.Until(t, "it runs", func() bool { return lost.Executors(id) > 0 })
		ids = append(ids, id)
	}
	others := []*nimbustest.Supervisor{site.Supervisor(t, "big", 6700, 6701, 6702, 6703), site.Supervisor(t, "small", 6700)}
	lost.Stop()
	for _, other := range others {
		nimbustest.Until(t, "each supervisor has one", func() bool { return other.Executors(ids[0])+other.Executors(ids[1]) > 0 })
	}
}

func TestASubmitWithoutReplicasIsWarnedOf(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{})
	nimbustest.Submit(t, site.Client(t), "safe", nil, stateful(1))
	id := nimbustest.Submit(t, site.Client(t), "bold", config.Conf{config.GustStateCopies: int64(0)}, stateful(1))
	nimbustest.Until(t, "one topology is warned of", func() bool {
		events, err := site.State.Events(t.Context())
		events = slices.DeleteFunc(events, func(e cluster.Event) bool { return e.Kind != cluster.StateUncopied })
		return err == nil && len(events) == 1 && events[0].Topology == id
	})
}

func TestLargeStatesOfOneLostWorkerAreSpread(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{Tune: func(c *nimbus.Config) { c.Detection = 3 * time.Second }})
	lost := site.Supervisor(t, "a", 6700)
	stateIsOn(t, site, "words", "a")
	id := nimbustest.Submit(t, site.Client(t), "words", config.Conf{config.TopologyWorkers: int64(1)}, stateful(3))
	nimbustest.Until(t, "it runs", func() bool { return lost.Executors(id) > 0 })
	owner, _ := savedConf(t, site.Client(t), id)[config.TopologySubmitterUser].(string)
	line := statestore.StateComponent{Topology: "words", Owner: owner, Component: "count", Tasks: 3, Here: []int32{0, 1, 2}, Bytes: 3 << 30}
	if err := statestore.New(site.State).SetInventory(t.Context(), "a", statestore.Inventory{Components: []statestore.StateComponent{line}}); err != nil {
		t.Fatal(err)
	}
	others := []*nimbustest.Supervisor{site.Supervisor(t, "b", 6700, 6701, 6702), site.Supervisor(t, "c", 6700), site.Supervisor(t, "d", 6700)}
	lost.Stop()
	for _, other := range others {
		nimbustest.Until(t, "each supervisor has a part", func() bool { return other.Executors(id) > 0 })
	}
}

func TestTasksKeepToTheLayoutOfTheirStates(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{Tune: func(c *nimbus.Config) { c.Detection = 3 * time.Second }})
	lost := site.Supervisor(t, "a", 6700)
	id := nimbustest.Submit(t, site.Client(t), "words", config.Conf{config.TopologyWorkers: int64(1)}, stateful(1))
	nimbustest.Until(t, "it runs", func() bool { return lost.Executors(id) > 0 })
	site.Supervisor(t, "newer", 6700, 6701, 6702)
	same := site.Supervisor(t, "same", 6700)
	for node, version := range map[string]int{"a": 2, "same": 2, "newer": 3} {
		keepsReplicas(t, site, node, statestore.Host{Version: version})
	}
	owner, _ := savedConf(t, site.Client(t), id)[config.TopologySubmitterUser].(string)
	def := stateapi.Definition{Topology: "words", Owner: owner, Component: "count", Tasks: 1, Shards: 1}
	nimbustest.Until(t, "the state has its copy", func() bool {
		w, err := statestore.New(site.State).Record(t.Context(), def.Name)
		if err != nil || len(slices.Concat(w.Config.Copies...)) > 0 {
			return err == nil
		}
		report := replica.Report{Def: def, From: "a", Wanted: true, Epoch: w.Config.Epoch, Ready: map[int][]replica.Peer{0: {"same"}}}
		if err := statestore.New(site.State).SendReport(t.Context(), report); err != nil {
			t.Fatal(err)
		}
		return false
	})
	_, err := move.Ask(t.Context(), site.Client(t), move.Request{Topology: "words", Component: "count", To: "newer"})
	if err == nil || !strings.Contains(err.Error(), "no other supervisor among the candidates") {
		t.Errorf("a move to another layout: %v", err)
	}
	lost.Stop()
	nimbustest.Until(t, "it runs where its state can come", func() bool { return same.Executors(id) > 0 })
}
