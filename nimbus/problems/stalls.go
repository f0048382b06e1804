// SPDX-License-Identifier: Apache-2.0

// This file reports tuples that do not move and calls that do not return. Of all components that a stall affects, it names the last.

package problems

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/nimbus/rates"
	"github.com/gust-stream/gust/thrift/monitor"
)

// shortestHang is the age from which a bolt's call explains a stall.
const shortestHang = 10 * time.Second

func (t *Topology) timeout() time.Duration { return time.Duration(t.TimeoutSecs) * time.Second }

func (t *Topology) stallOf(component string) (Stall, bool) {
	i := slices.IndexFunc(t.Stalls, func(s Stall) bool { return s.Component == component })
	if i < 0 {
		return Stall{}, false
	}
	return t.Stalls[i], true
}

func (l check) stalls(t *Topology) {
	for i := range t.Flow.Components {
		c := &t.Flow.Components[i]
		call, inCall := t.Calls[c.ID]
		stall, stalled := t.stallOf(c.ID)
		switch {
		case inCall && c.Kind == monitor.Spout: // It gets no acks meanwhile, so its pending tuples prove nothing.
			l.blockedSpout(t, c.ID, call)
		case inCall && t.hangs(c.ID, call):
			l.hungBolt(t, c.ID, call)
		case stalled && !inCall && !t.hasOtherCause(c.ID):
			l.stalled(t, c, stall)
		}
	}
}

// hangs reports whether a bolt's call has outlasted the message timeout or has stalled tuples. A slow prepare by itself does no harm.
func (t *Topology) hangs(bolt string, call rates.Call) bool {
	if call.Age() < shortestHang {
		return false
	}
	isPreparing := strings.EqualFold(call.Method, "prepare")
	if call.Age() >= t.timeout() && !isPreparing {
		return true
	}
	return t.hasStallUpTo(bolt)
}

// hasStallUpTo reports whether tuples stall at a bolt or before it.
func (t *Topology) hasStallUpTo(bolt string) bool {
	return slices.ContainsFunc(t.Stalls, func(s Stall) bool { return s.Component == bolt || downstream(t.Flow, s.Component)[bolt] })
}

// busy reports a bolt that works all the time and holds its senders back. A hanging child process looks the same, and has no stack.
func (l check) busy(t *Topology, c *monitor.Component) {
	_, hasStack := t.Calls[c.ID]
	if hasStack || c.Executed > 0 || !t.hasStallUpTo(c.ID) {
		l.overloaded(t, c)
		return
	}
	l.keep(t, monitor.Problem{
		Kind: monitor.ProblemStalled, Severity: monitor.Warning, Component: c.ID,
		What: "bolt " + c.ID + " is busy, but finishes no tuples", Why: "tuples have waited for it far longer than usual",
		Advice: "find out what it waits for, and give that a time limit; to go on for now, restart the worker on its page in the web UI",
	}, swings)
}

// hasOtherCause reports whether a stall follows from another problem of the same component or of one that comes after it.
func (t *Topology) hasOtherCause(stalled string) bool {
	after := downstream(t.Flow, stalled)
	for i := range t.Flow.Components {
		c := &t.Flow.Components[i]
		if c.ID != stalled && !after[c.ID] {
			continue
		}
		_, inCall := t.Calls[c.ID]
		_, alsoStalled := t.stallOf(c.ID)
		stalledLater := alsoStalled && c.ID != stalled && !downstream(t.Flow, c.ID)[stalled]
		overloaded := c.BackPressure && c.Capacity >= working
		crashes := slices.ContainsFunc(t.Crashes, func(crash Crash) bool { return crash.Component == c.ID })
		if inCall || stalledLater || overloaded || crashes {
			return true
		}
	}
	return false
}

