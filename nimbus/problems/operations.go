// SPDX-License-Identifier: Apache-2.0

// This file reports what operators have begun, and what has become of it: updates and drains. It also compares the machines' clocks.

package problems

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/thrift/monitor"
)

const (
	// rollbackShown is how long an automatic rollback stays listed, unless another version follows.
	rollbackShown = 24 * time.Hour
	// MaxClockSkew is the difference from which a clock is reported. It is far above the time that a report takes to arrive.
	MaxClockSkew = 30 * time.Second
)

// versions reports an update that is in progress, a failed version that still runs, or the rollback that has followed one.
func (l check) versions(t *Topology) {
	all := t.begunVersions()
	if len(all) < 2 {
		return
	}
	last := &all[len(all)-1]
	before := &all[len(all)-2]
	p := monitor.Problem{Severity: monitor.Notice, Since: last.Time, Advice: "gust history " + t.word() + " lists the versions and their changes"}
	switch {
	case last.Status == update.Failed:
		p.Kind = monitor.ProblemVersionFailed
		p.Severity = monitor.Warning
		p.What = fmt.Sprintf("version %d has failed, and still runs", last.Number)
		p.Why = last.Why
		p.Advice = "submit a corrected build as an update"
		if good := lastGood(all); good > 0 {
			p.Advice += fmt.Sprintf(", or return to an earlier one: gust rollback %s --to %d", t.word(), good)
		}
		if t.isHeldByFailure() {
			p.Severity = monitor.Critical
			p.What = fmt.Sprintf("version %d has failed, and no worker runs", last.Number)
			p.Why = t.Held
		}
	case last.Kind == update.Reverted && l.Now.Sub(time.UnixMilli(last.Time)) < rollbackShown:
		p.Kind = monitor.ProblemRolledBack
		p.What = fmt.Sprintf("version %d has failed, and was rolled back to version %d", before.Number, last.Restores)
		p.Why = before.Why
		if !last.Status.Settled() {
			p.Severity = monitor.Warning
			p.What = fmt.Sprintf("version %d has failed, and is being rolled back to version %d", before.Number, last.Restores)
		}
	case !last.Status.Settled():
		p.Kind = monitor.ProblemUpdating
		p.What = fmt.Sprintf("version %d, by %s, is %s", last.Number, last.By, last.Status)
		p.Why = cmp.Or(last.Why, "Nimbus is replacing the previous version")
		p.Advice = "wait; " + p.Advice
	default:
		return
	}
	l.add(t, p)
}

func (t *Topology) begunVersions() []update.Version {
	return slices.DeleteFunc(slices.Clone(t.Versions), func(x update.Version) bool { return x.Status == update.Abandoned })
}

// isHeldByFailure reports whether an update has failed before its workers were allowed to start.
func (t *Topology) isHeldByFailure() bool {
	all := t.begunVersions()
	return t.Held != "" && len(all) > 1 && all[len(all)-1].Status == update.Failed
}

// lastGood returns the number of the newest version that has not failed, and that the last one does not restore. It is 0 if there is none.
func lastGood(all []update.Version) int {
	last := all[len(all)-1]
	for _, v := range slices.Backward(all) {
		if v.Status != update.Failed && v.Number != last.Restores && (v.Restores == 0 || v.Restores != last.Restores) {
			return v.Number
		}
	}
	return 0
}

func (l check) drains() {
	for _, d := range l.Drained {
		if slices.ContainsFunc(l.Drains, func(stuck Drain) bool { return stuck.Host == d.Host }) {
			continue
		}
		p := monitor.Problem{
			Kind: monitor.ProblemDrained, Severity: monitor.Notice, Supervisor: d.Host, Host: d.Host, Since: d.Since.UnixMilli(),
			What: d.Host + " is being drained", Why: cmp.Or(d.By, "an operator") + " has drained it, so it gets no work and its slots do not count",
			Advice: "gust drain shows what is left on it; to bring it back: gust drain " + d.Host + " --undo",
		}
		if d.Done {
			p.What = d.Host + " is drained"
			p.Advice = "to bring it back: gust drain " + d.Host + " --undo"
		}
		l.add(nil, p)
	}
}

// clocks reports all skewed clocks as one problem, because it is often that of Nimbus which is wrong.
func (l check) clocks() {
	if len(l.Clocks) == 0 {
		return
	}
	worst := slices.MaxFunc(l.Clocks, func(a, b Clock) int {
		return cmp.Or(cmp.Compare(a.Ahead.Abs().Round(time.Minute), b.Ahead.Abs().Round(time.Minute)), cmp.Compare(b.Host, a.Host))
	})
	direction := "ahead of"
	if worst.Ahead < 0 {
		direction = "behind"
	}
	p := monitor.Problem{
		Kind: monitor.ProblemClockSkew, Severity: monitor.Warning, Host: worst.Host, What: "the clock on " + worst.Host + " differs from that of Nimbus",
		Why:    fmt.Sprintf("it is %v %s it, which shifts the times of logs, errors and windows", worst.Ahead.Abs().Round(time.Second), direction),
		Advice: "synchronize the clocks of both machines with NTP",
	}
	if len(l.Clocks) > 1 {
		p.Why += fmt.Sprintf("; %d of the %d supervisors differ", len(l.Clocks), l.Supervisors)
	}
	l.add(nil, p)
}
