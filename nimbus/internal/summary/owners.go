// SPDX-License-Identifier: Apache-2.0

// The resources of each owner's topologies.

package summary

import (
	"cmp"
	"slices"

	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/thrift/storm"
)

// Owners adds up the topologies of one owner, or for "" those of each owner who has a topology or a resource pool.
func (b *Builder) Owners(owner string, pools scheduler.Pools) []*storm.OwnerResourceSummary {
	sums := map[string]*ownerSum{}
	if owner == "" {
		for o := range pools {
			sums[o] = &ownerSum{}
		}
	}
	for _, t := range b.Model.All() {
		if o := t.Base.GetOwner(); owner == "" || o == owner {
			if sums[o] == nil {
				sums[o] = &ownerSum{}
			}
			sums[o].add(b.Topology(t))
		}
	}
	if owner != "" && sums[owner] == nil {
		sums[owner] = &ownerSum{}
	}
	out := make([]*storm.OwnerResourceSummary, 0, len(sums))
	for o, sum := range sums {
		out = append(out, withGuarantee(sum.summary(o), pools[o]))
	}
	slices.SortFunc(out, func(x, y *storm.OwnerResourceSummary) int { return cmp.Compare(x.Owner, y.Owner) })
	return out
}

// ownerSum adds up the topologies of one owner.
type ownerSum struct {
	topologies, executors, workers, tasks                  int32
	onHeap, offHeap, cpu, givenOnHeap, givenOffHeap, given float64
}

func (s *ownerSum) add(t *storm.TopologySummary) {
	s.topologies++
	s.executors += t.NumExecutors
	s.workers += t.NumWorkers
	s.tasks += t.NumTasks
	s.onHeap += t.GetRequestedMemonheap()
	s.offHeap += t.GetRequestedMemoffheap()
	s.cpu += t.GetRequestedCPU()
	s.givenOnHeap += t.GetAssignedMemonheap()
	s.givenOffHeap += t.GetAssignedMemoffheap()
	s.given += t.GetAssignedCPU()
}

func (s *ownerSum) summary(owner string) *storm.OwnerResourceSummary {
	memory, wanted := s.givenOnHeap+s.givenOffHeap, s.onHeap+s.offHeap
	return &storm.OwnerResourceSummary{
		Owner: owner, TotalTopologies: &s.topologies, TotalExecutors: &s.executors, TotalWorkers: &s.workers, TotalTasks: &s.tasks,
		MemoryUsage: &memory, CPUUsage: &s.given, RequestedOnHeapMemory: &s.onHeap, RequestedOffHeapMemory: &s.offHeap,
		RequestedTotalMemory: &wanted, RequestedCPU: &s.cpu, AssignedOnHeapMemory: &s.givenOnHeap, AssignedOffHeapMemory: &s.givenOffHeap,
	}
}

// withGuarantee adds an owner's pool, which may be nil, to their summary.
func withGuarantee(s *storm.OwnerResourceSummary, pool map[string]float64) *storm.OwnerResourceSummary {
	if pool != nil {
		memory, cpu := pool[scheduler.PoolMemory], pool[scheduler.PoolCPU]
		s.MemoryGuarantee, s.MemoryGuaranteeRemaining = &memory, new(memory-s.GetMemoryUsage())
		s.CPUGuarantee, s.CPUGuaranteeRemaining = &cpu, new(cpu-s.GetCPUUsage())
	}
	return s
}
