// SPDX-License-Identifier: Apache-2.0

// This file reports workers that cannot reach each other.

package problems

import (
	"fmt"
	"slices"
	"time"

	"github.com/gust-stream/gust/thrift/monitor"
)

// separationLasts is how long a separation is a warning after it was last observed. The worker that has moved starts in that time.
const separationLasts = 15 * time.Second

// Separation is a topology, by id, whose workers on the hosts Leaves and Stays cannot reach each other. Seen is when that was last so.
type Separation struct {
	Topology, Leaves, Stays string
	Since, Seen             time.Time
	// UnconnectedPort is set if the workers on Leaves reach the worker on that port of Stays, but have never kept a connection to it.
	UnconnectedPort int64
}

// separations reports each separation, and enters it in waited, because its symptoms are those of commits that wait.
func (l check) separations(waited map[string]time.Time) {
	for _, s := range l.Separations {
		i := slices.IndexFunc(l.Topologies, func(t Topology) bool { return t.Flow.ID == s.Topology })
		if i < 0 {
			continue
		}
		p := monitor.Problem{
			Kind: monitor.ProblemWorkersUnreachable, Severity: monitor.Warning, Host: s.Leaves, Since: s.Since.UnixMilli(),
			What: "the workers on " + s.Leaves + " and " + s.Stays + " cannot reach each other",
			Why:  "their connections get no answer; the one on " + s.Leaves + " moves if another supervisor has a free slot",
			Advice: "check the network and the firewalls between " + s.Leaves + " and " + s.Stays + " in both directions (supervisor.slots.ports), " +
				"and the address that each has for the other's name",
		}
		switch {
		case s.UnconnectedPort != 0:
			p.Severity = monitor.Critical
			p.What = fmt.Sprintf("the workers on %s have never connected to the worker on %s:%d", s.Leaves, s.Stays, s.UnconnectedPort)
			p.Why = "both ends run, but each connection ends at once, and a worker starts no spout or bolt until it has all its connections"
			p.Advice = "read worker.log on " + s.Leaves + " and on " + s.Stays + " for the cause; gust.trusted.networks must list both hosts, and with TLS, the certificate on " + s.Stays +
				" must be valid, trusted, and issued for that name"
		case l.Now.Sub(s.Seen) > separationLasts:
			p.Severity = monitor.Notice
			p.What = "the workers on " + s.Leaves + " and " + s.Stays + " could not reach each other"
			p.Why = "the topology works again, but the link is not tested while no worker uses it"
		case s.Seen.Sub(s.Since) > separationLasts:
			p.Severity = monitor.Critical
		}
		if s.Seen.After(waited[s.Topology]) {
			waited[s.Topology] = s.Seen
		}
		l.add(&l.Topologies[i], p)
	}
}
