// SPDX-License-Identifier: Apache-2.0

// This file says which task runs in which site, and makes the first such placement.

package span

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/topology"
)

const (
	// In gust.topology.sites, rest stands for all components that are not named, and labelMark begins a label.
	rest      = "*"
	labelMark = "@"
	// mostMembers bounds the sites of a topology, mostWhy a reason in bytes.
	mostMembers = 256
	mostWhy     = 2000
)

// Placement says where tasks run. The home changes it, or its deputy when the home is lost; tuples pass only between sites that have the same.
type Placement struct {
	// Term counts the deputy's changes and Number the home's, so that those of a home that was cut off lose.
	Term   uint32 `json:"term"`
	Number uint32 `json:"number"`
	// Sites share the tasks of each of the user's components in runs of nearly equal length. A site may have several runs.
	Sites map[string][]string `json:"sites"`
	// Members, sorted, are the home, its deputy, and all that ever had a task: one that has none left may still hold tuples.
	Members []string `json:"members"`
	// Had has, by member, a bit for each task that is or was there, from the first change on. It may hold tuples of these.
	Had map[string][]byte `json:"had,omitempty"`
	// Deputy is the home's standby, or "".
	Deputy string `json:"deputy,omitempty"`
	// Came has, by task, how it last changed sites with keyed state. Standbys has, by member, who keeps copies of its states.
	Came     map[int32]Arrival `json:"came,omitempty"`
	Standbys map[string]string `json:"standbys,omitempty"`
	// Bringing is a slide that waits for its states to be copied. Brought is the version that announced the last one which came to pass.
	Bringing *Bringing `json:"bringing,omitempty"`
	Brought  string    `json:"brought,omitempty"`
	// Quiet, where its first is Version, says that nothing has changed for tuples since the version that is its second.
	Quiet [2]string `json:"quiet,omitzero"`
	// Why tells people of the last change.
	Why string `json:"why,omitempty"`
}

// Version names a placement among those of its topology.
func (p Placement) Version() string { return fmt.Sprintf("%d.%d", p.Term, p.Number) }

// Routes is the version by which tuples pass. Borders start anew when it changes, which can cost a checkpoint its timeout.
func (p Placement) Routes() string {
	if p.Quiet[0] == p.Version() {
		return p.Quiet[1]
	}
	return p.Version()
}

// After says whether p takes the place of old.
func (p Placement) After(old Placement) bool {
	return cmp.Or(cmp.Compare(p.Term, old.Term), cmp.Compare(p.Number, old.Number)) > 0
}

// ReachedBy says whether a Version is p's or a later one's.
func (p Placement) ReachedBy(version string) bool {
	var other Placement
	_, err := fmt.Sscanf(version, "%d.%d", &other.Term, &other.Number)
	return err == nil && !p.After(other)
}

// SiteOf is where one of a component's tasks runs, "" for everywhere.
func (p Placement) SiteOf(c Component, task int32) string {
	sites := p.Sites[c.ID]
	if len(sites) == 0 {
		return ""
	}
	return sites[int(task-c.First)*len(sites)/c.Tasks()]
}

// Ran says whether Had has a task for a site.
func (p Placement) Ran(site string, task uint64) bool {
	bits := p.Had[site]
	return task/8 < uint64(len(bits)) && bits[task/8]&(1<<(task%8)) != 0
}

// hadWith is the Had of a placement that comes after the plan's: all that either of them knows.
func (p Plan) hadWith(next Placement) map[string][]byte {
	had := map[string][]byte{}
	for _, c := range p.Components {
		for task := c.First; task <= c.Last; task++ {
			before, after := p.Placement.SiteOf(c, task), next.SiteOf(c, task)
			for _, site := range next.Members {
				if site == before || site == after || p.Placement.Ran(site, uint64(task)) || next.Ran(site, uint64(task)) {
					had[site] = append(had[site], make([]byte, int(task/8)+1-len(had[site]))...)
					had[site][task/8] |= 1 << (task % 8)
				}
			}
		}
	}
	return had
}

// Has says whether a site is a member.
func (p Placement) Has(site string) bool { return slices.Contains(p.Members, site) }

// Runs says whether a site has a task.
func (p Placement) Runs(site string) bool {
	for _, sites := range p.Sites {
		if slices.Contains(sites, site) {
			return true
		}
	}
	return false
}

// Neighbours are the other members.
func (p Placement) Neighbours(site string) []string {
	return slices.DeleteFunc(slices.Clone(p.Members), func(other string) bool { return other == site })
}

// joined is a new sorted set of names.
func joined(some []string, more ...string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(some, more))))
}

// FirstPlacement reads gust.topology.sites of a topology's conf; site is the conf of its home. Components that are not named stay there.
// The error is a sentence for the submitter.
func (p Plan) FirstPlacement(conf, site config.Conf) (Placement, error) {
	home := site.String(config.GustSiteName, "")
	first := Placement{Sites: map[string][]string{}, Deputy: site.String(config.GustSiteStandby, "")}
	first.Members = joined(nil, home, cmp.Or(first.Deputy, home))
	given, wishes := config.Conf(conf.Map(config.GustTopologySites)), map[string][]string{rest: {home}}
	for _, id := range given.Keys() {
		_, err := p.Component(id)
		if err == nil || id == rest {
			wishes[id], err = sitesOf(given[id], site.Map(config.GustFederationLabels))
		}
		if err != nil {
			return first, fmt.Errorf("%s, %s: %w", config.GustTopologySites, id, err)
		}
	}
	for _, c := range p.Components {
		if !c.placeable() {
			continue
		}
		for _, id := range []string{rest, strings.TrimSuffix(c.ID, topology.CopiesSuffix), c.ID} { // copies begin where their bolt is
			if wishes[id] != nil {
				first.Sites[c.ID] = wishes[id]
			}
		}
		first.Members = joined(first.Members, first.Sites[c.ID]...)
	}
	for _, name := range config.Conf(conf.Map(config.GustTopologySiteWorkers)).Keys() {
		if !first.Has(name) || Workers(conf, name) < 1 {
			return first, fmt.Errorf("%s names site %s: it takes sites that run a component, each with at least 1", config.GustTopologySiteWorkers, name)
		}
	}
	return first, nil
}

// sitesOf reads a site, a list of sites, or a label.
func sitesOf(wish any, labels config.Conf) (sites []string, err error) {
	text, _ := wish.(string)
	if label, ok := strings.CutPrefix(text, labelMark); ok {
		if wish = labels[label]; wish == nil {
			return nil, fmt.Errorf("there is no label %s; %s has %v", label, config.GustFederationLabels, labels.Keys())
		}
	}
	list, _ := wish.([]any)
	if len(list) == 0 {
		list = []any{wish}
	}
	for _, entry := range list {
		site, _ := entry.(string)
		if site == "" || slices.Contains(sites, site) {
			return nil, fmt.Errorf("%v is not a site, a list of different sites, or %slabel", wish, labelMark)
		}
		sites = append(sites, site)
	}
	return sites, nil
}
