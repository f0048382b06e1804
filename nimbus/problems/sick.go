// SPDX-License-Identifier: Apache-2.0

// This file names the host, disk or site for which commits wait, and removes the problems that only follow from that wait.

package problems

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gust-stream/gust/thrift/monitor"
)

const (
	// sitePatience is how long a commit may wait for another site before that is a problem.
	sitePatience = 5 * time.Second
	// aftermath is how long the rates of a topology still show a wait that has ended.
	aftermath = time.Minute
)

// Ailment is the kind of a sick supervisor's fault.
type Ailment int

// The ailments. Those of a link concern the requests of one primary.
const (
	StalledDisk Ailment = iota // it hangs, fails or is read-only
	CutOff                     // the supervisor cannot connect to most of its replica hosts
	SilentLink
	SlowDisk
	SlowLink
	SlowNetwork // all replica hosts answer the supervisor slowly
)

// Sick is a supervisor that is alive, but keeps commits waiting or has recently done so.
type Sick struct {
	Ailment          Ailment
	Supervisor, Host string
	// From is the host of the primary, for the ailment of a link.
	From string
	// Until is zero while the fault lasts. Afterwards it is when the supervisor gets work again.
	Since, Until time.Time
	// Took is the length of the wait, or the latency of something slow. Usual is then the latency of the others.
	Took, Usual time.Duration
	// Dir and Error describe a disk.
	Dir, Error string
	// Aside is true if Nimbus moves work away from it.
	Aside bool
	// HasOnlyCopy is true if no healthy supervisor has a complete copy of some shard that it has.
	HasOnlyCopy bool
	// HoldsUp has the names of the topologies whose commits still need it.
	HoldsUp []string
	// HeldUp says when it last held up each topology, by name. It may have been replaced between two polls of a Watch.
	HeldUp map[string]time.Time
}

// SiteWait is a commit of the topology with a name that waits for a replica in another site.
type SiteWait struct {
	Topology, Site string
	Wait           time.Duration
}

func (s *Sick) isSlow() bool {
	return s.Ailment == SlowDisk || s.Ailment == SlowLink || s.Ailment == SlowNetwork
}

// describe returns the fault, the evidence for it, and its remedy.
func (s *Sick) describe() (what, why, remedy string) {
	took := s.Took.Round(time.Second)
	checkDisk := "check that disk and the kernel's log on " + s.Host
	checkLink := "check the network and the firewalls between " + s.From + " and " + s.Host + " in both directions (gust.state.peers.port)"
	slowness := fmt.Sprintf("%v, and the others at most %v", s.Took, s.Usual)
	switch s.Ailment {
	case StalledDisk:
		if s.Error != "" {
			return "the disk of " + s.Host + " cannot be written", s.Error, checkDisk
		}
		return "the disk of " + s.Host + " hangs", fmt.Sprintf("a write to %s has not returned for %v", s.Dir, took), checkDisk
	case CutOff:
		return s.Host + " is cut off from other supervisors", fmt.Sprintf("it has not reached most of its replica hosts for %v", took),
			"check the network and the firewall of " + s.Host + " in both directions (gust.state.peers.port)"
	case SilentLink:
		return s.Host + " does not answer " + s.From, fmt.Sprintf("the primary on %s has had no answer for %v", s.From, took), checkLink
	case SlowNetwork:
		return "the network of " + s.Host + " is slow", fmt.Sprintf("its replica hosts confirm small changes only after %v", s.Took),
			"check the network card and the link of " + s.Host
	case SlowDisk:
		return "the disk of " + s.Host + " is slow", "a sync in " + s.Dir + " takes " + slowness, checkDisk
	default:
		return s.Host + " answers " + s.From + " slowly", "it confirms a change in " + slowness, checkLink
	}
}

// problem returns the problem of a supervisor that holds up no topology.
func (s *Sick) problem() monitor.Problem {
	p := monitor.Problem{
		Kind: monitor.ProblemHostSick, Severity: monitor.Warning, Supervisor: s.Supervisor, Host: s.Host, Since: s.Since.UnixMilli(),
	}
	p.What, p.Why, p.Advice = s.describe()
	if s.Aside {
		p.Advice += "; it is set aside, and gets work again by itself once it has recovered"
	}
	return p
}

