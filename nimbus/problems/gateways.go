// SPDX-License-Identifier: Apache-2.0

// This file detects what the gateways of a topology's members report of their restarts and their buffers.

package problems

import (
	"fmt"
	"time"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/thrift/monitor"
)

// fillingDivisor gives the part of its limit from which a growing buffer is a problem.
const fillingDivisor = 10

func (l check) memberGateway(t *Topology, m *MemberSite) {
	for _, i := range m.Repeats {
		l.repeats(t, m, i)
	}
	for _, i := range m.Backlogs {
		l.unorderedBacklog(t, m, i)
	}
	for _, b := range m.Buffers {
		l.buffer(t, m, b)
	}
}

// isFilling reports whether a buffer will soon hold back its senders. A buffer that is almost empty only has a burst.
func isFilling(b multisite.Buffer) bool {
	grows := b.FullInSecs > 0 && !b.Sheds && !b.Blocked
	return grows && b.Counted >= b.Limit/fillingDivisor
}

func (l check) buffer(t *Topology, m *MemberSite, b multisite.Buffer) {
	name := fmt.Sprintf("the buffer in site %s for %s in site %s", m.Site, quoted(b.Bolt), b.Site)
	p := monitor.Problem{
		Severity: monitor.Critical, Site: b.Site, Component: b.Bolt, Key: m.Site,
		Why:    fmt.Sprintf("it has %.1f of %.1f MB", float64(b.Counted)/1e6, float64(b.Limit)/1e6),
		Advice: "check the link with gust site ls; if it is up, give the bolt more executors; gust.gateway.buffer.mb in site " + m.Site + " sets the size",
	}
	switch {
	case b.Pinned:
		p.Kind = monitor.ProblemBorderHeld
		p.What = name + " is full of delivered tuples, and senders wait"
		p.Why = fmt.Sprintf("%s, or a bolt behind it, has not acked a tuple that keeps %.1f MB on the disk", quoted(b.Bolt), float64(b.Delivered)/1e6)
		p.Advice = "make the bolt ack sooner, for example with a shorter window; or free space on the gateway's disk in site " + m.Site +
			", and raise gust.gateway.buffer.mb there"
	case b.Blocked && !m.Here: // This site's own full buffers are listed already.
		p.Kind = monitor.ProblemBorderBlocked
		p.What = name + " is full, and senders wait"
	case isFilling(b):
		p.Kind = monitor.ProblemBorderFilling
		p.Severity = monitor.Warning
		p.What = name + " is filling up"
		p.Why += fmt.Sprintf(", and will be full in about %v, when its senders have to wait", time.Duration(b.FullInSecs)*time.Second)
	default:
		return
	}
	l.add(t, p)
}

func (l check) unorderedBacklog(t *Topology, m *MemberSite, i multisite.Incident) {
	if l.Now.Sub(time.UnixMilli(i.At)) >= recent {
		return
	}
	l.add(t, monitor.Problem{
		Kind: monitor.ProblemBorderOrder, Severity: monitor.Notice, Site: m.Site, Component: i.Bolt, Since: i.At,
		What: fmt.Sprintf("%s in site %s has got a backlog out of order", quoted(i.Bolt), m.Site),
		Why:  "the tuples of another site waited during an outage, while the other input went on",
		Advice: "if this bolt, or one behind it, keeps windows by its tuples' timestamps, list that bolt in gust.topology.border.ordered " +
			"and update the topology",
	})
}

func (l check) repeats(t *Topology, m *MemberSite, i multisite.Incident) {
	at := time.UnixMilli(i.At)
	if l.Now.Sub(at) >= recent {
		return
	}
	l.add(t, monitor.Problem{
		Kind: monitor.ProblemBorderRepeats, Severity: monitor.Warning, Site: m.Site, Component: i.Bolt, Since: i.At,
		What: fmt.Sprintf("%s in site %s may have got tuples twice at %s", quoted(i.Bolt), m.Site, at.UTC().Format("15:04:05 UTC")),
		Why:  "a gateway has restarted, and a worker without the fast path cannot say which tuples it still holds, so all unacked ones were repeated",
		Advice: "check the results around that time; in site " + m.Site + ", gust explain " + t.word() +
			" names the workers that need the fast path or a restart under an upgraded supervisor",
	})
}

// behind returns the problem of a window that waits for the workers of a site.
func behind(window string, s multisite.Source, now time.Time) (_ monitor.Problem, isProblem bool) {
	p := monitor.Problem{
		Kind: monitor.ProblemWindowWaiting, Severity: monitor.Warning, Since: s.SilentSince, What: window + " waits for site " + s.Site,
		Why:    "workers there are away, are rebalanced, wait for a full buffer or catch up, so the window keeps the tuples of all sites in its memory",
		Advice: "see the other problems of site " + s.Site + "; gust.topology.border.wait.secs limits such a wait",
	}
	if s.GivenUp {
		p.Kind = monitor.ProblemWindowIncomplete
		p.Severity = monitor.Critical
		p.What = window + " goes on without site " + s.Site
		p.Why = "workers there have been away or held back for longer than gust.topology.border.wait.secs, so their tuples will be late"
	}
	return p, s.GivenUp || now.Sub(time.UnixMilli(s.SilentSince)) >= waitPatience
}
