// SPDX-License-Identifier: Apache-2.0

// This file answers for the cluster as a whole, its Nimbuses and its owners.

package ui

import (
	"context"
	"net"
	"net/http"
	"slices"
	"strconv"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/httpd"
	"github.com/gust-stream/gust/thrift/storm"
)

// displayed adds whether pages show resources.
func (s *Server) displayed(o object) object {
	o["schedulerDisplayResource"] = s.cfg.conf.Bool(config.SchedulerDisplayResource, false)
	return o
}

// framed adds what stands around a page.
func (s *Server) framed(ctx context.Context, o object) object {
	o["user"], o["bugtracker-url"], o["central-log-url"] = user(ctx), s.cfg.conf[config.UiProjectBugtrackerUrl], s.cfg.conf[config.UiCentralLoggingUrl]
	return s.displayed(o)
}

func (s *Server) clusterConfiguration(ctx context.Context, _ *http.Request) (any, error) {
	text, err := s.nimbus().GetNimbusConf(ctx)
	if err != nil {
		return nil, err
	}
	conf, err := s.confs.read(text)
	return conf.text, err
}

func (s *Server) clusterSummary(ctx context.Context, _ *http.Request) (any, error) {
	info, err := s.clusterInfo(ctx)
	if err != nil {
		return nil, err
	}
	var slots, used, tasks, executors int32
	var mem, cpu, usedMem, usedCPU, brokenMem, brokenCPU float64
	total, free := map[string]float64{}, map[string]float64{}
	for _, v := range info.Supervisors {
		m, c := resourcesOf(v)
		slots, used, mem, cpu = slots+v.NumWorkers, used+v.NumUsedWorkers, mem+m, cpu+c
		usedMem, usedCPU = usedMem+v.GetUsedMem(), usedCPU+v.GetUsedCPU()
		brokenMem, brokenCPU = brokenMem+v.GetFragmentedMem(), brokenCPU+v.GetFragmentedCPU()
		addResources(total, v.TotalResources, 1)
		addResources(free, v.TotalResources, 1)
		addResources(free, v.UsedGenericResources, -1)
	}
	for _, t := range info.Topologies {
		tasks, executors = tasks+t.NumTasks, executors+t.NumExecutors
	}
	const unknown = "Unknown" // what Storm says of a build without these facts
	version := unknown
	for _, n := range info.Nimbuses {
		if n.IsLeader || version == unknown {
			version = n.Version
		}
	}
	return s.framed(ctx, object{
		"stormVersion":     version,
		"stormVersionInfo": object{"version": version, "revision": unknown, "branch": unknown, "date": unknown, "srcChecksum": unknown},
		"supervisors":      len(info.Supervisors), "topologies": len(info.Topologies), "tasksTotal": tasks, "executorsTotal": executors,
		"slotsTotal": slots, "slotsUsed": used, "slotsFree": slots - used,
		"totalMem": double(mem), "availMem": double(mem - usedMem), "fragmentedMem": double(brokenMem), "memAssignedPercentUtil": percent(usedMem, mem),
		"totalCpu": double(cpu), "availCpu": double(cpu - usedCPU), "fragmentedCpu": double(brokenCPU), "cpuAssignedPercentUtil": percent(usedCPU, cpu),
		"totalGenerics": generics(total), "availGenerics": generics(free),
	}), nil
}

func addResources(sum, more map[string]float64, sign float64) {
	for name, amount := range more {
		sum[name] += sign * amount
	}
}

func percent(part, whole float64) string {
	if whole <= 0 {
		return "0.0"
	}
	return fixed(part * 100 / whole)
}

