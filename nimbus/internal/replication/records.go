// SPDX-License-Identifier: Apache-2.0

// The controller's copy of the replica-set records, and the decision on which of them change. This file does no I/O.

package replication

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/internal/sickness"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/storm"
)

// recordSet is the controller's copy of the records, with all other inputs of its decisions. Only the goroutine of reconcileLoop
// uses it.
type recordSet struct {
	// loaded is true while records and after match the cluster state. An error resets it.
	loaded  bool
	records map[stateapi.Name]*knownRecord
	// after is the highest epoch of any removed state. A new state starts above it, so that old replicas are fenced.
	after uint64
	// site is the cluster's default redundancy, for states that are created without a running topology.
	site replica.Redundancy

	// peers holds the replica hosts that are registered now.
	peers map[string]statestore.Host
	// last holds each host's latest registration, which stays valid for a while after its znode has gone.
	last map[string]statestore.Host
	// until holds the time up to which each host counts as alive, and live lists those hosts in order.
	until map[string]time.Time
	live  []replica.Candidate

	// migration is the migration in progress, or nil.
	migration *model.Migration

	// sides keeps the states of a dataflow's two replicas on different hosts. It is replaced in each round, and may be nil.
	sides *sides
	// exodus is like sides, and keeps replicas off drained hosts.
	exodus *exodus
	// triage finds the sick hosts, and cases is its last result. avoidance is like sides, and keeps replicas off them.
	triage    sickness.Triage
	cases     []sickness.Case
	avoidance *sickness.Avoidance
	// separator finds the workers that cannot reach each other. separations is its last result, and departures the moves that follow.
	separator   sickness.Separator
	separations []sickness.Separation
	departures  map[string]model.Departure
	// refusedSince holds since when each refusal has concerned a worker that runs.
	refusedSince map[refusal]time.Time
	// unconnectedSince is the same for a worker to which a supervisor has never had a lasting connection.
	unconnectedSince map[refusal]time.Time
	// heldUp has the value of problems.Sick.HeldUp for each case.
	heldUp map[sickness.Subject]map[string]time.Time
	// absences has the last absence of each state's primary.
	absences map[stateapi.Name]absence
	// needed has the topologies, by topologyOf, whose states are to be recovered even without a task.
	needed map[stateapi.Name]time.Time
	// wanted reports whether a topology has a task for a state, which then never expires.
	wanted func(*stateapi.Definition) bool
	// runs reports whether the cluster state has a topology of a name.
	runs func(topology string) bool
	// isUpdate reports whether a topology has replaced an earlier version, and consumers has the ids of those that take input.
	isUpdate  func(*model.Topology) bool
	consumers map[string]bool
	// isUnopened and isAcceptedEmpty are those of the Controller.
	isUnopened      func(id, state string) bool
	isAcceptedEmpty func(name stateapi.Name, term uint64) bool
	// roomOf returns a supervisor's room for the tables of states.
	roomOf func(node string) model.StateRoom
	// breaches are those of the decisions that are being stored.
	breaches []breach

	// left returns the value that a record's Left should have, and fetch the Fetch for a state that is created now.
	left  func(replica.SetRecord) string
	fetch func(stateapi.Definition) string

	// here is the name of this site, or "".
	here string
	// elsewhere lists the states of other sites. It is read only when a supervisor's report may create a state.
	elsewhere []multisite.Holding
	// published is the list of this site's states as it was last stored, or nil.
	published *[]multisite.Holding

	survey   survey
	claims   map[stateapi.Name][]replica.Claim
	removals map[stateapi.Name]statestore.Removal
	// heldBack holds the tasks that the last decide skipped because their records are unconfirmed. They are polled until a deadline.
	heldBack map[stateapi.Name]bool
	// halted has those of them that wait for an operator.
	halted []stateapi.Name
	// parked is like heldBack for tasks that are not assigned, which need no polling.
	parked map[stateapi.Name]bool
	// conflicting holds the number of conflicts of each topology as last reported, so that only changes cause events.
	conflicting map[string]int
	// lastRead is when the claims were last read.
	lastRead time.Time
}

