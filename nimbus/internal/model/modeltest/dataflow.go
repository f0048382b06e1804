// SPDX-License-Identifier: Apache-2.0

// A model with a dataflow.

package modeltest

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// Dataflow returns a model with the supervisors a to d, which have the ports 1 and 2, and with the dataflow "flow". Its stage "count" has the
// tasks 1 and 2, and that of its second replica 3 and 4. They have the given slots, such as "a:1", and the start time 100.
func Dataflow(slots ...string) (*model.Model, *model.Topology) {
	user := &storm.StormTopology{Bolts: map[string]*storm.Bolt{}}
	t := &model.Topology{
		ID: "flow-1-1", Assignment: storm.NewAssignment(),
		Base: &storm.StormBase{Name: "flow", Status: storm.TopologyStatus_ACTIVE, NumWorkers: 2, ComponentExecutors: map[string]int32{}},
	}
	var tasks topology.Tasks
	for i, slot := range slots {
		component, id := topology.StageComponent("count", i/2), storm.ExecutorID{int64(i + 1), int64(i + 1)}
		conf := fmt.Sprintf(`{%q: "count", %q: %d}`, topology.StageKey, topology.ReplicaKey, i/2)
		user.Bolts[component], tasks = &storm.Bolt{Common: &storm.ComponentCommon{JSONConf: &conf}}, append(tasks, component)
		t.Base.ComponentExecutors[component]++
		node, digits, _ := strings.Cut(slot, ":")
		port, _ := strconv.ParseInt(digits, 10, 64) // A mistake shows in the test.
		t.Assignment.ExecutorNodePort[id], t.Assignment.NodeHost[node] = model.Slot{Node: node, Port: port}.NodeInfo(), "host-"+node
		t.Assignment.ExecutorStartTimeSecs[id] = 100
	}
	t.SetCode(&model.Code{Conf: config.Conf{config.GustTopologyWorkerEngine: topology.DataflowEngine}, User: user, System: user, Tasks: tasks})
	supervisors := map[string]*storm.SupervisorInfo{}
	for _, node := range []string{"a", "b", "c", "d"} {
		supervisors[node] = &storm.SupervisorInfo{Hostname: "host-" + node, Meta: []int64{1, 2}}
	}
	m := model.New("")
	m.Load([]*model.Topology{t}, supervisors, time.Now())
	return m, t
}
