// SPDX-License-Identifier: Apache-2.0

// This file tests the slides and placements that a site refuses.

package gateway

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/storm"
)

// requireRefusal waits until the dry run of a slide is refused for the given reason, and then checks that the real slide fails
// too.
func (s *site) requireRefusal(t *testing.T, r multisite.Slide, why string) {
	t.Helper()
	r.Topology, r.DryRun = "words", true
	nimbustest.Until(t, why, func() bool { return strings.Contains(fmt.Sprint(s.gateway.requestSlide(t.Context(), r)), why) })
	r.DryRun = false
	if s.gateway.requestSlide(t.Context(), r) == nil {
		t.Fatalf("%+v is done", r)
	}
}

// openState does what a supervisor does when the first task of a component asks for a state.
func (s *site) openState(t *testing.T, id, component string) {
	t.Helper()
	machine := s.Supervisor(t, "m", 6700)
	nimbustest.Until(t, "executors", func() bool { return machine.Executors(id) > 0 })
	text, err := s.Client(t).GetTopologyConf(t.Context(), id)
	testbed.Must(t, err)
	conf, err := config.ParseJSON([]byte(text))
	name := stateapi.Name{Topology: "words", Owner: conf.String(config.TopologySubmitterUser, ""), Component: component}
	testbed.Must(t, err)
	c, _ := s.awaitSitePart(t, id).Plan.Component(strings.Split(component, "/")[0])
	testbed.Must(t, statestore.New(s.State).SetHost(t.Context(), "m", statestore.Host{Addr: "m:1"}),
		statestore.New(s.State).SendReport(t.Context(), replica.Report{Def: stateapi.Definition{Name: name, Tasks: int32(c.Tasks()), Shards: 1}, From: "m", Wanted: true}))
}

func TestAComponentStaysWhileItsStateIsNotReplicated(t *testing.T) {
	eu, us := startPair(t, "run")
	id := eu.submit(t, 1)
	eu.openState(t, id, "split")
	us.openState(t, id, "count/further")
	nimbustest.Until(t, "both states to be known", func() bool {
		keyed := eu.awaitSitePart(t, id).Keyed
		return len(keyed["eu"]) > 0 && len(keyed["us"]) > 0
	})
	before := eu.awaitSitePart(t, id).Plan.Placement.Sites
	testbed.Must(t, eu.gateway.requestSlide(t.Context(), multisite.Slide{Topology: id, Component: "count", To: "eu"}))
	nimbustest.Until(t, "us to list a state that no supervisor sends", func() bool { return len(eu.gateway.reachableViews()["us"].Keeping[id].Leaving) == 1 })
	us.stop()
	nimbustest.Until(t, "the slide to be given up", func() bool { return eu.awaitSitePart(t, id).Plan.Placement.Bringing == nil })
	if at := eu.awaitSitePart(t, id).Plan.Placement; !maps.EqualFunc(at.Sites, before, slices.Equal) || !strings.Contains(at.Why, "site us is unreachable") {
		t.Errorf("afterwards: %+v", at)
	}
	eu.stop()
	eu.StopNimbus()
	eu.StartNimbus(t, nil)
	eu.start(t, nil)
	eu.requireRefusal(t, multisite.Slide{From: "us", To: "eu"}, "site eu has no complete replica")
	testbed.Must(t, eu.gateway.requestSlide(t.Context(), multisite.Slide{Topology: id, Component: "split", To: "eu"})) // split has no state in us
}

func TestASlideWaitsForTheNewsOfAState(t *testing.T) {
	t.Parallel()
	eu, us := startPair(t, "run")
	words := nimbustest.WordCount(1, 1, 1)
	words.Bolts["count"].BoltObject = &storm.ComponentObject{SerializedJava: []byte("org.apache.storm.topology.StatefulBoltExecutor")}
	id := nimbustest.Submit(t, eu.Client(t), "words", config.Conf{config.GustTopologySites: map[string]any{"count": "us"}}, words)
	us.openState(t, id, "count")
	testbed.Must(t, eu.gateway.requestSlide(t.Context(), multisite.Slide{Topology: id, Component: "count", To: "eu"}))
	if at := eu.awaitSitePart(t, id).Plan.Placement; at.Bringing == nil {
		t.Errorf("its state is not copied: %+v", at)
	}
}

