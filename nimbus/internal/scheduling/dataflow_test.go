// SPDX-License-Identifier: Apache-2.0

package scheduling

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/internal/model/modeltest"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestADataflowsWorkersOutliveChangesWithinTheirReplica(t *testing.T) {
	t.Parallel()
	sl := large(time.Now)
	_, flow := modeltest.Dataflow("a:1", "b:1", "c:1", "d:1")
	// Task 2 joins the worker on a, task 3 gets the slot that the other replica had on b, and task 4 stays.
	_, after := modeltest.Dataflow("a:1", "a:1", "b:1", "d:1")
	c := sl.Reassign(flow, model.SlotsByExecutor(after.Assignment), false, time.Unix(500, 0))
	var times []int64
	for _, id := range flow.Executors {
		times = append(times, c.Next.ExecutorStartTimeSecs[id])
	}
	if got := fmt.Sprint(times, c.Restarted, c.Joined); got != "[100 100 500 100] [[3 3]] [[2 2]]" {
		t.Errorf("the start times, and the executors that restart and that join, are %s", got)
	}
	if c := sl.Reassign(flow, model.SlotsByExecutor(flow.Assignment), true, time.Unix(500, 0)); len(c.Restarted) != 4 {
		t.Errorf("only %v restart in a fresh assignment", c.Restarted)
	}
}

func TestAPluginMustKeepReplicasApart(t *testing.T) {
	t.Parallel()
	_, flow := modeltest.Dataflow("a:1", "a:1", "c:1", "c:1")
	round := &model.Round{Topologies: []model.RoundTopology{{Topology: flow}}, Supervisors: []model.RoundSupervisor{
		{ID: "a", Host: "one", Ports: []int32{1}}, {ID: "b", Host: "one", Ports: []int32{1}}, {ID: "c", Host: "two", Ports: []int32{1}},
	}}
	for second, want := range map[string]string{"a": "on machine one", "b": "on machine one", "c": ""} {
		placements := slices.DeleteFunc(stored(flow), func(p scheduler.Placement) bool { return p.Slot.Node != "a" })
		placements = append(placements, scheduler.Placement{Executor: model.SchedulerExecutor(storm.ExecutorID{3, 3}), Slot: scheduler.Slot{Node: second, Port: 1}})
		if got := vet(round, map[string]model.Proposal{flow.ID: {Placements: placements}})[flow.ID]; !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("with the second replica on %s, the refusal is %q", second, got)
		}
	}
}
