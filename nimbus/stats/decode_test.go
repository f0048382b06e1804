// SPDX-License-Identifier: Apache-2.0

// This file tests malformed heartbeats. compat-tests/parity/stats compares the numbers of valid ones with Storm's.

package stats_test

import (
	"bytes"
	"encoding/json"
	"math"
	"testing"

	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/nimbus/stats/statstest"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

const limit = 1 << 20

// encode makes the heartbeat of executors with the tasks 1, 2 and so on.
func encode(tb testing.TB, executors ...*storm.ExecutorStats) []byte {
	tb.Helper()
	beat := &storm.ClusterWorkerHeartbeat{StormID: "id", TimeSecs: 7, UptimeSecs: 20, ExecutorStats: map[*storm.ExecutorInfo]*storm.ExecutorStats{}}
	for i, e := range executors {
		beat.ExecutorStats[&storm.ExecutorInfo{TaskStart: int32(i + 1), TaskEnd: int32(i + 1)}] = e
	}
	data, err := rpc.Encode(tb.Context(), beat)
	if err != nil {
		tb.Fatal(err)
	}
	return data
}

func topologyOf(beat *stats.Beat) *stats.Topology {
	out := &stats.Topology{Workers: []*stats.Worker{{Uptime: beat.Uptime}}}
	for _, counts := range beat.Executors {
		out.Executors = append(out.Executors, stats.Executor{Component: "c", Worker: out.Workers[0], Counts: counts})
	}
	return out
}

func TestNumbersThatCannotBeTrue(t *testing.T) {
	t.Parallel()
	odd := statstest.Steady(false, 1, 4)
	odd.Emitted["60"] = map[string]int64{"default": 1}
	beat, err := stats.Decode(encode(t, odd, statstest.Steady(false, -5, -1), statstest.Steady(false, 1, math.Inf(1)), statstest.Steady(false, 2, math.NaN())), limit)
	if err != nil {
		t.Fatal(err)
	}
	if c := topologyOf(beat).Components(stats.AllTime, false)["c"]; c.Executed != 4 || c.Emitted != 4 || c.ExecuteLatency() != 1 || c.Capacity != 4.0/20000 {
		t.Errorf("they add up to %+v", c)
	}
}

func TestAReusedDecoderGivesTheSameResults(t *testing.T) {
	t.Parallel()
	var decoder stats.Decoder
	for i := range int64(3) {
		data := encode(t, statstest.Steady(false, 10+i, 1), statstest.Steady(i == 1, 20+i, 2))
		want, _ := stats.Decode(data, limit)
		got, err := decoder.Decode(data, limit)
		if err != nil || got.Size != want.Size {
			t.Fatalf("heartbeat %d is %+v instead of %+v: %v", i, got, want, err)
		}
		for id, counts := range want.Executors {
			if sum := got.Executors[id].Sum(stats.AllTime, true); sum != counts.Sum(stats.AllTime, true) {
				t.Errorf("heartbeat %d has %+v for %v", i, sum, id)
			}
		}
		if _, err := decoder.Decode(data, want.Size-1); err == nil {
			t.Error("names that the decoder knows do not count toward the limit")
		}
		if _, err := decoder.Decode(data, limit); err != nil {
			t.Errorf("after an error: %v", err)
		}
	}
}

func TestWhatIsNoHeartbeat(t *testing.T) {
	t.Parallel()
	whole := encode(t, statstest.Steady(true, 1, 1), statstest.Steady(false, 1, 1))
	for n := range whole {
		if _, err := stats.Decode(whole[:n], limit); err == nil {
			t.Fatalf("the first %d of %d bytes are taken", n, len(whole))
		}
	}
	for name, data := range map[string][]byte{
		"Empty":     {0},
		"Announced": {13, 0, 2, 12, 12, 0x7f, 0xff, 0xff, 0xff},
		"Negative":  {11, 0, 1, 0xff, 0xff, 0xff, 0xff},
		"Nested":    bytes.Repeat([]byte{12, 0, 9}, 1<<20),
	} {
		if _, err := stats.Decode(data, limit); err == nil {
			t.Errorf("%s is taken", name)
		}
	}
	beat, err := stats.Decode(whole, limit)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := stats.Decode(whole, beat.Size-1); err == nil {
		t.Error("a beat above the limit is taken")
	}
}

func TestTimesOfStorm3AndUnknownFields(t *testing.T) {
	t.Parallel()
	data := []byte{
		13, 0, 2, 12, 12, 0, 0, 0, 0, // no executors
		15, 0, 9, 11, 0, 0, 0, 1, 0, 0, 0, 1, 'x', // a list of one string
		10, 0, 4, 0, 0, 0, 0, 0, 0, 1, 0, // the uptime in 64 bits
		0,
	}
	if beat, err := stats.Decode(data, limit); err != nil || beat.Uptime != 256 {
		t.Errorf("%+v, %v", beat, err)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(encode(f, statstest.Steady(true, math.MaxInt64, 1e11), statstest.Steady(false, math.MaxInt64, 1e11)))
	f.Fuzz(func(t *testing.T, data []byte) {
		beat, err := stats.Decode(data, limit)
		if err != nil {
			return
		}
		now := topologyOf(beat)
		now.ExecutorSummaries()
		now.ComponentPage("c", true, stats.TenMinutes, false)
		now.ComponentPage("c", false, stats.WindowOf(""), true)
		page := now.Page(stats.TenMinutes, true)
		if _, err := json.Marshal(page); err != nil || page.TopologyStats.WindowToEmitted["600"] < 0 { // JSON refuses NaN and infinities
			t.Fatalf("%v, %v", page, err)
		}
	})
}
