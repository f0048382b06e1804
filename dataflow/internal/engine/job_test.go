// SPDX-License-Identifier: Apache-2.0

package engine_test

// This file has a small job with operators of its own, and a plain reference for its output.
//
// Two sources feed a keyed stage that sums each key's values for each window, through a combiner. A second keyed stage sums each window.
// A transactional sink gets the results of both, and also every event of the first source, so the graph has paths of three lengths.

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
	"github.com/gust-stream/gust/dataflow/internal/sim"
)

const (
	window = 10
	// Events before live belong to a back-fill, which finishes its ranges independently.
	live = 1000
)

// The stages and edges of the job.
const (
	stageClicks, stageViews, stageSums, stageTotals, stageSink        = 0, 1, 2, 3, 4
	edgeClicks, edgeViews, edgeSums, edgeRaw, edgeSumsOut, edgeTotals = 0, 1, 2, 3, 4, 5
)

// record is an event or a result. from is the stage that has made it.
type record struct{ from, key, time, value int64 }

func compare(a, b record) int {
	return cmp.Or(cmp.Compare(a.from, b.from), cmp.Compare(a.time, b.time), cmp.Compare(a.key, b.key), cmp.Compare(a.value, b.value))
}

type batch []record

func (b batch) Len() int  { return len(b) }
func (b batch) Size() int { return 32 * len(b) }
func (b batch) Release()  { clear(b) }

func (b batch) Append(dst []byte) ([]byte, error) {
	for _, r := range b {
		for _, v := range [...]int64{r.from, r.key, r.time, r.value} {
			dst = binary.LittleEndian.AppendUint64(dst, uint64(v))
		}
	}
	return dst, nil
}

func (b batch) bytes() []byte {
	data, _ := b.Append(nil)
	return data
}

func records(data []byte) (b batch) {
	for chunk := range slices.Chunk(data, 32) {
		at := func(i int) int64 { return int64(binary.LittleEndian.Uint64(chunk[8*i:])) }
		b = append(b, record{at(0), at(1), at(2), at(3)})
	}
	return b
}

func decode(data []byte) (graph.Batch, error) {
	if len(data)%32 != 0 {
		return nil, errors.New("half a record")
	}
	return records(data), nil
}

func windowOf(t int64) int64 { return t - t%window }

func wholeWindows(r progress.Ranges) progress.Ranges {
	return r.Map(func(x progress.Range) progress.Range {
		if x.From != progress.Start {
			x.From = windowOf(x.From + window - 1)
		}
		if x.To != progress.End {
			x.To = windowOf(x.To)
		}
		return x
	})
}

// script is what one source task reads.
type script struct {
	events []record
	// Event i can be read at start+i*gap. The task ends after the last one, but not before end. A task without events is idle until then.
	start, gap, end time.Duration
}

type job struct {
	graph   *graph.Graph
	scripts [2][]script
	epoch   time.Time
	dirty   int64 // the size that each changed entry claims

	mu        sync.Mutex
	commits   map[[2]int64]batch // by the sink's task and the checkpoint
	written   batch              // what has reached the sink, committed or not
	conflicts []error
	read      int
	opened    int
}

// newJob returns a job whose sources have a number of events each, spread over a period.
func newJob(seed uint64, events int, period time.Duration) *job {
	rng := rand.New(rand.NewPCG(seed, 1))
	j := &job{commits: map[[2]int64]batch{}, epoch: time.Unix(sim.Epoch, 0), dirty: 32}
	for stage, tasks := range []int{2, 1 + rng.IntN(2)} {
		for range tasks {
			s := script{gap: period / time.Duration(events)}
			for i := range int64(events) {
				e := record{int64(stage), rng.Int64N(5), 2*i + rng.Int64N(8), 1 + rng.Int64N(1<<40)}
				if stage == stageClicks || rng.IntN(2) == 0 {
					e.time += live
				}
				s.events = append(s.events, e)
			}
			j.scripts[stage] = append(j.scripts[stage], s)
		}
	}
	j.graph = &graph.Graph{
		Name: "job", Interval: time.Duration(1+rng.IntN(20)) * time.Millisecond, Timeout: time.Minute,
		Stages: []graph.Stage{
			{Name: "clicks", Kind: graph.Source, Tasks: 2, New: j.newSource},
			{Name: "views", Kind: graph.Source, Tasks: len(j.scripts[1]), New: j.newSource},
			{Name: "sums", Kind: graph.Keyed, Tasks: 3, StateType: "sum", New: j.newSummer},
			{Name: "totals", Kind: graph.Keyed, Tasks: 2, StateType: "sum", New: j.newSummer},
			{Name: "sink", Kind: graph.Sink, Tasks: 2, Blocking: true, New: j.newSink},
		},
		Edges: []graph.Edge{
			{From: stageClicks, To: stageSums, Routing: graph.ByKey, Round: wholeWindows, Decode: decode},
			{From: stageViews, To: stageSums, Input: 1, Routing: graph.ByKey, Round: wholeWindows, Decode: decode},
			{From: stageSums, To: stageTotals, Routing: graph.ByKey, Decode: decode},
			{From: stageClicks, To: stageSink, Routing: graph.Forward, Round: onlyAll, Decode: decode},
			{From: stageSums, To: stageSink, Routing: graph.Forward, Round: onlyAll, Decode: decode},
			{From: stageTotals, To: stageSink, Routing: graph.Forward, Decode: decode},
		},
	}
	return j
}

func onlyAll(r progress.Ranges) progress.Ranges {
	if r.IsAll() {
		return r
	}
	return nil
}

// reference computes the job's output.
func (j *job) reference() (want batch) {
	sums := map[record]int64{}
	for stage, scripts := range j.scripts {
		for _, s := range scripts {
			for _, e := range s.events {
				if stage == stageClicks {
					want = append(want, e)
				}
				end := windowOf(e.time) + window - 1
				sums[record{stageSums, e.key, end, 0}] += e.value
				sums[record{stageTotals, end / window, end, 0}] += e.value
			}
		}
	}
	for r, sum := range sums {
		r.value = sum
		want = append(want, r)
	}
	slices.SortFunc(want, compare)
	return want
}

func (j *job) output() (got batch) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, b := range j.commits {
		got = append(got, b...)
	}
	slices.SortFunc(got, compare)
	return got
}

// check compares the committed output with the reference.
func (j *job) check() error {
	got, want := j.output(), j.reference()
	for i := range min(len(got), len(want)) {
		if got[i] != want[i] {
			return fmt.Errorf("wrong output: result %d is %v, want %v", i, got[i], want[i])
		}
	}
	if len(got) != len(want) {
		return fmt.Errorf("wrong output: %d results, want %d", len(got), len(want))
	}
	return errors.Join(j.conflicts...)
}
