// SPDX-License-Identifier: Apache-2.0

package nimbus_test

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/move"
	"github.com/gust-stream/gust/thrift/storm"
)

// tellStats writes statistics for all workers of a topology. A tuple takes 1 ms, except on one supervisor, where it
// takes 10 ms.
func tellStats(t *testing.T, site *nimbustest.Site, id string, uptime int32, slow string) {
	t.Helper()
	a, err := site.State.Assignment(t.Context(), id)
	if err != nil || a == nil {
		t.Fatalf("assignment %v, %v", a, err)
	}
	type place struct {
		node string
		port int64
	}
	beats := map[place]*storm.ClusterWorkerHeartbeat{}
	for e, slot := range a.ExecutorNodePort {
		millis := 1.0
		if slot.Node == slow {
			millis = 10
		}
		stream := &storm.GlobalStreamId{ComponentId: "split", StreamId: "default"}
		odd := &storm.GlobalStreamId{ComponentId: "odd", StreamId: "default"}
		at := place{slot.Node, slot.Port[0]}
		beat := beats[at]
		if beat == nil {
			beat = &storm.ClusterWorkerHeartbeat{StormID: id, UptimeSecs: uptime, ExecutorStats: map[*storm.ExecutorInfo]*storm.ExecutorStats{}}
			beats[at] = beat
		}
		beat.ExecutorStats[&storm.ExecutorInfo{TaskStart: int32(e[0]), TaskEnd: int32(e[1])}] = &storm.ExecutorStats{
			Emitted: map[string]map[string]int64{}, Transferred: map[string]map[string]int64{},
			Specific: &storm.ExecutorSpecificStats{Bolt: &storm.BoltStats{
				Acked: map[string]map[*storm.GlobalStreamId]int64{}, Failed: map[string]map[*storm.GlobalStreamId]int64{},
				ProcessMsAvg: map[string]map[*storm.GlobalStreamId]float64{},
				Executed:     map[string]map[*storm.GlobalStreamId]int64{":all-time": {stream: int64(uptime) * 90, odd: 1}},
				ExecuteMsAvg: map[string]map[*storm.GlobalStreamId]float64{":all-time": {stream: millis, odd: math.NaN()}},
			}},
		}
	}
	for at, beat := range beats {
		if err := site.State.SetWorkerBeat(t.Context(), id, at.node, at.port, beat); err != nil {
			t.Fatal(err)
		}
	}
}

func TestStragglersAreTold(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{Tune: func(c *nimbus.Config) { c.StragglersEvery = time.Millisecond }})
	c := site.Client(t)
	site.Supervisor(t, "sup-1", 6700, 6701)
	site.Supervisor(t, "sup-2", 6700, 6701)
	conf := config.Conf{config.TopologyWorkers: int64(2), config.TopologyAckerExecutors: int64(0)}
	id := nimbustest.Submit(t, c, "wc", conf, nimbustest.WordCount(1, 1, 2))
	conf[config.GustStragglerPolicy] = false
	quiet := nimbustest.Submit(t, c, "quiet", conf, nimbustest.WordCount(1, 1, 2))
	for _, id := range []string{id, quiet} {
		nimbustest.Until(t, "both supervisors have work", func() bool {
			a, err := site.State.Assignment(t.Context(), id)
			return err == nil && a != nil && len(a.NodeHost) == 2
		})
	}
	uptime := int32(0)
	last := func(slow string, want cluster.EventKind) cluster.Event {
		t.Helper()
		var e cluster.Event
		nimbustest.Until(t, "an executor is "+string(want), func() bool {
			uptime += 60
			tellStats(t, site, quiet, uptime, slow)
			tellStats(t, site, id, uptime, slow)
			events, err := site.State.Events(t.Context())
			if err != nil || len(events) == 0 {
				return false
			}
			e = events[len(events)-1]
			return e.Kind == want
		})
		return e
	}
	found := last("sup-2", cluster.StragglerFound)
	s := found.Straggler
	if found.Topology != id || found.Supervisor != "sup-2" || s.Component != "count" || s.Cause != "slow machine" || math.Abs(s.Slower-10) > 0.1 ||
		!strings.Contains(found.Why, "10.0 times as long as on other machines") {
		t.Errorf("found %+v, %+v", found, s)
	}
	listed := func(want int) {
		t.Helper()
		nimbustest.Until(t, "the cluster state says who straggles", func() bool {
			list, err := site.State.Stragglers(t.Context())
			return err == nil && len(list) == want && (want == 0 || list[0].Straggler.FirstTask == s.FirstTask && list[0].Time > 0)
		})
	}
	listed(1)
	if cured := last("", cluster.StragglerCured); *cured.Straggler != *s {
		t.Errorf("cured %+v", cured)
	}
	listed(0)
	events, err := site.State.Events(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range events {
		if e.Topology == quiet && e.Kind != cluster.TopologySubmitted {
			t.Errorf("nobody asked for %+v", e)
		}
	}
	conf[config.GustStragglerPolicy] = "sometimes"
	text, err := conf.JSON()
	if err != nil {
		t.Fatal(err)
	}
	err = c.SubmitTopology(t.Context(), "odd", nimbustest.Upload(t, c), string(text), nimbustest.WordCount(1, 1, 1))
	if err == nil || !strings.Contains(err.Error(), "must be report, move or off") {
		t.Errorf("a policy that is none: %v", err)
	}
}

