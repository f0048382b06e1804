// SPDX-License-Identifier: Apache-2.0

// This file maintains the list of problems from one check to the next.

package problems

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gust-stream/gust/thrift/monitor"
)

// maxEach limits the problems of each topology, and those of the site. The most severe are kept.
const maxEach = 50

// Watch remembers what was wrong. The zero value is ready.
type Watch struct {
	known map[string]finding
	// givenUp holds each border's count of dropped tuples at the last check, by topology and site.
	givenUp map[[2]string]int64
	// waited holds when the commits of each topology were last seen to wait.
	waited map[string]time.Time
}

// finding is a problem that stays listed until a given time, even if it is not found again.
type finding struct {
	monitor.Problem
	until time.Time
	// seen is when it was last found. It is only a notice until it has been found for the time of tolerance.
	seen      time.Time
	tolerance time.Duration
}

// listed returns the problem as people see it.
func (f *finding) listed() monitor.Problem {
	p := bounded(f.Problem)
	if f.tolerance > 0 && f.seen.Sub(time.UnixMilli(p.Since)) < f.tolerance {
		p.Severity = monitor.Notice
	}
	return p
}

// check collects the problems of one moment.
type check struct {
	*Site
	found map[string]finding
}

// Poll returns the current problems, ordered by severity and then by age. Consequences follow their cause.
func (w *Watch) Poll(site *Site) []monitor.Problem {
	l, running, givenUp := check{site, map[string]finding{}}, map[string]bool{"": true}, map[[2]string]int64{}
	l.site()
	l.blobs()
	l.duplicates()
	l.refusals()
	l.lowSpace()
	l.certificates()
	l.drains()
	l.clocks()
	l.stuckDrains()
	if w.waited == nil {
		w.waited = map[string]time.Time{}
	}
	l.separations(w.waited)
	l.roomWaits(w.waited)
	l.waits(w.waited)
	for i := range site.Topologies {
		t := &site.Topologies[i]
		running[t.Flow.ID] = true
		l.topology(t)
		l.members(t)
		l.versions(t)
		l.topologyBlobs(t)
		l.outdatedBlobs(t)
		l.placement(t)
		for _, b := range t.Borders {
			key := [2]string{t.Flow.ID, b.Site}
			if before, known := w.givenUp[key]; known && b.GivenUp > before {
				l.shedding(t, b)
			}
			givenUp[key] = b.GivenUp
		}
	}
	for key, was := range w.known {
		if is, ok := l.found[key]; ok {
			is.Since = was.Since
			l.found[key] = is
		} else if running[was.Topology] && site.Now.Before(was.until) {
			l.found[key] = was
		}
	}
	l.dropConsequences()
	l.dropOverloadsOfLongCalls()
	l.dropSymptoms(w.waited)
	w.known, w.givenUp = l.found, givenUp
	list := make([]monitor.Problem, 0, len(l.found))
	for key := range l.found {
		f := l.found[key]
		list = append(list, f.listed())
	}
	slices.SortFunc(list, func(a, b monitor.Problem) int { return cmp.Compare(a.Key, b.Key) }) // Of equal causes, the same one is chosen each time.
	linkCauses(list, site.Topologies)
	count := map[string]int{}
	return slices.DeleteFunc(ordered(list), func(p monitor.Problem) bool {
		count[p.Topology]++
		return count[p.Topology] > maxEach
	})
}

// add records a problem of a topology, or of the site if t is nil. A problem without a Since starts now.
func (l check) add(t *Topology, p monitor.Problem) { l.keep(t, p, 0) }

// keep is like add for a problem that stays listed for a while after it was last found. A Key that is set tells apart the problems
// of one kind for which Where does not. keep returns the whole key.
func (l check) keep(t *Topology, p monitor.Problem, while time.Duration) string {
	if t != nil {
		p.Topology, p.Name = t.Flow.ID, t.Flow.Name
	}
	parts := []string{p.Kind, p.Topology, p.Site, p.Component, p.Supervisor}
	if n := cmp.Or(p.Task, p.Port); n != 0 && p.Supervisor != "" {
		parts = append(parts, strconv.Itoa(int(n)))
	}
	parts = append(parts, p.Key)
	p.Key = strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), "/")
	p.Since = min(cmp.Or(p.Since, l.Now.UnixMilli()), l.Now.UnixMilli())
	l.found[p.Key] = finding{Problem: p, until: l.Now.Add(while), seen: l.Now}
	return p.Key
}

// tolerate makes a problem that has been recorded a notice until it has lasted for a time.
func (l check) tolerate(key string, tolerance time.Duration) {
	f := l.found[key]
	f.tolerance = tolerance
	l.found[key] = f
}