func TestAStateThatWasLeftBehindIsNotFoundInSilence(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	eu, us := startPair(t, "run")
	ctx, home := t.Context(), eu.Client(t)
	id := eu.submit(t, 1)
	us.openState(t, id, "count")
	// Nimbus must still record where states have gone after a period in which it was not ready.
	us.StopZooKeeper()
	nimbustest.Until(t, "Nimbus not to be ready", func() bool { return !us.Ready() })
	us.StartZooKeeper(t)
	nimbustest.Until(t, "Nimbus to be ready again", us.Ready)
	slid := us.awaitSitePart(t, id).Plan.Placement
	c, _ := us.awaitSitePart(t, id).Plan.Component("count")
	slid.Number, slid.Sites["count"], slid.Came = 1, []string{"eu"}, map[int32]multisite.Arrival{c.First: {Version: "0.1"}}
	testbed.Must(t, us.adoptPlacement(t, id, slid))
	left := func(site string) {
		nimbustest.Until(t, "a state that has left for "+site, func() bool {
			records, _, err := statestore.New(us.State).Records(ctx)
			return err == nil && len(records) == 1 && records[0].Left == site
		})
	}
	left("eu")
	kill := func(id string) {
		testbed.Must(t, home.KillTopologyWithOpts(ctx, "words", &storm.KillOptions{WaitSecs: new(int32)}))
		for _, c := range []*storm.NimbusClient{home, us.Client(t)} {
			nimbustest.Until(t, "the end of "+id, func() bool {
				free, err := c.IsTopologyNameAllowed(ctx, "words")
				return err == nil && free
			})
		}
	}
	kill(id)
	id = eu.submit(t, 1)
	eu.awaitFlowReason(t, "has gone to site eu")
	kill(id)
	nimbustest.Submit(t, home, "words", config.Conf{
		config.GustTopologySites: map[string]any{"count": "us"}, config.GustStateTakeStale: true,
	}, nimbustest.WordCount(1, 2, 4))
	us.Supervisor(t, "n", 6700)
	left("")
}

func TestASitePartFindsOnlyTheStatesOfItsHome(t *testing.T) {
	t.Parallel()
	eu, us := startPair(t, "run")
	own, err := us.State.Storm(t.Context(), nimbustest.Submit(t, us.Client(t), "own", nil, nimbustest.WordCount(1, 1, 1)))
	testbed.Must(t, err)
	user := own.GetOwner()
	var report statestore.Inventory
	for owner, name := range map[string]string{user: "words", "asia/" + user: "words", "eu/" + user: "other"} {
		report.Components = append(report.Components,
			statestore.StateComponent{Topology: name, Owner: owner, Component: "count", Tasks: 9, Here: []int32{0}, Opened: time.Now().UnixMilli()})
	}
	testbed.Must(t, statestore.New(us.State).SetInventory(t.Context(), "m", report))
	id := nimbustest.Submit(t, eu.Client(t), "other", config.Conf{config.GustTopologySites: map[string]any{"count": "us"}}, nimbustest.WordCount(1, 1, 1))
	eu.awaitFlowReason(t, "has keyed state of 9 tasks")
	testbed.Must(t, eu.Client(t).KillTopologyWithOpts(t.Context(), "other", &storm.KillOptions{WaitSecs: new(int32)}))
	eu.awaitStatus(t, id, 0) // the topology holds the gateway's only port until it ends

	id = nimbustest.Submit(t, eu.Client(t), "words", config.Conf{
		config.GustTopologySites: map[string]any{"count": "us"}, config.TopologySubmitterUser: "asia/" + user,
	}, nimbustest.WordCount(1, 1, 1))
	owner := us.awaitSitePart(t, id).Owner
	if base, err := us.State.Storm(t.Context(), id); err != nil || owner != "eu/"+user || base.GetOwner() != user {
		t.Errorf("its states are of %s, its workers of %v: %v", owner, base, err)
	}
}