// knownRecord is a replica-set record with the inputs of the last decision on it. While those are unchanged, no new decision is
// needed.
type knownRecord struct {
	statestore.Record
	view replica.View
	next replica.View // the inputs of the update that is being stored
}

func newRecordSet() *recordSet {
	return &recordSet{
		records: map[stateapi.Name]*knownRecord{}, until: map[string]time.Time{}, last: map[string]statestore.Host{},
		site: replica.Redundancy{Copies: defaultReplicas},
		left: func(w replica.SetRecord) string { return w.Left }, fetch: func(stateapi.Definition) string { return "" },
		removals:        map[stateapi.Name]statestore.Removal{},
		absences:        map[stateapi.Name]absence{},
		wanted:          func(*stateapi.Definition) bool { return false },
		runs:            func(string) bool { return true },
		isUpdate:        func(*model.Topology) bool { return false },
		isUnopened:      func(string, string) bool { return false },
		isAcceptedEmpty: func(stateapi.Name, uint64) bool { return false },
		roomOf:          func(string) model.StateRoom { return model.StateRoom{} },
	}
}

// load replaces all records. On the first load, the supervisors that they name count as alive until patience, so that they can
// return after a restart of the whole cluster without losing their replicas.
func (s *recordSet) load(records []statestore.Record, after uint64, patience time.Time) {
	old := s.records
	first := len(s.until) == 0
	s.records, s.after, s.loaded = make(map[stateapi.Name]*knownRecord, len(records)), after, true
	for _, w := range records {
		k := &knownRecord{Record: w}
		if o := old[w.Def.Name]; o != nil && o.Same(w.SetRecord()) {
			k.view = o.view
		}
		s.records[w.Def.Name] = k
		if first {
			for _, p := range w.Config.Peers() {
				s.until[string(p)] = patience
			}
		}
	}
}

// alive returns the replica hosts that count as alive, sorted by id. A host counts until grace after its last sign of life, so a
// quick restart does not cost it its replicas.
func (s *recordSet) alive(infos map[string]*storm.SupervisorInfo, h hostSilences, grace time.Duration, now time.Time) []replica.Candidate {
	for id, peer := range s.peers {
		if info := infos[id]; info != nil && peer.Domain == "" {
			peer.Domain = info.Hostname
		}
		peer.Version = max(peer.Version, 1)
		s.last[id] = peer
		silence, _ := h.SupervisorSilence(id, now)
		silence = min(silence, h.PeerSilence(id, now))
		if until := now.Add(grace - silence); until.After(s.until[id]) {
			s.until[id] = until
		}
	}
	var live []replica.Candidate
	for id, until := range s.until {
		// Only the patience of load reaches further than grace.
		_, host := s.peers[id]
		expired := !now.Before(until) || until.Sub(now) > grace && h.Overdue(id, host || infos[id] != nil, now)
		if expired && (!host || !h.InDoubt(id, now)) {
			delete(s.until, id)
			delete(s.last, id)
			continue
		}
		silence, reported := h.SupervisorSilence(id, now)
		suspect := !host || reported && silence >= grace
		last, known := s.last[id]
		live = append(live, replica.Candidate{
			Peer: replica.Peer(id), Domain: last.Domain, Full: last.Full, Suspect: suspect,
			Unknown: !known, Legacy: known && !last.Stages, IgnoresEligible: known && !last.Eligible, OmitsAges: known && !last.Ages,
		})
	}
	slices.SortFunc(live, func(a, b replica.Candidate) int { return cmp.Compare(a.Peer, b.Peer) })
	return live
}

// liveFor returns the live hosts that speak the protocol version of a state's primary, because its commits would wait forever for
// any other. It excludes none while the state is being recovered. byVersion caches the results.
func (s *recordSet) liveFor(c replica.Config, byVersion map[int][]replica.Candidate) []replica.Candidate {
	primary, lives := s.last[string(c.Owner)]
	if !lives || !c.Opened {
		return s.live
	}
	if byVersion[primary.Version] == nil {
		byVersion[primary.Version] = slices.DeleteFunc(slices.Clone(s.live), func(c replica.Candidate) bool {
			other, known := s.last[string(c.Peer)]
			return known && other.Version != primary.Version
		})
	}
	return byVersion[primary.Version]
}

