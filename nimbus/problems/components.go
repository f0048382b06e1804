// SPDX-License-Identifier: Apache-2.0

// This file detects problems of spouts and bolts.

package problems

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/telemetry/rootcause"
	"github.com/gust-stream/gust/nimbus/rates"
	"github.com/gust-stream/gust/thrift/monitor"
)

const (
	// bursts is how long an intermittent problem stays listed. Tuples, for example, time out in bursts.
	bursts = time.Minute
	// swings is how long an overload stays listed, so that the problem of a bolt at its limit does not flap.
	swings = 20 * time.Second
	// recent is how long an error counts.
	recent = 10 * time.Minute
	// warningFail and criticalFail are the fractions of failed tuples that make a warning and a critical problem.
	warningFail, criticalFail = 0.01, 0.5
	// working is the capacity below which a bolt with a full queue is not the cause: it waits for the bolts after it.
	working = 0.5
)

func (l check) components(t *Topology) {
	for _, s := range t.Stragglers {
		l.straggler(t, s)
	}
	for _, c := range t.Crashes {
		l.add(t, monitor.Problem{
			Kind: monitor.ProblemChildRestarting, Severity: monitor.Critical, Component: c.Component, Host: c.Host, Port: c.Port,
			What: "the process of " + quoted(c.Component) + " keeps restarting", Why: fmt.Sprintf("%s in a row: %s", count(c.Restarts, "restart"), c.Why),
			Advice: fmt.Sprintf("read all of it with storm get-errors %s, or in the worker.log on %s:%d", t.word(), c.Host, c.Port),
		})
	}
	var failers []string
	spoutsFail := false
	for i := range t.Flow.Components {
		if c := &t.Flow.Components[i]; c.Kind == monitor.Bolt && c.Failed > 0 {
			failers = append(failers, c.ID)
		} else if failedPart(c) >= warningFail {
			spoutsFail = true
		}
	}
	for i := range t.Flow.Components {
		c := &t.Flow.Components[i]
		if failedPart(c) >= warningFail && (c.Kind == monitor.Spout || !spoutsFail) { // A failure is reported only once.
			l.failing(t, c, failers)
		}
		crashes := slices.ContainsFunc(t.Crashes, func(crash Crash) bool { return crash.Component == c.ID })
		straggles := slices.ContainsFunc(t.Stragglers, func(s Straggler) bool { return s.Component == c.ID })
		// More executors would help neither a bolt that fails most tuples, nor one that waits for a lost supervisor's state server.
		hasOtherCause := crashes || straggles || failedPart(c) >= criticalFail || slices.ContainsFunc(t.Workers, func(w Worker) bool { return w.Lost })
		if c.BackPressure && c.Capacity >= working && !hasOtherCause {
			l.busy(t, c)
		}
		if !crashes {
			l.recentError(t, c, c.Kind)
		}
		l.lateTuples(t, c)
	}
	l.stalls(t)
	l.fieldNotices(t)
	l.fastPathOff(t)
	l.droppedTuples(t)
	l.delayedReplay(t)
	l.heldTuples(t)
	l.commitBound(t)
}

// downstream returns the components that id feeds, directly or indirectly.
func downstream(f *monitor.Flow, id string) map[string]bool {
	takers, found := map[string][]string{}, map[string]bool{}
	for i := range f.Edges {
		takers[f.Edges[i].From] = append(takers[f.Edges[i].From], f.Edges[i].To)
	}
	for next := []string{id}; len(next) > 0; next = next[1:] {
		for _, to := range takers[next[0]] {
			if !found[to] {
				found[to], next = true, append(next, to)
			}
		}
	}
	return found
}

// fatalError returns the component whose error has preceded a worker's last restart, or nil. An exception ends a Java worker.
func (t *Topology) fatalError(w *Worker) *monitor.Component {
	const shutdown = time.Minute
	for i := range t.Flow.Components {
		c := &t.Flow.Components[i]
		if e := c.Error; e != nil && w.HeapMB > 0 && e.Host == w.Host && e.Port == w.Port && w.Restarts[len(w.Restarts)-1].Sub(time.UnixMilli(e.Time)).Abs() < shutdown {
			return c
		}
	}
	return nil
}

// endedWorker reports whether a component's last error is the cause that the problem of its worker's restarts already gives.
func (t *Topology) endedWorker(c *monitor.Component) bool {
	cause := rootcause.Of(errcode.WithoutWorkerLine(c.Error.Text))
	message := strings.TrimSpace(cause[strings.LastIndexByte(cause, ':')+1:])
	for i := range t.Workers {
		if w := &t.Workers[i]; len(w.Restarts) > 0 && t.fatalError(w) == c && message != "" && strings.HasSuffix(w.LastDeath, message) {
			return true
		}
	}
	return false
}

// recentError reports a component's last error, if that is recent. noun says what the component is.
func (l check) recentError(t *Topology, c *monitor.Component, noun string) {
	if e := c.Error; e != nil && l.Now.Sub(time.UnixMilli(e.Time)) < recent && !t.endedWorker(c) {
		l.add(t, monitor.Problem{
			Kind: monitor.ProblemErrors, Severity: monitor.Warning, Component: c.ID, Host: e.Host, Port: e.Port, Since: e.Time,
			What: noun + " " + c.ID + " reported an error", Why: rootcause.Of(e.Text),
			Advice: cmp.Or(kryoAdvice(e.Text), fmt.Sprintf("read all of it with storm get-errors %s, or in the worker.log on %s:%d", t.word(), e.Host, e.Port)),
		})
	}
}

