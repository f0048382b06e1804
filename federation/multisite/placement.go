// SPDX-License-Identifier: Apache-2.0

// This file defines which task runs in which site, and computes the first placement.

package multisite

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/topology"
)

const (
	// In gust.topology.sites, the key rest stands for all components that are not named. labelMark begins a label, which stands for the
	// sites that gust.federation.labels lists for it.
	rest      = "*"
	labelMark = "@"
	// maxMembers limits the number of a topology's sites, and maxWhy the bytes of the text that explains a placement (Placement.Why).
	maxMembers = 256
	maxWhy     = 2000
)

// Placement says where tasks run. Only the home changes it, or the home's standby if the home is lost. Two sites exchange tuples only while
// their placements have the same routing version.
type Placement struct {
	// Term counts the takeovers by the home's standby, and Number the home's changes. Term is compared first, so a takeover wins over the
	// changes of a home that was cut off.
	Term   uint32 `json:"term"`
	Number uint32 `json:"number"`
	// Sites lists, by divided component, the sites among which its tasks are divided in consecutive ranges of nearly equal length. A site
	// may appear more than once.
	Sites map[string][]string `json:"sites"`
	// Regions has the sorted sites of each regional component, and never changes. A regional component is not in Sites, so nothing that
	// moves tasks sees it, and a release up to gust 0.5.0 refuses the plan instead of dividing it.
	Regions map[string][]string `json:"regions,omitempty"`
	// Members is the sorted list of the home, its standby, and all sites that ever had a task. A site stays a member because it may still
	// have buffered tuples.
	Members []string `json:"members"`
	// Had has, by member, a bit for each task that runs or ran there, so that gateways accept that task's buffered tuples from the member.
	// It is empty in the first placement.
	Had map[string][]byte `json:"had,omitempty"`
	// Displaced has the tasks that failovers have taken from their sites, in ascending order, so that an operator can bring them back.
	Displaced []Displacement `json:"displaced,omitempty"`
	// Deputy is the standby of the home site, or empty.
	Deputy string `json:"deputy,omitempty"`
	// Came has, by task, the last slide or failover that brought the task to a site together with its keyed state. The entry says from
	// which replicas the task's states start. Standbys names, by member, the site that stores replicas of the member's states.
	Came     map[int32]Arrival `json:"came,omitempty"`
	Standbys map[string]string `json:"standbys,omitempty"`
	// Bringing is the announced slide, which waits for its states to be replicated. Brought is the version that announced the last
	// completed slide.
	Bringing *AnnouncedSlide `json:"bringing,omitempty"`
	Brought  string          `json:"brought,omitempty"`
	// Quiet lets a placement keep an older routing version, so that borders need not restart. If Quiet[0] is this placement's version, the
	// routing version is Quiet[1]. Otherwise Quiet is out of date, and is ignored.
	Quiet [2]string `json:"quiet,omitzero"`
	// Why explains the last change to operators.
	Why string `json:"why,omitempty"`
}

// Version identifies a placement within its topology.
func (p Placement) Version() string { return fmt.Sprintf("%d.%d", p.Term, p.Number) }

// Routes returns the placement version that last changed the routing of tuples. Borders restart when it changes, which can make a
// checkpoint time out.
func (p Placement) Routes() string {
	if p.Quiet[0] == p.Version() {
		return p.Quiet[1]
	}
	return p.Version()
}

// After reports whether p is newer than old.
func (p Placement) After(old Placement) bool {
	return cmp.Or(cmp.Compare(p.Term, old.Term), cmp.Compare(p.Number, old.Number)) > 0
}

// ReachedBy reports whether a version is p's version or a later version.
func (p Placement) ReachedBy(version string) bool {
	var other Placement
	_, err := fmt.Sscanf(version, "%d.%d", &other.Term, &other.Number)
	return err == nil && !p.After(other)
}

// SiteOf returns the site of a task that can change sites. It returns "" for a system component or a regional one; see Locate.
func (p Placement) SiteOf(c Component, task int32) string {
	sites := p.Sites[c.ID]
	if len(sites) == 0 {
		return ""
	}
	return sites[int(task-c.First)*len(sites)/c.Tasks()]
}

// Ran reports whether a task runs or ran in a site according to Placement.Had, which is empty in the first placement.
func (p Placement) Ran(site string, task uint64) bool {
	bits := p.Had[site]
	return task/8 < uint64(len(bits)) && bits[task/8]&(1<<(task%8)) != 0
}

// hadWith returns the value of Placement.Had for next, the placement that follows the plan's placement. A member's bit for a task is set if
// either placement runs the task there, or records that it ran there.
func (p Plan) hadWith(next Placement) map[string][]byte {
	had := map[string][]byte{}
	for _, c := range p.Components {
		for task := c.First; task <= c.Last; task++ {
			before := p.Placement.Locate(c, task)
			after := next.Locate(c, task)
			for _, site := range next.Members {
				if before.Has(site) || after.Has(site) || p.Placement.Ran(site, uint64(task)) || next.Ran(site, uint64(task)) {
					had[site] = append(had[site], make([]byte, int(task/8)+1-len(had[site]))...)
					had[site][task/8] |= 1 << (task % 8)
				}
			}
		}
	}
	return had
}

// Has reports whether a site is a member.
func (p Placement) Has(site string) bool { return slices.Contains(p.Members, site) }