// decide returns the updates that follow from the reports and the current view of the cluster. home is Controller.wantedFor.
func (s *recordSet) decide(reports []statestore.Report, home func(*stateapi.Definition) (replica.Peer, replica.Redundancy, bool)) []statestore.Update {
	reported := s.enter(reports)
	var steps []statestore.Update
	byVersion := map[int][]replica.Candidate{}
	s.heldBack, s.parked = map[stateapi.Name]bool{}, map[stateapi.Name]bool{}
	s.halted = nil
	counts := sync.OnceValue(func() map[stateapi.Name][]int32 { return s.taskCounts(s.componentOf) })
	for name, k := range s.records {
		v := replica.View{Live: s.liveFor(k.Config, byVersion), After: s.after, Heir: s.migration.TargetOf(&k.Def)}
		v.Term, v.Mixed, v.Claims = s.survey.term, s.survey.mixed, s.claims[name]
		var drop bool
		var wanted replica.Redundancy
		v.Home, wanted, drop = home(&k.Def)
		drop = drop && !s.isLeftBehind(k.SetRecord())
		v.Copies, v.Data = wanted.Copies, wanted.Data
		if v.Copies < 0 {
			v.Copies, v.Data = k.Copies, k.Data
		}
		v.Live = s.sides.mark(&k.Def, s.exodus.markFor(k.Config, v), v.Copies)
		v.Live = s.avoidance.Mark(v.Live, k.Config.Owner, v.Copies)
		own := reported[name]
		assigned := v.Home != ""
		if !assigned {
			v.Home = s.standIn(k, v.Live)
			v.StandIn = v.Home != ""
		}
		switch c := s.confirm(k.SetRecord(), own, assigned); {
		case c == halted:
			s.heldBack[name] = true
			s.halted = append(s.halted, name)
			continue
		case c == awaited:
			s.heldBack[name] = true
			steps = append(steps, s.missedVersionSteps(k)...)
			continue
		case c == parked && !drop:
			s.parked[name] = true
			steps = append(steps, s.missedVersionSteps(k)...)
			continue
		case !k.Exists() && len(v.Claims) == 0 && slices.ContainsFunc(counts()[s.componentOf(name)], func(tasks int32) bool { return tasks != k.Def.Tasks }):
			// The topology was submitted before the component's states were known. States with two task counts must not coexist.
			own = slices.Clone(own)
			for i := range own {
				own[i].Wanted = false
			}
		}
		if len(own) == 0 && !drop && v.Equal(k.view) && s.hasCurrentMarks(k.SetRecord()) {
			continue
		}
		step := statestore.Update{Old: k.Record, Answers: own, New: s.nextRecord(k.SetRecord(), v, own, drop)}
		if !step.New.Same(k.SetRecord()) {
			step.Tell = step.New.Concerns(k.SetRecord())
		} else if len(own) == 0 {
			k.view = v
			continue
		}
		k.next = v
		steps = append(steps, step)
	}
	return steps
}

// enter gives a record to each task of a report or a claim, and returns the reports by task.
func (s *recordSet) enter(reports []statestore.Report) map[stateapi.Name][]statestore.Report {
	reported := map[stateapi.Name][]statestore.Report{}
	for _, r := range reports {
		reported[r.Def.Name] = append(reported[r.Def.Name], r)
		s.ensureRecord(r.Def)
	}
	for _, claims := range s.claims {
		s.ensureRecord(claims[0].Def)
	}
	return reported
}

// hasCurrentMarks reports whether the fields of a record that follow from its topology are up to date.
func (s *recordSet) hasCurrentMarks(w replica.SetRecord) bool {
	return s.left(w) == w.Left && s.routingOf(w) == w.Routing && s.basisOf(w) == w.Basis &&
		s.staysOrphaned(w) == w.Orphaned && s.isRegional(w) == w.Regional && s.usedSince(w, w) == w.UsedSince && s.hasCurrentGaps(w)
}

