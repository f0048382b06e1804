// SPDX-License-Identifier: Apache-2.0

// This file detects problems of supervisors, workers, sites and keyed state.

package problems

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/internal/telemetry/rootcause"
	"github.com/gust-stream/gust/thrift/monitor"
)

const (
	// startPatience is how long a worker may take to send its first heartbeat, and statsPatience to write its first statistics.
	startPatience = 30 * time.Second
	statsPatience = 2 * time.Minute
	// shortestRecovery is the least time for which a worker must run before its crash loop counts as over.
	shortestRecovery = 30 * time.Second
)

func (l check) site() {
	l.idleConflicts()
	l.orphans()
	l.plugins()
	l.ensemble()
	for _, s := range l.Lost {
		p := monitor.Problem{
			Kind: monitor.ProblemSupervisorLost, Severity: monitor.Warning, Supervisor: s.ID, Host: s.Host, Since: s.Since.UnixMilli(),
			What: "the supervisor on " + cmp.Or(s.Host, s.ID) + " is lost", Why: "it gives no sign of life; no work is left on it",
			Advice: "check the machine and its network, and start the supervisor again",
		}
		if s.Slots > s.Awaited {
			p.Severity = monitor.Critical
			p.Why = "it gives no sign of life, and no other has room for its " + count(s.Slots-s.Awaited, "worker")
		} else if s.Awaited > 0 {
			p.Why = "it gives no sign of life; Nimbus still waits for " + count(s.Awaited, "worker") + " that may lose results"
		}
		l.add(nil, p)
	}
	for _, s := range l.Silent {
		p := monitor.Problem{
			Kind: monitor.ProblemSupervisorDown, Severity: monitor.Warning, Supervisor: s.ID, Host: s.Host, Since: s.Since.UnixMilli(),
			What:   "the supervisor on " + cmp.Or(s.Host, s.ID) + " is down",
			Why:    "its workers still run, but nothing restarts or stops them, and their keyed state is not served",
			Advice: "read its log, and start the supervisor again; it adopts the workers",
		}
		if s.Registered {
			p.What = "the supervisor on " + cmp.Or(s.Host, s.ID) + " does not report to Nimbus"
			p.Why = "its machine or its workers still answer, so its work stays for now"
			p.Advice = "check that it runs, and the network between it and Nimbus in both directions (nimbus.thrift.port)"
		}
		l.add(nil, p)
	}
	for _, s := range l.Full {
		l.add(nil, monitor.Problem{
			Kind: monitor.ProblemStateFull, Severity: monitor.Critical, Supervisor: s.Supervisor, Host: s.Host,
			What: "there is no room for keyed state on " + s.Host, Why: s.Why,
			Advice: l.roomAdvice(s),
		})
	}
	for _, s := range l.Unlimited {
		l.add(nil, monitor.Problem{
			Kind: monitor.ProblemLimitsUnenforced, Severity: monitor.Critical, Supervisor: s.Supervisor, Host: s.Host,
			What: "the resource limits of workers on " + s.Host + " are not enforced", Why: s.Why,
			Advice: "give the supervisor control groups that it may write to, and restart its workers; see docs/operate/resource-limits.md",
		})
	}
	for _, slot := range l.TakenPorts {
		l.add(nil, monitor.Problem{
			Kind: monitor.ProblemPortTaken, Severity: monitor.Warning, Where: slot, What: fmt.Sprintf("the slot %s:%d is not used", slot.Host, slot.Port),
			Why: "another program has its port", Advice: "stop that program, or replace the port in supervisor.slots.ports",
		})
	}
	if l.OnlyEphemeral {
		l.add(nil, monitor.Problem{
			Kind: monitor.ProblemStateEphemeral, Severity: monitor.Warning, What: "keyed state is only on storage that ends with its pod",
			Why:    "no supervisor has a volume, so the state is lost if they stop together, or if one is killed before it has handed its state over",
			Advice: "mount a persistent volume at each supervisor's storm.local.dir, as gust's Helm chart does",
		})
	}
	for _, s := range l.Away {
		l.add(nil, s.problem())
	}
	for _, site := range slices.Sorted(maps.Keys(l.UnacceptedSites)) {
		l.add(nil, monitor.Problem{
			Kind: monitor.ProblemSiteUnaccepted, Severity: monitor.Warning, Site: site,
			What: "site " + site + " gets nothing, although it is " + l.UnacceptedSites[site], Why: "no operator of this site has accepted its key",
			Advice: "get the fingerprint that its operator sees, and run gust site accept " + site + " FINGERPRINT",
		})
	}
	l.gateways()
}

