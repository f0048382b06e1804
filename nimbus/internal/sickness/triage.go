// SPDX-License-Identifier: Apache-2.0

// This file chooses which faulty hosts and links are set aside, so that they get no new replicas, and for how long.

package sickness

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/gust-stream/gust/thrift/monitor"
)

const (
	// ReportTTL is how long a supervisor's report stays valid. A supervisor repeats its report every second.
	ReportTTL = 4 * time.Second
	// minTimeout is the least time for which a disk or link must be unresponsive to count as faulty, even if the failure detector's timeout
	// is shorter, because a healthy disk under load may take seconds for a sync.
	minTimeout = 5 * time.Second
	// slowAfter is how long a disk, link or network must be slow without a break before the slowness counts as a fault.
	slowAfter = 20 * time.Second
	// firstProbation is how long a host or link stays set aside after its fault has ended. The probation doubles, up to maxProbation, each
	// time that a relapse sets the host or link aside anew. A relapse during the probation only restarts it.
	firstProbation = time.Minute
	maxProbation   = 32 * time.Minute
	// forgetAfter is how long a host or link must be healthy before a new fault no longer counts as a relapse.
	forgetAfter = time.Hour
)

// Case is a fault of one host or link that still lasts, or that has ended so recently that the host or link is on probation.
type Case struct {
	Subject
	Fault
	// Since is when the fault was diagnosed. A relapse while the host or link is still set aside keeps the earlier time; any other relapse
	// sets a new time.
	Since time.Time
	// Until is zero while the fault lasts. After the fault has ended, Until is the end of the probation.
	Until time.Time
	// Aside is true if the host gets no new replicas, or, for a link, no new replicas from the primary From. It is false if too many other
	// hosts or links are already set aside or sick.
	Aside bool
	// Evicted is true if the host's executors are to start elsewhere, because the host itself, not just a link to it, is set aside with a
	// lasting fault that blocks commits.
	Evicted bool
}

// Lasts reports whether the fault is still observed.
func (c Case) Lasts() bool { return c.Until.IsZero() }

// Blocks reports whether the fault still lasts and holds up the commits that need the host or link.
func (c Case) Blocks() bool { return c.Lasts() && !c.Kind.AllowsCommits() }

// history is what a Triage remembers about the faults of one host or link.
type history struct {
	Case
	seen     time.Time // when the fault was last observed
	setAside int       // how often the host or link has been set aside, which lengthens its probation
}

func (h *history) probation() time.Duration {
	return min(firstProbation<<min(max(h.setAside-1, 0), 10), maxProbation)
}

// Triage remembers the faults from one assessment to the next. Its zero value is ready, and it is not safe for concurrent use.
type Triage struct {
	hostSince map[string]time.Time
	slowSince map[Subject]time.Time
	histories map[Subject]*history
}

// Assess diagnoses the faults, decides which hosts and links are set aside, and returns the cases, the most urgent first. reports holds the
// current report of each supervisor, by id, and may lack supervisors.
func (t *Triage) Assess(c Cluster, reports map[string]monitor.Symptoms, now time.Time) []Case {
	c.Timeout = max(c.Timeout, minTimeout)
	t.followHosts(c.Hosts, now)
	if len(reports) == 0 && len(t.histories) == 0 {
		t.slowSince = nil
		return nil
	}
	alive := map[string]bool{}
	e := evidence{Cluster: c, reports: map[string]monitor.Symptoms{}, hostFor: map[string]time.Duration{}}
	for _, node := range c.Supervisors {
		alive[node] = true
		if report, reported := reports[node]; reported {
			e.reports[node] = report
		}
	}
	for node, since := range t.hostSince {
		e.hostFor[node] = now.Sub(since)
	}
	faults := t.persistent(e.diagnose(), now)
	for subject, fault := range faults {
		// Waits for a host count only from the time in hostSince. Reset that time while the host's disk is stalled, so that the waits for
		// the disk are not blamed on the host's links once the disk has recovered.
		if _, isHost := t.hostSince[subject.Host]; isHost && subject.From == "" && fault.Kind == StalledDisk {
			t.hostSince[subject.Host] = now
		}
	}
	open := t.update(faults, alive, now)
	retired := retiredAmong(open, c.Replaced)
	contenders := slices.DeleteFunc(slices.Clone(open), func(h *history) bool { return h.From == "" && retired[h.Host] })
	choose(contenders, len(c.Supervisors)-len(retired), e.isGeneral(faults, retired))
	var cases []Case
	for _, h := range open {
		h.Evicted = h.Aside && h.From == "" && h.Blocks()
		if h.Aside || h.Lasts() {
			cases = append(cases, h.Case)
		}
	}
	return cases
}

// retiredAmong returns the sick hosts that have been replaced: each is set aside and still blocks commits, but no commit needs it any
// longer. open has the cases to examine, and replaced lists the hosts that no commit needs. Like dead hosts, the returned hosts do not
// count towards the limits on how many hosts may be set aside.
func retiredAmong(open []*history, replaced []string) map[string]bool {
	retired := map[string]bool{}
	for _, h := range open {
		if h.From == "" && h.Aside && h.Blocks() && slices.Contains(replaced, h.Host) {
			retired[h.Host] = true
		}
	}
	return retired
}

