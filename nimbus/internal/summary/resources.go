// SPDX-License-Identifier: Apache-2.0

// The resources that topologies request and are assigned. Most of these figures exist only under the resource-aware scheduler.

package summary

import (
	"maps"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// AddUsage fills in the resources that are assigned on each supervisor. What remains counts as fragmented if it is too little for an
// executor and an acker with the default requests.
func (b *Builder) AddUsage(summaries []*storm.SupervisorSummary, topologies []*model.Topology) {
	conf := b.Conf
	if !topology.ResourceAware(conf) {
		return
	}
	byID := make(map[string]*storm.SupervisorSummary, len(summaries))
	for _, s := range summaries {
		s.UsedMem, s.UsedCPU, s.UsedGenericResources = new(0.0), new(0.0), map[string]float64{}
		byID[s.SupervisorID] = s
	}
	for _, t := range topologies {
		if t.Assignment != nil {
			addWorkers(byID, t)
		}
	}
	// The fallbacks are those of Storm's Nimbus.
	minMemory := conf.Float(config.TopologyComponentResourcesOnheapMemoryMb, 256) + conf.Float(config.TopologyAckerResourcesOnheapMemoryMb, 128)
	minCPU := conf.Float(config.TopologyComponentCpuPcorePercent, 50) + conf.Float(config.TopologyAckerCpuPcorePercent, 50)
	for _, s := range summaries {
		memory, cpu := s.TotalResources["memory.mb"]-*s.UsedMem, s.TotalResources["cpu.pcore.percent"]-*s.UsedCPU
		if memory < minMemory || cpu < minCPU {
			s.FragmentedMem, s.FragmentedCPU = &memory, &cpu
		}
	}
}

func addWorkers(byID map[string]*storm.SupervisorSummary, t *model.Topology) {
	for info, worker := range t.Assignment.WorkerResources {
		if s := byID[info.Node]; s != nil {
			r := topology.AssignedTo(worker)
			*s.UsedMem += r.Memory()
			*s.UsedCPU += r.CPU
			for name, amount := range r.Other {
				s.UsedGenericResources[name] += amount
			}
		}
	}
	for node, shared := range t.NodeSharedMemory(t.Assignment) {
		if s := byID[node]; s != nil {
			*s.UsedMem += shared
		}
	}
}

// AddInfoResources fills in what a topology requests and what it is assigned.
func (b *Builder) AddInfoResources(info *storm.TopologyInfo, t *model.Topology) {
	if !topology.ResourceAware(b.Conf) {
		return
	}
	wanted, given := requested(t), assigned(t)
	info.RequestedMemonheap, info.RequestedMemoffheap, info.RequestedCPU = &wanted.OnHeap, &wanted.OffHeap, &wanted.CPU
	info.AssignedMemonheap, info.AssignedMemoffheap, info.AssignedCPU = &given.OnHeap, &given.OffHeap, &given.CPU
}

// AddPageResources is AddInfoResources for a page, which also divides the memory into shared and regular.
func (b *Builder) AddPageResources(page *storm.TopologyPageInfo, t *model.Topology) {
	if !topology.ResourceAware(b.Conf) {
		return
	}
	wanted, given := requested(t), assigned(t)
	page.RequestedMemonheap, page.RequestedMemoffheap, page.RequestedCPU = &wanted.OnHeap, &wanted.OffHeap, &wanted.CPU
	page.AssignedMemonheap, page.AssignedMemoffheap, page.AssignedCPU = &given.OnHeap, &given.OffHeap, &given.CPU
	page.RequestedGenericResources, page.AssignedGenericResources = wanted.Other, given.Other

	var wantedShared, givenShared amounts
	for _, region := range t.Code.User.SharedMemory {
		wantedShared.OnHeap += region.GetOnHeap()
		wantedShared.OffHeap += region.GetOffHeapWorker() + region.GetOffHeapNode()
	}
	if t.Assignment != nil {
		for _, r := range t.Assignment.WorkerResources {
			givenShared.OnHeap += r.GetSharedMemOnHeap()
			givenShared.OffHeap += r.GetSharedMemOffHeap()
		}
	}
	for _, shared := range t.NodeSharedMemory(t.Assignment) {
		givenShared.OffHeap += shared
	}
	page.RequestedSharedOnHeapMemory, page.RequestedRegularOnHeapMemory = &wantedShared.OnHeap, new(wanted.OnHeap-wantedShared.OnHeap)
	page.RequestedSharedOffHeapMemory, page.RequestedRegularOffHeapMemory = &wantedShared.OffHeap, new(wanted.OffHeap-wantedShared.OffHeap)
	page.AssignedSharedOnHeapMemory, page.AssignedRegularOnHeapMemory = &givenShared.OnHeap, new(given.OnHeap-givenShared.OnHeap)
	page.AssignedSharedOffHeapMemory, page.AssignedRegularOffHeapMemory = &givenShared.OffHeap, new(given.OffHeap-givenShared.OffHeap)
}

// amounts are memory in MB, CPU in percent of a core, and other resources by name.
type amounts struct {
	OnHeap, OffHeap, CPU float64
	Other                map[string]float64
}

// requested returns the resources that a topology's executors request, including memory that components share.
func requested(t *model.Topology) amounts {
	sum := amounts{Other: map[string]float64{}}
	for _, id := range t.Executors {
		r := t.Code.Requests[t.Components[id]]
		sum.OnHeap += r.OnHeap
		sum.OffHeap += r.OffHeap
		sum.CPU += r.CPU
		for name, v := range r.Other {
			sum.Other[name] += v
		}
	}
	for _, shared := range t.Code.User.SharedMemory {
		sum.OnHeap += shared.GetOnHeap()
		sum.OffHeap += shared.GetOffHeapWorker() + shared.GetOffHeapNode()
	}
	return sum
}

// assigned returns the resources assigned to a topology's workers.
func assigned(t *model.Topology) amounts {
	sum := amounts{Other: map[string]float64{}}
	if t.Assignment == nil {
		return sum
	}
	for _, r := range t.Assignment.WorkerResources {
		sum.OnHeap += r.GetMemOnHeap()
		sum.OffHeap += r.GetMemOffHeap()
		sum.CPU += r.GetCPU()
		for name, v := range r.Resources {
			sum.Other[name] += v
		}
	}
	for _, shared := range t.NodeSharedMemory(t.Assignment) {
		sum.OffHeap += shared
	}
	maps.DeleteFunc(sum.Other, func(name string, _ float64) bool {
		return slices.Contains([]string{"cpu.pcore.percent", "onheap.memory.mb", "offheap.memory.mb", "memory.mb"}, name)
	})
	return sum
}
