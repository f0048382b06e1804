// SPDX-License-Identifier: Apache-2.0

package failure

import (
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

type fixedStakes map[string]monitor.Stake

func (s fixedStakes) Stakes(*model.Topology) map[string]monitor.Stake { return s }

// freeze is a machine, sup-1, that has been silent since start. Its worker on port 6700 counts, and the one on 6701 only splits.
type freeze struct {
	*Detector
	topology *model.Topology
	start    time.Time
}

func newFreeze() *freeze {
	start := time.Now()
	t := oneWorker(start.Add(-time.Second))
	t.Components = map[storm.ExecutorID]string{{1, 1}: "count", {2, 2}: "__acker", {3, 3}: "split"}
	t.Assignment.ExecutorNodePort[storm.ExecutorID{2, 2}] = &storm.NodeInfo{Node: "sup-1", Port: []int64{6700}}
	t.Assignment.ExecutorNodePort[storm.ExecutorID{3, 3}] = &storm.NodeInfo{Node: "sup-1", Port: []int64{6701}}
	fd := New(Config{Detection: 5 * time.Second, TaskTimeout: 30 * time.Second, LaunchTimeout: 120 * time.Second}, start.Add(-time.Hour))
	fd.Deps = Deps{
		Model: model.New(""), Patience: fixedStakes{"count": {Reason: "it counts"}, "split": {Early: true}}, Log: zap.NewNop(), Now: time.Now,
	}
	fd.Model.Load([]*model.Topology{t}, map[string]*storm.SupervisorInfo{"sup-1": {}, "sup-2": {}}, start)
	f := &freeze{Detector: fd, topology: t, start: start}
	f.hear(1, start)
	return f
}

func (f *freeze) hear(stamp int32, now time.Time) {
	f.supervisorBeat("sup-1", now)
	executors := []*storm.ExecutorInfo{{TaskStart: 1, TaskEnd: 1}, {TaskStart: 2, TaskEnd: 2}, {TaskStart: 3, TaskEnd: 3}}
	f.workerBeat(&storm.SupervisorWorkerHeartbeat{StormID: f.topology.ID, TimeSecs: stamp, Executors: executors}, now)
}

func (f *freeze) at(secs time.Duration) time.Time { return f.start.Add(secs * time.Second) }

// expectDead checks the tasks that are dead so many seconds after the start, and returns the verdict.
func (f *freeze) expectDead(t *testing.T, secs time.Duration, want ...int64) model.Verdict {
	t.Helper()
	f.lastPoll = f.at(secs)
	f.supervisorBeat("sup-2", f.at(secs))
	j := f.Verdict(f.at(secs))
	var dead []int64
	for task := int64(1); task <= 3; task++ {
		if j.IsDead(f.topology.ID, storm.ExecutorID{task, task}) {
			dead = append(dead, task)
		}
	}
	if diff := cmp.Diff(want, dead); diff != "" {
		t.Errorf("the dead tasks after %d s (-want +have):\n%s", secs, diff)
	}
	return j
}

func TestOnlyAWorkerWithResultsGetsStormsTime(t *testing.T) {
	t.Parallel()
	f := newFreeze()
	f.expectDead(t, 4)
	j := f.expectDead(t, 5, 3)
	counter := model.Slot{Node: "sup-1", Port: 6700}
	wantWaits := map[model.WorkerID]model.Wait{{Topology: f.topology.ID, Slot: counter}: {Limit: 30 * time.Second, Why: "count may lose results: it counts"}}
	if diff := cmp.Diff(wantWaits, j.Awaited); diff != "" {
		t.Errorf("awaited (-want +have):\n%s", diff)
	}
	wantProviso := model.Proviso{Early: map[storm.ExecutorID]bool{{3, 3}: true}, Spared: map[model.Slot]bool{counter: true}}
	if diff := cmp.Diff(wantProviso, j.Provisos[f.topology.ID]); diff != "" {
		t.Errorf("the proviso (-want +have):\n%s", diff)
	}
	if j.WithoutEarly().IsDead(f.topology.ID, storm.ExecutorID{3, 3}) {
		t.Error("an early executor is dead in the verdict without those")
	}
	f.expectDead(t, 29, 3)
	if j := f.expectDead(t, 30, 1, 2, 3); len(j.Awaited)+len(j.Provisos) > 0 {
		t.Errorf("after Storm's time, %v and %v are left", j.Awaited, j.Provisos)
	}
}

func TestATopologysWorkerTimeoutLengthensTheWait(t *testing.T) {
	t.Parallel()
	f := newFreeze()
	f.topology.Code.Conf[config.TopologyWorkerTimeoutSecs] = int64(60)
	f.expectDead(t, 59, 3)
	f.expectDead(t, 60, 1, 2, 3)
}

func TestAMachineThatWakesGetsTheWholeTimeAgain(t *testing.T) {
	t.Parallel()
	f := newFreeze()
	f.expectDead(t, 25, 3)
	f.hear(2, f.at(26))
	f.expectDead(t, 30)
	f.expectDead(t, 55, 3)
	f.expectDead(t, 56, 1, 2, 3)
}

func TestANewLeaderWaitsFromItsTakeover(t *testing.T) {
	t.Parallel()
	f := newFreeze()
	f.Reset(f.at(10), time.Hour)
	f.missedByPeer("sup-1", f.at(14))
	f.expectDead(t, 15, 3)
	f.expectDead(t, 39, 3)
	f.expectDead(t, 40, 1, 2, 3)
}

// refuseWorkers gives the workers a port on which nothing listens, and registers the supervisors at an address.
func (f *freeze) refuseWorkers(t *testing.T, supervisorAddr string, supervisors ...string) {
	t.Helper()
	f.topology.Assignment.NodeHost["sup-1"] = "127.0.0.1"
	closed := netip.MustParseAddrPort(testbed.Addr(t)).Port()
	for _, at := range f.topology.Assignment.ExecutorNodePort {
		at.Port = []int64{int64(closed)}
	}
	infos := map[string]*storm.SupervisorInfo{"sup-2": {}}
	for _, node := range supervisors {
		infos[node] = &storm.SupervisorInfo{Hostname: "127.0.0.1", ServerPort: new(int32(netip.MustParseAddrPort(supervisorAddr).Port()))}
	}
	f.Model.SetSupervisors(infos, f.start)
	f.Now = func() time.Time { return f.at(1) }
	f.probe(t.Context(), map[string]bool{"sup-1": true})
}

func TestAWorkerWhosePortIsRefusedIsNotAwaited(t *testing.T) {
	t.Parallel()
	f := newFreeze()
	f.refuseWorkers(t, testbed.Addr(t), "sup-1")
	f.expectDead(t, 5, 1, 2, 3)
	f.hear(2, f.at(10)) // It has been started again, so the refusal is outdated.
	f.expectDead(t, 15)
}

func TestAFirewallDoesNotMakeAFrozenWorkerLookEnded(t *testing.T) {
	t.Parallel()
	frozen, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	testbed.Must(t, err)
	t.Cleanup(func() { testbed.Must(t, frozen.Close()) })
	f := newFreeze()
	f.refuseWorkers(t, frozen.Addr().String(), "sup-1")
	f.expectDead(t, 5)
	f.refuseWorkers(t, frozen.Addr().String()) // Its session has expired.
	f.expectDead(t, 25)
	f.refuseWorkers(t, frozen.Addr().String(), "sup-3") // The machine is back under another id.
	f.expectDead(t, 26, 1, 2, 3)
}

func TestTheMachinesOfAwaitedWorkersAreProbed(t *testing.T) {
	t.Parallel()
	f := newFreeze()
	f.watched = make(chan map[string]bool, 1)
	f.watch(f.expectDead(t, 5, 3).Awaited)
	if len(f.watched) != 1 {
		t.Fatal("no probe was requested")
	}
	if diff := cmp.Diff(map[string]bool{"sup-1": true}, <-f.watched); diff != "" {
		t.Errorf("probed (-want +have):\n%s", diff)
	}
}
