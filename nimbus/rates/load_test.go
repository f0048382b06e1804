// SPDX-License-Identifier: Apache-2.0

package rates_test

import (
	"encoding/binary"
	"slices"
	"testing"
	"time"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/nimbus/rates"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/nimbus/stats/statstest"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

// onJava is a bolt whose execute takes no time, and which has acked n tuples after millis each.
func onJava(t *testing.T, w stats.Worker, n int64, millis float64, gauges ...byte) stats.Executor {
	t.Helper()
	counted := statstest.Steady(false, n, millis)
	counted.Specific.Bolt.ExecuteMsAvg = statstest.Steady(false, n, 0).Specific.Bolt.ExecuteMsAvg
	return withGauges(t, "split", w, counted, gauges)
}

func withGauges(t *testing.T, component string, w stats.Worker, counted *storm.ExecutorStats, gauges []byte) stats.Executor {
	t.Helper()
	plain, err := thrift.NewTSerializer().Write(t.Context(), &storm.ClusterWorkerHeartbeat{
		ExecutorStats: map[*storm.ExecutorInfo]*storm.ExecutorStats{{TaskStart: 1, TaskEnd: 1}: counted},
	})
	if err != nil {
		t.Fatal(err)
	}
	field := binary.BigEndian.AppendUint16([]byte{byte(thrift.STRING)}, monitor.GaugesField)
	beat, err := stats.Decode(slices.Concat(binary.BigEndian.AppendUint32(field, uint32(len(gauges))), gauges, plain), 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	return stats.Executor{First: w.Port, Last: w.Port, Component: component, Worker: &w, Counts: beat.Executors[storm.ExecutorID{1, 1}]}
}

func TestTheFastPathMeasuresThreadsButNotChildren(t *testing.T) {
	t.Parallel()
	gauges := []byte(`{"executors": [{"task": 1, "thread_busy": 0.25, "queued": 7, "full": true}]}`)
	for shell, want := range map[bool][2]float64{false: {0.25, 7}, true: {1, 27}} {
		f := read(&rates.Meter{}, rates.Inputs{Now: time.Unix(100, 0), Shell: func(string) bool { return shell }, Limits: func(string) rates.Limits { return rates.Limits{} }},
			onJava(t, stats.Worker{Port: 2, Time: 100, Uptime: 100}, 2000, 1000, gauges...))
		if bolt := f.Components[1]; [2]float64{bolt.Capacity, float64(bolt.Queued)} != want || !bolt.BackPressure {
			t.Errorf("shell %t: %+v", shell, bolt)
		}
	}
}

func TestTheTimeInPrepareIsNoLoad(t *testing.T) {
	t.Parallel()
	gauges := []byte(`{"executors": [{"task": 1, "thread_busy": 1, "queued": 700, "full": true}]}`)
	bolt := onJava(t, stats.Worker{Port: 2, Time: 100, Uptime: 100, Starting: &[]int32{2}}, 0, 0, gauges...)
	f := read(&rates.Meter{}, rates.Inputs{Now: time.Unix(100, 0), Limits: func(string) rates.Limits { return rates.Limits{} }}, bolt)
	if got := f.Components[1]; got.Capacity != 0 || got.Queued != 700 {
		t.Errorf("%+v", got)
	}
}

func TestStormsCapacityDoesNotFollowTheLastHeartbeat(t *testing.T) {
	t.Parallel()
	for gauge, want := range map[string]float64{`"thread_busy": 1`: 0, `"busy": 1, "busy_recently": 0.25`: 0.25} {
		bolt := onJava(t, stats.Worker{Port: 2, Uptime: 100}, 10, 0, []byte(`{"executors": [{"task": 1, `+gauge+`}]}`)...)
		if got := bolt.Capacity(); got != want {
			t.Errorf("%s gives the capacity %v, want %v", gauge, got, want)
		}
	}
}

func TestShellBoltsOnJavaWorkers(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		shell        bool
		millis       float64 // at 20 tuples a second
		maxPending   int64
		capacity     float64
		queued       int64
		backPressure bool
	}{
		"it keeps up":                {shell: true, millis: 10, maxPending: 20, capacity: 0.2},
		"it holds the spout up":      {shell: true, millis: 1000, maxPending: 20, capacity: 1, queued: 20, backPressure: true},
		"it makes batches":           {shell: true, millis: 5000, maxPending: 10_000, capacity: 1, queued: 100},
		"a Java bolt that acks late": {millis: 1000, maxPending: 20},
	} {
		f := read(&rates.Meter{}, rates.Inputs{
			Now: time.Unix(100, 0), Shell: func(string) bool { return c.shell }, Limits: func(string) rates.Limits { return rates.Limits{Pending: c.maxPending} },
		}, told(t, "spout", stats.Worker{Port: 1, Time: 100, Uptime: 100}, 2000, c.millis+1), onJava(t, stats.Worker{Port: 2, Time: 100, Uptime: 100}, 2000, c.millis))
		if bolt := f.Components[1]; bolt.Capacity != c.capacity || bolt.Queued != c.queued || bolt.BackPressure != c.backPressure {
			t.Errorf("%s: %+v", name, bolt)
		}
	}
}

// The bolt has become slow, and the tuples that it completes have not waited as long as those behind them will.
func TestASlowShellBoltHoldsUpASpoutAsSoonAsThatIsAtItsLimit(t *testing.T) {
	t.Parallel()
	inputs := rates.Inputs{Now: time.Unix(100, 0), Shell: func(string) bool { return true }, Limits: func(string) rates.Limits { return rates.Limits{Pending: 100} }}
	for pending, want := range map[string]bool{"60": false, "100": true} {
		gauges := []byte(`{"executors": [{"task": 1, "pending": ` + pending + `}]}`)
		spout := withGauges(t, "spout", stats.Worker{Port: 1, Time: 100, Uptime: 100}, statstest.Steady(true, 50, 20_000), gauges)
		f := read(&rates.Meter{}, inputs, spout, onJava(t, stats.Worker{Port: 2, Time: 100, Uptime: 100}, 50, 20_000))
		if bolt := f.Components[1]; bolt.BackPressure != want {
			t.Errorf("%s pending: %+v", pending, bolt)
		}
	}
}

// At two tuples a second a worker samples one in every second heartbeat.
func TestASlowShellBoltIsBusyBetweenItsSamples(t *testing.T) {
	t.Parallel()
	var m rates.Meter
	for at, want := range []float64{1, 1, 1, 1, 1, 1, 1, 0} {
		secs := int32(600 + 5*at)
		f := read(&m, rates.Inputs{Now: time.Unix(int64(secs), 0), Shell: func(string) bool { return true }}, onJava(t, stats.Worker{Time: secs, Uptime: secs}, 1200, 5000))
		if got := f.Components[1].Capacity; got != want {
			t.Errorf("%d s after the last sample the capacity is %v, want %v", 5*at, got, want)
		}
	}
}

func TestForHowLongTheLastNumbersCount(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		site    string
		conf    time.Duration
		says    int32
		uptimes []int32 // of the heartbeats that Nimbus has read
		want    int32   // seconds
	}{
		"one heartbeat from another site": {site: "us", conf: time.Minute, uptimes: []int32{100}, want: 15},
		"readings that miss heartbeats":   {site: "us", conf: time.Minute, uptimes: []int32{100, 105, 225}, want: 15},
		"a Go worker says its period":     {conf: time.Minute, says: 5, uptimes: []int32{100, 400}, want: 15},
		"under Storm's supervisor":        {conf: time.Minute, uptimes: []int32{100}, want: 125},
		"a long period in the conf":       {conf: 5 * time.Minute, uptimes: []int32{100}, want: 605},
	} {
		m, last := rates.Meter{Every: c.conf}, int32(0)
		silentAt := func(now int32) bool {
			e := told(t, "split", stats.Worker{Site: c.site, Time: last, Uptime: last, EverySecs: c.says}, 1000, 1)
			return read(&m, rates.Inputs{Now: time.Unix(int64(now), 0)}, e).Components[1].Silent > 0
		}
		for _, last = range c.uptimes {
			silentAt(last)
		}
		if silentAt(last+c.want) || !silentAt(last+c.want+1) {
			t.Errorf("%s: the numbers do not count for exactly %d s", name, c.want)
		}
	}
}
