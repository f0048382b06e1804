// SPDX-License-Identifier: Apache-2.0

package stats_test

import (
	"encoding/binary"
	"strings"
	"testing"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/nimbus/stats/statstest"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

// FuzzGauges checks that bad gauges never cause the loss of a heartbeat's counts, and that accepted gauges are
// in range.
func FuzzGauges(f *testing.F) {
	for _, seed := range []string{
		`{"every_secs": 5, "executors": [{"task": 1, "busy": 0.5, "queued": 3}]}`, ``, `{"executors": [{"task": 1`, `null`, `{"executors": [{"task": 9}]}`,
		`{"every_secs": -1, "executors": [{"task": 1, "busy": 1e300, "queued": -7, "why": "` + strings.Repeat("x", 5000) + `"}]}`,
		`{"executors": [` + strings.Repeat("{},", 100_000) + `{}]}`,
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, gauges string) {
		plain, err := thrift.NewTSerializer().Write(t.Context(), &storm.ClusterWorkerHeartbeat{
			ExecutorStats: map[*storm.ExecutorInfo]*storm.ExecutorStats{{TaskStart: 1, TaskEnd: 1}: statstest.Steady(false, 100, 1)},
		})
		if err != nil {
			t.Fatal(err)
		}
		field := binary.BigEndian.AppendUint16([]byte{byte(thrift.STRING)}, monitor.GaugesField)
		field = append(binary.BigEndian.AppendUint32(field, uint32(len(gauges))), gauges...)
		const limit = 1 << 20
		beat, err := stats.Decode(append(field, plain...), limit)
		if err != nil {
			t.Fatal(err)
		}
		counts := beat.Executors[storm.ExecutorID{1, 1}]
		if counts.Sum(stats.AllTime, false).Executed != 100 || beat.Size > limit || beat.EverySecs < 0 {
			t.Errorf("the beat is %+v", beat)
		}
		if g := counts.Gauge(); g != nil && (g.Queued < 0 || g.Busy != nil && (*g.Busy < 0 || *g.Busy > 1) || len([]rune(g.Why)) > monitor.LongestWhy) {
			t.Errorf("the gauge is %+v", g)
		}
	})
}
