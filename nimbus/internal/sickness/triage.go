// SPDX-License-Identifier: Apache-2.0

// Choosing the hosts and links to set aside, and for how long.

package sickness

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/gust-stream/gust/thrift/monitor"
)

const (
	// ReportTTL is how long a report counts. A supervisor repeats it every second.
	ReportTTL = 4 * time.Second
	// minTimeout replaces a shorter detection timeout, because a healthy disk under load may take seconds for a sync.
	minTimeout = 5 * time.Second
	// slowAfter is how long something must be slow without a break before that is a fault.
	slowAfter = 20 * time.Second
	// firstProbation is how long a host or link stays aside after its fault has ended. Each relapse doubles that, up to maxProbation.
	firstProbation = time.Minute
	maxProbation   = 32 * time.Minute
	// forgetAfter is the time without a fault after which a new one is no relapse.
	forgetAfter = time.Hour
)

// Case is a fault that lasts or has recently ended.
type Case struct {
	Subject
	Fault
	// Since is when the fault was diagnosed.
	Since time.Time
	// Until is zero while the fault lasts. Afterwards it is the end of the probation.
	Until time.Time
	// Aside is true if the host gets no replicas, or none of the primary From. It is false if too many others are aside or sick.
	Aside bool
	// Evicted is true if the host's executors are to start elsewhere.
	Evicted bool
}

// Lasts reports whether the fault is still observed.
func (c Case) Lasts() bool { return c.Until.IsZero() }

// Blocks reports whether commits that need the host cannot complete.
func (c Case) Blocks() bool { return c.Lasts() && !c.Kind.AllowsCommits() }

// history is what a Triage remembers about one subject.
type history struct {
	Case
	seen     time.Time // when the fault was last observed
	setAside int       // how often the subject has been set aside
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

// Assess returns the cases, the most urgent first. reports has the current report of each supervisor that has sent one.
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
		// The waits for a host that has a fault of its own do not count against its links once it has recovered.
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

// retiredAmong returns the hosts that are aside, still cannot work, and have been replaced. Like dead hosts, they count against no bound.
func retiredAmong(open []*history, replaced []string) map[string]bool {
	retired := map[string]bool{}
	for _, h := range open {
		if h.From == "" && h.Aside && h.Blocks() && slices.Contains(replaced, h.Host) {
			retired[h.Host] = true
		}
	}
	return retired
}

// followHosts notes since when each replica host has been one.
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

// persistent removes the slow disks and links from faults that have not been slow for long enough, and returns it.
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
		relapses := h != nil && h.Aside && fault.Kind.AllowsCommits() // An eviction needs the whole time again.
		if now.Sub(since) < slowAfter && !relapses {
			delete(faults, subject)
		}
	}
	t.slowSince = slowSince
	return faults
}

// update enters the faults in the histories. It returns those whose fault or probation lasts, the most urgent first.
func (t *Triage) update(faults map[Subject]Fault, alive map[string]bool, now time.Time) []*history {
	if t.histories == nil {
		t.histories = map[Subject]*history{}
	}
	for subject, fault := range faults {
		h := t.histories[subject]
		if h == nil {
			h = &history{Case: Case{Subject: subject, Since: now}}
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
		// A host that is restarted or was lost has a new chance. So has a link whose wait turns out to be the fault of one of its ends.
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

// rank orders the claims to be set aside. Within each degree of urgency, those that are aside already come first.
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

// choose sets Aside within these bounds:
//
//   - At most a third of the supervisors are aside, or one if there are two.
//   - A primary avoids at most half of the other supervisors, counting those that are aside for all.
//   - During a general fault, nothing more is set aside.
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
		if h.Blocks() { // Hosts that still work give way to it; see Avoidance.
			taken = blockingHosts
		}
		if h.From != "" && set(h, taken+links[h.From] < supervisors/2) {
			links[h.From]++
		}
	}
}
