// SPDX-License-Identifier: Apache-2.0

// This file gives the daemons' metrics the names that Storm's daemons report them under.

package monitor

import (
	"cmp"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/drpc"
	"github.com/gust-stream/gust/internal/telemetry/reporters"
	"github.com/gust-stream/gust/nimbus"
	"github.com/gust-stream/gust/supervisor"
	"github.com/gust-stream/gust/supervisor/slot"
)

// meteredCalls are the methods for which Storm's Nimbus has a meter.
const meteredCalls = `activate beginFileUpload deactivate debug downloadChunk finishFileUpload getClusterInfo getComponentPageInfo
	getComponentPendingProfileActions getLeader getLogConfig getNimbusConf getOwnerResourceSummaries getSupervisorPageInfo getTopology
	getTopologyConf getTopologyInfo getTopologyInfoByName getTopologyInfoByNameWithOpts getTopologyInfoWithOpts getTopologyPageInfo
	getTopologySummaries getTopologySummary getTopologySummaryByName getUserTopology isTopologyNameAllowed killTopology killTopologyWithOpts
	rebalance setLogConfig setWorkerProfiler submitTopology submitTopologyWithOpts uploadChunk uploadNewCredentials`

func meter(name string, count int64) reporters.Metric {
	return reporters.Metric{Name: name, Kind: reporters.Meter, Count: count}
}

func gauge(name string, value any) reporters.Metric {
	return reporters.Metric{Name: name, Value: value}
}

func reportNimbus(n *nimbus.Nimbus) []reporters.Metric {
	all := reportTimings(n.Timings())
	if n.Ready() {
		all = append(all, reportCluster(n.MetricsSnapshot())...)
		all = append(all, gauge("summary.cluster:num-nimbuses", n.BlobMetrics().Nimbuses))
	}
	return all
}

func reportTimings(t nimbus.Timings) []reporters.Metric {
	all := []reporters.Metric{
		meter("nimbus:num-launched", 1),
		{Name: "nimbus:topology-scheduling-duration-ms", Kind: reporters.Timer, Times: &t.Passes},
	}
	for method := range strings.FieldsSeq(meteredCalls) {
		count := t.Calls[method].Count()
		if method == "submitTopologyWithOpts" { // Storm's submitTopology calls this method, which then counts too.
			count += t.Calls["submitTopology"].Count()
		}
		if method == "killTopologyWithOpts" {
			count += t.Calls["killTopology"].Count()
		}
		all = append(all, meter("nimbus:num-"+method+"-calls", int64(count)))
	}
	return all
}

func reportCluster(f nimbus.MetricsSnapshot) []reporters.Metric {
	var slots, used, blacklisted int64
	var memory, cpu, freeMemory, freeCPU float64
	for _, s := range f.Supervisors {
		slots, used, blacklisted = slots+int64(s.NumWorkers), used+int64(s.NumUsedWorkers), blacklisted+int64(one(s.GetBlacklisted()))
		ownMemory := cmp.Or(s.TotalResources["memory.mb"], s.TotalResources[config.SupervisorMemoryCapacityMb])
		ownCPU := cmp.Or(s.TotalResources["cpu.pcore.percent"], s.TotalResources[config.SupervisorCpuCapacity])
		memory, freeMemory = memory+ownMemory, freeMemory+max(ownMemory-s.GetUsedMem(), 0)
		cpu, freeCPU = cpu+ownCPU, freeCPU+max(ownCPU-s.GetUsedCPU(), 0)
	}
	return []reporters.Metric{
		gauge("nimbus:total-memory", memory), gauge("nimbus:total-available-memory-non-negative", freeMemory),
		gauge("nimbus:total-cpu", cpu), gauge("nimbus:available-cpu-non-negative", freeCPU),
		gauge("nimbus:num-blacklisted-supervisor", blacklisted),
		gauge("summary.cluster:num-supervisors", len(f.Supervisors)), gauge("summary.cluster:num-topologies", len(f.Topologies)),
		gauge("summary.cluster:num-total-workers", slots), gauge("summary.cluster:num-total-used-workers", used),
	}
}

func reportSupervisor(f supervisor.MetricsSnapshot) []reporters.Metric {
	used := 0
	for state, n := range f.Slots {
		if state != slot.Empty {
			used += n
		}
	}
	return []reporters.Metric{
		meter("supervisor:num-launched", 1), meter("supervisor:num-workers-launched", f.Launches), gauge("supervisor:num-slots-used-gauge", used),
	}
}

func reportDRPC(f drpc.MetricsSnapshot) []reporters.Metric {
	var requests int64
	for _, ended := range f.Outcomes {
		requests += ended
	}
	for _, function := range f.Functions {
		requests += int64(function.Queued + function.Running)
	}
	return []reporters.Metric{
		meter("drpc:num-execute-calls", requests), meter("drpc:num-fetchRequest-calls", f.Fetches),
		meter("drpc:num-result-calls", f.Outcomes[drpc.Succeeded]), meter("drpc:num-failRequest-calls", f.Outcomes[drpc.Failed]),
		meter("drpc:num-server-timedout-requests", f.Outcomes[drpc.TimedOut]),
	}
}
