// SPDX-License-Identifier: Apache-2.0

// The inputs of a view: statistics, heartbeats, errors, the gateway's report, stragglers and keyed states.

package health

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/internal/telemetry/rootcause"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/nimbus/rates"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/nimbus/straggler"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/topology/engine"
)

const (
	// faultsAge is how long errors are cached while there are no new statistics.
	faultsAge = 5 * time.Second
	// maxFaultText and maxFaultHost bound the text and the host of an error in a flow, in characters.
	maxFaultText, maxFaultHost = 1000, 255
	// lostKept is how long a lost supervisor without executors is shown as a problem.
	lostKept = time.Hour
	// defaultHeapMB is Storm's default of worker.heap.memory.mb.
	defaultHeapMB = 768
)

// clusterInputs holds the inputs that a view reads once for all topologies. lost is indexed by supervisor, and the other maps by
// topology id.
type clusterInputs struct {
	problems.Site
	lost       map[string]bool
	borders    map[string][]problems.Border
	parts      map[string][]multisite.Part
	stragglers map[string][]problems.Straggler
	// hindrances is indexed by supervisor.
	hindrances map[string]*hindrances
}

func (hm *Monitor) readClusterInputs(ctx context.Context, topologies []*model.Topology) (*clusterInputs, error) {
	s := &clusterInputs{lost: map[string]bool{}, borders: map[string][]problems.Border{}, stragglers: map[string][]problems.Straggler{}}
	s.Now, s.Supervisors = hm.Now(), len(hm.Model.Supervisors())
	s.Blobs = hm.Blobs.Status()
	s.Idle = hm.Replication.IdleConflicts()
	s.Vanished = hm.Replication.Vanished()
	hm.findLost(s, model.UsedPorts(topologies))
	s.Silent = hm.silentSupervisors(s, topologies)
	s.Full, s.Unlimited = hm.shortagesAt(s.Now), hm.unlimited()
	for slot := range hm.Model.WithheldSlots() {
		s.TakenPorts = append(s.TakenPorts, monitor.Where{Supervisor: slot.Node, Host: hm.Model.HostOf(slot.Node), Port: int32(slot.Port)})
	}
	s.OnlyEphemeral = onlyEphemeral(hm.Model.Supervisors())
	s.NearlyFull = hm.rooms.nearlyFull()
	s.Expiries = hm.rooms.expiries()
	s.Largest = hm.largestStates(ctx, &s.Site)
	s.Sick = hm.sick()
	s.hindrances = hm.hindrancesAt(s.Now)
	s.Ensemble = hm.ensemble.Load()
	if refusals := hm.refusals.Load(); refusals != nil {
		s.Refusals = *refusals
	}
	s.SiteWaits = hm.Replication.SiteWaits()
	s.Separations = hm.Replication.Separations()
	s.Drains = hm.Drains.Stuck()
	s.Plugins = hm.Plugins.Faults()
	s.Drained = hm.drains()
	s.Clocks = hm.skewedClocks(s.Now)
	s.Duplicates = hm.duplicates(ctx, s.Now)
	found, err := hm.Store.Stragglers(ctx)
	if err != nil {
		return nil, err
	}
	for i := range found {
		if e := &found[i]; e.Straggler != nil {
			cause := straggler.Cause(e.Straggler.Cause)
			s.stragglers[e.Topology] = append(s.stragglers[e.Topology], problems.Straggler{
				Component: e.Straggler.Component, Task: e.Straggler.FirstTask,
				Supervisor: e.Supervisor, Host: e.Host, Port: int32(e.Straggler.Port),
				Since: time.UnixMilli(e.Time), Skew: cause == straggler.MoreTuples, Machine: cause == straggler.SlowMachine, Why: e.Why,
			})
		}
	}
	if hm.cfg.Site.Name == "" {
		return s, nil
	}
	report, err := hm.Sites.Report(ctx)
	if err != nil && !apierr.Damaged(ctx, err) {
		return nil, err
	}
	s.takeReport(&report, len(hm.cfg.Directory.Peers()) > 0)
	if fault := hm.cfg.Directory.Fault(); fault != "" {
		s.PeersFault = "Nimbus: " + fault
	}
	return s, nil
}

