// SPDX-License-Identifier: Apache-2.0

// This file turns the workers' notices about field state into problems.

package problems

import (
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/telemetry/rootcause"
	"github.com/gust-stream/gust/thrift/monitor"
)

// FieldNotice is the newest notice of one kind that a component has given.
type FieldNotice struct {
	Component, Text string
	Time            time.Time
	// Restored is set if it names the stored state with which the bolt has crashed. Otherwise it says what weakens the guarantee.
	Restored bool
}

func (l check) fieldNotices(t *Topology) {
	loops := slices.ContainsFunc(t.Workers, func(w Worker) bool { return len(w.Restarts) >= monitor.CrashLoop })
	for _, n := range t.FieldNotices {
		p := monitor.Problem{Where: monitor.Where{Component: n.Component}, Since: n.Time.UnixMilli()}
		switch {
		case !n.Restored:
			why, advice, _ := strings.Cut(n.Text, ". ")
			p.Kind = "state-inexact"
			p.Severity = monitor.Notice
			p.What = "kept fields can be inexact after a crash, because of " + n.Component
			p.Why = rootcause.Abridged(why, monitor.LongestWhy)
			p.Advice = rootcause.Abridged(advice, monitor.LongestWhy)
		case loops && l.Now.Sub(n.Time) < recent:
			p.Kind = "state-suspect"
			p.Severity = monitor.Warning
			p.What = "each new worker restores the state " + n.Component + "/fields, with which the bolt keeps failing"
			p.Why = rootcause.Abridged(n.Text, monitor.LongestWhy)
			p.Advice = "read its error, since the cause may be elsewhere, such as a database. If it is a stored entry, kill the topology, and remove " +
				"one key or field with gust state forget, or reset a task with gust state rm " + t.word() +
				" --component " + termtext.ShellWord(n.Component+"/fields") + " --all-machines --task INDEX"
		default:
			continue
		}
		l.add(t, p)
	}
}
