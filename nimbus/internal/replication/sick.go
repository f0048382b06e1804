// SPDX-License-Identifier: Apache-2.0

// Taking the supervisors' symptoms to package sickness, and acting on its cases.

package replication

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/telemetry/rootcause"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/internal/sickness"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

// usedStates reports whether a running task has a state.
type usedStates = func(*stateapi.Definition) bool

// symptomTable holds the latest report of each supervisor. It is safe for concurrent use.
type symptomTable struct {
	mu      sync.Mutex
	reports map[string]heardSymptoms
}

type heardSymptoms struct {
	monitor.Symptoms
	at time.Time
}

// ReportSymptoms records the report of a registered supervisor.
func (rc *Controller) ReportSymptoms(report monitor.Symptoms) {
	if rc.Model.Supervisors()[report.Supervisor] == nil || !rc.Leader.Ready() {
		return
	}
	report.Disk.Dir = rootcause.Abridged(report.Disk.Dir, monitor.LongestWhy)
	report.Disk.Error = rootcause.Abridged(report.Disk.Error, monitor.LongestWhy)
	report.Contacts = report.Contacts[:min(len(report.Contacts), monitor.MaxContacts)]
	report.Sites = report.Sites[:min(len(report.Sites), monitor.MaxSiteWaits)]
	report.Workers = report.Workers[:min(len(report.Workers), monitor.MaxWorkerLinks)]
	t := &rc.symptoms
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.reports == nil {
		t.reports = map[string]heardSymptoms{}
	}
	t.reports[report.Supervisor] = heardSymptoms{report, rc.Now()}
}

// current returns the reports that have not expired, and drops the others.
func (t *symptomTable) current(now time.Time) map[string]monitor.Symptoms {
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.reports, func(_ string, r heardSymptoms) bool { return now.Sub(r.at) > sickness.ReportTTL })
	reports := make(map[string]monitor.Symptoms, len(t.reports))
	for node, r := range t.reports {
		reports[node] = r.Symptoms
	}
	return reports
}

// withoutWaking removes from reports the connections that may still be stuck because a machine was frozen, and for which its workers or their
// peers would be moved. It returns the same map.
func withoutWaking(reports map[string]monitor.Symptoms, isWaking func(node string) bool) map[string]monitor.Symptoms {
	for node, report := range reports {
		if isWaking(node) {
			report.Contacts = nil
			report.Workers = nil
		}
		report.Workers = slices.DeleteFunc(slices.Clone(report.Workers), func(l monitor.WorkerLink) bool { return isWaking(l.Supervisor) })
		reports[node] = report
	}
	return reports
}

// assess updates the cases, restricts the supervisors that are set aside, and publishes the faults. It reports whether the replicas have
// to be placed again.
func (rc *Controller) assess(s *recordSet, infos map[string]*storm.SupervisorInfo, live []replica.Candidate) (changed bool) {
	now := rc.Now()
	reports := withoutWaking(rc.symptoms.current(now), func(node string) bool { return rc.Detector.IsWaking(node, now) })
	c := sickness.Cluster{Timeout: rc.Detector.Timeout()}
	for _, host := range live {
		if _, registered := s.peers[string(host.Peer)]; registered {
			c.Hosts = append(c.Hosts, string(host.Peer))
		}
	}
	for node := range infos { // A supervisor whose disk has stopped its state server is no replica host, but still has executors.
		_, reported := reports[node]
		if _, counted := s.until[node]; counted || reported {
			c.Supervisors = append(c.Supervisors, node)
		}
	}
	before := s.cases
	for _, known := range before {
		if known.From == "" && len(s.heldUpBy(known.Subject, rc.isUsed)) == 0 {
			c.Replaced = append(c.Replaced, known.Host)
		}
	}
	s.cases = s.triage.Assess(c, reports, now)
	rc.separate(s, reports, rc.blockedLoads(s, live), now)
	restricted := rc.Model.SetRestrictions(s.restrictions(live, rc.isUsed), now)
	if departed := rc.Model.SetDepartures(s.departures); restricted || departed {
		rc.Scheduling.Schedule()
		rc.Drains.Wake()
	}
	sick := rc.describeCases(s, live)
	rc.sick.Store(&sick)
	changed = !slices.EqualFunc(before, s.cases, func(a, b sickness.Case) bool {
		return a.Subject == b.Subject && a.Aside == b.Aside && a.Evicted == b.Evicted && a.Blocks() == b.Blocks()
	})
	if changed {
		rc.logCases(before, s.cases)
	}
	return changed
}

// restrictions returns what follows for the executors of the hosts that are set aside, have a full disk or were left by a worker that
// could not reach another. A slow or full disk is relieved of its workers only while it is the primary of a state in use.
func (s *recordSet) restrictions(live []replica.Candidate, used usedStates) map[string]model.Restriction {
	all := map[string]model.Restriction{}
	for _, x := range s.separations {
		all[x.Leaves] = model.LastChoice
		if x.BlocksLoad { // A load there may need the replicas on the other end of the same link.
			all[x.Stays] = model.LastChoice
		}
	}
	for _, c := range s.cases {
		if !c.Aside || c.From != "" {
			continue
		}
		switch {
		case c.Evicted:
			all[c.Host] = model.Evicted
		case c.Kind == sickness.SlowDisk && c.Lasts() && s.isPrimary(replica.Peer(c.Host), used):
			all[c.Host] = model.Relieved
		default:
			all[c.Host] = model.LastChoice
		}
	}
	for _, host := range sickness.FullToRelieve(live, s.site.Copies) {
		restriction := model.LastChoice
		if s.isPrimary(host, used) {
			restriction = model.Relieved
		}
		all[string(host)] = max(all[string(host)], restriction)
	}
	return all
}