func (s *clusterInputs) takeReport(report *sitestore.Report, hasPeers bool) {
	for _, g := range report.Gateways { // This also holds while no gateway reports.
		if data := g.SoleData(); data != nil {
			s.SoleHolders = append(s.SoleHolders, problems.SoleHolder{Host: g.Host, Data: strings.Join(data, " and "), Why: g.BuffersFault})
		}
	}
	if report.Stale {
		if report.Site != "" && hasPeers {
			s.GatewaySilent = time.UnixMilli(report.Time)
		}
		return
	}
	for i := range report.Peers {
		if p := &report.Peers[i]; !p.Up {
			s.Away = append(s.Away, problems.UnreachableSite{Site: p.Name, Why: p.Why, Since: time.UnixMilli(p.Since), Rejects: p.Rejects, OtherKey: p.OtherKey})
		}
	}
	s.UnacceptedSites = report.Unaccepted
	if report.ConfFault != "" {
		s.PeersFault = "the gateway: " + report.ConfFault
	}
	for _, g := range report.Gateways {
		if g.Behind != "" && g.Behind != sitestore.HandingOver {
			s.Standbys = append(s.Standbys, problems.Standby{Host: g.Host, Why: g.Behind})
		}
	}
	s.parts = map[string][]multisite.Part{}
	for i := range report.Parts {
		s.parts[report.Parts[i].Topology] = append(s.parts[report.Parts[i].Topology], report.Parts[i])
	}
	for _, f := range report.Flows {
		b := problems.Border{Site: f.Site, Why: f.Why, Blocked: f.Blocked, Waiting: f.Waiting, GivenUp: f.Abandoned, Leftovers: f.Leftovers()}
		for _, shed := range f.Shed {
			b.GivenUp += shed
		}
		s.borders[f.Topology] = append(s.borders[f.Topology], b)
	}
}

// SupervisorLost records that a supervisor is lost, unless that is already known.
func (hm *Monitor) SupervisorLost(id, host string, since time.Time) {
	hm.lost.LoadOrStore(id, problems.Lost{ID: id, Host: host, Since: since})
}

// ForgetLostSupervisors drops the losses of an earlier term, because those supervisors may have returned to another leader since.
func (hm *Monitor) ForgetLostSupervisors() { hm.lost.Clear() }

// findLost lists the lost supervisors that have not sent a heartbeat since. The failure detector ignores supervisors without
// executors, so those are detected here.
func (hm *Monitor) findLost(s *clusterInputs, used map[string]map[int64]bool) {
	for id, info := range hm.Model.Supervisors() {
		if silence, reported := hm.Detector.SupervisorSilence(id, s.Now); reported && silence >= hm.deadAfter() && len(used[id]) == 0 {
			hm.SupervisorLost(id, info.Hostname, s.Now.Add(-silence))
		}
	}
	for id, value := range hm.lost.Range {
		lost, _ := value.(problems.Lost)
		lost.Slots = len(used[lost.ID])
		silence, reported := hm.Detector.SupervisorSilence(lost.ID, s.Now)
		if reported && silence < hm.cfg.Detection || lost.Slots == 0 && s.Now.Sub(lost.Since) > lostKept {
			hm.lost.Delete(id)
			continue
		}
		lost.Awaited = hm.awaitedOn(lost.ID)
		s.lost[lost.ID] = true
		s.Lost = append(s.Lost, lost)
	}
}

