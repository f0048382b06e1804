// SPDX-License-Identifier: Apache-2.0

// The survey, which holds back decisions about a keyed state until the supervisors have confirmed its record.
//
// A new leader cannot tell whether the cluster state is intact, wiped or restored from a backup. It therefore starts a term with a
// survey. Each supervisor compares its disk with the records, claims the data that they do not account for, and only then registers
// with the term. A survey that a crash interrupts is simply replaced by that of the next leader.

package replication

import (
	"context"
	"net"
	"slices"
	"time"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/storm"
)

// maxGrace limits the wait for a running supervisor to register. It covers several heartbeats, whatever the detection timeout is.
const maxGrace = 5 * time.Second

// survey is the progress of one term's survey. The zero value holds nothing back.
type survey struct {
	term     uint64
	began    time.Time
	answered map[string]bool
	// expected has a deadline for each supervisor that may hold state and has not registered as a replica host.
	expected map[string]time.Time
	// rebuilding has a deadline for each topology with claims. Until then its other states may be on supervisors that are still starting.
	rebuilding map[stateapi.Name]time.Time
	// wanted holds since when each task has been waiting for the holders that its claimed record names.
	wanted map[stateapi.Name]time.Time
	// A running supervisor gets grace to register, and one that only a claimed record names gets patience.
	grace, patience time.Duration

	// Supervisors that ran while the cluster state was replaced need a session timeout to register again, but their heartbeats come at once.
	// So no state begins before listenUntil, nor until rejoinUntil while heartbeats come from a supervisor that is not registered.
	listenUntil, rejoinUntil time.Time
	unregistered             time.Time // when the last such heartbeat came

	traces traces

	now     time.Time
	unheard bool // a supervisor may be running that has not registered yet
	pending bool // a registered or expected supervisor has not answered
	mixed   bool // a registered supervisor runs a release without surveys
}

// newSurvey begins a term. Its number comes from the real clock even in tests, because two terms must differ.
func (rc *Controller) newSurvey(ctx context.Context) (survey, error) {
	u := survey{
		term:       uint64(time.Now().UnixNano()),
		began:      rc.Now(),
		answered:   map[string]bool{},
		expected:   map[string]time.Time{},
		rebuilding: map[stateapi.Name]time.Time{},
		wanted:     map[stateapi.Name]time.Time{},
		grace:      min(rc.cfg.Detection, maxGrace),
		patience:   rc.cfg.TaskTimeout,
	}
	session := time.Duration(rc.cfg.Conf.Int(config.StormZookeeperSessionTimeout, 0)) * time.Millisecond
	u.rejoinUntil = rc.Now().Add(session + rc.cfg.TaskTimeout)
	before, err := rc.States.Survey(ctx)
	u.traces = traces{wiped: before == 0, registered: rc.readRegister().statesAfter(before)}
	u.term = max(u.term, before+1)                      // the previous leader's clock may be ahead of this one
	host, _, _ := net.SplitHostPort(rc.cfg.ListenAddr)  // on loopback, no supervisor on another machine can report
	if before == 0 && !net.ParseIP(host).IsLoopback() { // a new cluster state looks the same as a wiped one
		u.listenUntil = rc.Now().Add(u.grace)
	}
	return u, err
}

// NoteUnregistered records a heartbeat from a supervisor that is not registered. It ignores registered replica hosts, because a
// supervisor without slots registers only as such.
func (rc *Controller) NoteUnregistered(id string) {
	if _, host := rc.currentSnapshot().hosts[id]; !host {
		rc.unregistered.Store(rc.Now().UnixNano())
	}
}

// unconfirmed counts, by component, the tasks that have no record while Nimbus is still waiting for supervisors.
func (s *recordSet) unconfirmed() map[stateapi.Name]int {
	tasks := map[stateapi.Name]int{}
	for name := range s.heldBack {
		if k := s.records[name]; k == nil || !k.Exists() {
			tasks[withoutTask(name)]++
		}
	}
	return tasks
}

func topologyOf(name stateapi.Name) stateapi.Name {
	return stateapi.Name{Topology: name.Topology, Owner: name.Owner}
}

