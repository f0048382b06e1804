// SPDX-License-Identifier: Apache-2.0

// This file answers with the list of topologies and the page of one.

package ui

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// shortError is how many characters of a component's last error a list shows.
	shortError = 200
	// samplingOffered is the percentage that a form offers while debugging is off.
	samplingOffered double = 10
)

func (s *Server) topologySummary(ctx context.Context, _ *http.Request) (any, error) {
	all, err := s.nimbus().GetTopologySummaries(ctx)
	return s.displayed(object{"topologies": each(all, summaryObject)}), err
}

// described is what a TopologySummary and a TopologyPageInfo both tell.
type described interface {
	GetID() string
	GetName() string
	GetStatus() string
	GetUptimeSecs() int32
	GetNumTasks() int32
	GetNumWorkers() int32
	GetNumExecutors() int32
	GetReplicationCount() int32
	GetRequestedMemonheap() float64
	GetRequestedMemoffheap() float64
	GetRequestedCPU() float64
	GetRequestedGenericResources() map[string]float64
	GetAssignedMemonheap() float64
	GetAssignedMemoffheap() float64
	GetAssignedCPU() float64
	GetAssignedGenericResources() map[string]float64
}

func topologyObject(t described, owner, schedulerInfo, stormVersion, topologyVersion *string) object {
	return object{
		"id": t.GetID(), "encodedId": encoded(t.GetID()), "name": t.GetName(), "status": t.GetStatus(), "owner": owner,
		"uptime": uptime(t.GetUptimeSecs()), "uptimeSeconds": t.GetUptimeSecs(), "replicationCount": t.GetReplicationCount(),
		"tasksTotal": t.GetNumTasks(), "workersTotal": t.GetNumWorkers(), "executorsTotal": t.GetNumExecutors(),
		"schedulerInfo": schedulerInfo, "stormVersion": stormVersion, "topologyVersion": topologyVersion,
		"requestedMemOnHeap": double(t.GetRequestedMemonheap()), "requestedMemOffHeap": double(t.GetRequestedMemoffheap()),
		"requestedTotalMem": double(t.GetRequestedMemonheap() + t.GetRequestedMemoffheap()), "requestedCpu": double(t.GetRequestedCPU()),
		"assignedMemOnHeap": double(t.GetAssignedMemonheap()), "assignedMemOffHeap": double(t.GetAssignedMemoffheap()),
		"assignedTotalMem": double(t.GetAssignedMemonheap() + t.GetAssignedMemoffheap()), "assignedCpu": double(t.GetAssignedCPU()),
		"requestedGenericResources": generics(t.GetRequestedGenericResources()), "assignedGenericResources": generics(t.GetAssignedGenericResources()),
	}
}

func summaryObject(t *storm.TopologySummary) object {
	return topologyObject(t, t.Owner, t.SchedStatus, t.StormVersion, t.TopologyVersion)
}

func (s *Server) topologyPage(ctx context.Context, r *http.Request) (any, error) {
	v, err := viewOf(r)
	if err != nil {
		return nil, err
	}
	p, err := s.nimbus().GetTopologyPageInfo(ctx, r.PathValue("id"), v.window, v.sys)
	if err != nil {
		return nil, err
	}
	conf, err := s.confs.read(p.GetTopologyConf())
	if err != nil {
		return nil, err
	}
	debug, sampling := orEmpty(p.DebugOptions).GetEnable(), samplingOffered
	if debug {
		sampling = double(p.DebugOptions.GetSamplingpct())
	}
	page := topologyObject(p, p.Owner, p.SchedStatus, p.StormVersion, p.TopologyVersion)
	if multisite.Wanted(conf.values) {
		if page["sites"], err = s.memberSites(ctx, p.ID); err != nil {
			page["sitesError"] = err.Error()
		}
	}
	return s.framed(ctx, with(page, object{
		"window": v.window, "windowHint": windowHint(v.window), "debug": debug, "samplingPct": sampling, "visualizationTable": []object{},
		"configuration": conf.text, "msgTimeout": conf.values.Int(config.TopologyMessageTimeoutSecs, 0),
		"topologyStats": topologyStats(orEmpty(p.TopologyStats)), "workers": each(p.Workers, s.workerObject),
		"spouts": s.components(p.ID, p.IDToSpoutAggStats, "spoutId", "encodedSpoutId"),
		"bolts":  s.components(p.ID, p.IDToBoltAggStats, "boltId", "encodedBoltId"),

		"requestedRegularOnHeapMem": double(p.GetRequestedRegularOnHeapMemory()), "requestedSharedOnHeapMem": double(p.GetRequestedSharedOnHeapMemory()),
		"requestedRegularOffHeapMem": double(p.GetRequestedRegularOffHeapMemory()), "requestedSharedOffHeapMem": double(p.GetRequestedSharedOffHeapMemory()),
		"assignedRegularOnHeapMem": double(p.GetAssignedRegularOnHeapMemory()), "assignedSharedOnHeapMem": double(p.GetAssignedSharedOnHeapMemory()),
		"assignedRegularOffHeapMem": double(p.GetAssignedRegularOffHeapMemory()), "assignedSharedOffHeapMem": double(p.GetAssignedSharedOffHeapMemory()),
	})), nil
}