// Runs reports whether a site has a task.
func (p Placement) Runs(site string) bool { return p.hasMovable(site) || listsSite(p.Regions, site) }

// hasMovable reports whether a site has a task that can change sites.
func (p Placement) hasMovable(site string) bool { return listsSite(p.Sites, site) }

func listsSite(byComponent map[string][]string, site string) bool {
	for _, sites := range byComponent {
		if slices.Contains(sites, site) {
			return true
		}
	}
	return false
}

// Neighbours returns the other members.
func (p Placement) Neighbours(site string) []string {
	return slices.DeleteFunc(slices.Clone(p.Members), func(other string) bool { return other == site })
}

// sortedUnion returns the sorted union of names as a new slice.
func sortedUnion(some []string, more ...string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(some, more))))
}

// FirstPlacement computes the placement that gust.topology.sites in conf asks for. site is the conf of the home site, where all components
// run that are not named. The error is written for the submitter.
func (p Plan) FirstPlacement(conf, site config.Conf) (Placement, error) {
	home := site.String(config.GustSiteName, "")
	first := Placement{Sites: map[string][]string{}, Deputy: site.String(config.GustSiteStandby, "")}
	first.Members = sortedUnion(nil, home, cmp.Or(first.Deputy, home))
	for _, id := range config.Conf(conf.Map(config.GustTopologySites)).Keys() {
		if _, err := p.Component(id); err != nil && id != rest {
			return first, fmt.Errorf("%s, %s: %w", config.GustTopologySites, id, err)
		}
	}
	requested, err := requestedSitesOf(conf, site)
	if err != nil {
		return first, err
	}
	for _, c := range p.Components {
		if c.placeable() {
			first.Sites[c.ID] = requested.of(c.ID)
			first.Members = sortedUnion(first.Members, first.Sites[c.ID]...)
		}
	}
	for _, name := range config.Conf(conf.Map(config.GustTopologySiteWorkers)).Keys() {
		if !first.Has(name) || Workers(conf, name) < 1 {
			return first, fmt.Errorf("%s names site %s: it takes sites that run a component, each with at least 1", config.GustTopologySiteWorkers, name)
		}
	}
	return p.withRegions(first, conf)
}

// requestedSites has the sites that gust.topology.sites asks for, by component id or "*", with its labels resolved.
type requestedSites map[string][]string

func requestedSitesOf(conf, site config.Conf) (all requestedSites, err error) {
	given := config.Conf(conf.Map(config.GustTopologySites))
	all = requestedSites{rest: {site.String(config.GustSiteName, "")}}
	for _, id := range given.Keys() {
		if all[id], err = sitesOf(given[id], site.Map(config.GustFederationLabels)); err != nil {
			return nil, fmt.Errorf("%s, %s: %w", config.GustTopologySites, id, err)
		}
	}
	return all, nil
}

// of returns the sites of a component. Helper instances start in the sites of their bolt.
func (w requestedSites) of(id string) []string {
	for _, key := range []string{id, strings.TrimSuffix(id, topology.HelpersSuffix)} {
		if w[key] != nil {
			return w[key]
		}
	}
	return w[rest]
}

// Pinned returns a copy of conf whose gust.topology.sites places each component in the sites that the argument sites lists for it, such as
// the sites in which it runs now. It skips a component that the plan lacks, and a divided component that has fewer tasks than sites. The
// argument site is the conf of the home site.
func (p Plan) Pinned(conf, site config.Conf, sites map[string][]string) (config.Conf, error) {
	requested := maps.Clone(conf.Map(config.GustTopologySites))
	for _, c := range p.Components {
		names := sites[c.ID]
		if isListedRegional(conf, c.ID) {
			names = sortedUnion(names)
		} else if len(names) > c.Tasks() {
			continue
		}
		list := make([]any, len(names))
		for i, name := range names {
			list[i] = name
		}
		if len(list) > 0 {
			requested[c.ID] = list
		}
	}
	pinned := maps.Clone(conf)
	pinned[config.GustTopologySites] = requested
	delete(pinned, config.GustTopologySiteWorkers)
	first, err := p.FirstPlacement(pinned, site)
	workers := maps.Clone(conf.Map(config.GustTopologySiteWorkers))
	maps.DeleteFunc(workers, func(name string, _ any) bool { return !first.Has(name) })
	if len(workers) > 0 {
		pinned[config.GustTopologySiteWorkers] = workers
	}
	return pinned, err
}

// sitesOf returns the sites that a value of gust.topology.sites names. The value is a site, a list of sites, or a label.
func sitesOf(siteSpec any, labels config.Conf) (sites []string, err error) {
	text, _ := siteSpec.(string)
	if label, ok := strings.CutPrefix(text, labelMark); ok {
		siteSpec = labels[label]
		if siteSpec == nil {
			return nil, fmt.Errorf("there is no label %s; %s has %v", label, config.GustFederationLabels, labels.Keys())
		}
	}
	list, _ := siteSpec.([]any)
	if len(list) == 0 {
		list = []any{siteSpec}
	}
	for _, entry := range list {
		site, _ := entry.(string)
		if site == "" {
			return nil, fmt.Errorf("%v is not a site, a list of sites, or %slabel", siteSpec, labelMark)
		}
		sites = append(sites, site)
	}
	return sites, nil
}
