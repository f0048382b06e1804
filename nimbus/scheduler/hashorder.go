// SPDX-License-Identifier: Apache-2.0

// This file reproduces the iteration order of Java's HashMap, which decides Storm's choice between equally
// filled slots.

package scheduler

import (
	"cmp"
	"slices"

	"github.com/gust-stream/gust/internal/format/javacompat"
)

// inHashOrder returns a plan's slots in the order in which Storm iterates over them, which decides which of several equally filled slots
// are kept. The slots are sorted by their bucket in a Java HashMap, and within a bucket by the position of their first executor in a
// HashMap of the executors.
func (p *pass) inHashOrder(plan *topologyPlan) []slotRef {
	type entry struct {
		bucket, rank uint32
		slot         slotRef
	}
	first := make(map[slotRef]uint32, len(plan.used))
	executors := copiedTable(len(plan.executors) - plan.unplaced)
	for k, s := range plan.place {
		if s == none {
			continue
		}
		e := plan.executors[k]
		rank := javacompat.Bucket(uint32(e.Start)+13*uint32(e.End), executors)
		if r, ok := first[s]; !ok || rank < r {
			first[s] = rank
		}
	}
	buckets := javacompat.Buckets(len(plan.used))
	entries := make([]entry, len(plan.used))
	for k, s := range plan.used {
		h := javacompat.Hash(p.slots[s].Node) + 13*uint32(p.slots[s].Port)
		entries[k] = entry{javacompat.Bucket(h, buckets), first[s], s}
	}
	slices.SortStableFunc(entries, func(a, b entry) int {
		if c := cmp.Compare(a.bucket, b.bucket); c != 0 {
			return c
		}
		return cmp.Compare(a.rank, b.rank)
	})
	out := make([]slotRef, len(entries))
	for k, e := range entries {
		out[k] = e.slot
	}
	return out
}

// copiedTable returns the number of buckets of a Java HashMap that was created as a copy of a map with n entries.
func copiedTable(n int) uint32 {
	want := uint32(float32(n)/0.75 + 1)
	size := uint32(1)
	for size < want {
		size *= 2
	}
	return size
}
