// SPDX-License-Identifier: Apache-2.0

// This file answers with the page of a spout or a bolt.

package ui

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

// statsObject has the counts and latencies of a component, an executor or a stream. A latency is a string.
func statsObject(stats *storm.ComponentAggregateStats) object {
	common, specific := orEmpty(stats.CommonStats), orEmpty(stats.SpecificStats)
	o := make(object, 24)
	o["emitted"], o["transferred"], o["acked"], o["failed"] = common.GetEmitted(), common.GetTransferred(), common.GetAcked(), common.GetFailed()
	if specific.Spout != nil {
		o["completeLatency"] = fixed(specific.Spout.GetCompleteLatencyMs())
		return o
	}
	bolt := orEmpty(specific.Bolt)
	o["executed"], o["capacity"] = bolt.GetExecuted(), fixed(bolt.GetCapacity())
	o["executeLatency"], o["processLatency"] = fixed(bolt.GetExecuteLatencyMs()), fixed(bolt.GetProcessLatencyMs())
	return o
}

// without takes keys out of an object, and gives that.
func without(o object, keys ...string) object {
	for _, key := range keys {
		delete(o, key)
	}
	return o
}

func (s *Server) componentPage(ctx context.Context, r *http.Request) (any, error) {
	id, component := r.PathValue("id"), r.PathValue("component")
	v, err := viewOf(r)
	if err != nil {
		return nil, err
	}
	p, err := s.nimbus().GetComponentPageInfo(ctx, id, component, v.window, v.sys)
	if err != nil {
		return nil, err
	}
	profiles, err := s.nimbus().GetComponentPendingProfileActions(ctx, id, component, storm.ProfileAction_JPROFILE_STOP)
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(p.Errors, func(a, b *storm.ErrorInfo) int { return cmp.Compare(a.ErrorTimeSecs, b.ErrorTimeSecs) })
	o := object{
		"id": component, "encodedId": encoded(component), "componentType": strings.ToLower(p.ComponentType.String()),
		"topologyId": id, "encodedTopologyId": encoded(id), "name": p.TopologyName, "topologyStatus": p.TopologyStatus, "user": user(ctx),
		"executors": p.GetNumExecutors(), "tasks": p.GetNumTasks(), "window": v.window, "windowHint": windowHint(v.window),
		"debug": false, "samplingPct": samplingOffered,
		"profilingAndDebuggingCapable": true, "profileActionEnabled": s.cfg.conf.Bool(config.WorkerProfilerEnabled, false),
		"profilerActive":  each(profiles, func(p *storm.ProfileRequest) object { return s.profileObject(id, p) }),
		"executorStats":   each(p.ExecStats, func(e *storm.ExecutorAggregateStats) object { return s.executorObject(id, e) }),
		"componentErrors": each(p.Errors, func(e *storm.ErrorInfo) object { return with(s.errorObject(id, e), object{"error": e.Error}) }),
	}
	if p.DebugOptions != nil {
		o["debug"], o["samplingPct"] = p.DebugOptions.GetEnable(), double(p.DebugOptions.GetSamplingpct())
	}
	if host := p.GetEventlogHost(); host != "" {
		o["eventLogLink"] = s.cfg.logviewer.workerFile(host, p.GetEventlogPort(), id, "events.log")
	}
	if p.ComponentType == storm.ComponentType_SPOUT {
		with(o, spoutTables(p))
	} else {
		with(o, boltTables(p))
	}
	return s.displayed(requested(o, p.ResourcesMap, "requestedGenericResources")), nil
}

func windowObject(p *storm.ComponentPageInfo, window string) object {
	return with(statsObject(p.WindowToStats[window]), object{"window": window, "windowPretty": windowHint(window)})
}

func outputObject(p *storm.ComponentPageInfo, stream string) object {
	return with(statsObject(p.SidToOutputStats[stream]), object{"stream": stream})
}

func spoutTables(p *storm.ComponentPageInfo) object {
	return object{
		"spoutSummary": each(byLength(p.WindowToStats), func(window string) object {
			stats := p.WindowToStats[window]
			latency := orEmpty(orEmpty(stats.SpecificStats).Spout).GetCompleteLatencyMs() // only here is it a number
			return with(windowObject(p, window), object{"completeLatency": double(latency), "lastError": lastError(stats)})
		}),
		"outputStats": each(slices.Sorted(maps.Keys(p.SidToOutputStats)), func(stream string) object { return outputObject(p, stream) }),
	}
}

func boltTables(p *storm.ComponentPageInfo) object {
	return object{
		"boltStats": each(byLength(p.WindowToStats), func(window string) object { return windowObject(p, window) }),
		"inputStats": each(slices.SortedFunc(maps.Keys(p.GsidToInputStats), bySource), func(from *storm.GlobalStreamId) object {
			return with(without(statsObject(p.GsidToInputStats[from]), "emitted", "transferred", "capacity"),
				object{"component": from.ComponentId, "encodedComponentId": encoded(from.ComponentId), "stream": from.StreamId})
		}),
		"outputStats": each(slices.Sorted(maps.Keys(p.SidToOutputStats)), func(stream string) object {
			return without(outputObject(p, stream), "acked", "failed", "executed", "capacity", "executeLatency", "processLatency")
		}),
	}
}

func bySource(a, b *storm.GlobalStreamId) int {
	return cmp.Or(cmp.Compare(a.ComponentId, b.ComponentId), cmp.Compare(a.StreamId, b.StreamId))
}

func (s *Server) executorObject(id string, e *storm.ExecutorAggregateStats) object {
	o, at := statsObject(orEmpty(e.Stats)), orEmpty(e.ExecSummary)
	tasks := orEmpty(at.ExecutorInfo)
	name := "[" + strconv.Itoa(int(tasks.TaskStart)) + "-" + strconv.Itoa(int(tasks.TaskEnd)) + "]"
	o["id"], o["encodedId"], o["uptime"], o["uptimeSeconds"] = name, encoded(name), uptime(at.UptimeSecs), at.UptimeSecs
	o["host"], o["port"], o["workerLogLink"] = at.Host, at.Port, s.cfg.logviewer.workerLog(at.Host, at.Port, id)
	return o
}

// profileObject is a profiler that runs. Its timestamp is now less the time of its end, in milliseconds, and so below zero.
func (s *Server) profileObject(id string, p *storm.ProfileRequest) object {
	at, port := orEmpty(p.NodeInfo), int64(0)
	if len(at.Port) > 0 {
		port = at.Port[0]
	}
	return object{
		"host": at.Node, "port": strconv.FormatInt(port, 10), "dumplink": s.cfg.logviewer.dumps(at.Node, port, id),
		"timestamp": time.Now().UnixMilli() - p.GetTimeStamp(),
	}
}