func (s UnreachableSite) problem() monitor.Problem {
	p := monitor.Problem{
		Kind: monitor.ProblemSiteAway, Severity: monitor.Warning, Site: s.Site, Since: s.Since.UnixMilli(),
		What: "site " + s.Site + " is unreachable", Why: cmp.Or(s.Why, "it does not answer"),
		Advice: "check its gateway and the network path to it (gust site ls); tuples for it wait at the border",
	}
	if s.Rejects {
		p.What = "site " + s.Site + " rejects this site"
		p.Advice = "ask it for an invitation and run gust site join, or have it list this site in its storm.yaml; to part from it, run gust site rm " + s.Site
	}
	if s.OtherKey {
		p.What = "site " + s.Site + " has another key"
		p.Advice = "if its operator confirms the new key, run gust site rm " + s.Site + " and gust site invite --name " + s.Site +
			", and have it join with that token; if storm.yaml lists it, replace its certificate instead"
	}
	return p
}

func (l check) gateways() {
	if l.PeersFault != "" {
		l.add(nil, monitor.Problem{
			Kind: monitor.ProblemPeersInvalid, Severity: monitor.Warning, What: "a change of the site's peers is not in force", Why: l.PeersFault,
			Advice: "correct that daemon's storm.yaml, or the file that it names; until then, the daemon may not start again",
		})
	}
	var behind []string
	for _, s := range l.Standbys {
		behind = append(behind, s.Host+": "+s.Why)
	}
	if behind != nil {
		l.add(nil, monitor.Problem{
			Kind: monitor.ProblemStandbyBehind, Severity: monitor.Warning, What: "a standby gateway lacks acked data", Why: strings.Join(behind, "; "),
			Advice: "start that gateway, or read its log and check its disk; until it is in sync, keep the active gateway and its disk",
		})
	}
	for _, h := range l.SoleHolders {
		l.add(nil, monitor.Problem{
			Kind: monitor.ProblemGatewayData, Severity: monitor.Warning, Host: h.Host, Key: h.Host,
			What: h.Data + " may exist only on the gateway on " + h.Host, Why: cmp.Or(h.Why, "it has not handed them over to the active gateway"),
			Advice: "keep its disk, and run that gateway until this problem ends; if the disk is lost, give that data up with gust site forget " + h.Host,
		})
	}
	if !l.GatewaySilent.IsZero() {
		l.add(nil, monitor.Problem{
			Kind: monitor.ProblemSiteAway, Severity: monitor.Critical, Since: l.GatewaySilent.UnixMilli(),
			What: "all other sites are unreachable", Why: "this site's gateway has stopped reporting", Advice: "start gust gateway again, and read its log",
		})
	}
}

// drainAdvice continues the remedy for executors without a slot.
func (l check) drainAdvice() string {
	if len(l.Drained) == 0 {
		return ""
	}
	return "; the slots on " + l.Drained[0].Host + " count again if you undo its drain"
}

// placementAdvice returns the remedy for executors without a slot.
func placementAdvice(t *Topology) string {
	switch errcode.OfStatus(t.Lack, t.Verdict) {
	case errcode.NoReleaseSlot:
		return "install that release on more supervisors, and add it to their supervisor.worker.version.classpath.map; see docs/start/storm-home.md. " +
			"A topology with kept fields also avoids supervisors whose gust is too old for those"
	case errcode.NoJavaSlot:
		return "install Java on more supervisors, run gust storm-home there, and restart them"
	case errcode.NoResources: // More ports seldom help the resource-aware scheduler.
		return "lower its requests, add supervisors, capacity or ports, or kill another topology; see docs/operate/scheduling.md"
	default:
		return "add a supervisor or ports (supervisor.slots.ports), or kill or shrink another topology"
	}
}

// crampedAdvice is for a topology that runs on fewer workers than it asks for.
func crampedAdvice(t *Topology) string {
	if t.Lack == errcode.NoRebalance {
		return "use storm rebalance, which copies the states before it moves their tasks"
	}
	return placementAdvice(t) + "; it then spreads out by itself"
}