// awaitedOn counts the workers of a lost supervisor for which Nimbus still waits.
func (hm *Monitor) awaitedOn(node string) int {
	awaited := map[model.WorkerID]bool{}
	for _, t := range hm.Model.All() {
		for _, at := range t.LocalSlots() {
			if at.Node != node {
				continue
			}
			worker := model.WorkerID{Topology: t.ID, Slot: model.SlotOf(at)}
			if _, ok := hm.Detector.Awaited(worker); ok {
				awaited[worker] = true
			}
		}
	}
	return len(awaited)
}

// deadAfter returns the silence after which a problem is shown. It is twice the detection timeout, so that the failure detector acts
// first.
func (hm *Monitor) deadAfter() time.Duration { return 2 * hm.cfg.Detection }

// inspect updates the tracked data of a topology, and returns its flow together with the inputs of package problems.
func (hm *Monitor) inspect(ctx context.Context, t *model.Topology, k *tracked, around *clusterInputs) (problems.Topology, error) {
	if k.of != t {
		k.noteRebalance(t, around.Now)
		k.of = t
		k.mark.Status++
	}
	snapshot := problems.Topology{
		Unplaced: len(t.Unplaced), Verdict: t.Status, Lack: t.Lack,
		TimeoutSecs: t.Code.Conf.Int(config.TopologyMessageTimeoutSecs, hm.cfg.Conf.Int(config.TopologyMessageTimeoutSecs, 0)),
		Stragglers:  around.stragglers[t.ID], Borders: around.borders[t.ID], States: hm.Replication.DegradedStates(t),
	}
	snapshot.Flow = hm.graphOf(t)
	history := hm.Rollout.HistoryOf(t)
	snapshot.Versions = history.Versions
	noteVersion(&snapshot.Flow.Topology, history)
	if v := hm.Model.VersionsOf(t); t.Held && v != nil {
		snapshot.Held = cmp.Or(v.Current().Unconverted, "the old workers are still ending, or the keyed state is not converted yet")
	} else if t.Held && t.MultiSite != nil {
		snapshot.Held = t.MultiSite.Trouble.Why
	}
	if !t.Readable() {
		snapshot.Broken = t.Broken.Error()
		return snapshot, nil
	}
	hm.addCode(&snapshot, t)
	addMembers(&snapshot, t, k, around.parts[t.ID], around.Now)
	now, err := hm.statisticsOf(ctx, t, k)
	if now == nil {
		snapshot.Flow.Unknown = monitor.UnknownRates{Emitted: true, Acked: true, Failed: true, Latency: true, Capacity: true}
		return snapshot, err
	}
	k.meter.Every = time.Duration(t.Code.Conf.Int(config.ExecutorMetricsFrequencySecs, 0)) * time.Second
	news := k.meter.Read(now.Topology, around.Now)
	if news {
		k.mark.Stats++
	}
	if news || around.Now.Sub(k.faultsRead) >= faultsAge {
		if err := hm.readFaults(ctx, t, k, now); err != nil {
			return snapshot, err
		}
		k.faultsRead = around.Now
	}
	k.addReported(t, &snapshot)
	known := rates.Inputs{
		Now: around.Now, Blocked: map[string]bool{}, ShortOfCPU: around.shortOfCPU(now.Workers),
		Limits: func(id string) rates.Limits { return componentLimits(t.Code, id) },
		Shell:  func(id string) bool { return k.isShell(t.Code, id) },
	}
	if t.MultiSite != nil {
		known.Site = t.MultiSite.Here
	}
	for _, b := range snapshot.Borders {
		known.Blocked[b.Site] = b.Blocked
	}
	snapshot.Workers, known.Down = hm.workersOf(t, now.Local, k, around)
	for _, w := range now.Workers {
		if w.Site != "" && around.unreachable(w.Site) {
			known.Down[w] = true
		}
	}
	snapshot.Crashes = k.crashes(known)
	snapshot.Cramped = slices.Contains([]errcode.Code{errcode.NoSlot, errcode.NoJavaSlot, errcode.NoReleaseSlot, errcode.NoRebalance}, t.Lack)
	snapshot.CommitBound = k.meter.CommitBound(known)
	k.meter.Fill(snapshot.Flow, known)
	if !t.IsDataflow() {
		snapshot.Flow.Recovery = now.Recovery()
	}
	for _, c := range snapshot.Flow.Components {
		if c.BackPressure && !t.IsDataflow() && t.CheckAutoscaling(hm.cfg.Conf, c.ID, problems.AdvisedGrowth*c.Executors) != nil {
			snapshot.Unscalable = append(snapshot.Unscalable, c.ID)
		}
	}
	snapshot.OutdatedBlobs = around.outdatedBlobs(t.ID, now.Local.Workers)
	k.addStalls(&snapshot, known)
	return snapshot, nil
}