// awaitSitePart waits until Nimbus has stored its site part of the topology "words", and returns the record.
func (s *site) awaitSitePart(t *testing.T, id string) *multisite.Record {
	t.Helper()
	client := s.Client(t)
	nimbustest.Until(t, "the site part", func() bool {
		_, err := client.GetTopologySummaryByName(t.Context(), "words")
		return err == nil
	})
	record, err := sitestore.New(s.State).Topology(t.Context(), id)
	testbed.Must(t, err)
	return record
}

// adoptPlacement gives Nimbus a placement as if it had come in the view of eu.
func (s *site) adoptPlacement(t *testing.T, id string, p multisite.Placement) error {
	t.Helper()
	return s.gateway.withNimbus(t.Context(), func(own localNimbus) error {
		return own.applyStep(t.Context(), multisite.Step{Do: multisite.Follow, Peer: "eu", ID: id, Placement: p})
	})
}

func TestNothingSlidesToASiteWhoseQuotaIsUsed(t *testing.T) {
	eu, _ := startPair(t, "run")
	for name, site := range map[string]string{"other": "us", "words": "eu"} {
		conf := config.Conf{config.GustTopologySites: map[string]any{"*": site}, config.TopologyWorkers: int64(2)}
		nimbustest.Submit(t, eu.Client(t), name, conf, nimbustest.WordCount(1, 1, 1))
	}
	eu.requireRefusal(t, multisite.Slide{Component: "count", To: "us"}, "4 workers in site us, which grants it 2")
}

func TestASecondEngineCountsAgainstTheQuota(t *testing.T) {
	eu, us := startPairWithQuota(t, 1, "run")
	words := nimbustest.WordCount(1, 1, 1)
	words.Bolts["count"].BoltObject = &storm.ComponentObject{Shell: &storm.ShellComponent{ExecutionCommand: "python3", Script: "count.py"}}
	words.Bolts["count"].Common.JSONConf = new(`{"gust.topology.worker.engine": "go"}`) // the automatic choice would not use a second worker
	id := nimbustest.Submit(t, eu.Client(t), "words", config.Conf{
		config.GustTopologySites: map[string]any{"split": "us"}, config.TopologyAckerExecutors: int64(0),
	}, words)
	r := multisite.Slide{Component: "count", To: "us"}
	forced, err := us.awaitSitePart(t, id).Slide("eu", r)
	testbed.Must(t, err)
	eu.requireRefusal(t, r, "which grants it 1")
	if err := us.adoptPlacement(t, id, forced); !strings.Contains(fmt.Sprint(err), "which grants it 1") {
		t.Errorf("a home that does not care: %v", err)
	}
	testbed.Must(t, us.Client(t).KillTopologyWithOpts(t.Context(), "words", &storm.KillOptions{WaitSecs: new(int32)}))
	eu.requireRefusal(t, multisite.Slide{Component: "spout", To: "us"}, killedThere)
}

func TestInventedMembersTakeOnePort(t *testing.T) {
	eu, us := startPair(t, "run")
	id := eu.submit(t, 1)
	p := us.awaitSitePart(t, id).Plan.Placement
	us.stop() // so nobody opens these ports
	for round := range 2 {
		us.StopNimbus()
		us.StartNimbus(t, func(cfg *nimbus.Config) { cfg.GatewayPorts = [2]int{100, 199} })
		for i := range 10 {
			p.Members = append(p.Members, fmt.Sprintf("x%d%d", round, i))
		}
		p.Number++
		testbed.Must(t, us.adoptPlacement(t, id, p))
	}
	ports := us.awaitSitePart(t, id).Ports
	if taken := slices.Compact(slices.Sorted(maps.Values(ports))); len(ports) != 21 || len(taken) != 2 || taken[0] == 0 {
		t.Errorf("ports: %v", ports)
	}
}
