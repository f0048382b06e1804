// SPDX-License-Identifier: Apache-2.0

// This file says what a placement over several sites means where that may surprise, and what a failover has done to it.

package problems

import (
	"fmt"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/thrift/monitor"
)

// Placement has the findings about the sites of a topology's tasks. It is zero for a topology in one site.
type Placement struct {
	// Home is the topology's home if that is another site, and otherwise "".
	Home          string
	DividedSpouts []Spread
	Shuffles      []CrossingShuffle
	SharedSources []SharedSource
	Absences      []Absence
	// Unreplicated lists the regional components that have keyed state here, although this site is to replicate such state to its standby.
	Unreplicated []string
}

// Spread is a component with its sites.
type Spread struct {
	Component string
	Sites     []string
}

// CrossingShuffle is a shuffle whose tuples can leave their site.
type CrossingShuffle struct{ From, To Spread }

// SharedSource is a regional spout with those of its sites that read the same topics.
type SharedSource struct {
	Spread
	Topics []string
}

// Absence counts the tasks of a component that a failover has taken from one site to another.
type Absence struct {
	Component, From, To string
	Tasks               int
}

func (l check) placement(t *Topology) {
	for _, s := range t.Placement.DividedSpouts {
		l.add(t, monitor.Problem{
			Kind: monitor.ProblemSpoutDivided, Severity: monitor.Notice, Component: s.Component,
			What: fmt.Sprintf("the tasks of the spout %q are divided among the sites %s", s.Component, strings.Join(s.Sites, ", ")),
			Why:  "the sites share the partitions of one source; if each site has a source of its own, a part of each is never read",
			Advice: "to read all of each site's source, list the spout in " + config.GustTopologyRegional +
				"; that needs a source in each region, or every record is read once for each",
		})
	}
	for _, s := range t.Placement.Shuffles {
		l.add(t, monitor.Problem{
			Kind: monitor.ProblemShuffleCrosses, Severity: monitor.Notice, Component: s.To.Component, Key: s.From.Component,
			What: fmt.Sprintf("the shuffle from %q to %q crosses between sites", s.From.Component, s.To.Component),
			Why: fmt.Sprintf("a tuple from %s can go to any task in %s, also if its own site has one",
				strings.Join(s.From.Sites, " or "), strings.Join(s.To.Sites, " or ")),
			Advice: "if these tuples must stay in their site, give both components the same sites, and list them in " + config.GustTopologyRegional,
		})
	}
	for _, s := range t.Placement.SharedSources {
		l.add(t, monitor.Problem{
			Kind: monitor.ProblemSourceShared, Severity: monitor.Critical, Component: s.Component,
			What: fmt.Sprintf("the regions of the spout %q read the same records, which therefore count twice or more", s.Component),
			Why:  fmt.Sprintf("the sites %s read %s of the same Kafka cluster", strings.Join(s.Sites, ", "), quoted(s.Topics...)),
			Advice: fmt.Sprintf("give each region its own brokers with %s in %s, or remove the spout from %s so that the sites share the partitions",
				config.GustKafkaSpouts, config.GustTopologySiteConf, config.GustTopologyRegional),
		})
	}
	for _, id := range t.Placement.Unreplicated {
		l.add(t, monitor.Problem{
			Kind: monitor.ProblemStateRegional, Severity: monitor.Warning, Component: id,
			What:   fmt.Sprintf("the keyed state of %q is not replicated to the standby site", id),
			Why:    config.GustStateStandby + " is set, but the state of a regional component stays in its site",
			Advice: "back that state up in each region; see docs/operate/backup.md",
		})
	}
	for _, a := range t.Placement.Absences {
		l.add(t, t.absence(a))
	}
}

func (t *Topology) absence(a Absence) monitor.Problem {
	when := "when site " + a.From + " is back"
	if t.Placement.Home != "" {
		when += ", and in site " + t.Placement.Home
	}
	return monitor.Problem{
		Kind: monitor.ProblemTasksDisplaced, Severity: monitor.Warning, Site: a.From, Component: a.Component, Key: a.To,
		What: fmt.Sprintf("a failover has left %s of %q away from site %s", count(a.Tasks, "task"), a.Component, a.From),
		Why:  fmt.Sprintf("site %s has taken over, and tasks do not return by themselves; a source that only site %s has is not read meanwhile", a.To, a.From),
		Advice: fmt.Sprintf("%s, run: gust slide %s %s --tasks %d --to %s",
			when, t.word(), termtext.ShellWord(a.To+"/"+a.Component), a.Tasks, a.From),
	}
}
