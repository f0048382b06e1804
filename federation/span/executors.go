// SPDX-License-Identifier: Apache-2.0

// This file gives a component another number of executors in one site. Such a number stands beside the others, under SITE/COMPONENT.

package span

import (
	"slices"
	"strings"

	"github.com/gust-stream/gust/topology"
)

// SiteAndComponent takes apart a member, a slash and a component. site is "" for any other text, and for a component that is called just so.
func (p Plan) SiteAndComponent(text string) (site, id string) {
	site, id, ok := strings.Cut(text, "/")
	if !ok || id == "" || !p.Placement.Has(site) || slices.ContainsFunc(p.Components, func(c Component) bool { return c.ID == text }) {
		return "", text
	}
	return site, id
}

// Executors is topology.Executors with the numbers of single sites, where 0 is none. An executor's tasks follow each other, so a site whose tasks
// do not may get more.
func (p Plan) Executors(tasks topology.Tasks, counts map[string]int32) []topology.Executor {
	all := topology.Executors(tasks, counts)
	var begins []bool // by task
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
		c, _ := p.Component(id) // of none, no task is anywhere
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
