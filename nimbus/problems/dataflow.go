// SPDX-License-Identifier: Apache-2.0

// This file detects problems of dataflows. Their stages ack nothing and share the cores of their workers, so most checks of spouts and
// bolts do not apply.

package problems

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/gust-stream/gust/thrift/monitor"
)

// checkpointPatience replaces a shorter checkpoint timeout, so that a usual start or recovery is no problem.
const checkpointPatience = 40 * time.Second

func (l check) dataflow(t *Topology) {
	d := t.Flow.Dataflow
	halted := slices.DeleteFunc(slices.Clone(d.Replicas), func(r monitor.Replica) bool { return r.Phase != monitor.Halted })
	others := slices.DeleteFunc(slices.Clone(d.Replicas), func(r monitor.Replica) bool { return r.Phase == monitor.Halted })
	if len(halted) > 0 {
		l.halted(t, &halted[0], len(others) > 0)
	}
	if len(others) == 0 {
		return // its errors and its missing checkpoints have the same cause
	}
	slowest := slices.MaxFunc(others, func(a, b monitor.Replica) int { return cmp.Compare(a.WaitMillis, b.WaitMillis) })
	l.checkpoints(t, &slowest, len(d.Replicas) > 1)
	for i := range t.Flow.Components {
		l.recentError(t, &t.Flow.Components[i], "stage")
	}
	for _, s := range t.Stragglers {
		l.straggler(t, s)
	}
	for i := range d.Crossings {
		l.crossing(t, &d.Crossings[i])
	}
	for i := range d.Stages {
		l.unreachableSource(t, &d.Stages[i])
		if stage := &d.Stages[i]; stage.Bottleneck && !slices.ContainsFunc(t.Stragglers, func(s Straggler) bool { return s.Component == stage.ID }) {
			l.bottleneck(t, stage)
		}
	}
}

// subject names a replica if that is needed to distinguish it from the other.
func subject(r *monitor.Replica, distinguish bool) string {
	if r.Site != "" {
		return "the dataflow in site " + r.Site
	}
	if distinguish {
		return fmt.Sprintf("replica %d of the dataflow", r.Number)
	}
	return "the dataflow"
}

func (l check) halted(t *Topology, r *monitor.Replica, alone bool) {
	l.add(t, monitor.Problem{
		Kind: monitor.ProblemDataflowHalted, Severity: monitor.Critical, What: subject(r, alone) + " has halted", Why: r.Reason,
		Advice: "remove the cause, and then restart one of its workers, or kill it and submit it again; it continues from its last checkpoint",
	})
}

func (l check) checkpoints(t *Topology, r *monitor.Replica, replicated bool) {
	limit := max(r.TimeoutMillis, checkpointPatience.Milliseconds())
	warnAt := max(limit/3, checkpointPatience.Milliseconds()/2)
	if r.Phase == monitor.Running {
		warnAt = limit / 4
	}
	if r.WaitMillis < warnAt {
		return
	}
	p := monitor.Problem{
		Kind: monitor.ProblemCheckpointsStalled, Severity: monitor.Warning, Since: l.Now.UnixMilli() - r.WaitMillis,
		What:   subject(r, replicated) + " commits no checkpoints",
		Why:    fmt.Sprintf("none for %d s, and it is %s", r.WaitMillis/1000, r.Phase),
		Advice: "look for an error, a dead worker or a slow stage; a transactional sink's output appears only with a commit",
	}
	if r.Reason != "" {
		p.Why += ": " + r.Reason
	}
	if r.WaitMillis >= limit {
		p.Severity = monitor.Critical
	}
	l.add(t, p)
}

func (l check) unreachableSource(t *Topology, s *monitor.Stage) {
	if s.Unreachable > 0 {
		l.add(t, monitor.Problem{
			Kind: monitor.ProblemSourceUnreachable, Severity: monitor.Critical, Component: s.ID, What: "source " + s.ID + " cannot reach its input",
			Why:    fmt.Sprintf("there is no answer for %d of its %d splits, so its backlog is unknown", s.Unreachable, s.Splits),
			Advice: "check the system that it reads from, and the network; the stage's error has the cause",
		})
	}
}

func (l check) bottleneck(t *Topology, s *monitor.Stage) {
	advice := fmt.Sprintf("make its functions faster, or give the dataflow more workers: storm rebalance %s -n %d", t.word(), 2*t.Flow.Workers)
	switch {
	case s.Saturating:
	case s.Kind == monitor.Outbox:
		advice = "send less to the other site, or submit the dataflow with more OutboxTasks under a new name, where its state begins empty"
	case s.Kind == monitor.Sink:
		advice = "check the system that it writes to"
	case s.Busy >= working && s.Busy > s.Load/2 && s.Tasks > 2:
		advice = "one task does most of its work, so more workers would not help; use keys whose values are more even"
	}
	why := fmt.Sprintf("its senders wait for it at least half of the time, and its busiest task works %.0f%% of the time", 100*s.Busy)
	if s.Saturating {
		why = "all cores of a worker are busy, and this stage takes the largest share of them; a further worker needs another machine"
	}
	l.keep(t, monitor.Problem{
		Kind: monitor.ProblemOverloaded, Severity: monitor.Warning, Component: s.ID, What: "stage " + s.ID + " is overloaded",
		Why: why, Advice: advice,
	}, swings)
}

// statesForReplicas returns the states whose missing replicas are one problem each. The stages of a dataflow all have state and share one
// setting, so they are added up to a State without a component.
func (t *Topology) statesForReplicas() []State {
	if t.Flow.Dataflow == nil {
		return t.States
	}
	var all State
	for _, s := range t.States {
		all.Bare, all.Short, all.Wanted = all.Bare+s.Bare, all.Short+s.Short, max(all.Wanted, s.Wanted)
	}
	return []State{all}
}
