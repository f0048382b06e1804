// SPDX-License-Identifier: Apache-2.0

// This file detects problems of a dataflow's edges between sites.

package problems

import (
	"cmp"
	"fmt"
	"time"

	"github.com/gust-stream/gust/thrift/monitor"
)

// crossingPatience is how long an edge may have no connection, so that a usual start or recovery is no problem.
const crossingPatience = 10 * time.Second

func (l check) crossing(t *Topology, c *monitor.Crossing) {
	edge := fmt.Sprintf("the edge from site %s to %q in site %s", c.From, c.Operator, c.To)
	p := monitor.Problem{Component: c.Outbox, Severity: monitor.Warning}
	switch {
	case c.State == monitor.CrossingHalted:
		p.Kind = monitor.ProblemEdgeHalted
		p.Severity = monitor.Critical
		p.What = edge + " has halted"
		p.Why = c.Reason
		p.Advice = "run the same build in both sites, or restore the state that was lost; see docs/multi-site/dataflows.md"
	case c.State == monitor.CrossingUnreachable && (c.Full || c.DownMillis >= crossingPatience.Milliseconds()):
		p.Kind = monitor.ProblemEdgeUnreachable
		p.Since = l.Now.UnixMilli() - c.DownMillis
		p.What = edge + " has no connection"
		p.Why = cmp.Or(c.Reason, "site "+c.To+" does not read it")
		if c.Holding {
			p.Why += fmt.Sprintf("; site %s holds event time back, so the state of %q grows with every open window", c.From, c.Operator)
		}
		p.Advice = "check the link (gust site ls) and the workers in both sites; the records wait in site " + c.From
	case c.Full:
		p.Kind = monitor.ProblemEdgeFull
		p.What = edge + " is full"
		p.Why = "the link or site " + c.To + " is slower than the sources"
		p.Advice = "send less by filtering or aggregating in site " + c.From + ", or set compress for the peer"
	default:
		return
	}
	var lasts time.Duration
	if c.Full {
		p.Why += fmt.Sprintf("; the sources that feed it in site %s are paused", c.From)
		if lasts = swings; c.State != monitor.CrossingConnected {
			p.Severity, lasts = monitor.Critical, 0
		}
	}
	l.keep(t, p, lasts)
}