// addStalls adds the tuples that do not move, and what may explain them.
func (k *tracked) addStalls(snapshot *problems.Topology, known rates.Inputs) {
	for _, s := range k.meter.Stalls() {
		snapshot.Stalls = append(snapshot.Stalls, problems.Stall(s))
	}
	snapshot.Calls = k.meter.Calls(known)
	snapshot.Holders = k.meter.Holders(known)
}

// addCode completes the snapshot of a readable topology with what follows from its blobs.
func (hm *Monitor) addCode(snapshot *problems.Topology, t *model.Topology) {
	snapshot.BlobReplicas = hm.Blobs.Replicas(model.TopologyKeys(t.ID))
	snapshot.MinBlobReplicas = t.MinReplicas(hm.cfg.Conf)
	snapshot.Unsupported = t.Code.Unsupported()
}

// addReported adds what follows from the errors and the notices of a topology's components.
func (k *tracked) addReported(t *model.Topology, snapshot *problems.Topology) {
	snapshot.FieldNotices = k.notices
	snapshot.Halts = k.halts
	snapshot.FastPathNotices = k.fastPath
	snapshot.Placement = placementOf(t, k.sources)
	for i := range snapshot.Flow.Components {
		snapshot.Flow.Components[i].Error = k.faults[snapshot.Flow.Components[i].ID]
	}
}

func (k *tracked) crashes(known rates.Inputs) (crashes []problems.Crash) {
	for _, c := range k.meter.Crashes(known) {
		crashes = append(crashes, problems.Crash{
			Component: c.Component, Host: c.Worker.Host, Port: c.Worker.Port, Restarts: c.Restarts, Why: c.Why,
		})
	}
	return crashes
}

// unreachable reports whether no current statistics arrive from another site.
func (s *clusterInputs) unreachable(site string) bool {
	return !s.GatewaySilent.IsZero() || slices.ContainsFunc(s.Away, func(a problems.UnreachableSite) bool { return a.Site == site })
}

// isShell reports whether a bolt runs in a child process. Finding out means reading a Java object, so the answer is kept.
func (k *tracked) isShell(c *model.Code, id string) bool {
	shell, known := k.shells[id]
	if bolt := c.User.Bolts[id]; !known && bolt != nil {
		_, err := engine.ReadChild(bolt.BoltObject)
		shell = err == nil
		k.shells[id] = shell
	}
	return shell
}

// workerDeadAfter is deadAfter for a worker, which may be set to send heartbeats less often than each second. It may miss one of those.
func (hm *Monitor) workerDeadAfter(t *model.Topology, supervisor *storm.SupervisorInfo) time.Duration {
	period := max(cluster.WorkerBeatPeriod(supervisor), time.Duration(t.Code.Conf.Int(config.WorkerHeartbeatFrequencySecs, 1))*time.Second, time.Second)
	return hm.deadAfter() + 2*(period-time.Second)
}

