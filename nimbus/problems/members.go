// SPDX-License-Identifier: Apache-2.0

// This file detects the problems that a multi-site topology has in its other sites and on the way between them.

package problems

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// waitPatience is how long a window may wait for a site, so that a usual start is no problem.
	waitPatience = 20 * time.Second
	// backlogPatience is the age from which a backlog is a problem.
	backlogPatience = 30 * time.Second
)

// MemberSite is one site of a multi-site topology.
type MemberSite struct {
	Site string
	// Here is true for this site. Runs is true if the member has tasks.
	Here, Runs bool
	// Condition is zero if it is not current.
	multisite.Condition
}

func (l check) members(t *Topology) {
	for i := range t.Members {
		m := &t.Members[i]
		l.unreachableMember(t, m)
		l.memberGateway(t, m)
		for _, f := range m.Faults {
			l.memberFault(t, m, f)
		}
		for _, s := range m.Sources {
			l.source(t, m, s)
		}
		for _, d := range m.Disorders {
			l.disorder(t, d)
		}
	}
	for _, d := range t.Disorders {
		l.disorder(t, d)
	}
	for _, s := range t.Flow.Borders {
		l.backlog(t, s)
	}
}

func (l check) unreachableMember(t *Topology, m *MemberSite) {
	i := slices.IndexFunc(l.Away, func(a UnreachableSite) bool { return a.Site == m.Site })
	if i < 0 || !m.Runs {
		return
	}
	l.add(t, monitor.Problem{
		Kind: monitor.ProblemMemberAway, Severity: monitor.Warning, Site: m.Site, Since: l.Away[i].Since.UnixMilli(),
		What: "site " + m.Site + ", which runs a part of the topology, is unreachable",
		Why:  cmp.Or(l.Away[i].Why, "it does not answer") + "; the state of its workers is unknown",
		Advice: "check its gateway and the network path to it (gust site ls); if it is lost, " +
			"update the topology with a placement that does not name it",
	})
}

func (l check) memberFault(t *Topology, m *MemberSite, f multisite.Fault) {
	if m.Here { // This site's own problems are listed already.
		return
	}
	l.add(t, monitor.Problem{
		Kind: monitor.ProblemMemberWorker, Severity: monitor.Critical, Site: m.Site, Key: fmt.Sprintf("%s/%s/%d", f.Kind, f.Host, f.Port),
		What: "in site " + m.Site + ", " + f.What, Why: f.Why, Advice: "in site " + m.Site + ", " + f.Advice,
	})
}

// source reports a site that feeds a window in the member m.
func (l check) source(t *Topology, m *MemberSite, s multisite.Source) {
	window := fmt.Sprintf("the window %s in site %s", quoted(s.Window), m.Site)
	add := func(p monitor.Problem) {
		p.Where = monitor.Where{Site: s.Site, Component: s.Window}
		p.Key = m.Site
		l.add(t, p)
	}
	switch {
	case s.Behind:
		p, isProblem := behind(window, s, l.Now)
		isPlanned := !s.GivenUp && t.Flow.Status == storm.TopologyStatus_REBALANCING.String()
		if isProblem && !isPlanned {
			add(p)
		}
	case s.GivenUp:
		add(monitor.Problem{
			Kind: monitor.ProblemWindowIncomplete, Severity: monitor.Critical, Since: s.SilentSince, What: window + " goes on without site " + s.Site,
			Why:    "nothing has arrived from there for longer than gust.topology.border.wait.secs, so its tuples will be late",
			Advice: "check the link between the two sites with gust site ls",
		})
	case s.SilentSince != 0 && l.Now.Sub(time.UnixMilli(s.SilentSince)) >= waitPatience:
		add(monitor.Problem{
			Kind: monitor.ProblemWindowWaiting, Severity: monitor.Warning, Since: s.SilentSince, What: window + " waits for site " + s.Site,
			Why: "that site is unreachable or its workers have not started, so the tuples of all sites wait in their gateways",
			Advice: "check the link between the two sites with gust site ls; if the site is lost, update the topology with a placement " +
				"that does not name it; gust.topology.border.wait.secs limits such a wait",
		})
	}
	if s.Unordered {
		add(monitor.Problem{
			Kind: monitor.ProblemWindowUnordered, Severity: monitor.Notice, What: window + " does not wait for site " + s.Site,
			Why:    "its tuples have no stamps, because an older release of gust sends them or has buffered them",
			Advice: "upgrade the gateway and Nimbus of site " + s.Site + "; until then, a delay makes its tuples late",
		})
	}
	if s.AheadSecs != 0 {
		add(monitor.Problem{
			Kind: monitor.ProblemSiteClock, Severity: monitor.Warning, What: "the clocks of the gateways in sites " + s.Site + " and " + m.Site + " differ",
			Why:    fmt.Sprintf("they differ by %d s, so %s gets the sites' tuples shifted by that much", max(s.AheadSecs, -s.AheadSecs), window),
			Advice: "synchronize the clocks of both machines, for example with NTP",
		})
	}
}

func (l check) disorder(t *Topology, d multisite.Disorder) {
	l.add(t, monitor.Problem{
		Kind: monitor.ProblemWindowOrder, Severity: monitor.Notice, Component: d.Window, Key: d.Cause,
		What: d.What(), Why: d.Why, Advice: d.Advice,
	})
}

func (l check) backlog(t *Topology, s monitor.BorderStream) {
	age := time.Duration(s.OldestMillis) * time.Millisecond
	if age < backlogPatience || s.Unknown {
		return
	}
	p := monitor.Problem{
		Kind: monitor.ProblemBorderBacklog, Severity: monitor.Warning, Site: s.ToSite, Component: s.To, Key: s.FromSite + "/" + s.From + "/" + s.Stream,
		Since:  l.Now.Add(-age).UnixMilli(),
		What:   fmt.Sprintf("tuples of %s wait in site %s for %s in site %s", quoted(s.From), s.FromSite, quoted(s.To), s.ToSite),
		Why:    fmt.Sprintf("the oldest tuple of the stream %s has waited for %v", s.Stream, age.Round(time.Second)),
		Advice: "check the link with gust site ls; if it is up, give the bolt more executors, or send less by filtering in site " + s.FromSite,
	}
	if awaited := t.awaitedIn(s.ToSite, s.To); awaited != "" && awaited != s.FromSite {
		p.Why += ", because a window waits for site " + awaited
		p.Advice = "see the problem window-waiting"
	}
	l.add(t, p)
}

// awaitedIn returns a site for which a bolt, or a window behind it, waits in its own site, or "". The bolt "" stands for any bolt.
func (t *Topology) awaitedIn(site, bolt string) string {
	after := downstream(t.Flow, bolt)
	for i := range t.Members {
		for _, s := range t.Members[i].Sources {
			isFed := bolt == "" || s.Window == bolt || after[s.Window]
			if t.Members[i].Site == site && isFed && s.SilentSince != 0 && !s.GivenUp {
				return s.Site
			}
		}
	}
	return ""
}
