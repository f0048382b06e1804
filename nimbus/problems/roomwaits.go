// SPDX-License-Identifier: Apache-2.0

// This file names the full machine for which a bolt waits, so that the wait does not look like a hang of the bolt's own code.

package problems

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/nimbus/rates"
	"github.com/gust-stream/gust/thrift/monitor"
)

// statePackage is in the stack of a Java bolt that waits for its keyed state. Go and Python bolts get an error instead of waiting.
const statePackage = "io.github.guststream.state."

// roomWaits enters each such topology in waited, because its symptoms are those of commits that wait.
func (l check) roomWaits(waited map[string]time.Time) {
	for _, full := range l.Full {
		for i := range l.Topologies {
			t := &l.Topologies[i]
			waits := func(call rates.Call) bool { return t.waitsForStateOn(full.Supervisor, call) }
			if !slices.ContainsFunc(slices.Collect(maps.Values(t.Calls)), waits) {
				continue
			}
			waited[t.Flow.ID] = l.Now
			l.add(t, monitor.Problem{
				Kind: monitor.ProblemCommitsWaiting, Severity: monitor.Critical, Supervisor: full.Supervisor, Host: full.Host,
				What: "commits wait for room on " + full.Host, Why: full.Why, Advice: l.roomAdvice(full),
			})
		}
	}
}

func (l check) roomAdvice(full Full) string {
	return "make room there, or " + l.moveAway(full.Supervisor)
}

func (t *Topology) waitsForStateOn(supervisor string, call rates.Call) bool {
	runsThere := slices.ContainsFunc(t.Workers, func(w Worker) bool { return w.Supervisor == supervisor && w.Host == call.Host && w.Port == call.Port })
	return runsThere && slices.ContainsFunc(call.Stack, func(frame string) bool { return strings.HasPrefix(frame, statePackage) })
}
