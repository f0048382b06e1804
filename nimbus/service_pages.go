// SPDX-License-Identifier: Apache-2.0

// The pages of the UI: one topology, one component, one supervisor. Package stats sums the counters, and this file adds the rest.

package nimbus

import (
	"context"
	"maps"
	"net/url"
	"slices"

	"github.com/gust-stream/gust/internal/format/javacompat"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/internal/statistics"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// GetTopologyPageInfo returns what the UI shows of a topology.
func (n *Nimbus) GetTopologyPageInfo(ctx context.Context, id, window string, sys bool) (*storm.TopologyPageInfo, error) {
	t, err := n.existing(ctx, id)
	if err != nil {
		return nil, err
	}
	conf, err := n.statistics.RedactedConf(t)
	if err != nil {
		return nil, err
	}
	now, err := n.statistics.AllSites(ctx, t)
	if err != nil {
		return nil, err
	}
	faults, err := n.statistics.Errors(ctx, t, now, storm.NumErrorsChoice_ONE)
	if err != nil {
		return nil, err
	}
	n.detector.AddWorkerErrors(t, faults, storm.NumErrorsChoice_ONE)
	page := now.Page(stats.WindowOf(window), sys)
	page.ID, page.Name, page.UptimeSecs, page.Status = t.ID, new(t.Name()), new(t.Uptime(n.now())), new(t.Base.Status.String())
	page.NumTasks, page.TopologyConf, page.Owner, page.ReplicationCount = new(int32(0)), &conf, t.Base.Owner, new(n.summaries.Replicas(t))
	page.StormVersion, page.TopologyVersion, page.DebugOptions = t.Code.User.StormVersion, t.Base.TopologyVersion, t.Base.ComponentDebug[t.ID]
	page.Workers = workerSummaries(t, now.Topology, sys)
	n.summaries.AddPageResources(page, t)
	if t.Status != "" {
		page.SchedStatus = &t.Status
	}
	for _, e := range now.Executors { // the system's tasks run in each site
		if e.Worker.Site != "" && (stats.IsSystem(e.Component) || e.Component == topology.CheckpointID) {
			*page.NumTasks += e.Tasks()
		}
	}
	for component, of := range model.RunningSizes(t) {
		*page.NumTasks += of.Tasks
		if !sys && stats.IsSystem(component) {
			continue
		}
		lines, spout := page.IDToBoltAggStats, t.Code.System.Spouts[component] != nil
		if spout {
			lines = page.IDToSpoutAggStats
		}
		if lines[component] == nil { // None of its executors has written statistics yet.
			lines[component] = stats.Component{Spout: spout, Executors: of.Executors, Tasks: of.Tasks}.Thrift()
		}
		lines[component].CommonStats.ResourcesMap = resourcesOf(t, component)
		if list := faults[component]; len(list) > 0 {
			lines[component].LastError = list[0]
		}
	}
	return page, nil
}

// resourcesOf returns the resources that one executor of a component requests.
func resourcesOf(t *model.Topology, component string) map[string]float64 {
	r := t.Code.Requests[component]
	resources := map[string]float64{"cpu.pcore.percent": r.CPU, "onheap.memory.mb": r.OnHeap, "offheap.memory.mb": r.OffHeap}
	maps.Copy(resources, r.Other)
	return resources
}

// GetComponentPageInfo returns what the UI shows of a component.
func (n *Nimbus) GetComponentPageInfo(ctx context.Context, id, component, window string, sys bool) (*storm.ComponentPageInfo, error) {
	t, err := n.existing(ctx, id)
	if err != nil {
		return nil, err
	}
	if component, err = componentNamed(t, component); err != nil {
		return nil, err
	}
	faults, err := n.cluster.Errors(ctx, t.ID, component)
	if err != nil && !apierr.Damaged(ctx, err) {
		return nil, err
	}
	now, err := n.statistics.AllSites(ctx, t)
	if err != nil {
		return nil, err
	}
	page := now.ComponentPage(component, t.Code.System.Spouts[component] != nil, stats.WindowOf(window), sys)
	page.TopologyID, page.TopologyName, page.TopologyStatus = &t.ID, new(t.Name()), new(t.Base.Status.String())
	all := map[string][]*storm.ErrorInfo{component: now.WithErrors(component, statistics.WithoutNotices(faults), storm.NumErrorsChoice_ALL)}
	n.detector.AddWorkerErrors(t, all, storm.NumErrorsChoice_ALL)
	page.Errors = all[component]
	page.DebugOptions, page.ResourcesMap = t.Base.ComponentDebug[component], resourcesOf(t, component)
	if w := eventLogger(now.Local, component); w != nil {
		page.EventlogHost, page.EventlogPort = new(w.Host), new(w.Port)
	}
	return page, nil
}

// componentNamed finds a component by its name, which may be URL-encoded as Storm's UI sends it.
func componentNamed(t *model.Topology, asked string) (string, error) {
	decoded, _ := url.QueryUnescape(asked)
	for _, name := range []string{asked, decoded} {
		if t.Code.System.Spouts[name] != nil || t.Code.System.Bolts[name] != nil {
			return name, nil
		}
	}
	return "", apierr.Refuse("topology %s has no component %s", t.ID, asked)
}

// eventLogger returns the worker that logs a component's sampled tuples, or nil. They are grouped by the component's name.
func eventLogger(now *stats.Topology, component string) *stats.Worker {
	var byTask []*stats.Worker
	for _, e := range now.Executors {
		if e.Component == topology.EventLoggerID {
			byTask = append(byTask, slices.Repeat([]*stats.Worker{e.Worker}, int(e.Tasks()))...)
		}
	}
	if len(byTask) == 0 {
		return nil
	}
	hash := int32(javacompat.Hash(component)) // Java's String.hashCode; the hash of a one-element list is 31 more
	return byTask[(int(hash+31)%len(byTask)+len(byTask))%len(byTask)]
}

// GetSupervisorPageInfo returns what the UI shows of one supervisor, or of all on a host.
func (n *Nimbus) GetSupervisorPageInfo(ctx context.Context, id, host string, sys bool) (*storm.SupervisorPageInfo, error) {
	if err := n.election.CheckLoaded(); err != nil {
		return nil, err
	}
	if id == "" && host == "" {
		return nil, apierr.Refuse("a supervisor page needs a supervisor id or a host")
	}
	infos, read := n.model.SupervisorsWithTime()
	topologies := n.model.All()
	used, seen := model.UsedPorts(topologies), n.guard.Seen(ctx)
	page := &storm.SupervisorPageInfo{SupervisorSummaries: []*storm.SupervisorSummary{}, WorkerSummaries: []*storm.WorkerSummary{}}
	for sup, info := range infos {
		if sup != id && (id != "" || info.Hostname != host) {
			continue
		}
		page.SupervisorSummaries = append(page.SupervisorSummaries, n.summaries.Supervisor(sup, info, len(used[sup]), read))
		for _, t := range topologies {
			if !t.RunsOn(sup) || !seen(t.ID) {
				continue
			}
			now, err := n.statistics.Local(ctx, t)
			if err != nil {
				return nil, err
			}
			here := slices.DeleteFunc(workerSummaries(t, now, sys), func(w *storm.WorkerSummary) bool { return w.GetSupervisorID() != sup })
			page.WorkerSummaries = append(page.WorkerSummaries, here...)
		}
	}
	n.summaries.AddUsage(page.SupervisorSummaries, topologies)
	switch {
	case len(page.SupervisorSummaries) > 0:
		return page, nil
	case id != "":
		return nil, apierr.Refuse("no supervisor has the id %q", id)
	}
	return nil, apierr.Refuse("no supervisor has the host %q", host)
}

func workerSummaries(t *model.Topology, now *stats.Topology, sys bool) []*storm.WorkerSummary {
	out := now.WorkerSummaries(sys)
	for _, w := range out {
		w.TopologyID, w.TopologyName, w.Owner = &t.ID, new(t.Name()), t.Base.Owner
	}
	return out
}