func (l check) topology(t *Topology) {
	switch {
	case t.Broken != "":
		l.add(t, monitor.Problem{
			Kind: monitor.ProblemBroken, Severity: monitor.Critical, What: "the topology cannot be scheduled", Why: t.Broken,
			Advice: "start a Nimbus that has its latest blobs, or restore them (docs/operate/backup.md); otherwise kill it and submit it again",
		})
	case t.Unplaced > 0:
		l.add(t, monitor.Problem{
			Kind: monitor.ProblemNoSlots, Severity: monitor.Critical, What: "no slot for " + count(t.Unplaced, "executor"), Why: t.Verdict,
			Advice: placementAdvice(t) + l.drainAdvice(),
		})
	case t.Cramped:
		l.add(t, monitor.Problem{
			Kind: monitor.ProblemNoSlots, Severity: monitor.Notice, What: "the topology has fewer workers than it asks for", Why: t.Verdict,
			Advice: crampedAdvice(t),
		})
	}
	if len(t.Unsupported) > 0 && t.Flow.Dataflow != nil {
		l.add(t, monitor.Problem{
			Kind: monitor.ProblemUnsupported, Severity: monitor.Notice, What: "a part of the conf has no effect on a dataflow",
			Why: "dataflows do not support " + strings.Join(t.Unsupported, ", "), Advice: "read its metrics from Nimbus, and set that key to an empty list",
		})
	} else if len(t.Unsupported) > 0 {
		l.add(t, monitor.Problem{
			Kind: monitor.ProblemUnsupported, Severity: monitor.Warning, What: "a part of the conf has no effect on the components that run on Go workers",
			Why:    "Go workers do not support " + strings.Join(t.Unsupported, ", "),
			Advice: "give every supervisor Java and a Storm home, and submit it with gust.topology.worker.engine: java",
		})
	}
	for i := range t.Workers {
		l.worker(t, &t.Workers[i])
	}
	for _, b := range t.Borders {
		l.border(t, b)
		l.leftovers(t, b)
	}
	for _, s := range t.statesForReplicas() {
		l.replicas(t, s)
	}
	for _, s := range t.States {
		l.recovery(t, s)
		if s.Conflicting > 0 {
			l.add(t, s.conflict(t.word(), s.where(t)))
		}
		if s.Gapped > 0 {
			l.add(t, s.gap(t.word(), s.where(t)))
		}
	}
	if t.Flow.Dataflow != nil {
		l.dataflow(t)
	} else {
		l.components(t)
	}
}

// worker reports one cause: a worker that is known not to start, or to keep restarting, is not called dead as well.
func (l check) worker(t *Topology, w *Worker) {
	name := fmt.Sprintf("the worker on %s:%d", w.Host, w.Port)
	p := monitor.Problem{
		Kind: monitor.ProblemWorkerDead, Severity: monitor.Critical, Supervisor: w.Supervisor, Host: w.Host, Port: w.Port,
		Since: l.Now.Add(-w.Silence).UnixMilli(), What: name + " is dead", Advice: "read its worker.log and the supervisor's log",
	}
	switch waited := l.Now.Sub(w.Placed); {
	case w.AwaitedFor > 0:
		p.Severity = monitor.Warning
		p.What = name + " is silent, and Nimbus waits for it"
		p.Why = fmt.Sprintf("its machine may only be frozen, so it may be silent for %v, because %s", w.AwaitedFor, w.AwaitedWhy)
		p.Advice = "check the machine; gust explain " + t.word() + " says how such a worker is replaced sooner"
	case w.Lost:
		p.Why, p.Advice = "its supervisor is lost", "bring the supervisor back, or add one with a free slot"
	case t.isHeldByFailure(): // The problem of its version says so.
		return
	case t.Held != "" && waited >= startPatience:
		p.Kind = monitor.ProblemCannotStart
		p.Since = w.Placed.UnixMilli()
		p.What = name + " waits for an update"
		p.Why = t.Held
		p.Advice = "gust history " + t.word() + " shows the step"
	case w.Obstacle != "":
		p.Kind = monitor.ProblemCannotStart
		p.Since = w.Placed.UnixMilli()
		p.What = name + " cannot start"
		p.Why = w.Obstacle
		p.Advice = "the supervisor keeps trying to fetch the topology's files and to install its dependencies; remove the cause, or kill the topology"
	case w.Preparing && !w.Started:
		p.Kind = monitor.ProblemInstalling
		p.Severity = monitor.Notice
		p.Since = w.Placed.UnixMilli()
		p.What = name + " waits for its Python dependencies"
		p.Why, p.Advice = "its supervisor is installing them", "wait; the environment is built once on each machine"
	case w.keepsRestarting(l.Now):
	case l.Now.Sub(w.Rebalanced) < startPatience:
	case w.Started && w.Dead:
		p.Why = "no heartbeat for " + w.Silence.Round(time.Second).String()
	case !w.Started && w.Dead && waited >= startPatience:
		p.Since, p.What, p.Why = w.Placed.UnixMilli(), name+" has not started", "no heartbeat since it was assigned "+waited.Round(time.Second).String()+" ago"
		p.Advice = "read the log of its supervisor"
	case !w.Mute.IsZero() && l.Now.Sub(w.Mute) >= statsPatience:
		p.Severity, p.Since, p.What = monitor.Warning, w.Mute.UnixMilli(), name+" reports no statistics"
		p.Why = "it sends heartbeats, but has written no statistics to the cluster state for " + l.Now.Sub(w.Mute).Round(time.Second).String()
	}
	if p.Why != "" {
		l.add(t, p)
	}
	if len(w.Restarts) > 0 {
		l.restarts(t, w, name)
	}
}

