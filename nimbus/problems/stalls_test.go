// SPDX-License-Identifier: Apache-2.0

// Tests of stalls, of calls that do not return, and of the alarms that must stay notices.

package problems_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/nimbus/rates"
	"github.com/gust-stream/gust/thrift/monitor"
)

// spoutAndBolt returns a topology with a message timeout of five minutes.
func spoutAndBolt(bolt monitor.Component) problems.Topology {
	bolt.ID = "bolt"
	bolt.Kind = monitor.Bolt
	return problems.Topology{TimeoutSecs: 300, Flow: &monitor.Flow{
		ID: "t", Edges: []monitor.Edge{{From: "spout", To: "bolt"}},
		Components: []monitor.Component{{ID: "spout", Kind: monitor.Spout}, bolt},
	}}
}

func busyBolt() monitor.Component {
	return monitor.Component{BackPressure: true, Capacity: 1}
}

// wantOnly checks that there is one problem and that its text has want, or that there is none if want is "".
func wantOnly(t *testing.T, when string, list []monitor.Problem, want string) {
	t.Helper()
	if len(list) != min(len(want), 1) {
		t.Errorf("%s: got %+v, want %q", when, list, want)
		return
	}
	for i := range list {
		p := &list[i]
		if got := fmt.Sprintf("%s %s: %s; %s; %s", p.Severity, p.Kind, p.What, p.Why, p.Advice); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", when, got, want)
		}
	}
}

func TestACallThatDoesNotReturnIsNamed(t *testing.T) {
	t.Parallel()
	pending := []problems.Stall{{Component: "spout", Wait: time.Minute}}
	for name, c := range map[string]struct {
		component, method string
		secs              int32
		stalls            []problems.Stall
		want              string
	}{
		"a long flush":               {"bolt", "execute", 100, nil, ""},
		"a bolt beyond the timeout":  {"bolt", "execute", 300, nil, "warning stalled: bolt bolt has not returned from execute"},
		"a bolt that stops a spout":  {"bolt", "execute", 55, pending, "has taken 55s so far, and is at inner(), from outer()"},
		"a slow prepare":             {"bolt", "prepare", 400, nil, ""},
		"a spout that blocks":        {"spout", "nextTuple", 100, pending, ""},
		"a spout beyond the timeout": {"spout", "nextTuple", 300, pending, "notice spout-blocked: spout spout has not returned from nextTuple"},
	} {
		topology := spoutAndBolt(monitor.Component{})
		if c.component == "bolt" {
			topology = spoutAndBolt(busyBolt())
		}
		topology.Stalls = c.stalls
		topology.Calls = map[string]rates.Call{c.component: {LongCall: monitor.LongCall{Method: c.method, Secs: c.secs, Stack: []string{"inner()", "outer()"}}}}
		wantOnly(t, name, new(problems.Watch).Poll(&problems.Site{Topologies: []problems.Topology{topology}}), c.want)
	}
}

func TestAStallNamesTheBoltThatHoldsTheTuples(t *testing.T) {
	t.Parallel()
	for harmless, want := range map[bool]string{true: "notice stalled", false: `tuples have reached "bolt"`} {
		topology := spoutAndBolt(monitor.Component{})
		topology.Stalls = []problems.Stall{{Component: "spout", Harmless: harmless}}
		topology.Holders = []string{"bolt"}
		wantOnly(t, want, new(problems.Watch).Poll(&problems.Site{Topologies: []problems.Topology{topology}}), want)
	}
}

func TestAnOverloadIsANoticeAtFirstIfTheTimeoutIsLong(t *testing.T) {
	t.Parallel()
	var w problems.Watch
	for _, step := range []struct {
		secs int64
		bolt monitor.Component
		want string
	}{
		{100, busyBolt(), "notice overloaded"},
		{140, busyBolt(), "notice overloaded"},
		{150, monitor.Component{}, "notice overloaded"},
		{155, busyBolt(), "warning overloaded"},
	} {
		list := w.Poll(&problems.Site{Now: time.Unix(step.secs, 0), Topologies: []problems.Topology{spoutAndBolt(step.bolt)}})
		wantOnly(t, fmt.Sprint("at ", step.secs), list, step.want)
	}
}

func TestMoreTasksAreNotAdvisedWithoutProcessors(t *testing.T) {
	t.Parallel()
	bolt := busyBolt()
	bolt.ShortOfCPU = "node1"
	wantOnly(t, "short", new(problems.Watch).Poll(&problems.Site{Topologies: []problems.Topology{spoutAndBolt(bolt)}}), "moving other work off node1")
}

func TestACrashLoopEndsWhenAWorkerOutlivesItsPredecessors(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		apart, since int64
		dead         bool
		want         string
	}{
		"just restarted":           {5, 20, false, "critical worker-restarting"},
		"healthy again":            {5, 30, false, "warning worker-restarting: the worker on h:1 was restarted"},
		"waits for its launch":     {5, 60, true, "critical worker-restarting"},
		"crashes each two minutes": {120, 130, false, "critical worker-restarting"},
	} {
		topology := spoutAndBolt(monitor.Component{})
		restarts := []time.Time{time.Unix(1000-2*c.apart, 0), time.Unix(1000-c.apart, 0), time.Unix(1000, 0)}
		topology.Workers = []problems.Worker{{Host: "h", Port: 1, Started: true, Dead: c.dead, Restarts: restarts}}
		wantOnly(t, name, new(problems.Watch).Poll(&problems.Site{Now: time.Unix(1000+c.since, 0), Topologies: []problems.Topology{topology}}), c.want)
	}
}

func TestABoltThatWaitsForRoomDoesNotHang(t *testing.T) {
	t.Parallel()
	for frame, want := range map[string]string{
		"io.github.guststream.state.Session.pause()": "critical commits-waiting: commits wait for room on h",
		"org.example.Fetcher.fetch()":                "warning stalled: bolt bolt has not returned from execute",
	} {
		topology := spoutAndBolt(busyBolt())
		topology.Workers = []problems.Worker{{Supervisor: "s", Host: "h", Port: 1, Started: true}}
		topology.Calls = map[string]rates.Call{"bolt": {Host: "h", Port: 1, LongCall: monitor.LongCall{Method: "execute", Secs: 300, Stack: []string{frame}}}}
		all := new(problems.Watch).Poll(&problems.Site{Full: []problems.Full{{Supervisor: "s", Host: "h"}}, Topologies: []problems.Topology{topology}})
		wantOnly(t, frame, slices.DeleteFunc(all, func(p monitor.Problem) bool { return p.Topology == "" }), want)
	}
}

func TestABusyBoltThatFinishesNothingIsNotOverloaded(t *testing.T) {
	t.Parallel()
	for executed, want := range map[float64]string{0: "warning stalled: bolt bolt is busy, but finishes no tuples", 20: "overloaded"} {
		bolt := busyBolt()
		bolt.Executed = executed
		topology := spoutAndBolt(bolt)
		topology.Stalls = []problems.Stall{{Component: "spout"}}
		wantOnly(t, want, new(problems.Watch).Poll(&problems.Site{Topologies: []problems.Topology{topology}}), want)
	}
}
