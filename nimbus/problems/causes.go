// SPDX-License-Identifier: Apache-2.0

// This file keeps one cause to one problem, and the text of a problem to a length that people can read.

package problems

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/telemetry/rootcause"
	"github.com/gust-stream/gust/thrift/monitor"
)

const (
	// These bound the texts of a problem, in characters. Topologies choose the names and the errors in them.
	longestName  = 300
	longestCause = 1200
)

// dropConsequences removes the problems that only repeat the shortage of room on their host, and names their topologies in that problem.
func (l check) dropConsequences() {
	for _, full := range l.Full {
		var hit []string
		maps.DeleteFunc(l.found, func(_ string, f finding) bool {
			follows := f.Topology != "" && f.Host == full.Host && errcode.NoRoomForState.In(f.Why)
			if follows {
				hit = append(hit, f.Name)
			}
			return follows
		})
		key := "state-full/" + full.Supervisor
		if cause, found := l.found[key]; found && len(hit) > 0 {
			slices.Sort(hit)
			cause.Why += "; this stops tasks of " + quoted(slices.Compact(hit)...)
			l.found[key] = cause
		}
	}
}

// word returns the topology's name for a command in an advice.
func (t *Topology) word() string { return termtext.ShellWord(t.Flow.Name) }

// quoted lists names that no noun introduces, and that would otherwise read as words of their sentence.
func quoted(names ...string) string {
	marked := make([]string, len(names))
	for i, name := range names {
		marked[i] = strconv.Quote(name)
	}
	return strings.Join(marked, ", ")
}

// bounded returns a problem with abridged texts, so that one topology cannot make the list of all too large to send.
func bounded(p monitor.Problem) monitor.Problem {
	p.Key = rootcause.Abridged(p.Key, longestCause)
	p.Component = rootcause.Abridged(p.Component, longestName)
	p.What = rootcause.Abridged(p.What, longestName)
	p.Why = rootcause.Abridged(p.Why, longestCause)
	p.Advice = rootcause.Abridged(p.Advice, longestCause)
	return p
}