// TestStragglersOfAnEarlierNimbusGo starts with the stragglers of an earlier Nimbus whose session is still open.
func TestStragglersOfAnEarlierNimbusGo(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{})
	site.StopNimbus()
	if err := site.State.SetStragglers(t.Context(), []cluster.Event{{Kind: cluster.StragglerFound}}); err != nil {
		t.Fatal(err)
	}
	site.StartNimbus(t, func(c *nimbus.Config) { c.StragglersEvery = time.Millisecond })
	nimbustest.Until(t, "nobody straggles", func() bool {
		list, err := site.State.Stragglers(t.Context())
		return err == nil && len(list) == 0
	})
}

func TestTheAdvisedMoveTakesAStragglerOffItsMachine(t *testing.T) {
	t.Parallel()
	s := nimbustest.Start(t, nimbustest.Options{Tune: func(c *nimbus.Config) { c.StragglersEvery = time.Millisecond }})
	c := s.Client(t)
	s.Supervisor(t, "a", 1, 2)
	s.Supervisor(t, "b", 1, 2)
	conf := config.Conf{config.TopologyWorkers: int64(2), config.TopologyAckerExecutors: int64(0)}
	id := nimbustest.Submit(t, c, "slow", conf, nimbustest.WordCount(1, 1, 2))
	var slow string
	onSlow := func() bool {
		a, err := s.State.Assignment(t.Context(), id)
		if err != nil || a == nil {
			return false
		}
		slow = cmp.Or(slow, a.ExecutorNodePort[storm.ExecutorID{1, 1}].Node)
		return a.NodeHost[slow] != ""
	}
	nimbustest.Until(t, "it is placed", onSlow)
	s.Supervisor(t, "c", 1, 2)
	var request move.Request
	uptime := int32(0)
	nimbustest.Until(t, "a problem advises a move", func() bool {
		uptime += 60
		tellStats(t, s, id, uptime, slow)
		o, _ := monitor.GetOverview.Ask(t.Context(), c, monitor.Query{}) // It is asked again.
		return slices.ContainsFunc(o.Problems, func(p monitor.Problem) bool {
			_, arguments, _ := strings.Cut(p.Advice, "gust move ")
			_, err := fmt.Sscanf(arguments, "%s --task %d", &request.Topology, &request.Task)
			return err == nil
		})
	})
	if _, err := move.Ask(t.Context(), c, request); err != nil || onSlow() {
		t.Errorf("after the move of %+v, the slow machine still has work: %v", request, err)
	}
}
