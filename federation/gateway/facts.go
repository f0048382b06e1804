// SPDX-License-Identifier: Apache-2.0

// This file is what the gateway tells of itself, for monitoring.

package gateway

import (
	"cmp"

	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/span"
)

// Facts is the gateway at one moment.
type Facts struct {
	Peers []sites.Status
	// Flows have the name of their topology in this site in place of its id.
	Flows []span.Flow
}

// Started says that the gateway listens and has read which topologies span sites.
func (g *Gateway) Started() bool { return g.spans.Load() != nil }

// Facts may be called at any time.
func (g *Gateway) Facts() Facts {
	f := Facts{Peers: g.mesh.Status()}
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, s := range g.spansNow() {
		if s.Ended {
			continue
		}
		for _, flow := range g.flows(s) {
			flow.Topology = cmp.Or(s.Name, s.ID)
			for _, rule := range s.Plan.Shed {
				flow.Shed[rule.Name()] += 0 // so that the first loss is a rise
			}
			f.Flows = append(f.Flows, flow)
		}
	}
	return f
}