// componentLimits returns the limits of a component. The saved conf already includes Nimbus's own.
func componentLimits(c *model.Code, component string) rates.Limits {
	own := topology.ComponentConf(c.User, component)
	limit := func(key string) int64 { return own.Int(key, c.Conf.Int(key, 0)) }
	return rates.Limits{
		Pending: limit(config.TopologyMaxSpoutPending), Queue: limit(config.TopologyExecutorReceiveBufferSize),
		Timeout: time.Duration(c.Conf.Int(config.TopologyMessageTimeoutSecs, 0)) * time.Second,
	}
}

// readFaults updates the last errors and the notices of a topology's components.
func (hm *Monitor) readFaults(ctx context.Context, t *model.Topology, k *tracked, now *model.CombinedStats) error {
	faults, err := hm.Statistics.Errors(ctx, t, now, storm.NumErrorsChoice_ONE)
	if err != nil {
		return err
	}
	k.faults = quoted(faults)
	sources, err := hm.Statistics.SpoutSources(ctx, t, now)
	if err != nil {
		return err
	}
	k.sources = withEarlierSources(sources, k.sources)
	if k.fastPath, err = hm.Statistics.FastPathNotices(ctx, t); err != nil {
		return err
	}
	if k.halts, err = hm.Statistics.Halts(ctx, t); err != nil {
		return err
	}
	k.notices, err = hm.Statistics.FieldNotices(ctx, t)
	return err
}

// quoted returns each component's first error, with the text and the host truncated, because workers can write anything into both.
func quoted(all map[string][]*storm.ErrorInfo) map[string]*monitor.Fault {
	faults := map[string]*monitor.Fault{}
	for component, list := range all {
		if len(list) > 0 {
			e := list[0]
			faults[component] = &monitor.Fault{
				Time: int64(e.ErrorTimeSecs) * 1000, Port: e.GetPort(),
				Host: fmt.Sprintf("%.*s", maxFaultHost, e.GetHost()), Text: shortened(e.Error),
			}
		}
	}
	return faults
}

// shortened truncates a long error. A stack trace ends with its cause, so a summary of the cause replaces the first line.
func shortened(text string) string {
	if cut := fmt.Sprintf("%.*s", maxFaultText, text); cut == text {
		return text
	}
	_, rest, _ := strings.Cut(strings.TrimSpace(text), "\n")
	return fmt.Sprintf("%.*s", maxFaultText, rootcause.Abridged(rootcause.Of(text), maxFaultText)+"\n"+rest)
}

// graphOf returns a topology's flow without statistics.
func (hm *Monitor) graphOf(t *model.Topology) *monitor.Flow {
	f := rates.Graph(t.Code.User)
	f.Topology, f.Problems = monitor.Topology{ID: t.ID, Name: t.Name(), Status: t.Base.Status.String(), Uptime: t.Uptime(hm.Now())}, []monitor.Problem{}
	if t.HasJavaWorkers() {
		f.Storm = t.StormVersion()
	}
	if t.Base.Status == storm.TopologyStatus_KILLED {
		if at, planned := hm.Scheduling.RemovalTime(t.ID); planned {
			f.EndsAt = at.UnixMilli()
		}
	}
	sizes := model.RunningSizes(t)
	for i := range f.Components {
		if c := &f.Components[i]; sizes[c.ID] != nil {
			c.Executors, c.Tasks = int(sizes[c.ID].Executors), int(sizes[c.ID].Tasks)
		}
	}
	if t.MultiSite != nil {
		markPlacement(&f, t.MultiSite.Plan)
	}
	return &f
}

