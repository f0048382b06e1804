// SPDX-License-Identifier: Apache-2.0

package scheduler

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// TestWorkForATopologyThatCannotBePlaced has 200 supervisors with one core and one slot each, and two components with 140 executors each.
// The totals suffice in every case, and so does the room for either component alone.
func TestWorkForATopologyThatCannotBePlaced(t *testing.T) {
	t.Parallel()
	const supervisors, executors, states = 200, 280, 2000
	for name, tt := range map[string]struct {
		a, b   topology.Request
		status string
		visits int
	}{
		"NoTwoShareASupervisor": {
			a: topology.Request{CPU: 60}, b: topology.Request{CPU: 55},
			status: "room for at most 200 of the 280 waiting executors that need 55.0 % CPU or more",
		},
		"NoTwoShareAWorker": {
			a: topology.Request{OnHeap: 500}, b: topology.Request{OnHeap: 400},
			status: "it needs at least 280 more workers, and 200 slots are free",
		},
		"OnlyTheSearchFindsOut": {
			a: topology.Request{CPU: 60}, b: topology.Request{CPU: 45},
			status: "(2001 states traversed", visits: supervisors*executors + 10*states,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			in := Input{Kind: ResourceAware, Resources: Resources{MaxStates: states}}
			for i := range supervisors {
				in.Supervisors = append(in.Supervisors, Supervisor{
					ID: fmt.Sprint("s", i), Host: fmt.Sprint("h", i), Ports: []int32{1}, Resources: map[string]float64{"memory.mb": 4096, "cpu.pcore.percent": 100},
				})
			}
			topo := Topology{ID: "t", Demand: &Demand{
				Conf: config.Conf{config.TopologyWorkerMaxHeapSizeMb: 768.0}, Requests: topology.Requests{"a": tt.a, "b": tt.b},
				User: &storm.StormTopology{Spouts: map[string]*storm.SpoutSpec{"a": {Common: &storm.ComponentCommon{}}, "b": {Common: &storm.ComponentCommon{}}}},
			}}
			for i := range int32(executors) {
				topo.Demand.Tasks = append(topo.Demand.Tasks, []string{"a", "b"}[i%2])
				topo.Executors = append(topo.Executors, Executor{Start: i + 1, End: i + 1})
			}
			in.Topologies = []Topology{topo}
			p, err := newResourcePass(in)
			if err != nil {
				t.Fatal(err)
			}
			l := newLedger(p, in)
			l.placeWaiting()
			if j := &l.jobs[0]; j.unplaced != executors || !strings.Contains(j.status, tt.status) {
				t.Errorf("%d executors wait, with the status %q", j.unplaced, j.status)
			}
			if l.visits > tt.visits {
				t.Errorf("the pass visited supervisors %d times, want at most %d", l.visits, tt.visits)
			}
		})
	}
}
