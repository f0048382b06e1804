// SPDX-License-Identifier: Apache-2.0

// This file finds placements in which back-pressure could go round in a circle.

package span

import (
	"fmt"

	"github.com/gust-stream/gust/thrift/storm"
)

// station is where tuples can wait: a component in a site, or the buffer of a site for the site to.
type station struct{ site, component, to string }

// checkCircles refuses a plan in which a buffer drains only if it has room itself. All components share the one buffer between two sites, so once
// that is full it would stay full, though the topology has no circle.
func (p Plan) checkCircles(system *storm.StormTopology) error {
	sitesOf, next := map[string][]string{}, map[station][]station{}
	for _, c := range p.Components {
		sitesOf[c.ID] = c.Sites
	}
	for id, bolt := range system.Bolts {
		for input := range bolt.Common.Inputs {
			for _, from := range sitesOf[input.ComponentId] {
				for _, to := range sitesOf[id] {
					at := station{site: from, component: input.ComponentId}
					if buffer := (station{site: from, to: to}); from != to {
						next[at] = append(next[at], buffer)
						at = buffer
					}
					next[at] = append(next[at], station{site: to, component: id})
				}
			}
		}
	}
	for start := range next {
		if start.to != "" && leadsTo(next, start, start, map[station]bool{}) {
			return fmt.Errorf("what site %s sends to site %s may have to wait for what goes the same way later, and a full buffer would stop both for good; "+
				"keep the later components in one site each", start.site, start.to)
		}
	}
	return nil
}

func leadsTo(next map[station][]station, from, goal station, seen map[station]bool) bool {
	seen[from] = true
	for _, s := range next[from] {
		if s == goal || !seen[s] && leadsTo(next, s, goal, seen) {
			return true
		}
	}
	return false
}
