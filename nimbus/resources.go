// SPDX-License-Identifier: Apache-2.0

// The checks, warnings and figures that Nimbus has in addition under the resource-aware scheduler.

package nimbus

import (
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// checkSchedulerConf refuses settings of the resource-aware scheduler that Nimbus could not carry out.
func checkSchedulerConf(conf config.Conf) error {
	if !topology.ResourceAware(conf) {
		return nil
	}
	_, err := scheduler.PoolsFrom(conf)
	return err
}

// checkRequests refuses a topology that the resource-aware scheduler could never place. own is the conf that was submitted or saved.
func (n *Nimbus) checkRequests(own config.Conf, user *storm.StormTopology) error {
	if !topology.ResourceAware(n.cfg.Conf) {
		return nil
	}
	return topology.CheckRequests(config.Merge(n.cfg.Conf, own), user)
}

// addUsage fills in the resources that are assigned on each supervisor. What remains counts as fragmented if it is too little for an
// executor and an acker with the default requests.
func (n *Nimbus) addUsage(summaries []*storm.SupervisorSummary, topologies []*model.Topology) {
	conf := n.cfg.Conf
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

// addInfoResources fills in what a topology requests and what it is assigned.
func (n *Nimbus) addInfoResources(info *storm.TopologyInfo, t *model.Topology) {
	if !topology.ResourceAware(n.cfg.Conf) {
		return
	}
	wanted, given := requested(t), assigned(t)
	info.RequestedMemonheap, info.RequestedMemoffheap, info.RequestedCPU = &wanted.OnHeap, &wanted.OffHeap, &wanted.CPU
	info.AssignedMemonheap, info.AssignedMemoffheap, info.AssignedCPU = &given.OnHeap, &given.OffHeap, &given.CPU
}

// addPageResources is addInfoResources for a page, which also divides the memory into shared and regular.
func (n *Nimbus) addPageResources(page *storm.TopologyPageInfo, t *model.Topology) {
	if !topology.ResourceAware(n.cfg.Conf) {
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

// withGuarantee adds an owner's pool, which may be nil, to their summary.
func withGuarantee(s *storm.OwnerResourceSummary, pool map[string]float64) *storm.OwnerResourceSummary {
	if pool != nil {
		memory, cpu := pool[scheduler.PoolMemory], pool[scheduler.PoolCPU]
		s.MemoryGuarantee, s.MemoryGuaranteeRemaining = &memory, new(memory-s.GetMemoryUsage())
		s.CPUGuarantee, s.CPUGuaranteeRemaining = &cpu, new(cpu-s.GetCPUUsage())
	}
	return s
}
