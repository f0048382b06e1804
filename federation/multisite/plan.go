// SPDX-License-Identifier: Apache-2.0

// This file defines what gateways know of a topology, and divides its executors among sites.

package multisite

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// Plan is all that a gateway needs to know of a topology. It is the same in every site, and only its Placement ever changes.
type Plan struct {
	// Components lists the components that have tasks, in ascending order of task ids.
	Components []Component `json:"components"`
	Placement  Placement   `json:"placement"`
	Shed       []Shed      `json:"shed,omitempty"`
	Broadcasts []Broadcast `json:"broadcasts,omitempty"`
	// TimeoutSecs is topology.message.timeout.secs. LeaseSecs is how long a member keeps its site part running while the home is
	// unreachable (gust.topology.lease.secs), or 0 for no limit.
	TimeoutSecs int64 `json:"timeout_secs"`
	LeaseSecs   int64 `json:"lease_secs,omitempty"`
	// Pending limits each task's unacked tuples from other sites (gust.topology.border.pending), and is 0 for an adaptive limit. Failures
	// is how often bolts may fail one of these tuples before it is discarded (gust.topology.border.failures), or 0 for no limit.
	Pending  int `json:"pending,omitempty"`
	Failures int `json:"failures,omitempty"`
	// MaxExpanded is the size in bytes to which a compressed tuple may expand, or 0 if the topology compresses none.
	MaxExpanded int `json:"max_expanded,omitempty"`
	// Dataflow says that the topology is a dataflow. Its tasks never change sites, and gateways carry the edges that its program declares
	// between sites in place of Storm's tuples.
	Dataflow bool `json:"dataflow,omitempty"`
}

// Component is a component with its range of task ids, which includes both ends.
type Component struct {
	ID    string `json:"id"`
	First int32  `json:"first"`
	Last  int32  `json:"last"`
	// Streams are the component's output streams in the order that gives them their ids on the wire, from 1.
	Streams []string `json:"streams"`
	// Stateful says that the component is one of Storm's stateful bolts.
	Stateful bool `json:"stateful,omitempty"`
	// KeepsFields says that gust.state.fields names fields of the component, which therefore has keyed state as soon as it runs.
	KeepsFields bool `json:"keeps_fields,omitempty"`
	// Inbox is set if the component is an outbox, the sink that keeps a dataflow's records for another site. It names the source that reads
	// the records there.
	Inbox string `json:"inbox,omitempty"`
}

// Tasks returns the number of tasks.
func (c Component) Tasks() int { return int(c.Last - c.First + 1) }

// placeable reports whether the placement decides where the component runs. It is false for system components, which every site has.
func (c Component) placeable() bool { return isPlaceable(c.ID) }

func isPlaceable(id string) bool {
	return !strings.HasPrefix(id, "__") && !topology.AtGateway(id) && id != topology.CheckpointID
}

// Wanted reports whether a topology's conf asks for several sites.
func Wanted(conf config.Conf) bool { return len(conf.Map(config.GustTopologySites)) > 0 }

// NewPlan returns a topology's plan without a placement. system is the topology with its system components, including the spout in whose
// name gateways start tuple trees. The error is written for the submitter.
func NewPlan(conf config.Conf, system *storm.StormTopology, tasks topology.Tasks) (p Plan, err error) {
	if err := check(conf, system, len(tasks)); err != nil {
		return p, err
	}
	p = Plan{
		TimeoutSecs: conf.Int(config.TopologyMessageTimeoutSecs, 30), LeaseSecs: conf.Int(config.GustTopologyLeaseSecs, 0),
		Pending: int(conf.Int(config.GustTopologyBorderPending, 0)), Failures: int(conf.Int(config.GustTopologyBorderFailures, 0)),
		MaxExpanded: topology.DecompressionLimit(conf, system), Dataflow: topology.StagesOf(system) != nil,
	}
	inboxes := topology.StageSetting(system, topology.InboxKey)
	fields, _ := fieldstate.Parse(conf[config.GustStateFields]) // The error can be ignored, because Nimbus refuses a malformed value at the submit.
	for i, id := range tasks {
		if i == 0 || tasks[i-1] != id {
			p.Components = append(p.Components, Component{
				ID: id, First: int32(i + 1), Streams: topology.Streams(system, id), Stateful: topology.Stateful(system, id),
				KeepsFields: len(fields.Components[id]) > 0, Inbox: inboxes[id],
			})
		}
		p.Components[len(p.Components)-1].Last = int32(i + 1)
	}
	p.Broadcasts = broadcastsOf(system)
	p.Shed, err = p.shedOf(conf.Map(config.GustShed))
	return p, err
}

