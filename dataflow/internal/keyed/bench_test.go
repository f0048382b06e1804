// SPDX-License-Identifier: Apache-2.0

package keyed

// This file measures the hot loops, from the sender to the checkpoint, for each event.

import (
	"math/rand/v2"
	"testing"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
)

// groups runs the tasks of all key groups behind one sender.
type groups struct {
	driver
	tasks []*driver
}

func (g *groups) Send(_, task int, b graph.Batch) {
	g.must(g.tasks[task].operator.Process(0, b))
	b.Release()
}

func newGroups(t failer, plan Plan[int64], memory int64) *groups {
	g := &groups{t: t}
	for range 32 {
		d := &driver{t: t, memory: memory / 32, store: store{entries: map[string][]byte{}}}
		d.operator = plan.New(d, func([]int64, []int64) error { return nil })
		g.tasks = append(g.tasks, d)
	}
	return g
}

func intStage() *Stage[int64] { return NewStage[int64]("test", describePanic) }

func countOf(_ int64, _ progress.Range, n *int64) int64 { return *n }

func countPlan(shape Shape) (Input[int64], Plan[int64]) {
	return Aggregate(intStage(), same[int64], shape, "count", Count[int64](), countOf)
}

// measure sends events with random keys. A millisecond has 10,240 of them, and a checkpoint is taken each second.
func measure(b *testing.B, in Input[int64], plan Plan[int64], keys uint64, memory int64) {
	b.Helper()
	g := newGroups(b, plan, memory)
	sender := in.NewSender(g, 0, len(g.tasks), true)
	values, times, random := make([]int64, 1024), make([]int64, 1024), rand.NewPCG(1, 2)
	var finished progress.Ranges
	b.ReportAllocs()
	b.ResetTimer()
	for n := int64(0); n*1024 < int64(b.N); n++ {
		for i := range values {
			values[i], times[i] = int64(random.Uint64()>>32*keys>>32), n/10
		}
		g.must(sender.Consume(values, times))
		if n%10 != 9 {
			continue
		}
		dirty := int64(0)
		if rounded := in.Round(progress.Before(n/10 + 1)); !rounded.Equal(finished) {
			g.must(sender.Flush())
			finished = rounded
		}
		for _, d := range g.tasks {
			d.finished = finished
			d.settle()
			dirty += d.status.Dirty
		}
		if n%10000 == 9999 || dirty > memory/4 {
			g.must(sender.Flush())
			for _, d := range g.tasks {
				d.checkpoint()
			}
		}
	}
}

func BenchmarkCount(b *testing.B) {
	for _, c := range []struct {
		name        string
		keys        uint64
		size, slide int64
	}{
		{"100 keys", 100, 10000, 10000},
		{"1 million keys", 1e6, 10000, 10000},
		{"10 million keys", 1e7, 10000, 10000},
		{"sliding", 1e5, 1000, 200},
	} {
		b.Run(c.name, func(b *testing.B) {
			in, plan := countPlan(NewShape(c.size, c.slide, 0))
			measure(b, in, plan, c.keys, 256<<20)
		})
	}
}

func BenchmarkSessions(b *testing.B) {
	in, plan := Sessions(intStage(), same[int64], 20, "count", Count[int64](), countOf)
	measure(b, in, plan, 20000, 256<<20)
}

func TestCombiningAllocatesNothing(t *testing.T) {
	in, plan := countPlan(NewShape(10, 10, 0))
	g := newGroups(t, plan, 1<<30)
	sender := in.NewSender(g, 0, len(g.tasks), true)
	values, times := make([]int64, 1000), make([]int64, 1000)
	for i := range values {
		values[i] = int64(i % 100)
	}
	if n := testing.AllocsPerRun(100, func() { g.must(sender.Consume(values, times)) }); n > 0 {
		t.Errorf("%v allocations for a batch", n)
	}
	g.must(sender.Flush())
	var rows int64
	for i, d := range g.tasks {
		if rows += d.report().In; d.report().In > 12 {
			t.Errorf("key group %d has %d of 100 keys", i, d.report().In)
		}
	}
	if rows != 100 {
		t.Errorf("the key groups received %d rows for 100 keys", rows)
	}
}
