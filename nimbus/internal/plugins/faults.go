// SPDX-License-Identifier: Apache-2.0

// The failures of plug-ins, which become events and problems.

package plugins

import (
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/runtimes/pluginhost"
	"github.com/gust-stream/gust/nimbus/problems"
)

const (
	// hostService stands for the JVM itself in a fault.
	hostService = "host"
	// restartShown is how long a restart of the JVM remains a problem. The outage itself is often too short to be seen.
	restartShown = time.Minute
	// repeatAfter is how long a fault must be gone before its return is a new event.
	repeatAfter = 5 * time.Minute
	// maxWhy limits the explanation of a fault, in characters.
	maxWhy = 600
)

// faults holds the current and the recent faults.
type faults struct {
	mu sync.Mutex
	// known is indexed by service, and for refused assignments by topology id.
	known map[faultKey]*fault
}

type faultKey struct{ service, topology string }

type fault struct {
	problems.PluginFault
	// ended is zero while the fault lasts.
	ended time.Time
	// recorded holds the causes for which it has become an event, which only the leader may write.
	recorded map[cause]bool
}

// cause separates the failures of one service that each deserve an event. A call may fail only because another plug-in has ended the JVM.
type cause int

const (
	wrongAnswer cause = iota
	noAnswer
)

// describe returns what the failure of a service means, and whether that is critical.
func describe(service string) (what string, critical bool) {
	switch service {
	case hostService:
		return "the JVM that runs Nimbus's plug-ins is down", true
	case schedulerService:
		return "the scheduler plug-in has failed, so executors are not being placed", true
	case validatorService:
		return "the topology validator has failed, so a submit was refused", false
	case notifierService:
		return "the action notifier has missed an action", false
	case credentialService:
		return "a credential plug-in has failed, so a submit was refused", false
	case renewerService:
		return "a credential renewer has failed, so credentials may expire", false
	case metricsService:
		return "a cluster metrics consumer has missed data points", false
	default:
		return "the rack mapping has failed, so racks may be out of date", false
	}
}

func (r *Runner) fail(service string, err error) {
	what, critical := describe(service)
	why := noAnswer
	if _, thrown := errors.AsType[*pluginhost.PluginError](err); thrown {
		why = wrongAnswer
	}
	r.raise(cluster.PluginFailed, why, problems.PluginFault{Service: service, Critical: critical, What: what, Why: err.Error()})
}

func (r *Runner) raise(kind cluster.EventKind, why cause, next problems.PluginFault) {
	now, leads := r.Now(), r.Leader.Ready()
	next.Since, next.Why = now, fmt.Sprintf("%.*s", maxWhy, next.Why)
	r.faults.mu.Lock()
	defer r.faults.mu.Unlock()
	if r.faults.known == nil {
		r.faults.known = map[faultKey]*fault{}
	}
	maps.DeleteFunc(r.faults.known, func(_ faultKey, f *fault) bool { return !f.ended.IsZero() && now.Sub(f.ended) > repeatAfter })
	key, f := faultKey{next.Service, next.Topology}, &fault{PluginFault: next, recorded: map[cause]bool{}}
	before := r.faults.known[key]
	if before != nil {
		f.recorded = before.recorded
	}
	if before != nil && before.ended.IsZero() {
		f.Since = before.Since
	} else {
		r.Log.Warn("plug-in problem", zap.String("what", f.What), zap.String("why", f.Why))
	}
	if leads && !f.recorded[why] {
		f.recorded[why] = true
		r.Events.Add(cluster.Event{Kind: kind, Topology: f.Topology, Why: f.What + ": " + f.Why})
	}
	r.faults.known[key] = f
}

// resolve ends the fault of a service, if it has one.
func (r *Runner) resolve(service string) {
	r.faults.mu.Lock()
	defer r.faults.mu.Unlock()
	if f := r.faults.known[faultKey{service: service}]; f != nil && f.ended.IsZero() {
		f.ended = r.Now()
	}
}

// hostChanged is called with the cause when the JVM ends, and with nil when it runs again.
func (r *Runner) hostChanged(err error) {
	if err != nil {
		r.fail(hostService, err)
		return
	}
	r.resolve(hostService)
	r.Scheduling.Schedule()
}

// ReportRefused replaces the list of topologies whose assignments were refused. Each entry needs Topology, Name and Why.
func (r *Runner) ReportRefused(refused []problems.PluginFault) {
	current := map[string]bool{}
	for _, f := range refused {
		current[f.Topology] = true
		f.Service, f.Critical, f.What = schedulerService, true, "the scheduler's assignment is impossible"
		r.raise(cluster.AssignmentRefused, wrongAnswer, f)
	}
	r.faults.mu.Lock()
	defer r.faults.mu.Unlock()
	for key, f := range r.faults.known {
		if key.topology != "" && !current[key.topology] && f.ended.IsZero() {
			f.ended = r.Now()
		}
	}
}

// Faults returns the faults that are problems now, in any order.
func (r *Runner) Faults() (list []problems.PluginFault) {
	r.faults.mu.Lock()
	defer r.faults.mu.Unlock()
	for _, f := range r.faults.known {
		switch {
		case f.ended.IsZero():
			list = append(list, f.PluginFault)
		case f.Service == hostService && r.Now().Sub(f.ended) < restartShown:
			restarted := f.PluginFault
			restarted.Critical, restarted.What = false, "the JVM that runs Nimbus's plug-ins was restarted"
			list = append(list, restarted)
		}
	}
	return list
}
