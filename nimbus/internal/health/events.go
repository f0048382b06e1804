// SPDX-License-Identifier: Apache-2.0

// Recording critical problems as events, because the list of problems shows only the present.

package health

import (
	"maps"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/telemetry/rootcause"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/thrift/monitor"
)

// recordedTTL is how long a problem has to be gone before its return is a new event. A worker that cannot start is assigned again
// every few minutes, and its problem is gone for a moment each time.
const recordedTTL = 5 * time.Minute

// eventOf returns the kind of event to record for a critical problem of this kind, or "".
func eventOf(kind string) cluster.EventKind {
	switch kind {
	case monitor.ProblemCannotStart:
		return cluster.CannotStart
	case monitor.ProblemWorkerRestarting, monitor.ProblemChildRestarting:
		return cluster.CrashLoop
	case monitor.ProblemLimitsUnenforced:
		return cluster.LimitsUnenforced
	case monitor.ProblemStateFull:
		return cluster.StateFull
	case monitor.ProblemCommitsWaiting:
		return cluster.CommitsWaiting
	case monitor.ProblemStateRecovering:
		return cluster.StateUnreachable
	}
	return ""
}

// recordProblems records an event for each critical problem that calls for one and has not had one recently. The caller holds busy.
func (hm *Monitor) recordProblems(list []monitor.Problem, now time.Time) {
	maps.DeleteFunc(hm.recorded, func(_ string, seen time.Time) bool { return now.Sub(seen) > recordedTTL })
	for i := range list {
		p := &list[i]
		kind := eventOf(p.Kind)
		if kind == "" || p.Severity != monitor.Critical {
			continue
		}
		if _, known := hm.recorded[p.Key]; !known {
			event := cluster.Event{Kind: kind, Topology: p.Topology, Host: p.Host, Why: p.What + ": " + p.Why}
			if p.Topology == "" {
				event.Supervisor = p.Supervisor
			}
			hm.Events.Add(event)
		}
		if hm.recorded == nil {
			hm.recorded = map[string]time.Time{}
		}
		hm.recorded[p.Key] = now
	}
}

// shortage is the last report of a supervisor that has no room for keyed state.
type shortage struct {
	problems.Full
	heard time.Time
}

// ReportShortage records that a registered supervisor has no room for keyed state.
func (hm *Monitor) ReportShortage(report monitor.Shortage) {
	if info := hm.Model.Supervisors()[report.Supervisor]; info != nil && hm.Leader.Ready() {
		full := problems.Full{Supervisor: report.Supervisor, Host: info.Hostname, Why: rootcause.Abridged(report.Why, monitor.LongestWhy)}
		hm.shortages.Store(report.Supervisor, shortage{full, hm.Now()})
	}
}

// shortagesAt returns the reports that are still valid, and drops the others.
func (hm *Monitor) shortagesAt(now time.Time) (list []problems.Full) {
	for id, value := range hm.shortages.Range {
		if s, _ := value.(shortage); now.Sub(s.heard) < shortageTTL {
			list = append(list, s.Full)
		} else {
			hm.shortages.CompareAndDelete(id, value)
		}
	}
	return list
}

// shortageTTL is how long a report of a shortage is valid. A supervisor repeats it while the shortage lasts.
const shortageTTL = 10 * time.Second

// unlimited returns the supervisors whose registrations say that they cannot enforce resource limits.
func (hm *Monitor) unlimited() (list []problems.Unlimited) {
	for id, info := range hm.Model.Supervisors() {
		if why := cluster.LimitsFault(info); why != "" {
			list = append(list, problems.Unlimited{Supervisor: id, Host: info.Hostname, Why: rootcause.Abridged(why, monitor.LongestWhy)})
		}
	}
	return list
}