// followHosts records since when each supervisor in hosts has been a replica host without a break, and forgets all others. Reported waits
// for a host count only from that time, so that its downtime is not taken for a fault.
func (t *Triage) followHosts(hosts []string, now time.Time) {
	known := func(node string) bool { return !t.hostSince[node].IsZero() }
	if len(hosts) == len(t.hostSince) && !slices.ContainsFunc(hosts, func(node string) bool { return !known(node) }) {
		return
	}
	since := make(map[string]time.Time, len(hosts))
	for _, node := range hosts {
		since[node] = now
		if known(node) {
			since[node] = t.hostSince[node]
		}
	}
	t.hostSince = since
}

// persistent deletes from faults the slow disks, links and networks that have not yet been slow for slowAfter, and returns the same map. A
// slow disk or link whose subject is already set aside counts at once.
func (t *Triage) persistent(faults map[Subject]Fault, now time.Time) map[Subject]Fault {
	slowSince := map[Subject]time.Time{}
	for subject, fault := range faults {
		if !fault.Kind.mustPersist() {
			continue
		}
		since, known := t.slowSince[subject]
		if !known {
			since = now
		}
		slowSince[subject] = since
		h := t.histories[subject]
		// If a disk or link that is set aside is slow again, the fault counts at once. A slow network must again last for slowAfter,
		// because that fault makes executors move.
		relapses := h != nil && h.Aside && fault.Kind.AllowsCommits()
		if now.Sub(since) < slowAfter && !relapses {
			delete(faults, subject)
		}
	}
	t.slowSince = slowSince
	return faults
}

// update records the current faults, starts the probation of each host or link whose fault has ended, and ends expired probations. It
// returns the records of the hosts and links that are faulty or on probation, the most urgent first.
func (t *Triage) update(faults map[Subject]Fault, alive map[string]bool, now time.Time) []*history {
	if t.histories == nil {
		t.histories = map[Subject]*history{}
	}
	for subject, fault := range faults {
		h := t.histories[subject]
		if h == nil {
			h = &history{Subject: subject, Since: now}
			t.histories[subject] = h
		}
		if !h.Lasts() && !h.Aside {
			h.Since = now
		}
		h.Fault = fault
		h.seen = now
		h.Until = time.Time{}
	}
	maps.DeleteFunc(t.histories, func(_ Subject, h *history) bool { return now.Sub(h.seen) > forgetAfter })
	var open []*history
	for subject, h := range t.histories {
		if _, lasts := faults[subject]; !lasts {
			h.Until = h.seen.Add(h.probation())
		}
		over := !h.Lasts() && !now.Before(h.Until)
		// A host or link is no longer set aside if the host is not alive. A link's probation also ends early if its primary is not alive,
		// or if either end now has a fault of its own, which explains the link's wait.
		gone := !alive[h.Host]
		if h.From != "" && !h.Lasts() {
			_, ofPrimary := faults[Subject{Host: h.From}]
			_, ofHost := faults[Subject{Host: h.Host}]
			gone = gone || ofPrimary || ofHost || !alive[h.From]
		}
		if over || gone {
			h.Aside = false
		}
		if h.Lasts() || h.Aside {
			open = append(open, h)
		}
	}
	slices.SortFunc(open, func(a, b *history) int {
		return cmp.Or(cmp.Compare(a.rank(), b.rank()), a.Since.Compare(b.Since), cmp.Compare(a.Host, b.Host), cmp.Compare(a.From, b.From))
	})
	return open
}

// rank returns the priority with which a host or link is set aside when not all can be, where 0 is the highest. Faults that block commits
// come first, then other lasting faults, and then probations. Within each class, the hosts and links that are already set aside come first.
func (h *history) rank() int {
	rank := 4
	switch {
	case h.Blocks():
		rank = 0
	case h.Lasts():
		rank = 2
	}
	if !h.Aside {
		rank++
	}
	return rank
}

// choose decides which hosts and links are set aside. open lists those that are faulty or on probation, the most urgent first. The limits
// are:
//
//   - At most a third of the supervisors are set aside, or one supervisor in a cluster of two.
//   - A primary avoids at most half of the other supervisors, including the hosts that are set aside for all primaries.
//   - If general is true, most supervisors have a fault, and no further host or link is set aside.
func choose(open []*history, supervisors int, general bool) {
	set := func(h *history, fits bool) bool {
		allowed := h.Aside || !general
		aside := fits && allowed
		if aside && !h.Aside {
			h.setAside++
		}
		h.Aside = aside
		return aside
	}
	maxHosts := min(max(supervisors/3, 1), supervisors-1)
	hosts := 0
	blockingHosts := 0
	for _, h := range open {
		if h.From != "" || !set(h, hosts < maxHosts) {
			continue
		}
		hosts++
		if h.Blocks() {
			blockingHosts++
		}
	}
	links := map[string]int{}
	for _, h := range open {
		taken := hosts
		// When a link that blocks commits is checked against its primary's limit, the set-aside hosts that still work are not counted,
		// because they can take replicas if need be.
		if h.Blocks() {
			taken = blockingHosts
		}
		if h.From != "" && set(h, taken+links[h.From] < supervisors/2) {
			links[h.From]++
		}
	}
}
