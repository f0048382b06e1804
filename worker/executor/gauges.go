// SPDX-License-Identifier: Apache-2.0

package executor

// This file measures what Storm's statistics lack: queues, how busy children are, and children that keep ending.

import (
	"fmt"
	"strings"
	"time"

	"github.com/gust-stream/gust/internal/telemetry/rootcause"
	"github.com/gust-stream/gust/thrift/monitor"
)

// loopMemory is how long after the end of a child the next end counts as one of the same crash loop. It is above the longest backoff.
const loopMemory = time.Minute

// crashes is a row of children of one task that ended. It is never changed.
type crashes struct {
	count int
	last  time.Time
	why   string
}

func (c *crashes) current() bool { return c != nil && time.Since(c.last) < loopMemory }

// crashed notes the end of a child, and reports whether that has made a crash loop of it.
func (c *child) crashed(err error) (loops bool) {
	next := &crashes{count: 1, last: time.Now(), why: fmt.Sprintf("%.*s", monitor.LongestWhy, rootcause.Of(err.Error()))}
	if before := c.crashes.Load(); before.current() {
		next.count += before.count
	}
	c.crashes.Store(next)
	return next.count == monitor.CrashLoop
}

// Gauges measures the executors of the user's components. Busy times are those since the call before.
func (e *Engine) Gauges() []monitor.Gauge {
	var all []monitor.Gauge
	for _, r := range e.crew.Load().runners {
		c := r.base()
		if c.gone.Load() || strings.HasPrefix(c.component, "__") {
			continue
		}
		g := monitor.Gauge{Task: c.first, Pending: c.unsettled.Load()}
		if !c.takesTrees {
			g.Queued, g.Full = int64(c.inbox.Size()), c.inbox.Over()
		}
		for _, t := range c.tasks {
			if t.child != nil {
				t.child.measure(&g)
			}
		}
		all = append(all, g)
	}
	return all
}

// measure adds a child to the gauge of its executor.
func (c *child) measure(g *monitor.Gauge) {
	if usage := c.config.Usage; usage != nil {
		busy, queued := usage.Read()
		if g.Queued += int64(queued); g.Busy == nil || busy > *g.Busy {
			g.Busy = &busy
		}
	}
	if row := c.crashes.Load(); row.current() && row.count > g.Restarts {
		g.Restarts, g.Why = row.count, row.why
	}
}