// updateSurvey records which supervisors have answered the survey, and which are still awaited.
func (s *recordSet) updateSurvey(infos map[string]*storm.SupervisorInfo, now time.Time) {
	u := &s.survey
	u.now, u.pending, u.mixed = now, false, false
	u.unheard = now.Before(u.listenUntil) || now.Before(u.rejoinUntil) && now.Sub(u.unregistered) < u.grace
	for id, peer := range s.peers {
		if peer.Survey == u.term || !peer.Surveys {
			u.answered[id] = true
		}
	}
	for _, c := range s.live {
		peer, registered := s.last[string(c.Peer)]
		u.pending = u.pending || registered && !u.answered[string(c.Peer)]
		u.mixed = u.mixed || registered && !peer.Surveys
	}
	for id := range infos {
		if _, known := u.expected[id]; !known {
			u.expected[id] = now.Add(u.grace)
		}
		u.pending = u.pending || !u.answered[id] && now.Before(u.expected[id])
	}
	s.noteTraces()
	for name, claims := range s.claims {
		if _, known := u.rebuilding[topologyOf(name)]; !known && slices.ContainsFunc(claims, replica.Claim.HasData) {
			u.rebuilding[topologyOf(name)] = now.Add(u.patience)
		}
	}
}

// confirmation reports whether Nimbus may decide about a task.
type confirmation uint8

const (
	confirmed confirmation = iota
	awaited                // wait until a supervisor answers or a deadline passes
	parked                 // wait until a supervisor answers or a task needs the state
	halted                 // wait until a supervisor answers or an operator accepts an empty state
)

// confirm checks whether every supervisor that could contradict a task's record has answered or timed out. wanted is true if the
// task is assigned.
func (s *recordSet) confirm(w replica.SetRecord, reports []statestore.Report, wanted bool) confirmation {
	u, claims := &s.survey, s.claims[w.Def.Name]
	if u.term == 0 {
		return confirmed
	}
	if u.pending || u.unheard && !w.Exists() || slices.ContainsFunc(reports, u.tooEarly) {
		return awaited
	}
	for _, c := range s.live { // these include the supervisors that records name, for a while after Nimbus has started
		if u.unanswered(c.Peer) && w.Exists() && slices.Contains(w.Config.Peers(), c.Peer) {
			return awaited
		}
	}
	incomplete := slices.ContainsFunc(claims, func(c replica.Claim) bool {
		newer := c.Record != nil && !w.Accounts(c) && (!w.Exists() || c.Record.Supersedes(w))
		return newer && slices.ContainsFunc(c.Record.Config.Peers(), u.unanswered)
	})
	switch {
	case incomplete && !wanted && len(reports) == 0: // Continuing could fork the history, and no task needs the state yet.
		return parked
	case incomplete:
		if u.wanted[w.Def.Name].IsZero() {
			u.wanted[w.Def.Name] = u.now
		}
		if u.now.Sub(u.wanted[w.Def.Name]) < u.patience {
			return awaited
		}
	case !w.Exists() && len(claims)+len(w.Discarded) == 0 && u.mayBeElsewhere(w.Def):
		if !s.isAcceptedEmpty(w.Def.Name, u.term) {
			return halted
		}
	case !w.Exists() && len(claims)+len(w.Discarded) == 0 && u.now.Before(u.rebuilding[topologyOf(w.Def.Name)]):
		return awaited
	}
	return confirmed
}

func (u *survey) unanswered(p replica.Peer) bool { return p != "" && !u.answered[string(p)] }

// tooEarly reports whether a supervisor has asked for a state before answering the survey. If it then dies, it delays the task only
// for the grace period.
func (u *survey) tooEarly(r statestore.Report) bool {
	if !r.Wanted || !u.unanswered(r.From) {
		return false
	}
	if u.expected[string(r.From)].IsZero() {
		u.expected[string(r.From)] = u.now.Add(u.grace)
	}
	return u.now.Before(u.expected[string(r.From)])
}

// taskCounts lists the numbers of tasks that the recorded and claimed states were written with, under the names that group gives them.
func (s *recordSet) taskCounts(group func(stateapi.Name) stateapi.Name) map[stateapi.Name][]int32 {
	counts := map[stateapi.Name][]int32{}
	add := func(d stateapi.Definition) {
		if key := group(d.Name); !slices.Contains(counts[key], d.Tasks) {
			counts[key] = append(counts[key], d.Tasks)
		}
	}
	for _, k := range s.records {
		if k.Exists() {
			add(k.Def)
		}
	}
	for name, claims := range s.claims {
		if w := s.recordOf(name); !w.Exists() && len(w.Rivals(claims)) > 0 {
			add(w.Rivals(claims)[0].Def)
		}
	}
	return counts
}

// wentBack reports whether the cluster state has lost records that this Nimbus had written or read, as it does when it is replaced.
func (s *recordSet) wentBack(records []statestore.Record) bool {
	epochs := make(map[stateapi.Name]uint64, len(records))
	for i := range records {
		epochs[records[i].Def.Name] = records[i].Config.Epoch
	}
	for name, k := range s.records {
		if epochs[name] < k.Config.Epoch {
			return true
		}
	}
	return false
}