func (s *recordSet) isPrimary(p replica.Peer, used usedStates) bool {
	for _, k := range s.records {
		if k.Config.Owner == p && used(&k.Def) {
			return true
		}
	}
	return false
}

// heldUpBy returns the sorted names of the topologies whose commits need the subject of a case.
func (s *recordSet) heldUpBy(subject sickness.Subject, used usedStates) []string {
	host := replica.Peer(subject.Host)
	names := map[string]bool{}
	for _, k := range s.records {
		c := &k.Config
		if names[k.Def.Topology] || !used(&k.Def) {
			continue
		}
		if subject.From != "" && subject.From != string(c.Owner) {
			continue
		}
		awaited := c.Copies
		if !c.Opened {
			awaited = c.Sources
		}
		if c.Owner == host || slices.ContainsFunc(awaited, func(hosts []replica.Peer) bool { return slices.Contains(hosts, host) }) {
			names[k.Def.Topology] = true
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// hasOnlyCopy reports whether a host has a complete copy of a shard of which no other has one that is alive and whose disk works.
func (s *recordSet) hasOnlyCopy(host replica.Peer, live []replica.Candidate) bool {
	others := map[replica.Peer]bool{}
	for _, c := range live {
		others[c.Peer] = c.Peer != host
	}
	for _, c := range s.cases {
		if c.Kind == sickness.StalledDisk && c.Lasts() {
			delete(others, replica.Peer(c.Host))
		}
	}
	for _, k := range s.records {
		for _, holders := range completeCopies(&k.Config) {
			if slices.Contains(holders, host) && !slices.ContainsFunc(holders, func(p replica.Peer) bool { return others[p] }) {
				return true
			}
		}
	}
	return false
}

// completeCopies returns, by shard, the hosts that have every acknowledged change.
func completeCopies(c *replica.Config) [][]replica.Peer {
	if !c.Opened {
		return c.Sources
	}
	all := make([][]replica.Peer, len(c.Copies))
	for i, hosts := range c.Copies {
		all[i] = slices.Concat(hosts, []replica.Peer{c.Owner})
		if i < len(c.Eligible) {
			all[i] = append(all[i], c.Eligible[i]...)
		}
	}
	return all
}

// describeCases converts the cases for package problems, and notes which topologies each has held up.
func (rc *Controller) describeCases(s *recordSet, live []replica.Candidate) []problems.Sick {
	kinds := map[sickness.Kind]problems.Ailment{
		sickness.StalledDisk: problems.StalledDisk, sickness.CutOff: problems.CutOff, sickness.SilentLink: problems.SilentLink,
		sickness.SlowDisk: problems.SlowDisk, sickness.SlowLink: problems.SlowLink, sickness.SlowNetwork: problems.SlowNetwork,
	}
	var list []problems.Sick
	heldUp := map[sickness.Subject]map[string]time.Time{}
	for _, c := range s.cases {
		sick := problems.Sick{
			Ailment: kinds[c.Kind], Supervisor: c.Host, Host: cmp.Or(rc.Model.HostOf(c.Host), c.Host), Since: c.Since, Until: c.Until,
			Took: c.Took, Usual: c.Usual, Dir: c.Dir, Error: c.Error, Aside: c.Aside,
		}
		if c.From != "" {
			sick.From = cmp.Or(rc.Model.HostOf(c.From), c.From)
		}
		if c.Lasts() {
			sick.HoldsUp = s.heldUpBy(c.Subject, rc.isUsed)
			sick.HasOnlyCopy = s.hasOnlyCopy(replica.Peer(c.Host), live)
		}
		sick.HeldUp = map[string]time.Time{} // Others read the previous map.
		maps.Copy(sick.HeldUp, s.heldUp[c.Subject])
		for _, name := range sick.HoldsUp {
			sick.HeldUp[name] = rc.Now()
		}
		heldUp[c.Subject] = sick.HeldUp
		list = append(list, sick)
	}
	s.heldUp = heldUp
	return list
}

// logCases logs the hosts and links that have been set aside or are used again.
func (rc *Controller) logCases(before, after []sickness.Case) {
	isAside := func(cases []sickness.Case, subject sickness.Subject) bool {
		return slices.ContainsFunc(cases, func(c sickness.Case) bool { return c.Subject == subject && c.Aside })
	}
	for _, c := range after {
		if c.Aside && !isAside(before, c.Subject) {
			rc.Log.Warn("a sick supervisor is set aside", zap.String("node", c.Host), zap.String("host", rc.Model.HostOf(c.Host)),
				zap.Stringer("fault", c.Kind), zap.String("only_for_primary", c.From), zap.Duration("took", c.Took))
		}
	}
	for _, c := range before {
		if c.Aside && !isAside(after, c.Subject) {
			rc.Log.Info("a supervisor is no longer set aside", zap.String("node", c.Host), zap.String("only_for_primary", c.From))
		}
	}
}

// Sick returns the faults of supervisors and of the links between them, the most urgent first. The caller must not change the list.
func (rc *Controller) Sick() []problems.Sick {
	if list := rc.sick.Load(); list != nil {
		return *list
	}
	return nil
}

// SiteWaits returns the commits that wait for another site.
func (rc *Controller) SiteWaits() []problems.SiteWait {
	var list []problems.SiteWait
	for _, report := range rc.symptoms.current(rc.Now()) {
		for _, w := range report.Sites {
			list = append(list, problems.SiteWait{Topology: w.Topology, Site: w.Site, Wait: time.Duration(w.WaitMillis) * time.Millisecond})
		}
	}
	return list
}
