// SPDX-License-Identifier: Apache-2.0

// This file has what sites report to each other about keyed state that outlives a topology, and checks a submission against the reports.

package multisite

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// Holding lists the tasks of one component whose keyed state a site has, whether or not their topology runs.
type Holding struct {
	// Site is the site that has the states' data. For is empty if the data is on that site's supervisors. Otherwise the data is a replica
	// in that site's gateway, and For names the site in which the tasks ran.
	Site string `json:"site"`
	For  string `json:"for,omitempty"`
	// Home, Topology and Component name the states' home site, topology name and stateapi.Name.Component. Tasks is the component's number
	// of tasks.
	Home      string `json:"home"`
	Topology  string `json:"topology"`
	Component string `json:"component"`
	Tasks     int32  `json:"tasks"`
	// Histories has an entry for each task whose state is held, by the task's index in the component. The value identifies the state's
	// history, which tells unrelated states of one task apart.
	Histories map[int32]uint64 `json:"histories"`
	// Regional reports that a regional component has written the states, so that they have only the tuples of one region.
	Regional bool `json:"regional,omitempty"`
	// Removed reports that the site does not have these states, because they were explicitly removed.
	Removed bool `json:"removed,omitempty"`
	// Unreachable reports that the site has only replica-set records of these states, and cannot vouch for their data.
	Unreachable bool `json:"unreachable,omitempty"`
}

// Rival is a replica in a gateway whose history conflicts with the history in the replica-set record of the task's current state. The
// current state must not overwrite that replica.
type Rival struct {
	State string        `json:"state"`
	Stamp replica.Stamp `json:"stamp"`
}

// HomeOf is the site to which the topology of a state in site here was submitted.
func HomeOf(here string, name stateapi.Name) string {
	if home, _, ok := strings.Cut(name.Owner, "/"); ok {
		return home
	}
	return here
}

// Holdings collects tasks into one Holding for each component.
type Holdings map[holdingKey]map[int32]uint64

type holdingKey struct {
	site, forSite, home, topology, component string
	tasks                                    int32
	removed, unreachable, regional           bool
}

// Add adds one task's state to the holding that has the same fields as h, apart from Histories.
func (all Holdings) Add(h Holding, task int32, history uint64) {
	k := holdingKey{h.Site, h.For, h.Home, h.Topology, h.Component, h.Tasks, h.Removed, h.Unreachable, h.Regional}
	if all[k] == nil {
		all[k] = map[int32]uint64{}
	}
	all[k][task] = history
}

// List returns the holdings in a stable order.
func (all Holdings) List() []Holding {
	var list []Holding
	for k, histories := range all {
		list = append(list, Holding{
			Site: k.site, For: k.forSite, Home: k.home, Topology: k.topology, Component: k.component, Tasks: k.tasks, Histories: histories,
			Removed: k.removed, Unreachable: k.unreachable, Regional: k.regional,
		})
	}
	slices.SortFunc(list, func(a, b Holding) int { return strings.Compare(a.key(), b.key()) })
	return list
}

func (h Holding) key() string {
	return fmt.Sprintf("%q %q %q %q %q %d %t %t %t", h.Site, h.For, h.Home, h.Topology, h.Component, h.Tasks, h.Removed, h.Unreachable, h.Regional)
}

// Has reports whether the holding includes a state of a topology from the given home.
func (h Holding) Has(home string, d stateapi.Definition) bool {
	_, ok := h.Histories[d.Task]
	return ok && h.Home == home && h.Topology == d.Topology && h.Component == d.Component && h.Tasks == d.Tasks
}

// HoldingsFor selects, from this site's holdings in own, the holdings that it reports to a peer. These are the states of the peer's
// topologies, the replicas that this site keeps for the peer, and this site's present or removed states of which the peer keeps replicas.
// theirs is the peer's last report, which shows the replicas that the peer keeps.
func HoldingsFor(peer string, own, theirs []Holding) []Holding {
	return slices.DeleteFunc(slices.Clone(own), func(h Holding) bool {
		replicated := slices.ContainsFunc(theirs, func(t Holding) bool { return t.For == h.Site && t.Home == h.Home && t.Topology == h.Topology })
		return (h.Home != peer || h.Removed) && h.For != peer && (h.For != "" || !replicated)
	})
}