// keepsRestarting reports whether a worker has had several restarts, and has not yet clearly outlived its last predecessors.
func (w *Worker) keepsRestarting(now time.Time) bool {
	n := len(w.Restarts)
	if n < monitor.CrashLoop {
		return false
	}
	proof := shortestRecovery
	for i := n - monitor.CrashLoop + 1; i < n; i++ {
		proof = max(proof, 2*w.Restarts[i].Sub(w.Restarts[i-1]))
	}
	runs := w.Started && !w.Dead
	return !runs || now.Sub(w.Restarts[n-1]) < proof
}

func (l check) restarts(t *Topology, w *Worker, name string) {
	n := len(w.Restarts)
	p := monitor.Problem{
		Kind: monitor.ProblemWorkerRestarting, Severity: monitor.Warning, Supervisor: w.Supervisor, Host: w.Host, Port: w.Port,
		Since: w.Restarts[0].UnixMilli(), What: name + " was restarted", Advice: "read the end of its worker.log and worker.log.err",
		Why: fmt.Sprintf("%s within ten minutes, the last %v ago", count(n, "restart"), l.Now.Sub(w.Restarts[n-1]).Round(time.Second)),
	}
	if w.LastDeath != "" {
		p.Why += ": " + w.LastDeath
	}
	cause := errcode.OfDeath(w.LastCause, w.LastDeath)
	explained := cause == errcode.ExplainedExit || cause == errcode.OutOfMemory || cause == errcode.NotLaunched
	if c := t.fatalError(w); c != nil && errcode.WithoutWorkerLine(c.Error.Text) != "" && !explained {
		p.Why += "; " + quoted(c.ID) + " has reported: " + rootcause.Of(errcode.WithoutWorkerLine(c.Error.Text))
	}
	switch {
	case cause == errcode.NotLaunched: // Then it has written no log.
		p.Advice = "read the log of its supervisor"
	case cause == errcode.OutOfMemory:
		p.Advice = t.moreMemory(w)
	case w.HeapMB > 0 && strings.Contains(p.Why, "OutOfMemoryError") && !strings.Contains(p.Why, "native thread"):
		p.Advice = t.moreHeap(w)
	}
	p.Advice = cmp.Or(kryoAdvice(p.Why), p.Advice)
	if w.keepsRestarting(l.Now) {
		p.Severity = monitor.Critical
		p.What = name + " keeps restarting"
	}
	l.add(t, p)
}

func (l check) border(t *Topology, b Border) {
	p := monitor.Problem{
		Kind: monitor.ProblemBorderBlocked, Severity: monitor.Warning, Site: b.Site, What: "no tuples pass to site " + b.Site,
		Why: fmt.Sprintf("%s; %.1f MB wait", cmp.Or(b.Why, "it accepts tuples more slowly than they arrive"), float64(b.Waiting)/1e6),
		Advice: fmt.Sprintf("see gust site ls; bring that site back or give it more workers, or take its tasks elsewhere with gust slide %s --from %s --to SITE",
			t.word(), b.Site),
	}
	if b.Blocked {
		p.Severity, p.What = monitor.Critical, "the buffer for site "+b.Site+" is full, and senders wait"
	}
	if cycle := stuckCycle(t.Flow, b); cycle != nil {
		p.Kind = monitor.ProblemBorderDeadlock
		p.What = "a cycle through site " + b.Site + " has stopped with a full buffer"
		p.Why = quoted(cycle...) + " feed each other, so each can wait for the next forever"
		p.Advice = "deactivate the topology, and restart the gateways with a higher gust.gateway.buffer.mb until the cycle has drained; " +
			"to prevent it, set topology.max.spout.pending and anchor the tuples, or let gust.shed drop one of their streams if they multiply"
	}
	if b.Blocked || b.Why != "" {
		l.add(t, p)
	}
}