// ensureRecord adds an empty record for a task that has none.
func (s *recordSet) ensureRecord(def stateapi.Definition) {
	if s.records[def.Name] == nil {
		removal := s.removals[def.Name]
		w := replica.SetRecord{Def: def, Copies: s.site.Copies, Data: s.site.Data, Discarded: removal.Discarded, Gaps: removal.Gaps}
		s.records[def.Name] = &knownRecord{Word: w}
	}
}

// nextRecord applies reports to a record. If drop is true, it removes the state instead, and a supervisor that still wants it has to
// ask again.
func (s *recordSet) nextRecord(w replica.SetRecord, v replica.View, reports []statestore.Report, drop bool) replica.SetRecord {
	heeded := make([]replica.Report, 0, len(reports))
	for _, r := range reports {
		if !r.Expired || s.mayExpire(w) {
			heeded = append(heeded, r.Report)
		}
	}
	switch {
	case drop && w.Exists():
		heeded = []replica.Report{{Def: w.Def, Gone: true}}
	case drop && len(w.Rivals(v.Claims)) > 0:
		heeded = []replica.Report{{Def: w.Def, Keep: replica.KeepNone}, {Def: w.Def, Gone: true}}
	}
	if !v.Mixed { // a supervisor of an older release would use the state without asking
		v.Fetch = s.fetch(w.Def)
	}
	next := w.Decide(v, heeded)
	if next.Exists() {
		next = next.WithLeft(s.left(next), v)
		next.Bolt = s.boltOf(next)
		next.Routing = s.routingOf(next)
		next.Basis = s.basisOf(next)
		next.Regional = s.isRegional(next)
		next.UsedSince = s.usedSince(w, next)
		next.Orphaned = s.isOrphaned(w, next, v.Claims)
	}
	s.checkStep(w, next, v, heeded)
	return s.withCurrentGaps(w, next, drop)
}

func (s *recordSet) mayExpire(w replica.SetRecord) bool {
	inConflict := len(w.Rivals(s.claims[w.Def.Name])) > 0
	return !s.wanted(&w.Def) && !w.Orphaned && !inConflict
}

// applied updates the record set after the updates have been stored.
func (s *recordSet) applied(steps []statestore.Update) {
	for _, step := range steps {
		name := step.New.Def.Name
		if step.Removes() {
			s.removals[name] = statestore.Removal{Def: step.New.Def, Discarded: step.New.Discarded, Time: s.survey.now.UnixMilli(), Gaps: step.New.Gaps}
		}
		if step.New.Config.Owner == "" {
			s.after = max(s.after, step.New.Config.Epoch)
			delete(s.records, name)
			continue
		}
		k := s.records[name]
		k.Record, k.view = step.Written(), k.next
	}
	maps.DeleteFunc(s.records, func(_ stateapi.Name, k *knownRecord) bool { return !k.Exists() })
}

// hostSilences is the part of the failure detector that tells which replica hosts are alive.
type hostSilences interface {
	SupervisorSilence(node string, now time.Time) (silence time.Duration, reported bool)
	InDoubt(node string, now time.Time) bool
	Overdue(node string, registered bool, now time.Time) bool
	PeerSilence(node string, now time.Time) time.Duration
}

// componentOf returns the name that stands for all states of the same component. Only the topology knows where a component's name ends
// if the name of a state has a slash.
func (s *recordSet) componentOf(name stateapi.Name) stateapi.Name {
	if k := s.records[name]; k != nil && s.isLeftBehind(k.SetRecord()) {
		return stateapi.Name{Topology: name.Topology, Owner: name.Owner, Component: k.Bolt}
	}
	var t *model.Topology
	if s.sides != nil && strings.Contains(name.Component, "/") {
		t = s.sides.find(name.Topology)
	}
	return stateapi.Name{Topology: name.Topology, Owner: name.Owner, Component: t.ComponentOfState(name.Component)}
}

// withoutTask returns the name that stands for the same state in all tasks of its component.
func withoutTask(name stateapi.Name) stateapi.Name {
	name.Task = 0
	return name
}