// Submission describes a topology that is being submitted to its home site, for the check that no task starts empty while its keyed state
// lies in another site.
type Submission struct {
	Home, Topology string
	// Spans reports whether the topology has gust.topology.sites. Only then can its tasks fetch a replica from a gateway.
	Spans bool
	// DropsChanged reports whether a component's existing states are to be dropped if its number of tasks has changed, so that they need
	// not be found.
	DropsChanged bool
	// Sites returns the site of each task of a component, and nothing for a component that the topology lacks.
	Sites func(component string) []string
	// Regions has the sites of each regional component, like Placement.Regions. For a regional component, only the length of the result of
	// the function Sites matters, which is the number of tasks.
	Regions map[string][]string
}

// Check refuses a submission that would start a task empty while its state lies in another site. The error tells the submitter where the
// state lies and what to do. It wraps a second error, which says only where the state lies.
func (s Submission) Check(all []Holding) error {
	all = slices.DeleteFunc(slices.Clone(all), func(h Holding) bool { return h.Removed || h.Home != s.Home || h.Topology != s.Topology })
	for _, h := range all {
		id := stateapi.ComponentOf(h.Component, func(id string) bool { return len(s.Sites(id)) > 0 })
		sites := s.Sites(id)
		regional := len(s.Regions[id]) > 0
		dropped := s.DropsChanged && int(h.Tasks) != len(sites)
		if regional != h.Regional && len(sites) > 0 && !dropped && !h.isSupersededIn(all) {
			return h.errOtherKind()
		}
		// A regional component's states may lie in any site: a new region begins empty, and a removed region keeps its states.
		if regional || h.Regional {
			continue
		}
		for i, site := range sites {
			d := stateapi.Definition{Topology: h.Topology, Component: h.Component, Task: int32(i), Tasks: h.Tasks}
			same := int(h.Tasks) == len(sites)
			isDropped := !same && s.DropsChanged
			if !h.Has(s.Home, d) || isDropped || h.rescaledIn(all) || s.findsState(all, d, site, same) {
				continue
			}
			where, run := "site "+h.Site, h.Site
			if h.For != "" {
				where, run = fmt.Sprintf("the gateway of site %s, as a replica from site %s", h.Site, h.For), h.For
			}
			found := fmt.Errorf("the keyed state of %s, task %d, lies in %s, and the task would begin empty in site %s", h.Component, i, where, site)
			return fmt.Errorf("%w. Run it in site %s with %s and %d tasks, or set %s to begin without that state",
				found, run, config.GustTopologySites, h.Tasks, config.GustStateTakeStale)
		}
	}
	return nil
}

// isSupersededIn reports whether all has states of h's component that are of the other kind than h: regional if h is divided, or divided if
// h is regional. A submit is then not refused because h is of the wrong kind. The component has either run as the other kind since h was
// written, or h has lost its Regional mark in a restore.
func (h Holding) isSupersededIn(all []Holding) bool {
	return slices.ContainsFunc(all, func(other Holding) bool { return other.Component == h.Component && other.Regional != h.Regional })
}

// errOtherKind returns the error that refuses to run a regional component on the states of a divided component, or the other way round.
func (h Holding) errOtherKind() error {
	was := "all sites, or has been imported"
	remedy := "Remove it from"
	if h.Regional {
		was = "that region only"
		remedy = "List it in"
	}
	found := fmt.Errorf("the keyed state of %s in site %s is that of the tuples of %s", h.Component, h.Site, was)
	return fmt.Errorf("%w. %s %s; or give it another name, so that it begins empty; or set %s to continue from the states that each site has",
		found, remedy, config.GustTopologyRegional, config.GustStateTakeStale)
}

// findsState reports whether a task would start from its existing state d in the site where it is to run. A replica in a gateway counts
// only if no site has the state on its supervisors, because the supervisors' data would be newer than the replica.
func (s Submission) findsState(all []Holding, d stateapi.Definition, site string, sameTasks bool) bool {
	all = slices.DeleteFunc(slices.Clone(all), func(h Holding) bool { return !h.Has(s.Home, d) })
	if slices.ContainsFunc(all, func(h Holding) bool { return h.For == "" }) {
		return slices.ContainsFunc(all, func(h Holding) bool { return h.For == "" && h.Site == site })
	}
	return s.Spans && sameTasks && slices.ContainsFunc(all, func(h Holding) bool { return h.For == site })
}

// rescaledIn reports whether h lists outdated replicas, because the site that they came from now has the component's states with another
// number of tasks.
func (h Holding) rescaledIn(all []Holding) bool {
	return slices.ContainsFunc(all, func(p Holding) bool {
		return p.For == "" && p.Site == h.For && p.Component == h.Component && p.Tasks != h.Tasks
	})
}
