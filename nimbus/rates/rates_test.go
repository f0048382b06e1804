// SPDX-License-Identifier: Apache-2.0

package rates_test

import (
	"encoding/json"
	"fmt"
	"math"
	"strconv"
	"testing"
	"time"

	"github.com/apache/thrift/lib/go/thrift"
	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/nimbus/rates"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/nimbus/stats/statstest"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// told returns the only executor of a worker whose heartbeat reports n tuples that took millis each.
func told(t *testing.T, component string, w stats.Worker, n int64, millis float64) stats.Executor {
	t.Helper()
	plain, err := thrift.NewTSerializer().Write(t.Context(), &storm.ClusterWorkerHeartbeat{
		ExecutorStats: map[*storm.ExecutorInfo]*storm.ExecutorStats{{TaskStart: 1, TaskEnd: 1}: statstest.Steady(component == "spout", n, millis)},
	})
	if err != nil {
		t.Fatal(err)
	}
	beat, err := stats.Decode(plain, 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	return stats.Executor{First: w.Port, Last: w.Port, Component: component, Worker: &w, Counts: beat.Executors[storm.ExecutorID{1, 1}]}
}

func read(m *rates.Meter, snapshot rates.Inputs, executors ...stats.Executor) monitor.Flow {
	now := &stats.Topology{Executors: executors}
	f := rates.Graph(nimbustest.WordCount(1, 1, 1))
	for _, e := range executors {
		now.Workers = append(now.Workers, e.Worker)
		f.Components[map[string]int{"split": 1, "count": 2}[e.Component]].Executors++
	}
	for i := range f.Components {
		f.Components[i].Tasks = f.Components[i].Executors
	}
	f.Edges[1].CrossesSites = snapshot.Site != "" // In several sites, the border lies between spout and split.
	if snapshot.Limits == nil {
		snapshot.Limits = func(string) rates.Limits { return rates.Limits{} }
	}
	m.Read(now, snapshot.Now)
	m.Fill(&f, snapshot)
	return f
}

func TestRatesOfOneBolt(t *testing.T) {
	t.Parallel()
	var m rates.Meter
	for _, step := range []struct {
		what             string
		at, time, uptime int32
		n                int64
		millis           float64
		want             string
	}{
		{"the first is of the last ten minutes", 0, 0, 6000, 60_000, 1, "100/s 1ms 0.1 silent 0 restarts 0"},
		{"then it is what came since", 10, 10, 6010, 63_000, 1.1, "300/s 3.1ms 0.93 silent 0 restarts 0"},
		{"the same heartbeat again", 15, 10, 6010, 63_000, 1.1, "300/s 3.1ms 0.93 silent 0 restarts 0"},
		{"it is too old", 40, 10, 6010, 63_000, 1.1, "0/s 0ms 0 silent 1 restarts 0"},
		{"nothing came", 50, 50, 6050, 63_000, 1.1, "0/s 0ms 0 silent 0 restarts 0"},
		{"counts go back in a worker that runs on", 60, 60, 6060, 600, 1, "1/s 1ms 0.001 silent 0 restarts 0"},
		{"a restart, though it has counted more", 70, 70, 4, 2000, 1, "500/s 1ms 0.5 silent 0 restarts 1"},
		{"a restart with a longer uptime", 90, 90, 10, 3000, 1, "300/s 1ms 0.3 silent 0 restarts 2"},
		{"its clock is set", 100, 3700, 20, 5000, 1, "200/s 1ms 0.2 silent 0 restarts 2"},
		{"and set back", 110, 110, 30, 6000, 1, "100/s 1ms 0.1 silent 0 restarts 2"},
		{"one slow sample is no overload", 120, 120, 40, 6020, 4, "2/s 904ms 0.602 silent 0 restarts 2"},
		{"restarts are forgotten", 720, 720, 640, 6020, 4, "0/s 0ms 0 silent 0 restarts 0"},
	} {
		const epoch = 1_800_000_000
		now := time.Unix(epoch+int64(step.at), 0)
		e := told(t, "split", stats.Worker{Time: epoch + step.time, Uptime: step.uptime}, step.n, step.millis)
		f := read(&m, rates.Inputs{Now: now}, e)
		c := f.Components[1]
		got := fmt.Sprintf("%v/s %vms %v silent %d restarts %d", c.Executed, c.Latency, c.Capacity, c.Silent, len(m.Restarts(e.Worker, time.Time{}, now)))
		if got != step.want || f.Edges[1].Rate != c.Executed || f.Edges[1].BackPressure != (c.Capacity > 0.9) {
			t.Errorf("%s: %s, want %s; %+v", step.what, got, step.want, f.Edges[1])
		}
		if after := m.Restarts(e.Worker, now, now); len(after) > 0 {
			t.Errorf("%s: what was before the assignment counts: %v", step.what, after)
		}
	}
}

func TestFlowOverSites(t *testing.T) {
	t.Parallel()
	worker := func(site string, port int32) stats.Worker {
		return stats.Worker{Site: site, Port: port, Time: 100, Uptime: 10}
	}
	dead := told(t, "spout", worker("", 3), 5000, 1)
	f := read(&rates.Meter{}, rates.Inputs{Now: time.Unix(100, 0), Site: "eu", Down: map[*stats.Worker]bool{dead.Worker: true}, Blocked: map[string]bool{"us": true}},
		told(t, "spout", worker("", 1), 1000, 10), told(t, "spout", worker("", 2), 3000, 30), dead,
		told(t, "split", worker("us", 4), 4000, 1), told(t, "count", worker("us", 5), 0, 0))
	if diff := cmp.Diff(monitor.Rates{Emitted: 800, Acked: 400, Latency: 25, Capacity: 0.4}, f.Rates); diff != "" || f.Components[0].Silent != 1 {
		t.Errorf("%+v\n%s", f.Components[0], diff)
	}
	if diff := cmp.Diff([]monitor.Edge{
		{From: "split", To: "count", Stream: "default", Grouping: "fields", Fields: []string{"word"}},
		{From: "spout", To: "split", Stream: "default", Grouping: "shuffle", Rate: 400, BackPressure: true, CrossesSites: true},
	}, f.Edges); diff != "" {
		t.Error(diff)
	}
}

func TestABlockedBorderHoldsUpNoEdgeWithinRegions(t *testing.T) {
	t.Parallel()
	worker := func(site string, port int32) stats.Worker {
		return stats.Worker{Site: site, Port: port, Time: 100, Uptime: 10}
	}
	f := read(&rates.Meter{}, rates.Inputs{Now: time.Unix(100, 0), Site: "eu", Blocked: map[string]bool{"us": true}},
		told(t, "split", worker("", 1), 10, 1), told(t, "split", worker("us", 2), 10, 1),
		told(t, "count", worker("", 3), 10, 1), told(t, "count", worker("us", 4), 10, 1))
	if e := f.Edges[0]; e.CrossesSites || e.BackPressure {
		t.Errorf("got %+v", e)
	}
}

func TestABusyBoltThatKeepsUpHasNoBackPressure(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		what     string
		complete float64 // milliseconds, at 100 tuples a second
		limits   rates.Limits
		want     bool
	}{
		{"tuples come back at once", 12, rates.Limits{Pending: 50, Queue: 1024}, false},
		{"a few wait", 200, rates.Limits{Queue: 1024}, false},
		{"the spout is at its limit", 480, rates.Limits{Pending: 50, Queue: 1024}, true},
		{"the queue is full", 480, rates.Limits{Queue: 32}, true},
		{"the line is long", 3000, rates.Limits{Queue: 32768}, true},
		{"there are no ackers", 0, rates.Limits{Queue: 1024}, true},
	} {
		worker := func(port int32) stats.Worker { return stats.Worker{Port: port, Time: 100, Uptime: 10} }
		f := read(&rates.Meter{}, rates.Inputs{Now: time.Unix(100, 0), Limits: func(string) rates.Limits { return c.limits }},
			told(t, "spout", worker(1), 1000, c.complete), told(t, "split", worker(2), 1000, 1), told(t, "count", worker(3), 1000, 9.5))
		if f.Components[1].BackPressure || f.Components[2].BackPressure != c.want || f.Edges[0].BackPressure != c.want {
			t.Errorf("%s: %+v", c.what, f.Components)
		}
	}
}

func TestGraphLeavesTheSystemOut(t *testing.T) {
	t.Parallel()
	words := nimbustest.WordCount(1, 1, 1)
	for _, id := range []string{topology.BorderID, topology.CheckpointID, topology.AckerID} {
		words.Spouts[id] = words.Spouts["spout"]
		words.Bolts["split"].Common.Inputs[&storm.GlobalStreamId{ComponentId: id, StreamId: "default"}] = &storm.Grouping{}
	}
	if f := rates.Graph(words); len(f.Components) != 3 || len(f.Edges) != 2 {
		t.Errorf("%+v", f)
	}
}

func TestWhatAWorkerClaimsStaysJSON(t *testing.T) {
	t.Parallel()
	var m rates.Meter
	for i, millis := range []float64{math.MaxFloat64, math.Inf(1), math.NaN(), -1} {
		e := told(t, "split", stats.Worker{Time: 1, Uptime: []int32{1, math.MinInt32, math.MaxInt32, -1}[i]}, math.MaxInt64, millis)
		if _, err := json.Marshal(read(&m, rates.Inputs{Now: time.Unix(1, 0)}, e)); err != nil {
			t.Error(err)
		}
	}
}

func TestHistory(t *testing.T) {
	t.Parallel()
	h := rates.History{Step: 10 * time.Second}
	add := func(at int64, emitted float64, silent int) {
		r := monitor.Rates{Emitted: emitted}
		h.Add(&monitor.Flow{Rates: r, Components: []monitor.Component{{ID: "c", Executors: 1, Silent: silent, Rates: r}}}, time.Unix(at, 5e8))
	}
	expect := func(after int64, want string) {
		t.Helper()
		for _, component := range []string{"", "c"} {
			if got, err := json.Marshal(h.Columns(component, after).Data[:2]); string(got) != want {
				t.Errorf("%q: %s, %v; want %s", component, got, err, want)
			}
		}
	}
	expect(0, "[[],[]]")
	for i := range int64(1000) {
		add(10*i, float64(i), 0)
	}
	if times := h.Columns("c", 0).Data[0]; len(times) != rates.Points || *times[0] != 6400 {
		t.Errorf("%d points from %v on", len(times), *times[0])
	}
	add(10_000, 5, 1)
	add(10_010, 0, 0)
	add(10_100, 0.00123, 0)
	add(10_110, 45_600_000, 0)
	expect(9980, "[[9990,10000,10010,10020,10100,10110],[999,null,0,null,0.00123,45600000]]")
	add(10_005, 7, 0) // the clock is set back
	expect(9980, "[[9990,10000,10005],[999,null,7]]")
	add(1, 8, 0)
	expect(0, "[[1],[8]]")
}

func TestHistoryIsBounded(t *testing.T) {
	t.Parallel()
	h, f := rates.History{Step: time.Second}, monitor.Flow{}
	for i := range rates.MaxComponents + 1 {
		f.Components = append(f.Components, monitor.Component{ID: strconv.Itoa(i), Executors: 1})
	}
	h.Add(&f, time.Unix(1, 0))
	if kept, beyond := h.Columns("199", 0), h.Columns("200", 0); len(kept.Data[0]) != 1 || len(beyond.Data[0]) != 0 {
		t.Errorf("%v and %v", kept, beyond)
	}
}