// Component returns one of the user's components. The error lists the components that exist.
func (p Plan) Component(id string) (Component, error) {
	var known []string
	for _, c := range p.Components {
		switch {
		case !c.placeable():
		case c.ID == id:
			return c, nil
		default:
			known = append(known, c.ID)
		}
	}
	return Component{}, fmt.Errorf("there is no %s; the components are %s", id, strings.Join(known, ", "))
}

// Those returns the ids of the user's components that satisfy the predicate holds.
func (p Plan) Those(holds func(id string) bool) (ids []string) {
	for _, c := range p.Components {
		if c.placeable() && holds(c.ID) {
			ids = append(ids, c.ID)
		}
	}
	return ids
}

// Workers is how many workers a topology asks for in one site.
func Workers(conf config.Conf, site string) int32 {
	return int32(config.Conf(conf.Map(config.GustTopologySiteWorkers)).Int(site, conf.Int(config.TopologyWorkers, 1)))
}

// TasksIn counts the user's tasks of a site by component.
func (p Plan) TasksIn(site string) map[string]int {
	count := map[string]int{}
	for _, c := range p.Components {
		for task := c.First; task <= c.Last; task++ {
			if p.Placement.Locate(c, task).Has(site) {
				count[c.ID]++
			}
		}
	}
	return count
}

// Divide groups executors by site for the assignment that the local site (here) writes. It splits an executor whose tasks run in different
// sites. System executors run in the local site, except for the executors that the gateway stands in for. These are listed under the first
// other member, so that workers send their tuples to the gateway. The result is empty if this site runs no user task.
func (p Plan) Divide(here string, executors []topology.Executor) map[string][]topology.Executor {
	by, at := map[string][]topology.Executor{}, p.Placement
	if !at.Runs(here) {
		return by
	}
	for _, e := range executors {
		i, found := slices.BinarySearchFunc(p.Components, e.Start, func(c Component, task int32) int {
			return int(min(max(task, c.First), c.Last) - task)
		})
		switch {
		case topology.AtGateway(e.Component):
			if others := at.Neighbours(here); len(others) > 0 {
				by[others[0]] = append(by[others[0]], e)
			}
		case !found || !p.Components[i].placeable():
			by[here] = append(by[here], e)
		default:
			c := p.Components[i]
			for start, task := e.Start, e.Start; task <= e.End; task++ {
				if site := at.Locate(c, task).From(here); task == e.End || at.Locate(c, task+1).From(here) != site {
					by[site] = append(by[site], topology.Executor{Start: start, End: task, Component: e.Component})
					start = task + 1
				}
			}
		}
	}
	return by
}

// Check refuses a plan that this package cannot have produced, so that a plan from another site or from ZooKeeper is safe to use for
// indexing. Site names become directory names, and checkName refuses a name that cannot be a directory's name.
func (p Plan) Check(checkName func(string) error) error {
	next, placed, at := int32(1), 0, p.Placement
	for _, c := range p.Components {
		if c.First != next || c.Last < c.First || c.Last > maxTasks {
			return fmt.Errorf("component %s has tasks %d to %d, after task %d", c.ID, c.First, c.Last, next-1)
		}
		next = c.Last + 1
		if !c.placeable() {
			continue
		}
		placed++
		if err := at.checkSitesOf(c); err != nil {
			return err
		}
	}
	if placed != len(at.Sites)+len(at.Regions) || len(at.Members) > maxMembers || !slices.Equal(at.Members, sortedUnion(at.Members)) || len(at.Why) > maxWhy {
		return fmt.Errorf("placement of %d components on %d sites is malformed", len(at.Sites), len(at.Members))
	}
	for site, bits := range at.Had {
		if !at.Has(site) || len(bits) > int(next/8)+1 {
			return fmt.Errorf("the former tasks of site %.100q are malformed", site)
		}
	}
	for _, site := range at.Members {
		if err := checkName(site); err != nil {
			return err
		}
	}
	return cmp.Or(at.checkDisplaced(), p.checkStates(checkName))
}

// checkSitesOf returns an error unless the placement gives one of the user's components valid sites: only members, and for a divided
// component at least one site and no more sites than tasks.
func (p Placement) checkSitesOf(c Component) error {
	divided := len(p.Sites[c.ID])
	switch {
	case slices.ContainsFunc(p.SitesOf(c.ID), func(site string) bool { return !p.Has(site) }):
		return fmt.Errorf("component %s runs in a site that is not a member", c.ID)
	case p.IsRegional(c.ID) && !slices.Equal(p.Regions[c.ID], p.SitesOf(c.ID)):
		return fmt.Errorf("the regions of component %s are malformed", c.ID)
	case p.IsRegional(c.ID):
	case divided == 0 || divided > c.Tasks():
		return fmt.Errorf("component %s has %d tasks for %d sites; give it one for each, or list it in %s to run all its tasks in each site",
			c.ID, c.Tasks(), divided, config.GustTopologyRegional)
	}
	return nil
}
