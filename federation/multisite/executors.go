// SPDX-License-Identifier: Apache-2.0

// This file applies executor counts that hold for one site only. They are stored among a topology's executor counts by component, under the
// key SITE/COMPONENT.

package multisite

import (
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/topology"
)

// SiteAndComponent splits a text of the form MEMBER/COMPONENT into a member's name and a component's id. It returns an empty site and the
// whole text if the text has another form, or is itself the id of a component.
func (p Plan) SiteAndComponent(text string) (site, id string) {
	site, id, ok := strings.Cut(text, "/")
	if !ok || id == "" || !p.Placement.Has(site) || slices.ContainsFunc(p.Components, func(c Component) bool { return c.ID == text }) {
		return "", text
	}
	return site, id
}

// ExecutorsIn returns the topology's executors as the site here sees them. Each region may have its own count for a regional component.
func (p Plan) ExecutorsIn(here string, tasks topology.Tasks, counts map[string]int32) []topology.Executor {
	own := maps.Clone(counts)
	for key, count := range counts {
		site, id := p.SiteAndComponent(key)
		if site == "" || !p.Placement.IsRegional(id) {
			continue
		}
		delete(own, key)
		if site == here && count > 0 {
			own[id] = count
		}
	}
	return p.Executors(tasks, own)
}

// Executors divides tasks into executors like topology.Executors, but also applies the counts with the key SITE/COMPONENT, where 0 means
// unset. An executor's tasks are consecutive, so a site whose tasks are not consecutive may get more executors than its count.
func (p Plan) Executors(tasks topology.Tasks, counts map[string]int32) []topology.Executor {
	all := topology.Executors(tasks, counts)
	var begins []bool // by task id, whether an executor begins at that task
	for key, count := range counts {
		site, id := p.SiteAndComponent(key)
		if site == "" || count <= 0 {
			continue
		}
		if begins == nil {
			begins = make([]bool, len(tasks)+1)
			for _, e := range all {
				begins[e.Start] = true
			}
		}
		c, _ := p.Component(id) // the error can be ignored, because an unknown component has no task in any site
		var own []int32
		for task := c.First; task <= c.Last; task++ {
			if p.Placement.SiteOf(c, task) == site {
				own, begins[task] = append(own, task), task == c.First || p.Placement.SiteOf(c, task-1) != site
			}
		}
		for _, e := range topology.Executors(make(topology.Tasks, len(own)), map[string]int32{"": count}) {
			begins[own[e.Start-1]] = true
		}
	}
	if begins == nil {
		return all
	}
	all = nil
	for i, id := range tasks {
		task := int32(i + 1)
		if begins[task] {
			all = append(all, topology.Executor{Start: task, Component: id})
		}
		all[len(all)-1].End = task
	}
	return all
}