func (l check) leftovers(t *Topology, b Border) {
	if b.Leftovers == 0 {
		return
	}
	l.add(t, monitor.Problem{
		Kind: monitor.ProblemBorderLeftovers, Severity: monitor.Warning, Site: b.Site,
		What: "acked tuples of an earlier version wait on the gateway's disk",
		Why:  fmt.Sprintf("%d bytes fit no input of this version, because a bolt, a stream, its fields or a grouping has changed", b.Leftovers),
		Advice: "update to a version that has that input again; to give them up, stop the gateway and delete the directory in gateway/ " +
			"that gust site ls names",
	})
}

// stuckCycle returns the bolts of a cycle in which no tuples cross a border that is connected but full, or nil.
func stuckCycle(f *monitor.Flow, b Border) (cycle []string) {
	for i := 0; i < len(f.Edges) && b.Blocked && b.Why == "" && cycle == nil; i++ {
		e := &f.Edges[i]
		leadsThere := func(c monitor.Component) bool { return c.ID == e.To && slices.Contains(c.Sites, b.Site) }
		if !e.CrossesSites || e.Rate > 0 || e.Silent || !slices.ContainsFunc(f.Components, leadsThere) {
			continue
		}
		for id := range downstream(f, e.To) {
			if downstream(f, id)[e.From] {
				cycle = append(cycle, id)
			}
		}
	}
	slices.Sort(cycle)
	return cycle
}

func (l check) shedding(t *Topology, b Border) {
	l.keep(t, monitor.Problem{
		Kind: monitor.ProblemBorderShedding, Severity: monitor.Warning, Site: b.Site, What: "tuples are dropped at the border to site " + b.Site,
		Why:    fmt.Sprintf("%d so far were shed for lack of room or kept failing, as the topology's conf allows", b.GivenUp),
		Advice: "gust site ls names the streams; give the site that takes them more workers or a faster link",
	}, bursts)
}

// where returns the state's component. Additional states of a component, such as its windows, are named "component/state".
func (s *State) where(t *Topology) monitor.Where {
	if slash := strings.LastIndexByte(s.Component, '/'); slash > 0 &&
		!slices.ContainsFunc(t.Flow.Components, func(c monitor.Component) bool { return c.ID == s.Component }) {
		return monitor.Where{Component: s.Component[:slash]}
	}
	return monitor.Where{Component: s.Component}
}

// maxStaleAges is the most tasks of a component for which a problem shows the ages of their stale data.
const maxStaleAges = 3

func (s State) haltProblem(t *Topology) monitor.Problem {
	return monitor.Problem{
		Kind: monitor.ProblemStateHalted, Severity: monitor.Critical, Where: s.where(t),
		What:   fmt.Sprintf("%s of %q would start with empty keyed state", count(s.Unconfirmed, "task"), s.Component),
		Why:    "the cluster state has lost its record, and a supervisor that may have its data has not returned",
		Advice: "start the supervisors that are down; if none will return, start empty with: gust state accept " + t.word(),
	}
}

func (s State) searchProblem(t *Topology) monitor.Problem {
	return monitor.Problem{
		Kind: monitor.ProblemStateRecovering, Severity: monitor.Warning, Where: s.where(t),
		What:   fmt.Sprintf("the keyed state of %s of %q is being looked for", count(s.Unconfirmed, "task"), s.Component),
		Why:    "Nimbus has no record of it, and waits for all supervisors to report what they hold",
		Advice: "start the supervisors that are down; otherwise the tasks start within about a minute",
	}
}

