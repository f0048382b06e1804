// SPDX-License-Identifier: Apache-2.0

// This file says which sites run a task, and to which of them a tuple for that task goes.

package multisite

import "slices"

// Location is where one task runs. A task of a divided component has one site, and a task of a regional component has all of that
// component's regions, so only a site and a task id together identify a running task. The zero value is the location of a system task.
type Location struct {
	// Sites has the sites that run the task. It may share memory with the placement, and must not be modified.
	Sites    []string
	Regional bool
}

// Has reports whether the task runs in a site.
func (l Location) Has(site string) bool { return slices.Contains(l.Sites, site) }

// From returns the site to which the workers of a given site send the task's tuples: their own site if it runs the task, and otherwise the
// task's first site. It is "" for a system task.
func (l Location) From(site string) string {
	switch {
	case l.Has(site):
		return site
	case len(l.Sites) == 0:
		return ""
	}
	return l.Sites[0]
}

// Locate returns the location of one of a component's tasks.
func (p Placement) Locate(c Component, task int32) Location {
	if p.IsRegional(c.ID) {
		return Location{Sites: p.Regions[c.ID], Regional: true}
	}
	if site := p.SiteOf(c, task); site != "" {
		return Location{Sites: []string{site}}
	}
	return Location{}
}

// IsRegional reports whether each site of a component runs all of its tasks.
func (p Placement) IsRegional(component string) bool { return len(p.Regions[component]) > 0 }

// SitesOf returns the sorted sites that run tasks of a component, as a new slice.
func (p Placement) SitesOf(component string) []string {
	return sortedUnion(p.Sites[component], p.Regions[component]...)
}

// WholeIn returns the sites that run all tasks of a component.
func (p Placement) WholeIn(component string) []string {
	sites := p.SitesOf(component)
	if len(sites) > 1 && !p.IsRegional(component) {
		return nil
	}
	return sites
}

// Destinations returns the sorted sites that get the tuples which sender's tasks in one site emit for a bolt. The result includes the
// emitting site if tuples stay there, and is empty if that site runs no task of sender.
func (p Placement) Destinations(sender, bolt, site string) []string {
	switch {
	case !slices.Contains(p.SitesOf(sender), site):
		return nil
	case p.IsRegional(sender) && p.IsRegional(bolt):
		return []string{site}
	}
	return p.SitesOf(bolt)
}

// Crosses reports whether tuples that a component emits for a bolt can leave their site.
func (p Placement) Crosses(sender, bolt string) bool {
	if p.IsRegional(sender) && p.IsRegional(bolt) {
		return false
	}
	return len(sortedUnion(p.SitesOf(sender), p.SitesOf(bolt)...)) > 1
}
