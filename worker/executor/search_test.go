// SPDX-License-Identifier: Apache-2.0

// This file tests which trees a search finds in a worker.

package executor_test

import (
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/topology/scaleout"
	"github.com/gust-stream/gust/worker/local"
)

// finish begins a search, waits until it has looked everywhere, and returns its sorted result.
func (b *bed) finish(roots []int64, meanwhile func()) []int64 {
	search := b.Search(roots, func() {})
	meanwhile()
	b.eventually("the executors have looked", search.HasLooked)
	return slices.Sorted(slices.Values(search.End()))
}

// The bolt never acks the odd numbers. More of them than it remembers show that a forgotten tree still counts as held.
func TestASearchFindsWhatALinkedBoltHolds(t *testing.T) {
	t.Parallel()
	const n = 600_000
	var mu sync.Mutex
	var held, acked []int64
	top := component.NewTopology("holds").Ackers(1).MessageTimeout(3600)
	top.Spout("spout", numbers(n, func(int) {})).Output("n")
	top.Bolt("bolt", func() component.Bolt {
		return &bolt{execute: func(in *component.Tuple, out *component.Output) error {
			mu.Lock()
			defer mu.Unlock()
			if number(in.Values[0])%2 == 1 {
				held = append(held, in.Anchor.Root)
				return nil
			}
			acked = append(acked, in.Anchor.Root)
			out.Ack(in)
			return nil
		}}
	}).From("spout").Shuffle()
	b := start(t, top)
	b.eventually("the bolt has had all", func() bool { return b.Counts()["bolt"].Executed == n })
	mu.Lock()
	defer mu.Unlock()
	if found := b.finish(held, func() {}); len(found) != len(held) {
		t.Errorf("the search has found %d of %d held trees", len(found), len(held))
	}
	if found := b.finish(acked, func() {}); len(found) > len(acked)/10 {
		t.Errorf("the search has found %d of %d finished trees", len(found), len(acked))
	}
}

func TestASearchWaitsForABusyBoltAndSeesItsEmits(t *testing.T) {
	t.Parallel()
	first := make(chan int64, 1)
	goOn := make(chan struct{})
	top := component.NewTopology("busy").Ackers(1).MessageTimeout(3600)
	top.Spout("spout", numbers(1, func(int) {})).Output("n")
	top.Bolt("slow", acks(func(in *component.Tuple, out *component.Output) {
		first <- in.Anchor.Root
		<-goOn
		if err := out.Emit(in, 1); err != nil {
			t.Error(err)
		}
	})).Output("n").From("spout").Shuffle()
	top.Bolt("next", acks(nothing)).From("slow").Shuffle()
	b := start(t, top)
	root := <-first
	if found := b.finish([]int64{root, root + 1}, func() { close(goOn) }); !slices.Equal(found, []int64{root}) {
		t.Errorf("got %d, want only the tree that has passed from one bolt to the next", found)
	}
}

// A helper instance gets a tuple without its anchors, so only the line of the task shows that the tree is alive.
func TestASearchFindsWhatAnOrderedTaskHasGivenToItsHelper(t *testing.T) {
	t.Parallel()
	const n = 10
	roots := make(chan int64, n)
	var executed atomic.Int32
	top := component.NewTopology("ordered").Ackers(1).MessageTimeout(3600)
	top.Set("gust.topology.copies", map[string]any{"slow": map[string]any{"merge": "ordered", "most": 1}})
	top.Spout("spout", numbers(n, func(int) {})).Output("n")
	top.Bolt("front", acks(func(in *component.Tuple, out *component.Output) {
		roots <- in.Anchor.Root
		if err := out.Emit(in, 1); err != nil {
			t.Error(err)
		}
	})).Output("n").From("spout").Shuffle()
	top.Bolt("slow", func() component.Bolt {
		return &bolt{execute: func(*component.Tuple, *component.Output) error {
			executed.Add(1)
			return nil
		}}
	}).From("front").Shuffle()
	b := build(t, top, local.Options{})
	routes := scaleout.Routes{}
	for task := range int32(8) {
		routes[task] = scaleout.Route{Copies: 1, By: scaleout.ByRange}
	}
	b.SetRoutes(routes)
	b.SetActive(true)
	b.run()
	b.eventually("the task and its helper have had all", func() bool { return executed.Load() == n })
	var pending []int64
	for range n {
		pending = append(pending, <-roots)
	}
	if found := b.finish(pending, func() {}); len(found) != n {
		t.Errorf("the search has found %d of %d trees", len(found), n)
	}
}