func (l check) recovery(t *Topology, s State) {
	p := monitor.Problem{Kind: monitor.ProblemStateRecovering, Where: s.where(t)}
	switch {
	case s.Waiting > 0:
		p.Severity = monitor.Critical
		p.What = fmt.Sprintf("the keyed state of %s of %q is unreachable", count(s.Waiting, "task"), s.Component)
		p.Why = "its newest changes are only on " + strings.Join(s.Missing, ", ")
		p.Advice = "bring one of these supervisors back, or any other that is down and may have older data; if none will return, " +
			"give the state up, including any older data, with: gust state rm " + t.word() + " --lost"
		if s.Stale > 0 {
			p.Why = fmt.Sprintf("its newest changes are only on %s; older data of %s is on %s",
				strings.Join(s.Missing, ", "), count(s.Stale, "task"), strings.Join(s.StaleHolders, ", "))
			for _, ages := range s.StaleAges[:min(len(s.StaleAges), maxStaleAges)] {
				p.Why += "; " + ages
			}
			p.Advice = "bring the supervisors with the newest changes back; if none will return, lose these changes and continue from the older data with: " +
				"gust state resolve " + t.word() + " --keep stale"
		}
	case s.Halted:
		p = s.haltProblem(t)
	case s.Unconfirmed > 0:
		p = s.searchProblem(t)
	case len(s.FullDisks) > 0:
		full := strings.Join(s.FullDisks, ", ")
		p.Severity = monitor.Warning
		p.What = "the keyed state of " + quoted(s.Component) + " cannot follow its tasks"
		p.Why = "it would lose a replica, because the disk of " + full + " is full and no other supervisor has room"
		p.Advice = "free 256 MiB there, or add a supervisor; to go on with one replica less, stop the supervisor " + full
	case s.Recovering > 0 && len(s.Stalled) > 0:
		p.Severity = monitor.Warning
		p.What = fmt.Sprintf("the recovery of the keyed state of %s of %q has stalled", count(s.Recovering, "task"), s.Component)
		p.Why = strings.Join(s.Stalled, ", ") + " fetches nothing; progress: " + cmp.Or(s.Progress, "none")
		p.Advice = "that supervisor's log names the cause; check its disk, its shared memory and its connections to other supervisors, " +
			"or stop it to recover the state elsewhere, but keep its disk, which may have the only replica of some shards"
	case s.InUse > 0 && s.InUse == s.Recovering:
		p.Severity = monitor.Warning
		p.What = fmt.Sprintf("the keyed state of %s of %q is in use while it loads", count(s.InUse, "task"), s.Component)
		p.Why = "its tasks have changed machines, and are slower until all keys have arrived from its replicas"
		p.Advice = "wait; until the load ends, the replica hosts have the only complete copies, so do not stop them"
		if s.Progress != "" {
			p.Why += ": " + s.Progress
		}
	case s.FromDisk > 0:
		p.Severity = monitor.Warning
		p.What = fmt.Sprintf("the keyed state of %s of %q is in use while it loads", count(s.FromDisk, "task"), s.Component)
		p.Why = "its machine has restarted, and its tasks are slower until all keys are in memory: " + s.Progress
		p.Advice = "wait"
	case s.Recovering > 0:
		p.Severity = monitor.Warning
		p.What = fmt.Sprintf("the keyed state of %s of %q is being recovered", count(s.Recovering, "task"), s.Component)
		p.Why, p.Advice = "its tasks have changed machines, and fetch it from its replicas", "wait; gust state ls shows where it is"
		if s.Progress != "" {
			p.Why += ": " + s.Progress
		}
	default:
		return
	}
	l.add(t, p)
}

func (l check) replicas(t *Topology, s State) {
	if s.Bare+s.Short == 0 {
		return
	}
	owner := "the dataflow"
	if s.Component != "" {
		owner = quoted(s.Component)
	}
	p := monitor.Problem{
		Kind: monitor.ProblemStateNoCopy, Severity: monitor.Notice, Where: s.where(t),
		What: fmt.Sprintf("the keyed state of %s of %s has no replica", count(s.Bare, "task"), owner),
		Why:  "no other supervisor has confirmed the missing replicas yet", Advice: "see gust state ls; if it lasts, check the room on the other supervisors",
	}
	switch {
	case s.Wanted == 0:
		p.Why, p.Advice = "gust.state.copies is 0, so it is lost with its machine", "submit it with at least one replica if the state matters"
	case l.Supervisors <= s.Wanted:
		p.Why, p.Advice = fmt.Sprintf("the requested replicas need %d supervisors, and the site has %d", s.Wanted+1, l.Supervisors), "add supervisors"
	}
	if s.Bare == 0 {
		p.What = fmt.Sprintf("the keyed state of %s of %s has too few replicas", count(s.Short, "task"), owner)
	} else if s.Wanted > 0 && l.Supervisors > 1 {
		p.Severity = monitor.Warning
	}
	l.add(t, p)
}

func count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