// workersOf describes this site's workers of a topology, and finds those that are down. Each worker is represented by the executor
// that has been on its slot longest.
func (hm *Monitor) workersOf(t *model.Topology, own *stats.Topology, k *tracked, around *clusterInputs) (list []problems.Worker, down map[*stats.Worker]bool) {
	workers := len(own.Workers)
	eldest := make(map[*stats.Worker]storm.ExecutorID, workers)
	list, down = make([]problems.Worker, 0, workers), make(map[*stats.Worker]bool, workers)
	components := make(map[*stats.Worker]string, workers)
	for _, e := range own.Executors {
		if !stats.IsSystem(e.Component) {
			components[e.Worker] = max(components[e.Worker], e.Component)
		}
		id := storm.ExecutorID{int64(e.First), int64(e.Last)}
		if other, ok := eldest[e.Worker]; !ok || t.PlacedAt[id].Before(t.PlacedAt[other]) {
			eldest[e.Worker] = id
		}
	}
	supervisors := hm.Model.Supervisors()
	for w, id := range eldest {
		slot := model.Slot{Node: w.Supervisor, Port: int64(w.Port)}
		placed, silence := t.PlacedAt[id], hm.Detector.WorkerSilence(t.ID, id, around.Now)
		p := problems.Worker{
			Supervisor: w.Supervisor, Host: w.Host, Port: w.Port, Placed: placed, Silence: silence,
			Dead:    silence >= hm.workerDeadAfter(t, supervisors[w.Supervisor]),
			Started: hm.Detector.HeardSince(t.ID, id, placed), Lost: around.lost[w.Supervisor], Rebalanced: k.rebalanced[slot],
		}
		if wait, ok := hm.Detector.Awaited(model.WorkerID{Topology: t.ID, Slot: slot}); ok {
			p.AwaitedFor = wait.Limit
			p.AwaitedWhy = wait.Why
		}
		p.Restarts = k.meter.Restarts(w, model.Later(placed, p.Rebalanced), around.Now)
		heapMB := cmp.Or(int64(math.Ceil(w.OnHeap)), t.Code.Conf.Int(config.WorkerHeapMemoryMb, defaultHeapMB))
		p.HeapAssigned = w.OnHeap > 0
		p.MemoryMB = heapMB + int64(math.Ceil(w.OffHeap))
		p.Component = components[w]
		if !t.OnGo(id) && !t.IsDataflow() {
			p.HeapMB = heapMB
			p.HeapFixedBy, p.NoHeapDump = heapOptions(hm.cfg.Conf, t.Code.Conf)
		}
		// Uptimes miss a worker that dies before it writes statistics, but Storm's supervisors and new ones provide nothing better.
		deaths := hm.Detector.DeathsOf(t.ID, slot, around.Now)
		p.Obstacle, p.Preparing = deaths.Obstacle, deaths.Preparing
		if len(deaths.Times) >= len(p.Restarts) {
			p.Restarts = deaths.Times
			p.LastDeath = deaths.Why
			p.LastCause = deaths.Cause
		}
		seen, current := k.meter.LastReport(w, around.Now)
		if !current {
			p.Mute = model.Later(seen, placed)
		}
		replaced := len(deaths.Times) > 0 && deaths.Times[len(deaths.Times)-1].After(seen) // the statistics are those of a dead process
		list = append(list, p)
		down[w] = replaced || p.Dead && (p.Started || placed.Before(hm.started))
	}
	return list, down
}

// heapOptions returns the values of Worker.HeapFixedBy and Worker.NoHeapDump. It assumes that supervisors have the options of Nimbus's conf.
func heapOptions(nimbus, own config.Conf) (fixedBy string, noDump bool) {
	noDump = true
	for _, source := range []struct {
		key  string
		conf config.Conf
	}{{config.WorkerChildopts, nimbus}, {config.TopologyWorkerChildopts, own}} {
		options := strings.Join(source.conf.Strings(source.key), " ")
		if last := strings.LastIndex(options, "-Xmx"); last >= 0 {
			fixedBy = source.key
			if strings.HasPrefix(options[last:], "-Xmx%HEAP-MEM%") {
				fixedBy = ""
			}
		}
		noDump = noDump && !strings.Contains(options, "-XX:+HeapDumpOnOutOfMemoryError")
	}
	return fixedBy, noDump
}