func failedPart(c *monitor.Component) float64 {
	if c.Failed == 0 {
		return 0
	}
	return c.Failed / (c.Failed + c.Acked)
}

func (l check) failing(t *Topology, c *monitor.Component, failers []string) {
	p := monitor.Problem{
		Kind: monitor.ProblemFailing, Severity: monitor.Warning, Component: c.ID,
		What: fmt.Sprintf("%.0f%% of the tuples of %s %s fail", 100*failedPart(c), c.Kind, c.ID), Advice: "read the errors and logs of the bolts that fail them",
	}
	if failedPart(c) >= criticalFail {
		p.Severity = monitor.Critical
	}
	switch {
	case c.Kind == monitor.Bolt:
		p.Why = "its own code fails them"
		if c.Error != nil && l.Now.Sub(time.UnixMilli(c.Error.Time)) < bursts { // The worker fails the tuples of a child process that has ended.
			p.Why = "it has reported this error: " + rootcause.Of(c.Error.Text)
		}
		p.Advice = "read its errors and its worker.log"
	case len(failers) > 0:
		p.Why = "they are failed by " + quoted(failers[:min(len(failers), 5)]...)
	case hasFailedEarly(t):
		p.Severity = monitor.Notice
		p.Why = "they were lost with a worker, and have failed before their timeout so that the spout can replay them"
		p.Advice = "nothing, unless workers are lost again and again; gust events shows why that worker has ended"
		if len(t.Members) > 0 {
			p.Why = "they were lost with a worker or a gateway, and have failed before their timeout so that the spout can replay them"
			p.Advice = "nothing, unless that happens again and again; gust events shows what has ended"
		}
	default:
		p.Why = fmt.Sprintf("no bolt fails any, so they are not acked within %d s", t.TimeoutSecs)
		p.Why += t.suspects(c.ID)
		p.Advice = "look for a dead worker, an overloaded bolt or one that does not ack; else lower topology.max.spout.pending or raise topology.message.timeout.secs"
	}
	l.keep(t, p, bursts)
}

// mainGrouping returns the grouping of a bolt's busiest inputs, or "" if they have several.
func mainGrouping(f *monitor.Flow, bolt string) (grouping string) {
	most := math.Inf(-1)
	for i := range f.Edges {
		switch e := &f.Edges[i]; {
		case e.To != bolt || e.Rate < most:
		case e.Rate > most:
			most, grouping = e.Rate, e.Grouping
		case e.Grouping != grouping:
			grouping = ""
		}
	}
	return grouping
}

// AdvisedGrowth is the factor by which the advice for an overloaded bolt lets the autoscaler multiply its executors.
const AdvisedGrowth = 4

func (l check) overloaded(t *Topology, c *monitor.Component) {
	orAutoscale := func(verb string) string {
		if slices.Contains(t.Unscalable, c.ID) {
			return ""
		}
		return fmt.Sprintf("; or let Nimbus %s: gust autoscale %s %s --max %d",
			verb, t.word(), termtext.ShellWord(c.ID), AdvisedGrowth*c.Executors)
	}
	advice := "make it faster, or submit it with more tasks, because each has an executor of its own already" + orAutoscale("add them")
	switch grouping := mainGrouping(t.Flow, c.ID); {
	case c.ShortOfCPU != "":
		advice = "make it faster, or give it more processors by adding machines or by moving other work off " + c.ShortOfCPU +
			"; the processors there are used up, so more tasks on that machine would not help"
	case grouping == "global":
		advice = "make it faster, or aggregate in a bolt before it: its global grouping sends every tuple to one task"
	case grouping == "all" && c.Tasks <= c.Executors:
		advice = "make it faster, or send it fewer tuples: its all grouping sends every tuple to each task"
	case c.Tasks > c.Executors:
		advice = fmt.Sprintf("give it more executors: storm rebalance %s -e %s=%d",
			t.word(), termtext.ShellWord(c.ID), min(c.Tasks, 2*c.Executors)) + orAutoscale("choose")
	}
	why := fmt.Sprintf("its busiest executor works %.0f%% of the time", 100*min(c.Capacity, 1))
	if c.Latency > 0 {
		why += fmt.Sprintf(", at %.3g ms a tuple", c.Latency)
	}
	why += ", so its senders wait"
	if c.Queued > 0 {
		why += "; its queue has " + count(int(c.Queued), "tuple")
	}
	if c.ShortOfCPU != "" {
		why += "; its worker is short of processors"
	}
	key := l.keep(t, monitor.Problem{
		Kind: monitor.ProblemOverloaded, Severity: monitor.Warning, Component: c.ID, What: "bolt " + c.ID + " is overloaded",
		Why: why, Advice: advice,
	}, swings)
	l.tolerate(key, rates.Patience(t.timeout())-rates.ShortestPatience) // With a long timeout, a burst may take a while.
}

func (l check) straggler(t *Topology, s Straggler) {
	p := monitor.Problem{
		Kind: monitor.ProblemStraggler, Severity: monitor.Warning, Where: s.Where, Since: s.Since.UnixMilli(), Why: s.Why,
		What: fmt.Sprintf("task %d of %q is behind its siblings", s.Task, s.Component), Advice: "find out what makes its tuples heavier",
	}
	switch {
	case s.Skew:
		p.Kind = monitor.ProblemSkew
		p.What = fmt.Sprintf("task %d of %q gets more than its share", s.Task, s.Component)
		p.Advice = "group by fields whose values are more even, or aggregate before the grouping"
	case s.Machine:
		p.Advice = fmt.Sprintf("check %s, or move the task: gust move %s --task %d", s.Host, t.word(), s.Task)
	}
	l.add(t, p)
}
