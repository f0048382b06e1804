// SPDX-License-Identifier: Apache-2.0

// This file turns the workers' notices and gauges about field state into problems.

package problems

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/telemetry/rootcause"
	"github.com/gust-stream/gust/thrift/monitor"
)

// FieldNotice is the newest notice on one subject that a component has given.
type FieldNotice struct {
	Component, Text string
	Time            time.Time
	// Restored is set if it names the stored state with which the bolt has crashed, and Large if it says that the fields approach a
	// limit. Any other notice says what weakens the guarantee.
	Restored, Large bool
}

// Halt is a reason for which tasks of a component wait, because they would skip or repeat much of their input.
type Halt struct {
	Component, Text string
	// Flag is the name of the flag that lets them go on.
	Flag string
}

func (l check) halts(t *Topology) {
	for _, h := range t.Halts {
		why, advice, _ := strings.Cut(h.Text, ". ")
		l.add(t, monitor.Problem{
			Kind: monitor.ProblemStateHalted, Severity: monitor.Critical, Component: h.Component, Key: h.Flag,
			What:   fmt.Sprintf("%q has stopped, so that keyed state does not go wrong", h.Component),
			Why:    rootcause.Abridged(why, monitor.LongestWhy),
			Advice: rootcause.Abridged(advice, monitor.LongestWhy) + " To go on, run: gust state accept " + t.word(),
		})
	}
}

func (l check) fieldNotices(t *Topology) {
	l.halts(t)
	loops := slices.ContainsFunc(t.Workers, func(w Worker) bool { return len(w.Restarts) >= monitor.CrashLoop })
	for _, n := range t.FieldNotices {
		p := monitor.Problem{Component: n.Component, Since: n.Time.UnixMilli()}
		why, advice, _ := strings.Cut(n.Text, ". ")
		switch {
		case n.Large:
			p.Kind = monitor.ProblemStateGrowing
			p.Severity = monitor.Warning
			p.What = fmt.Sprintf("the kept fields of %q grow towards a limit that ends the worker", n.Component)
			p.Why = rootcause.Abridged(why, monitor.LongestWhy)
			p.Advice = rootcause.Abridged(advice, monitor.LongestWhy)
		case !n.Restored:
			p.Kind = monitor.ProblemStateInexact
			p.Severity = monitor.Notice
			p.Key = fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(advice))) // A component can have several weaknesses.
			p.What = fmt.Sprintf("kept state can be inexact after a restart, because of the component %q", n.Component)
			p.Why = rootcause.Abridged(why, monitor.LongestWhy)
			p.Advice = rootcause.Abridged(advice, monitor.LongestWhy)
		case loops && l.Now.Sub(n.Time) < recent:
			p.Kind = monitor.ProblemStateSuspect
			p.Severity = monitor.Warning
			p.What = "each new worker restores the state " + n.Component + "/fields, with which the bolt keeps failing"
			p.Why = rootcause.Abridged(n.Text, monitor.LongestWhy)
			p.Advice = "read its error, since the cause may be elsewhere, such as a database. If it is a stored entry, kill the topology, and delete " +
				"one key or field with gust state forget, or all the state of a task with gust state rm " + t.word() +
				" --component " + termtext.ShellWord(n.Component+"/fields") + " --all-machines --task INDEX"
		default:
			continue
		}
		l.add(t, p)
	}
}

// commitBound reports the bolts whose commits limit the topology's rate. They do not if any bolt is busy all the time.
func (l check) commitBound(t *Topology) {
	const (
		limiting = 0.3
		busy     = 0.9
	)
	if slices.ContainsFunc(t.Flow.Components, func(c monitor.Component) bool { return c.Capacity >= busy }) {
		return
	}
	for i := range t.Flow.Components {
		id := t.Flow.Components[i].ID
		if share := t.CommitBound[id]; share >= limiting {
			l.keep(t, monitor.Problem{
				Kind: monitor.ProblemCommitBound, Severity: monitor.Notice, Component: id,
				What: "the commits of the kept fields of " + quoted(id) + " limit the rate",
				Why:  fmt.Sprintf("for %.0f%% of the time, tuples that only wait for a commit use up topology.max.spout.pending", 100*min(share, 1)),
				Advice: fmt.Sprintf("if the spouts can keep more tuples in memory, update the topology with %s set to %d or more",
					config.GustStateFieldsMaxWaiting, fieldstate.AdvisedWaiting),
			}, swings)
		}
	}
}
