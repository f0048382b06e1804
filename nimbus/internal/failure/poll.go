// SPDX-License-Identifier: Apache-2.0

// The polls that the scheduling loop makes.

package failure

import (
	"maps"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

// pollsPerDetection is how often the failure detector runs within one detection timeout.
const pollsPerDetection = 20

// PollInterval returns the interval at which Poll must be called.
func (fd *Detector) PollInterval() time.Duration {
	return max(fd.cfg.Detection/pollsPerDetection, time.Millisecond)
}

// StartPolling marks the start of the regular calls of Poll, from which a pause of this process is measured.
func (fd *Detector) StartPolling() { fd.lastPoll = fd.Now() }

// Poll returns the current verdict and has its suspects probed. ok is false while this Nimbus is not the leader. It must be
// called at every PollInterval, because a late call is taken for a pause of this process.
func (fd *Detector) Poll() (j model.Verdict, ok bool) {
	now := fd.Now()
	fd.compensatePause(now)
	fd.lastPoll = now
	if !fd.Leader.Ready() {
		return model.Verdict{}, false
	}
	fd.checkOverload(now)
	j = fd.Verdict(now)
	offer(fd.suspects, fd.withUnreported(j.Suspects, now))
	fd.watch(j.Awaited)
	fd.checkIsolation(now)
	return j, true
}

// withUnreported adds the registered supervisors that have not reported since the takeover. One without executors may still host
// replicas, for which commits wait.
func (fd *Detector) withUnreported(suspects map[string]bool, now time.Time) map[string]bool {
	if fd.leading(now) > fd.cfg.TaskTimeout { // The session of a lost one has ended by now.
		return suspects
	}
	all := maps.Clone(suspects)
	for node := range fd.Model.Supervisors() {
		silence, reported := fd.SupervisorSilence(node, now)
		if !reported && min(silence, fd.PeerSilence(node, now)) >= fd.Timeout()-probeAhead(fd.Timeout()) {
			all[node] = true
		}
	}
	return all
}

// Verdict decides which supervisors and executors have failed at the given time.
func (fd *Detector) Verdict(now time.Time) model.Verdict {
	fd.compensatePause(now) // After a pause, a pass may run before the next poll.
	supervisors := fd.Model.Supervisors()
	present := func(node string) bool { return supervisors[node] != nil }
	l := timeouts{detection: fd.Timeout(), task: fd.cfg.TaskTimeout, launch: fd.cfg.LaunchTimeout, recovery: fd.cfg.RecoveryTimeout}
	topologies := fd.Model.All()
	j := detect(topologies, present, fd.heartbeats, l, now)
	fd.withholdDoubtful(j, topologies, now)
	j = withPatience(j, topologies, fd.Patience, fd.heartbeats, l, now)
	addWithheld(j, topologies, fd.Model.WithheldSlots())
	j = fd.withUnlaunchable(j, topologies, now)
	j = withDepartures(j, topologies, fd.Model.Departures())
	return withEvicted(j, topologies, fd.Model.Restrictions())
}

// compensatePause restarts all silences if a poll is overdue, because this process was then paused and may have missed heartbeats.
func (fd *Detector) compensatePause(now time.Time) {
	late := now.Sub(fd.lastPoll)
	if _, paused := clock.ForgivePause(late, fd.PollInterval()+fd.cfg.Detection/2); paused {
		fd.Log.Warn("this process was paused; restarting all heartbeat timeouts", zap.Duration("for", late))
		fd.restartSilences(now)
		fd.lastPoll = now
	}
}

// AcceptsWork reports whether a supervisor may get new executors, which a silent or evicted one may not. Its current executors are
// assessed separately.
func (fd *Detector) AcceptsWork(node string, now time.Time) bool {
	if fd.Model.Restrictions()[node] == model.Evicted {
		return false
	}
	silence, reported := fd.SupervisorSilence(node, now)
	if silence < fd.Timeout() {
		return true
	}
	// One that has not found a new leader yet has a grace, which ends as it does in the verdict.
	return !reported && !fd.wasMissed(node)
}

// Overdue reports whether a supervisor is silent although it has no claim to the grace after a takeover: it has reported since, or
// it has had the time to start and is unregistered or missed by a witness.
func (fd *Detector) Overdue(node string, registered bool, now time.Time) bool {
	silence, reported := fd.SupervisorSilence(node, now)
	if min(silence, fd.PeerSilence(node, now)) < fd.Timeout() {
		return false
	}
	if reported {
		return true
	}
	if fd.connected(now) < fd.cfg.TaskTimeout {
		return false
	}
	return !registered || fd.wasMissed(node)
}