// nimbusSummary also lists the seeds that do not run.
func (s *Server) nimbusSummary(ctx context.Context, _ *http.Request) (any, error) {
	info, err := s.clusterInfo(ctx)
	if err != nil {
		return nil, err
	}
	list := each(info.Nimbuses, func(n *storm.NimbusSummary) object {
		status := "Not a Leader"
		if n.IsLeader {
			status = "Leader"
		}
		row := object{
			"host": n.Host, "port": n.Port, "status": status, "version": n.Version, "nimbusUpTimeSeconds": n.UptimeSecs,
			"nimbusUpTime": uptime(n.UptimeSecs), "nimbusLogLink": s.cfg.logviewer.daemonLog(n.Host, "nimbus"),
		}
		if n.GetTlsPort() > 0 {
			row["tlsPort"] = n.GetTlsPort()
		}
		return row
	})
	for _, seed := range s.cfg.conf.Strings(config.NimbusSeeds) {
		host, port, err := net.SplitHostPort(seed)
		if err != nil {
			host, port = seed, strconv.FormatInt(s.cfg.conf.Int(config.NimbusThriftPort, 0), 10)
		}
		runs := func(n *storm.NimbusSummary) bool {
			return n.Host == host && (strconv.Itoa(int(n.Port)) == port || strconv.Itoa(int(n.GetTlsPort())) == port)
		}
		if host == "localhost" || net.ParseIP(host).IsLoopback() || slices.ContainsFunc(info.Nimbuses, runs) {
			continue
		}
		const none = "Not applicable"
		list = append(list, object{
			"host": host, "port": port, "status": "Offline", "version": none, "nimbusUpTimeSeconds": none, "nimbusUpTime": none,
			"nimbusLogLink": s.cfg.logviewer.daemonLog(host, "nimbus"),
		})
	}
	return object{"nimbuses": list}, nil
}

func (s *Server) historySummary(ctx context.Context, _ *http.Request) (any, error) {
	history, err := s.nimbusWithNulls().GetTopologyHistory(ctx, httpd.CallerOf(ctx).Name)
	if err != nil {
		return nil, err
	}
	return object{"topo-history": append([]string{}, history.TopoIds...)}, nil
}

func (s *Server) owners(ctx context.Context, _ *http.Request) (any, error) {
	owners, err := s.nimbusWithNulls().GetOwnerResourceSummaries(ctx, "")
	return s.displayed(object{"owners": each(owners, ownerObject)}), err
}

func (s *Server) owner(ctx context.Context, r *http.Request) (any, error) {
	name := r.PathValue("owner")
	owners, err := s.nimbus().GetOwnerResourceSummaries(ctx, name)
	if err != nil || len(owners) == 0 {
		return ownerObject(&storm.OwnerResourceSummary{Owner: name}), err
	}
	all, err := s.nimbus().GetTopologySummaries(ctx)
	all = slices.DeleteFunc(all, func(t *storm.TopologySummary) bool { return t.GetOwner() != name })
	return s.displayed(with(ownerObject(owners[0]), object{"topologies": each(all, summaryObject)})), err
}

func ownerObject(o *storm.OwnerResourceSummary) object {
	promised := func(amount *float64) any {
		if amount == nil || *amount == -1 {
			return "N/A"
		}
		return double(*amount)
	}
	isolated := int32(-1)
	if o.IsolatedNodeGuarantee != nil {
		isolated = *o.IsolatedNodeGuarantee
	}
	return object{
		"owner": o.Owner, "totalTopologies": o.GetTotalTopologies(), "totalExecutors": o.GetTotalExecutors(), "totalWorkers": o.GetTotalWorkers(),
		"totalTasks": o.GetTotalTasks(), "totalMemoryUsage": double(o.GetMemoryUsage()), "totalCpuUsage": double(o.GetCPUUsage()),
		"memoryGuarantee": promised(o.MemoryGuarantee), "memoryGuaranteeRemaining": promised(o.MemoryGuaranteeRemaining),
		"cpuGuarantee": promised(o.CPUGuarantee), "cpuGuaranteeRemaining": promised(o.CPUGuaranteeRemaining), "isolatedNodes": isolated,
		"totalReqOnHeapMem": double(o.GetRequestedOnHeapMemory()), "totalReqOffHeapMem": double(o.GetRequestedOffHeapMemory()),
		"totalReqMem": double(o.GetRequestedTotalMemory()), "totalReqCpu": double(o.GetRequestedCPU()),
		"totalAssignedOnHeapMem": double(o.GetAssignedOnHeapMemory()), "totalAssignedOffHeapMem": double(o.GetAssignedOffHeapMemory()),
	}
}
