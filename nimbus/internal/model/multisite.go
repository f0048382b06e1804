// SPDX-License-Identifier: Apache-2.0

// What a topology has in addition if it runs in several sites.

package model

import (
	"maps"
	"slices"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// MultiSite is the stored record of a multi-site topology, as seen from one site.
type MultiSite struct {
	multisite.Record
	// Here is the name of this site.
	Here string
}

// AtHome reports whether the topology is a multi-site topology whose home is this site.
func (t *Topology) AtHome() bool { return t.MultiSite != nil && t.MultiSite.Home == t.MultiSite.Here }

// WorkerAssignment returns the assignment that supervisors and workers receive, which includes the executors of other sites.
func (t *Topology) WorkerAssignment() *storm.Assignment {
	if t.MultiSite != nil {
		return t.FullAssignment
	}
	return t.Assignment
}

// WithOtherSites returns this site's assignment with the executors of the other sites added, on the gateway's ports.
func (t *Topology) WithOtherSites(own *storm.Assignment) *storm.Assignment {
	if t.MultiSite == nil {
		return own
	}
	whole := CloneLocations(own)
	by := t.MultiSite.Plan.Divide(t.MultiSite.Here, t.allExecutors())
	for site, port := range t.MultiSite.Ports {
		at := Slot{Node: t.MultiSite.NodeOf(site), Port: int64(port)}.NodeInfo()
		whole.NodeHost[at.Node] = t.MultiSite.Host
		for _, e := range slices.Concat(by[site], t.MultiSite.DetourExecutors(site)) {
			whole.ExecutorNodePort[storm.ExecutorID{int64(e.Start), int64(e.End)}] = at
		}
	}
	return whole
}

// CloneLocations returns a copy of an assignment whose hosts and executor locations may be modified.
func CloneLocations(a *storm.Assignment) *storm.Assignment {
	next := *a
	next.NodeHost, next.ExecutorNodePort = maps.Clone(a.NodeHost), maps.Clone(a.ExecutorNodePort)
	return &next
}

// allExecutors returns the executors of all sites, before they are split at the tasks where the site changes.
func (t *Topology) allExecutors() []topology.Executor {
	if t.MultiSite == nil {
		return topology.Executors(t.Code.Tasks, t.Base.ComponentExecutors)
	}
	return t.MultiSite.Plan.ExecutorsIn(t.MultiSite.Here, t.Code.Tasks, t.Base.ComponentExecutors)
}

// RunningSizes is ComponentSizes with the tasks and executors of a regional component counted in each of its regions.
func RunningSizes(t *Topology) map[string]*ComponentSize {
	sizes := ComponentSizes(t)
	if t.MultiSite == nil {
		return sizes
	}
	for id, regions := range t.MultiSite.Plan.Placement.Regions {
		size := &ComponentSize{}
		for _, site := range regions {
			for _, e := range t.MultiSite.Plan.ExecutorsIn(site, t.Code.Tasks, t.Base.ComponentExecutors) {
				if e.Component == id {
					size.Executors++
					size.Tasks += e.End - e.Start + 1
				}
			}
		}
		sizes[id] = size
	}
	return sizes
}

// SiteAndComponent is multisite.Plan.SiteAndComponent for any topology.
func (t *Topology) SiteAndComponent(text string) (site, id string) {
	if t.MultiSite == nil {
		return "", text
	}
	return t.MultiSite.Plan.SiteAndComponent(text)
}

// CompareWithPlacement sets Outdated if the stored assignment does not match the stored placement. That happens when a Nimbus dies
// between the two writes, and the next pass then repairs it.
func (t *Topology) CompareWithPlacement() {
	if t.MultiSite != nil && t.Assignment != nil {
		t.Outdated = !maps.Equal(SlotsByExecutor(t.FullAssignment), SlotsByExecutor(t.WithOtherSites(t.Assignment)))
	}
}

// IsRegionalState reports whether a keyed state has the name of one of a regional component.
func (t *Topology) IsRegionalState(name stateapi.Name) bool {
	return t.MultiSite != nil && t.MultiSite.Plan.Placement.IsRegional(t.ComponentOfState(name.Component))
}

// SiteOfState returns where the task of a keyed state runs. abroad names the site, or is "" for this one, and stamp identifies the
// task's placement epoch (see multisite.Record.Stamp). ok is false if t is nil or the state belongs to none of its tasks.
func (t *Topology) SiteOfState(d stateapi.Definition) (abroad, stamp string, ok bool) {
	if t == nil || !t.Readable() || t.Name() != d.Topology || t.Code.Submitter() != d.Owner {
		return "", "", false
	}
	if t.MultiSite == nil || t.IsRegionalState(d.Name) {
		_, ok = t.ExecutorOfState(d.Name)
		return "", "", ok
	}
	c, task, ok := t.MultiSite.TaskOf(d)
	if !ok {
		return "", "", false
	}
	if site := t.MultiSite.Plan.Placement.SiteOf(c, task); site != t.MultiSite.Here {
		abroad = site
	}
	return abroad, t.MultiSite.Stamp(task), true
}
