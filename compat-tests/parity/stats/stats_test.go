// SPDX-License-Identifier: Apache-2.0

// This file runs the comparison.

package stats

import (
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/compat-tests/internal/stockjava"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/nimbus/stats/statstest"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

var (
	seed  = flag.Uint64("seed", 1, "seed of the generated topologies")
	cases = flag.Int("cases", 25, "number of generated topologies")
)

const recordedFile = "testdata/recorded.json"

// moment is a topology with the heartbeats of its workers.
type moment struct {
	Name string
	// Tasks has the component of each, from task 1.
	Tasks   []string
	Spouts  []string
	Workers []worker
}

type worker struct {
	Node, Host string
	Port       int32
	Executors  [][2]int32
	// Beat is as the cluster state has it, or nil.
	Beat []byte
}

type question struct {
	moment
	Window string
	Sys    bool
}

func TestSameNumbersAsStock(t *testing.T) {
	var moments []moment
	text, err := os.ReadFile(recordedFile)
	testbed.Must(t, err, json.Unmarshal(text, &moments))
	for _, m := range moments {
		if m.topology(t).Page(stats.AllTime, false).TopologyStats.WindowToAcked[":all-time"] == 0 {
			t.Errorf("nothing is acked in the recording %s", m.Name)
		}
		for i, w := range m.Workers { // Storm 2 wrote these heartbeats, and Storm 3 reads only those that gust writes.
			if w.Beat != nil {
				var beat storm.ClusterWorkerHeartbeat
				testbed.Must(t, cluster.Decode(t.Context(), w.Beat, &beat))
				m.Workers[i].Beat, err = cluster.Encode(t.Context(), &beat)
				testbed.Must(t, err)
			}
		}
	}
	r := rand.New(rand.NewPCG(*seed, 0))
	for i := range *cases {
		moments = append(moments, generate(t, r, fmt.Sprintf("case %d of seed %d", i, *seed)))
	}
	compare(t, moments)
}

// compare asks both for all pages in every window and one that there is not, with and without the system's parts.
func compare(t *testing.T, moments []moment) {
	t.Helper()
	var questions []question
	var lines [][]byte
	for _, m := range moments {
		for _, window := range append(statstest.Windows(), "60") {
			for _, sys := range []bool{false, true} {
				line, err := json.Marshal(question{m, window, sys})
				testbed.Must(t, err)
				questions, lines = append(questions, question{m, window, sys}), append(lines, line)
			}
		}
	}
	for i, answer := range stockjava.Ask(t, "java", "org.gust.stats.StatsDriver", lines) {
		q := questions[i]
		if diff := cmp.Diff(stocks(t, answer), q.ours(t), alike()...); diff != "" {
			t.Fatalf("%s, window %s, sys %t (Storm -, gust +):\n%s", q.Name, q.Window, q.Sys, diff)
		}
	}
	t.Logf("%d topologies, %d sets of pages", len(moments), len(questions))
}

// pages are all that is made of one question.
type pages struct {
	Topology   *storm.TopologyPageInfo
	Components map[string]*storm.ComponentPageInfo
	// Executors are by first task.
	Executors map[string]*storm.ExecutorStats
}

func stocks(t *testing.T, answer []byte) pages {
	t.Helper()
	var encoded struct {
		Topology              []byte
		Components, Executors map[string][]byte
	}
	testbed.Must(t, json.Unmarshal(answer, &encoded))
	out := pages{storm.NewTopologyPageInfo(), map[string]*storm.ComponentPageInfo{}, map[string]*storm.ExecutorStats{}}
	testbed.Must(t, rpc.Decode(t.Context(), encoded.Topology, out.Topology))
	for id, data := range encoded.Components {
		out.Components[id] = storm.NewComponentPageInfo()
		testbed.Must(t, rpc.Decode(t.Context(), data, out.Components[id]))
	}
	for id, data := range encoded.Executors {
		out.Executors[id] = storm.NewExecutorStats()
		testbed.Must(t, rpc.Decode(t.Context(), data, out.Executors[id]))
	}
	return out
}

func (q question) ours(t *testing.T) pages {
	t.Helper()
	now, w := q.topology(t), stats.WindowOf(q.Window)
	out := pages{now.Page(w, q.Sys), map[string]*storm.ComponentPageInfo{}, map[string]*storm.ExecutorStats{}}
	out.Topology.NumTasks, out.Topology.Workers = new(int32(len(q.Tasks))), now.WorkerSummaries(q.Sys)
	for _, id := range slices.Compact(slices.Clone(q.Tasks)) {
		out.Components[id] = now.ComponentPage(id, slices.Contains(q.Spouts, id), w, q.Sys)
	}
	for _, e := range now.ExecutorSummaries() {
		if e.Stats != nil {
			out.Executors[strconv.Itoa(int(e.ExecutorInfo.TaskStart))] = e.Stats
		}
	}
	return out
}

func (m moment) topology(t *testing.T) *stats.Topology {
	t.Helper()
	out := &stats.Topology{}
	for _, w := range m.Workers {
		beat := &stats.Beat{}
		if w.Beat != nil {
			plain, err := cluster.Unpack(w.Beat)
			testbed.Must(t, err)
			beat, err = stats.Decode(plain, 1<<20)
			testbed.Must(t, err)
		}
		at := &stats.Worker{Supervisor: w.Node, Host: w.Host, Port: w.Port, Uptime: beat.Uptime}
		out.Workers = append(out.Workers, at)
		for _, e := range w.Executors {
			counts := beat.Executors[storm.ExecutorID{int64(e[0]), int64(e[1])}]
			out.Executors = append(out.Executors, stats.Executor{First: e[0], Last: e[1], Component: m.Tasks[e[0]-1], Worker: at, Counts: counts})
		}
	}
	return out
}

// alike says what is no difference: the order of lists, and the last bits of sums that were added in another order.
func alike() []cmp.Option {
	return []cmp.Option{
		cmpopts.EquateApprox(1e-12, 0),
		cmpopts.SortSlices(func(a, b *storm.WorkerSummary) bool { return a.GetPort() < b.GetPort() }),
		cmpopts.SortSlices(func(a, b *storm.ExecutorAggregateStats) bool {
			return a.ExecSummary.ExecutorInfo.TaskStart < b.ExecSummary.ExecutorInfo.TaskStart
		}),
		cmp.Transformer("counts", byValue[int64]), cmp.Transformer("means", byValue[float64]),
		cmp.Transformer("inputs", byValue[*storm.ComponentAggregateStats]),
		// Of a worker whose heartbeat lacks some of its executors Storm gives the uptime or 0, by the order of a hash table.
		cmp.FilterValues(func(a, b *storm.WorkerSummary) bool { return a.GetPort() >= patchyPorts && b.GetPort() >= patchyPorts },
			cmp.Transformer("patchy", func(w *storm.WorkerSummary) storm.WorkerSummary {
				without := *w
				without.UptimeSecs = nil
				return without
			})),
	}
}

func byValue[V any](m map[*storm.GlobalStreamId]V) map[storm.GlobalStreamId]V {
	if m == nil {
		return nil
	}
	out := map[storm.GlobalStreamId]V{}
	for key, value := range m {
		out[*key] = value
	}
	return out
}