func topologyStats(stats *storm.TopologyStats) []object {
	return each(byLength(stats.WindowToEmitted), func(window string) object {
		latency := "0"
		if ms, ok := stats.WindowToCompleteLatenciesMs[window]; ok {
			latency = fixed(ms)
		}
		return object{
			"window": window, "windowPretty": windowHint(window), "completeLatency": latency, "emitted": stats.WindowToEmitted[window],
			"transferred": stats.WindowToTransferred[window], "acked": stats.WindowToAcked[window], "failed": stats.WindowToFailed[window],
		}
	})
}

// components are the lines of a topology's spouts, or of its bolts.
func (s *Server) components(id string, all map[string]*storm.ComponentAggregateStats, key, encodedKey string) []object {
	return each(slices.Sorted(maps.Keys(all)), func(component string) object {
		stats := all[component]
		o, common := statsObject(stats), orEmpty(stats.CommonStats)
		o[key], o[encodedKey], o["executors"], o["tasks"] = component, encoded(component), common.GetNumExecutors(), common.GetNumTasks()
		if common.ResourcesMap != nil {
			requested(o, common.ResourcesMap, "requestedGenericResourcesComp")
		}
		if o["lastError"] = lastError(stats); stats.LastError != nil {
			return with(o, s.errorObject(id, stats.LastError))
		}
		o["errorHost"], o["errorWorkerLogLink"], o["errorPort"], o["errorTime"], o["errorLapsedSecs"] = "", "", nil, nil, nil
		return o
	})
}

// requested adds what each executor of a component asks for.
func requested(o object, resources map[string]float64, genericKey string) object {
	o["requestedMemOnHeap"], o["requestedMemOffHeap"] = number(resources, resourceOnHeap), number(resources, resourceOffHeap)
	o["requestedCpu"], o[genericKey] = number(resources, resourceCPU), generics(resources)
	return o
}

func lastError(stats *storm.ComponentAggregateStats) string {
	return fmt.Sprintf("%.*s", shortError, orEmpty(stats.LastError).Error)
}

// errorObject is where and when an error was, without its text.
func (s *Server) errorObject(id string, e *storm.ErrorInfo) object {
	return object{
		"errorHost": e.Host, "errorPort": e.GetPort(), "errorWorkerLogLink": s.cfg.logviewer.workerLog(e.GetHost(), e.GetPort(), id),
		"errorTime": e.ErrorTimeSecs, "errorLapsedSecs": time.Now().Unix() - int64(e.ErrorTimeSecs),
	}
}

// executors gives those of a topology, without asking for errors.
func (s *Server) executors(ctx context.Context, id string) ([]*storm.ExecutorSummary, error) {
	info, err := s.nimbus().GetTopologyInfoWithOpts(ctx, id, &storm.GetInfoOptions{NumErrChoice: new(storm.NumErrorsChoice_NONE)})
	return orEmpty(info).Executors, err
}

func (s *Server) topologyWorkers(ctx context.Context, r *http.Request) (any, error) {
	list, err := s.executors(ctx, r.PathValue("id"))
	order := func(a, b *storm.ExecutorSummary) int {
		return cmp.Or(cmp.Compare(a.Host, b.Host), cmp.Compare(a.Port, b.Port))
	}
	slices.SortFunc(list, order)
	list = slices.CompactFunc(list, func(a, b *storm.ExecutorSummary) bool { return order(a, b) == 0 })
	places := each(list, func(e *storm.ExecutorSummary) object { return object{"host": e.Host, "port": e.Port} })
	return s.cfg.logviewer.named(object{"hostPortList": places}), err
}

// lag asks the brokers of a topology's Kafka spouts, once for all who want it at that moment. They get half the time of an answer.
func (s *Server) lag(ctx context.Context, r *http.Request) (any, error) {
	id := r.PathValue("id")
	t, err := s.nimbus().GetUserTopology(ctx, id) // Nimbus decides for each user, and only the brokers' answer is shared.
	if err != nil || s.cfg.conf.Bool(config.UiDisableSpoutLagMonitoring, true) {
		return object{}, err
	}
	text, err := s.nimbus().GetTopologyConf(ctx, id)
	if err != nil {
		return nil, err
	}
	conf, err := config.ParseJSON([]byte(text))
	if err != nil {
		return nil, err
	}
	return s.shared(ctx, "lag of "+id, func() (any, error) {
		asking, cancel := context.WithTimeout(ctx, s.cfg.HTTP.Timeout/2)
		defer cancel()
		// A user who may only read gets the spouts without their logins. A UI that has no rights of its own makes do with those.
		if whole, err := s.nimbus().GetUserTopology(context.WithValue(asking, asItself{}, true), id); err == nil {
			t = whole
		}
		return s.kafka.LagsWith(asking, t, conf), ctx.Err()
	})
}
