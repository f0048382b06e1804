// SPDX-License-Identifier: Apache-2.0

// This file links the problems that follow from a site's outage to that outage, and orders the list of problems.

package problems

import (
	"cmp"
	"slices"

	"github.com/gust-stream/gust/thrift/monitor"
)

// outageKey identifies a problem that says that a site is away. Its topology is empty for a problem of the whole site.
type outageKey struct{ kind, topology, site string }

// outages has the key of each such problem.
type outages map[outageKey]string

// outageKinds returns the kinds of such problems. Each kind follows from the kinds before it.
func outageKinds() []string {
	return []string{monitor.ProblemSiteAway, monitor.ProblemMemberAway, monitor.ProblemWindowIncomplete, monitor.ProblemWindowWaiting}
}

// causeOf returns the key of the problem that says that a site is away, or "". It considers only the given kinds.
func (o outages) causeOf(topology, site string, kinds []string) string {
	isKnown := func(kind string) bool { return o[outageKey{kind, topology, site}] != "" }
	if i := slices.IndexFunc(kinds, isKnown); i >= 0 {
		return o[outageKey{kinds[i], topology, site}]
	}
	ofOwnGateway := o[outageKey{kind: monitor.ProblemSiteAway}]
	return cmp.Or(o[outageKey{monitor.ProblemSiteAway, "", site}], ofOwnGateway)
}

// linkCauses sets the Cause of each problem that follows from the outage of a site.
func linkCauses(list []monitor.Problem, topologies []Topology) {
	known := outages{}
	for i := range list {
		if p := &list[i]; slices.Contains(outageKinds(), p.Kind) {
			key := outageKey{p.Kind, p.Topology, p.Site}
			known[key] = cmp.Or(known[key], p.Key)
		}
	}
	if len(known) == 0 {
		return
	}
	byID := map[string]*Topology{}
	for i := range topologies {
		byID[topologies[i].Flow.ID] = &topologies[i]
	}
	for i := range list {
		if t := byID[list[i].Topology]; t != nil {
			list[i].Cause = known.explain(t, &list[i])
		}
	}
}

// explain returns the key of the problem from which a topology's problem follows, or "".
func (o outages) explain(t *Topology, p *monitor.Problem) string {
	switch p.Kind {
	case monitor.ProblemMemberAway:
		return o.causeOf(p.Topology, p.Site, nil)
	case monitor.ProblemWindowWaiting, monitor.ProblemWindowIncomplete:
		return o.causeOf(p.Topology, p.Site, []string{monitor.ProblemMemberAway})
	case monitor.ProblemCommitsWaiting:
		if p.Site != "" {
			return o.causeOf(p.Topology, p.Site, []string{monitor.ProblemMemberAway})
		}
	case monitor.ProblemBorderBlocked, monitor.ProblemBorderBacklog, monitor.ProblemBorderFilling, monitor.ProblemBorderShedding:
		return o.explainWait(t, p)
	case monitor.ProblemStalled, monitor.ProblemFailing:
		if ofOwnGateway := o[outageKey{kind: monitor.ProblemSiteAway}]; ofOwnGateway != "" && len(t.Members) > 0 {
			return ofOwnGateway
		}
		if i := slices.IndexFunc(t.Borders, func(b Border) bool { return b.Blocked }); i >= 0 {
			return o.explainWait(t, &monitor.Problem{Topology: p.Topology, Site: t.Borders[i].Site})
		}
	}
	return ""
}

// explainWait returns the cause for which tuples wait on their way to a site. Either that site is away, or a window there waits for another site.
func (o outages) explainWait(t *Topology, p *monitor.Problem) string {
	if cause := o.causeOf(p.Topology, p.Site, []string{monitor.ProblemMemberAway}); cause != "" {
		return cause
	}
	if awaited := t.awaitedIn(p.Site, p.Component); awaited != "" {
		return o.causeOf(p.Topology, awaited, outageKinds())
	}
	return ""
}

// severityRank is 0 for the most severe problems.
func severityRank(p *monitor.Problem) int {
	return slices.Index([]monitor.Severity{monitor.Critical, monitor.Warning, monitor.Notice}, p.Severity)
}

// outageRank is 0 for a problem that says that a site is away, and 1 for any other problem.
func outageRank(p *monitor.Problem) int {
	if slices.Contains(outageKinds(), p.Kind) {
		return 0
	}
	return 1
}

// ordered returns the problems by severity and then by age, with each cause before its consequences. A cause counts as severe as the worst
// of its consequences, and an outage precedes the other problems of its severity.
func ordered(list []monitor.Problem) []monitor.Problem {
	byCause := map[string][]*monitor.Problem{}
	for i := range list {
		byCause[list[i].Cause] = append(byCause[list[i].Cause], &list[i])
	}
	var worst func(p *monitor.Problem) int
	worst = func(p *monitor.Problem) int {
		rank := severityRank(p)
		for _, consequence := range byCause[p.Key] {
			rank = min(rank, worst(consequence))
		}
		return rank
	}
	result := make([]monitor.Problem, 0, len(list))
	var add func(cause string)
	add = func(cause string) {
		slices.SortFunc(byCause[cause], func(a, b *monitor.Problem) int {
			return cmp.Or(worst(a)-worst(b), outageRank(a)-outageRank(b), cmp.Compare(a.Since, b.Since), cmp.Compare(a.Key, b.Key))
		})
		for _, p := range byCause[cause] {
			result = append(result, *p)
			add(p.Key)
		}
	}
	add("")
	return result
}
