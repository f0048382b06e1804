// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file lets operators name their sites, and chooses the sites of those that name none.

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/graph"
)

// InSite makes a source or a sink run in a site. If any operator names a site, each source must. The job is then submitted once, in any of
// its sites or in a peer of them all, and each site runs its part with checkpoints of its own. A local run and package dataflowtest run all
// operators in one process.
//
// A stateless operator runs wherever its input arises. A sink or a keyed operator that names no site runs in the site of its input.
// If its input arises in several, a keyed operator runs in the site that the operators behind it name. See also [Stream.InSite].
func InSite(site string) Option {
	return Option{"InSite", func(n *node, _ *options) { n.setSite(site) }}
}

// InSite makes the keyed operator that produces s run in a site, and returns s. The site cannot change in an upgrade.
func (s Stream[T]) InSite(site string) Stream[T] {
	if n := s.node(); n.stage == nil {
		n.failf("it has no state, so it runs wherever its input arises and cannot name the site %q", site)
	} else {
		n.setSite(site)
	}
	return s
}

// FromSites adds a source in each of the sites, and returns the union of their records. Each has the name NAME-SITE, and the given options.
func FromSites[T any](df *Dataflow, name string, sites []string, source func(site string) Source[T], options ...Option) Stream[T] {
	if len(sites) == 0 || source == nil {
		s := From(df, name, Slice[T](nil))
		s.node().failf("FromSites needs at least one site, and a function")
		return s
	}
	streams := make([]Stream[T], len(sites))
	for i, site := range sites {
		streams[i] = From(df, name+"-"+site, source(site), append(slices.Clip(options), InSite(site))...)
	}
	return Union(streams[0], streams[1:]...).Named(name)
}

// FollowClock lets the event time of a source follow the clock, at a distance of lag, while its splits are idle. It needs [IdleAfter].
// Records that then arrive with a time more than lag in the past are late. Without it, a source that has neither records nor marks holds
// back the windows that it feeds in another site, because no source follows one across the border.
func FollowClock(lag time.Duration) Option {
	return Option{"FollowClock", func(n *node, o *options) {
		if lag <= 0 {
			n.failf("FollowClock is %v, but must be positive", lag)
		}
		o.clockLag = lag
	}}
}

func (n *node) setSite(site string) {
	switch {
	case site == "" || len(site) > 32 || site[0] < 'a' || strings.Trim(site, "abcdefghijklmnopqrstuvwxyz0123456789-") != "":
		n.failf("%q is not the name of a site, which has up to 32 characters from a-z, 0-9 and -, and begins with a letter", site)
	case n.site != "" && n.site != site:
		n.failf("it names the sites %s and %s, but can run in only one", n.site, site)
	}
	n.site = site
}

// validStateName reports whether name is that of an operator, or of a stage that was added for it at a border.
func validStateName(name string) bool {
	return !slices.ContainsFunc(strings.Split(name, "."), func(part string) bool { return !validName(part) })
}

// exits returns the inputs of other stages that the stage which begins with n sends to.
func (n *node) exits() (exits []*reader) {
	for fused, i := []*node{n}, 0; i < len(fused); i++ {
		for _, out := range fused[i].outlets {
			for _, r := range out.readers {
				if r.input != nil {
					exits = append(exits, r)
				} else if !slices.Contains(fused, r.node) {
					fused = append(fused, r.node)
				}
			}
		}
	}
	return exits
}

// namedBehind returns the sites of the first operators behind n that name one.
func (n *node) namedBehind() (sites []string) {
	for _, r := range n.exits() {
		if r.node.site != "" {
			sites = append(sites, r.node.site)
		} else {
			sites = append(sites, r.node.namedBehind()...)
		}
	}
	return distinct(sites)
}

func distinct(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }

// locate returns the site of each stage, and the sites in which each of their inputs arises.
func locate(heads []*node) (siteOf map[*node]string, origins map[*reader][]string, err error) {
	siteOf, origins = map[*node]string{}, map[*reader][]string{}
	feeding := map[*node][]string{}
	for _, n := range heads {
		site, inputs := n.site, distinct(feeding[n])
		switch {
		case site != "":
		case n.stage.kind == graph.Source:
			err = errors.Join(err, fmt.Errorf("operator %q: other operators name their sites, so it needs the option InSite too", n.name))
		case len(inputs) == 1:
			site = inputs[0]
		case len(n.namedBehind()) == 1:
			site = n.namedBehind()[0]
		case err == nil:
			err = fmt.Errorf("operator %q: its input arises in the sites %s, so it must name its own with InSite", n.name, strings.Join(inputs, ", "))
		}
		siteOf[n] = site
		for _, r := range n.exits() {
			feeding[r.node], origins[r] = append(feeding[r.node], site), distinct(append(origins[r], site))
		}
	}
	return siteOf, origins, err
}
