// SPDX-License-Identifier: Apache-2.0

// This file detects event-time windows that drop tuples.

package problems

import (
	"time"

	"github.com/gust-stream/gust/thrift/monitor"
)

func (l check) lateTuples(t *Topology, c *monitor.Component) {
	if c.Late == 0 || time.Duration(c.LateAgoSecs)*time.Second >= recent {
		return
	}
	p := monitor.Problem{
		Kind: monitor.ProblemLateTuples, Severity: monitor.Warning, Component: c.ID,
		What: "the window " + quoted(c.ID) + " drops late tuples",
		Why:  "it has acked and left out " + count(int(c.Late), "tuple") + " whose timestamps were older than its lag allows",
		Advice: "raise its lag (withLag), or let a bolt read its late tuples (withLateTupleStream); " +
			"a source that catches up after an outage also causes them",
	}
	if c.LateForMemory > 0 {
		p.Why += "; for " + count(int(c.LateForMemory), "tuple") + ", the cause is that its heap was too small to wait for the rest of a backlog"
		p.Advice = "give its workers more heap, or the window more executors, so that it can keep the backlog of an outage or an update"
	}
	l.add(t, p)
}
