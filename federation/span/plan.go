// SPDX-License-Identifier: Apache-2.0

// This file divides a topology's tasks among sites.

package span

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// rest, in gust.topology.sites, stands for all components that are not named.
const rest = "*"

// Plan is all that a gateway needs to know of a topology. It is the same in every site and never changes.
type Plan struct {
	// Components are those that have tasks, by ascending task id.
	Components []Component `json:"components"`
	// TimeoutSecs is topology.message.timeout.secs.
	TimeoutSecs int64 `json:"timeout_secs"`
	// Pending is gust.topology.border.pending; 0 lets the gateway find it.
	Pending int `json:"pending,omitempty"`
}

// Component is a run of tasks, both ends included.
type Component struct {
	ID    string `json:"id"`
	First int32  `json:"first"`
	Last  int32  `json:"last"`
	// Streams are its output streams in the order that gives them their ids on the wire, from 1.
	Streams []string `json:"streams"`
	// Sites share its tasks in runs of nearly equal length. The system's components have none: every site runs all of their tasks.
	Sites []string `json:"sites,omitempty"`
}

// SiteOf is where one of the component's tasks runs, "" for everywhere.
func (c *Component) SiteOf(task int32) string {
	if len(c.Sites) == 0 {
		return ""
	}
	return c.Sites[int(task-c.First)*len(c.Sites)/int(c.Last-c.First+1)]
}

// Wanted says whether a topology's conf asks for sites.
func Wanted(conf config.Conf) bool { return len(conf.Map(config.GustTopologySites)) > 0 }

// NewPlan reads gust.topology.sites for a system topology that has the border's spout. Components that it does not name stay at home.
// The error is a sentence for the submitter.
func NewPlan(home string, conf config.Conf, system *storm.StormTopology, tasks topology.Tasks) (Plan, error) {
	if err := check(conf, system, len(tasks)); err != nil {
		return Plan{}, err
	}
	wishes, err := wishesOf(conf, tasks)
	if err != nil {
		return Plan{}, err
	}
	if wishes[rest] == nil {
		wishes[rest] = []string{home}
	}
	p := Plan{TimeoutSecs: conf.Int(config.TopologyMessageTimeoutSecs, 30), Pending: int(conf.Int(config.GustTopologyBorderPending, 0))}
	for i, id := range tasks {
		if i == 0 || tasks[i-1] != id {
			p.Components = append(p.Components, Component{ID: id, First: int32(i + 1), Streams: topology.Streams(system, id)})
		}
		p.Components[len(p.Components)-1].Last = int32(i + 1)
	}
	for i := range p.Components {
		c := &p.Components[i]
		if !placeable(c.ID) {
			continue
		}
		if c.Sites = wishes[c.ID]; c.Sites == nil {
			c.Sites = wishes[rest]
		}
		if n := int(c.Last - c.First + 1); n < len(c.Sites) {
			return Plan{}, fmt.Errorf("component %s has %d tasks for %d sites; give it one for each", c.ID, n, len(c.Sites))
		}
	}
	for _, site := range slices.Sorted(maps.Keys(conf.Map(config.GustTopologySiteWorkers))) {
		if !slices.Contains(p.Sites(), site) || Workers(conf, site) < 1 {
			return Plan{}, fmt.Errorf("%s names site %s: it takes sites that run a component, each with at least 1", config.GustTopologySiteWorkers, site)
		}
	}
	return p, p.checkCircles(system)
}

func placeable(id string) bool { return !strings.HasPrefix(id, "__") && id != topology.BorderID }

// wishesOf is gust.topology.sites with a list of sites for each key.
func wishesOf(conf config.Conf, tasks topology.Tasks) (map[string][]string, error) {
	given, wishes := config.Conf(conf.Map(config.GustTopologySites)), map[string][]string{}
	for _, id := range given.Keys() {
		if id != rest && (!placeable(id) || !slices.Contains(tasks, id)) {
			known := slices.DeleteFunc(slices.Compact(slices.Clone(tasks)), func(id string) bool { return !placeable(id) })
			return nil, fmt.Errorf("%s names %s; the components are %s", config.GustTopologySites, id, strings.Join(known, ", "))
		}
		list, _ := given[id].([]any)
		if len(list) == 0 {
			list = []any{given[id]}
		}
		for _, entry := range list {
			site, _ := entry.(string)
			if site == "" || slices.Contains(wishes[id], site) {
				return nil, fmt.Errorf("%s of %s is %v; it takes a site or a list of different sites", config.GustTopologySites, id, given[id])
			}
			wishes[id] = append(wishes[id], site)
		}
	}
	return wishes, nil
}

// Workers is how many workers a topology asks for in one site.
func Workers(conf config.Conf, site string) int32 {
	return int32(config.Conf(conf.Map(config.GustTopologySiteWorkers)).Int(site, conf.Int(config.TopologyWorkers, 1)))
}

// Sites are all that run a task, sorted.
func (p Plan) Sites() []string {
	var all []string
	for _, c := range p.Components {
		all = append(all, c.Sites...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// Neighbours are the sites to which a site has a border: all others, or none where it runs nothing itself.
func (p Plan) Neighbours(site string) []string {
	all := p.Sites()
	if i := slices.Index(all, site); i >= 0 {
		return slices.Delete(all, i, i+1)
	}
	return nil
}

// Divide cuts executors where their tasks change sites, and sorts them by site as seen from here. The system's run here, the border's spout lies
// with the first neighbour. A site that runs none of the user's tasks gets nothing.
func (p Plan) Divide(here string, executors []topology.Executor) map[string][]topology.Executor {
	by := map[string][]topology.Executor{}
	if !slices.Contains(p.Sites(), here) {
		return by
	}
	for _, e := range executors {
		i, found := slices.BinarySearchFunc(p.Components, e.Start, func(c Component, task int32) int {
			return int(min(max(task, c.First), c.Last) - task)
		})
		switch {
		case e.Component == topology.BorderID:
			if others := p.Neighbours(here); len(others) > 0 {
				by[others[0]] = append(by[others[0]], e)
			}
		case !found || len(p.Components[i].Sites) == 0:
			by[here] = append(by[here], e)
		default:
			c := &p.Components[i]
			for start, task := e.Start, e.Start; task <= e.End; task++ {
				if site := c.SiteOf(task); task == e.End || c.SiteOf(task+1) != site {
					by[site] = append(by[site], topology.Executor{Start: start, End: task, Component: e.Component})
					start = task + 1
				}
			}
		}
	}
	return by
}

// Check refuses a plan that NewPlan cannot have made, so that whoever read it from outside may index by it.
func (p Plan) Check() error {
	next := int32(1)
	for _, c := range p.Components {
		if c.First != next || c.Last < c.First || c.Last > mostTasks {
			return fmt.Errorf("component %s has tasks %d to %d, after task %d", c.ID, c.First, c.Last, next-1)
		}
		next = c.Last + 1
	}
	return nil
}
