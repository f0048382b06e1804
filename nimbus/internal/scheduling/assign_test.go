// SPDX-License-Identifier: Apache-2.0

package scheduling

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/lifecycle"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestDelays(t *testing.T) {
	t.Parallel()
	now := time.Now()
	var d delays
	if _, ok := d.next(now); ok {
		t.Errorf("an event waits in an empty list")
	}
	for i, secs := range []int{5, 1, 3, 1} {
		d.add(delayedEvent{at: now.Add(time.Duration(secs) * time.Second), id: string(rune('a' + i)), event: lifecycle.Remove})
	}
	if wait, ok := d.next(now); !ok || wait != time.Second {
		t.Errorf("next event in %v, %v", wait, ok)
	}
	var ids []string
	for _, e := range d.due(now.Add(3 * time.Second)) {
		ids = append(ids, e.id)
	}
	if diff := cmp.Diff([]string{"b", "d", "c"}, ids); diff != "" {
		t.Errorf("due events (-want +have):\n%s", diff)
	}
	if wait, ok := d.next(now.Add(time.Hour)); !ok || wait != 0 {
		t.Errorf("an overdue event is due in %v, %v", wait, ok)
	}
}

func TestStartTimes(t *testing.T) {
	t.Parallel()
	e := func(n int64) storm.ExecutorID { return storm.ExecutorID{n, n} }
	slot := func(port int64) model.Slot { return model.Slot{Node: "n", Port: port} }
	topo := singleExecutor()
	old := storm.NewAssignment()
	for id, port := range map[int64]int64{1: 1, 2: 1, 3: 2, 4: 3, 9: 4} {
		old.ExecutorNodePort[e(id)] = slot(port).NodeInfo()
		old.ExecutorStartTimeSecs[e(id)] = 100
	}
	old.NodeHost["n"] = "old-host"
	topo.Assignment = old
	p := placement{
		topology: topo, host: func(string) string { return "" }, dir: "/d", now: 200,
		// 1 and 2 stay together; 3 gets company on its slot; 4 moves there; 9 is gone.
		slots: map[storm.ExecutorID]model.Slot{e(1): slot(1), e(2): slot(1), e(3): slot(2), e(4): slot(2)},
	}
	next := p.assignment()
	want := map[storm.ExecutorID]int64{e(1): 100, e(2): 100, e(3): 200, e(4): 200, e(9): 100}
	if diff := cmp.Diff(want, next.ExecutorStartTimeSecs); diff != "" {
		t.Errorf("start times (-want +have):\n%s", diff)
	}
	if next.NodeHost["n"] != "old-host" || next.MasterCodeDir != "/d" || len(next.WorkerResources) != 2 {
		t.Errorf("assignment is %v", next)
	}
	p.fromScratch = true
	for id, at := range p.assignment().ExecutorStartTimeSecs {
		if at != 200 {
			t.Errorf("after a change of the blobs executor %v keeps its start time", id)
		}
	}
	if got := changedNodes(old, next); !got["n"] {
		t.Errorf("changed nodes are %v", got)
	}
	if got := changedNodes(next, next); len(got) != 0 {
		t.Errorf("without a change the changed nodes are %v", got)
	}
}

func TestLostExecutorsStayWithoutRoom(t *testing.T) {
	t.Parallel()
	topo := singleExecutor()
	out := scheduler.Outcome{Unplaced: []scheduler.Executor{{Start: 1, End: 1}}}
	if got := slotsOf(topo, out, map[string]bool{"sup-1": true}); got[storm.ExecutorID{1, 1}] != (model.Slot{Node: "sup-1", Port: 6700}) {
		t.Errorf("slots are %v", got)
	}
	if got := slotsOf(topo, out, nil); len(got) != 0 {
		t.Errorf("a dead executor of a living supervisor keeps its slot: %v", got)
	}
}

func TestSupervisorsWhoseWorkersStayAreToldToo(t *testing.T) {
	t.Parallel()
	with := func(second string) *storm.Assignment {
		return &storm.Assignment{ExecutorNodePort: map[storm.ExecutorID]*storm.NodeInfo{{1, 1}: {Node: "stays"}, {2, 2}: {Node: second}}}
	}
	if got := changedNodes(with("lost"), with("next")); len(got) != 3 {
		t.Errorf("told are %v", got)
	}
}

// singleExecutor returns a topology with one executor on sup-1.
func singleExecutor() *model.Topology {
	e := storm.ExecutorID{1, 1}
	return &model.Topology{
		ID: "wc-1-1", Base: &storm.StormBase{Name: "wc"}, Code: &model.Code{Conf: config.Conf{}, User: storm.NewStormTopology()},
		Executors: []storm.ExecutorID{e}, Components: map[storm.ExecutorID]string{e: "spout"},
		Assignment: &storm.Assignment{
			NodeHost:         map[string]string{"sup-1": "host"},
			ExecutorNodePort: map[storm.ExecutorID]*storm.NodeInfo{e: {Node: "sup-1", Port: []int64{6700}}},
		},
	}
}