func (l check) stalled(t *Topology, c *monitor.Component, s Stall) {
	p := monitor.Problem{
		Kind: monitor.ProblemStalled, Severity: monitor.Warning, Component: c.ID, Since: l.Now.Add(-s.Wait).UnixMilli(),
		What: "bolt " + c.ID + " does not get to its tuples", Why: fmt.Sprintf("some have waited for it for %v or longer", s.Wait.Round(time.Second)),
		Advice: "take a stack dump on its worker's page in the web UI to see what a Java or Go bolt waits for, and read the worker.log",
	}
	if s.Starting {
		p.What = "bolt " + c.ID + " is still in prepare"
	}
	if c.Kind == monitor.Spout {
		p.What = "the tuples of spout " + c.ID + " are not completed"
		p.Why = fmt.Sprintf("some have been pending for %v or longer, which is far above its usual latency", s.Wait.Round(time.Second)) + t.suspects(c.ID)
		p.Advice = "look for a dead worker, or a bolt that hangs, has become slow or does not ack; a worker's page in the web UI takes a stack dump"
	}
	if s.Harmless {
		p.Severity = monitor.Notice
		p.Advice = "nothing, if a bolt holds them on purpose; otherwise " + p.Advice
	}
	l.keep(t, p, swings)
}

// suspects continues the reason why a spout's tuples are not acked with the bolts that have them, if any is known.
func (t *Topology) suspects(spout string) string {
	after := downstream(t.Flow, spout)
	for _, bolt := range slices.Sorted(maps.Keys(t.Calls)) {
		if after[bolt] {
			return "; bolt " + bolt + " has not returned from " + t.Calls[bolt].Method
		}
	}
	holders := slices.DeleteFunc(slices.Clone(t.Holders), func(bolt string) bool { return !after[bolt] })
	if len(holders) == 0 {
		return ""
	}
	return "; tuples have reached " + quoted(holders[:min(len(holders), 5)]...) + ", and no ack has come from there since"
}

func (l check) hungBolt(t *Topology, bolt string, call rates.Call) {
	p := l.ofCall(bolt, call)
	p.Kind = monitor.ProblemStalled
	p.Severity = monitor.Warning
	p.What = "bolt " + bolt + " has not returned from " + call.Method
	p.Advice = "find out what that call waits for, and give it a time limit; to go on for now, restart the worker on its page in the web UI"
	l.add(t, p)
}

// blockedSpout is only a notice, because some spouts block on purpose.
func (l check) blockedSpout(t *Topology, spout string, call rates.Call) {
	if call.Age() < max(t.timeout(), shortestHang) {
		return
	}
	p := l.ofCall(spout, call)
	p.Kind = monitor.ProblemSpoutBlocked
	p.Severity = monitor.Notice
	p.What = "spout " + spout + " has not returned from " + call.Method
	p.Advice = "nothing, if it blocks on purpose while it has no input, although it gets no acks meanwhile; " +
		"otherwise find out what that call waits for, and restart the worker on its page in the web UI"
	l.add(t, p)
}

// ofCall returns the place, the age and the reason of a problem with a call.
func (l check) ofCall(component string, call rates.Call) monitor.Problem {
	return monitor.Problem{
		Component: component, Host: call.Host, Port: call.Port, Since: l.Now.Add(-call.Age()).UnixMilli(),
		Why: fmt.Sprintf("the call on %s:%d has taken %v so far, and is at %s", call.Host, call.Port, call.Age(), strings.Join(call.Stack, ", from ")),
	}
}

// dropOverloadsOfLongCalls removes the overloads of bolts that only look busy. That includes those that were found before the call was.
func (l check) dropOverloadsOfLongCalls() {
	inCall := map[[2]string]bool{}
	for i := range l.Topologies {
		for component := range l.Topologies[i].Calls {
			inCall[[2]string{l.Topologies[i].Flow.ID, component}] = true
		}
	}
	maps.DeleteFunc(l.found, func(_ string, f finding) bool {
		return f.Kind == monitor.ProblemOverloaded && inCall[[2]string{f.Topology, f.Component}]
	})
}
