// SPDX-License-Identifier: Apache-2.0

// This file answers for supervisors and their workers.

package ui

import (
	"cmp"
	"context"
	"net/http"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

func (s *Server) supervisorSummary(ctx context.Context, _ *http.Request) (any, error) {
	info, err := s.clusterInfo(ctx)
	if err != nil {
		return nil, err
	}
	return s.supervisors(info.Supervisors), nil
}

// supervisorPage takes an id or a host, which may have several supervisors.
func (s *Server) supervisorPage(ctx context.Context, r *http.Request) (any, error) {
	id, host := r.URL.Query().Get("id"), r.URL.Query().Get("host")
	if id == "" && host == "" {
		return nil, refuse(http.StatusBadRequest, "name a supervisor by id= or host=")
	}
	v, _ := viewOf(r) // there is no window here
	page, err := s.nimbusWithNulls().GetSupervisorPageInfo(ctx, id, host, v.sys)
	if err != nil {
		return nil, err
	}
	seen := s.seen(ctx)
	page.WorkerSummaries = slices.DeleteFunc(page.WorkerSummaries, func(w *storm.WorkerSummary) bool { return !seen(w.GetTopologyID()) })
	return with(s.supervisors(page.SupervisorSummaries), object{"workers": each(page.WorkerSummaries, s.workerObject)}), nil
}

func (s *Server) supervisors(list []*storm.SupervisorSummary) object {
	return s.displayed(s.cfg.logviewer.named(object{"supervisors": each(list, s.supervisorObject)}))
}

// resourcesOf is a supervisor's memory in MB and its CPU, of which 100 is a core. Old ones name them by their conf keys.
func resourcesOf(v *storm.SupervisorSummary) (mem, cpu float64) {
	has := v.TotalResources
	return cmp.Or(has[resourceMemory], has[config.SupervisorMemoryCapacityMb]), cmp.Or(has[resourceCPU], has[config.SupervisorCpuCapacity])
}

func (s *Server) supervisorObject(v *storm.SupervisorSummary) object {
	mem, cpu := resourcesOf(v)
	total, free := map[string]float64{}, map[string]float64{}
	addResources(total, v.TotalResources, 1)
	if v.UsedGenericResources != nil {
		addResources(free, total, 1)
		addResources(free, v.UsedGenericResources, -1)
	}
	return object{
		"id": v.SupervisorID, "host": v.Host, "version": v.Version, "blacklisted": v.GetBlacklisted(),
		"uptime": uptime(v.UptimeSecs), "uptimeSeconds": v.UptimeSecs, "logLink": s.cfg.logviewer.daemonLog(v.Host, "supervisor"),
		"slotsTotal": v.NumWorkers, "slotsUsed": v.NumUsedWorkers, "slotsFree": max(v.NumWorkers-v.NumUsedWorkers, 0),
		"totalMem": double(mem), "usedMem": double(v.GetUsedMem()), "availMem": double(mem - v.GetUsedMem()),
		"totalCpu": double(cpu), "usedCpu": double(v.GetUsedCPU()), "availCpu": double(cpu - v.GetUsedCPU()),
		"totalGenericResources": generics(total), "usedGenericResources": generics(v.UsedGenericResources), "availGenericResources": generics(free),
	}
}

func (s *Server) workerObject(w *storm.WorkerSummary) object {
	return object{
		"supervisorId": w.SupervisorID, "host": w.Host, "port": w.GetPort(), "topologyId": w.TopologyID, "topologyName": w.TopologyName, "owner": w.Owner,
		"executorsTotal": w.GetNumExecutors(), "componentNumTasks": w.ComponentToNumTasks, "assignedCpu": double(w.GetAssignedCPU()),
		"assignedMemOnHeap": double(w.GetAssignedMemonheap()), "assignedMemOffHeap": double(w.GetAssignedMemoffheap()),
		"uptime": uptime(w.GetUptimeSecs()), "uptimeSeconds": w.GetUptimeSecs(),
		"workerLogLink": s.cfg.logviewer.workerLog(w.GetHost(), w.GetPort(), w.GetTopologyID()),
	}
}
