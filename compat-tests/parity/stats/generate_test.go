// SPDX-License-Identifier: Apache-2.0

// This file makes up topologies and heartbeats.

package stats

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/stats/statstest"
	"github.com/gust-stream/gust/thrift/storm"
)

// patchyPorts and above are those of workers whose heartbeat may lack executors.
const patchyPorts = 65000

// generate makes a topology in which some workers have not told, some leave executors out, and some tell of executors that are not theirs.
func generate(t *testing.T, r *rand.Rand, name string) moment {
	t.Helper()
	m := moment{Name: name, Spouts: []string{"$checkpointspout", "spout", "wörter 1"}}
	workers := make([]worker, 1+r.IntN(4))
	beats := make([]storm.ClusterWorkerHeartbeat, len(workers))
	for i := range workers {
		workers[i] = worker{Node: fmt.Sprint("node", i%2), Host: fmt.Sprint("host", i%2), Port: int32(i + []int{6700, 6700, patchyPorts}[r.IntN(3)])}
		beats[i] = storm.ClusterWorkerHeartbeat{
			UptimeSecs: []int32{0, 1 + r.Int32N(599), 600 + r.Int32N(1e6)}[r.IntN(3)], ExecutorStats: map[*storm.ExecutorInfo]*storm.ExecutorStats{},
		}
	}
	for _, component := range []string{"$checkpointspout", "__acker", "__eventlogger", "count", "split", "spout", "wörter 1"} {
		for range r.IntN(4) {
			e := &storm.ExecutorInfo{TaskStart: int32(len(m.Tasks) + 1)}
			m.Tasks = append(m.Tasks, slices.Repeat([]string{component}, 1+r.IntN(3))...)
			e.TaskEnd = int32(len(m.Tasks))
			own, spout := r.IntN(len(workers)), slices.Contains(m.Spouts, component)
			workers[own].Executors = append(workers[own].Executors, [2]int32{e.TaskStart, e.TaskEnd})
			if workers[own].Port < patchyPorts || r.IntN(2) == 0 {
				beats[own].ExecutorStats[e] = counts(r, spout)
			}
			if other := r.IntN(len(workers)); other != own && r.IntN(4) == 0 {
				beats[other].ExecutorStats[e] = counts(r, spout)
			}
		}
	}
	for i, w := range workers {
		if r.IntN(6) > 0 {
			var err error
			w.Beat, err = cluster.Encode(t.Context(), &beats[i])
			testbed.Must(t, err)
		}
		if len(w.Executors) > 0 {
			m.Workers = append(m.Workers, w)
		}
	}
	return m
}

func counts(r *rand.Rand, spout bool) *storm.ExecutorStats {
	out := []string{"default", "side", "__ack_ack", "__metrics", "_one"}
	s := &storm.ExecutorStats{Rate: 20, Specific: &storm.ExecutorSpecificStats{}}
	s.Emitted, _ = table(r, out)
	s.Transferred, _ = table(r, out)
	if spout {
		of := &storm.SpoutStats{}
		of.Acked, of.CompleteMsAvg = table(r, out)
		of.Failed, _ = table(r, out)
		s.Specific.Spout = of
		return s
	}
	in := []*storm.GlobalStreamId{
		{ComponentId: "spout", StreamId: "default"},
		{ComponentId: "spout", StreamId: "side"},
		{ComponentId: "split", StreamId: "default"},
		{ComponentId: "__system", StreamId: "__tick"},
	}
	of := &storm.BoltStats{}
	of.Acked, of.ProcessMsAvg = table(r, in)
	of.Executed, of.ExecuteMsAvg = table(r, in)
	of.Failed, _ = table(r, in)
	s.Specific.Bolt = of
	return s
}

// table has counts and mean times of some of the streams in all windows, or is empty as that of an executor that has seen none.
func table[K comparable](r *rand.Rand, streams []K) (map[string]map[K]int64, map[string]map[K]float64) {
	counts, means := map[string]map[K]int64{}, map[string]map[K]float64{}
	if r.IntN(4) == 0 {
		return counts, means
	}
	some := slices.DeleteFunc(slices.Clone(streams), func(K) bool { return r.IntN(2) == 0 })
	for _, w := range statstest.Windows() {
		counts[w], means[w] = map[K]int64{}, map[K]float64{}
		for _, stream := range some {
			counts[w][stream], means[w][stream] = r.Int64N([]int64{1, 100, 1e12}[r.IntN(3)]), r.ExpFloat64()*float64(r.IntN(50))
		}
	}
	return counts, means
}