// waitProblem returns the problem of a topology that the supervisor holds up.
func (s *Sick) waitProblem() monitor.Problem {
	p := s.problem()
	p.Kind = monitor.ProblemCommitsWaiting
	p.What, p.Why, p.Advice = s.describe()
	p.What = "commits wait because " + p.What
	if s.Aside {
		p.Why += "; its work moves as soon as another supervisor can take it"
	} else {
		p.Why += "; its work stays, because too few supervisors are healthy"
	}
	if s.isSlow() {
		p.Advice += "; if this lasts, add a supervisor that can take its work"
		return p
	}
	p.Severity = monitor.Critical
	if s.HasOnlyCopy {
		p.Advice += "; if this lasts, add a supervisor. Keep " + s.Host + " and its disk, because it has the only complete copy of some keyed state"
	} else {
		p.Advice += "; if this lasts, add a supervisor, or shut " + s.Host + " down to go on with one copy less, and keep its disk until that is replaced"
	}
	return p
}

// waits reports each sick supervisor once: as a problem of the topologies that it holds up, or else as one of the site. It enters in waited
// when the commits of each topology have last waited, by id.
func (l check) waits(waited map[string]time.Time) {
	byName := map[string]*Topology{}
	for i := range l.Topologies {
		byName[l.Topologies[i].Flow.Name] = &l.Topologies[i]
	}
	named := map[string]bool{}
	for _, s := range slices.Backward(l.Sick) { // The most urgent case of a supervisor comes last, and replaces the others.
		for name, at := range s.HeldUp {
			if t := byName[name]; t != nil && at.After(waited[t.Flow.ID]) {
				waited[t.Flow.ID] = at
			}
		}
		for _, name := range s.HoldsUp {
			if t := byName[name]; t != nil {
				l.add(t, s.waitProblem())
				named[s.Supervisor] = true
				waited[t.Flow.ID] = l.Now
			}
		}
	}
	for i := range l.Sick {
		if s := &l.Sick[i]; s.Supervisor == "" || !named[s.Supervisor] { // A Nimbus and a gateway have no id.
			named[s.Supervisor] = true
			l.sickHost(s)
		}
	}
	for _, w := range slices.SortedFunc(slices.Values(l.SiteWaits), func(a, b SiteWait) int { return cmp.Compare(a.Wait, b.Wait) }) {
		if t := byName[w.Topology]; t != nil && w.Wait >= sitePatience {
			l.siteWait(t, w)
			waited[t.Flow.ID] = l.Now
		}
	}
	maps.DeleteFunc(waited, func(_ string, at time.Time) bool { return l.Now.Sub(at) > aftermath })
}

func (l check) sickHost(s *Sick) {
	p := s.problem()
	if s.Supervisor == "" {
		p.Key = s.Host + ":" + s.Dir
	}
	if !s.Until.IsZero() {
		p.Severity = monitor.Notice
		p.Why = "it has recovered from this: " + p.What
		if s.Ailment == SlowNetwork || s.Ailment == SlowLink { // Only changes measure the speed of a link.
			p.Why = "this does not show while it has no work: " + p.What
		}
		p.What = s.Host + " is set aside after a fault"
		p.Advice = fmt.Sprintf("wait; it gets work again in %v unless the fault returns", s.Until.Sub(l.Now).Round(time.Second))
	}
	l.add(nil, p)
}

func (l check) siteWait(t *Topology, w SiteWait) {
	l.add(t, monitor.Problem{
		Kind: monitor.ProblemCommitsWaiting, Severity: monitor.Critical, Site: w.Site, Since: l.Now.Add(-w.Wait).UnixMilli(),
		What: "commits wait for site " + w.Site,
		Why:  fmt.Sprintf("the replica of its keyed state there has not confirmed a change for %v", w.Wait.Round(time.Second)),
		Advice: "check the gateways of both sites and the network between them (gust site ls); if site " + w.Site +
			" will not return, name another site or none in gust.site.standby, and restart this site's gateway; the state then has no replica there",
	})
}

// dropSymptoms removes the problems that follow from waiting commits, and from a stalled disk under a worker. waited has the ids of the
// topologies whose commits wait or have just done so.
func (l check) dropSymptoms(waited map[string]time.Time) {
	stalledDisks := map[string]bool{}
	for i := range l.Sick {
		if s := &l.Sick[i]; s.Ailment == StalledDisk && s.Until.IsZero() {
			stalledDisks[s.Supervisor] = true
		}
	}
	maps.DeleteFunc(l.found, func(_ string, f finding) bool {
		switch f.Kind {
		case monitor.ProblemStalled, monitor.ProblemOverloaded, monitor.ProblemFailing, monitor.ProblemStraggler, monitor.ProblemCheckpointsStalled:
			_, follows := waited[f.Topology]
			return follows
		case monitor.ProblemWorkerDead, monitor.ProblemSupervisorDown, monitor.ProblemSupervisorLost:
			return stalledDisks[f.Supervisor]
		default:
			return false
		}
	})
}
