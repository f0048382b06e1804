// SPDX-License-Identifier: Apache-2.0

// The list of problems from one look to the next.

package problems

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gust-stream/gust/thrift/monitor"
)

// mostEach bounds the problems of one topology, and those of none: the worst stay.
const mostEach = 50

// Watch remembers what was wrong. The zero value is ready.
type Watch struct {
	known map[string]finding
	// givenUp has the count of each border at the last look, by topology and site.
	givenUp map[[2]string]int64
}

// finding is a problem that stays in the list until a time, also if it is not found again.
type finding struct {
	monitor.Problem
	until time.Time
}

// look collects the problems of one moment.
type look struct {
	*Site
	found map[string]finding
}

// Look lists what is wrong, the worst first, and of equally bad ones the oldest.
func (w *Watch) Look(site *Site) []monitor.Problem {
	l, running, givenUp := look{site, map[string]finding{}}, map[string]bool{"": true}, map[[2]string]int64{}
	l.site()
	for i := range site.Topologies {
		t := &site.Topologies[i]
		running[t.Flow.ID] = true
		l.topology(t)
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
	w.known, w.givenUp = l.found, givenUp
	list := make([]monitor.Problem, 0, len(l.found))
	for key := range l.found {
		list = append(list, l.found[key].Problem)
	}
	rank := map[monitor.Severity]int{monitor.Warning: 1, monitor.Notice: 2}
	slices.SortFunc(list, func(a, b monitor.Problem) int {
		return cmp.Or(rank[a.Severity]-rank[b.Severity], cmp.Compare(a.Since, b.Since), cmp.Compare(a.Key, b.Key))
	})
	count := map[string]int{}
	return slices.DeleteFunc(list, func(p monitor.Problem) bool {
		count[p.Topology]++
		return count[p.Topology] > mostEach
	})
}

// add notes a problem of a topology, or of the site for nil. Without a Since it begins now.
func (l look) add(t *Topology, p monitor.Problem) { l.keep(t, p, 0) }

// keep is add for one that stays for a while after it was last found.
func (l look) keep(t *Topology, p monitor.Problem, while time.Duration) {
	if t != nil {
		p.Topology, p.Name = t.Flow.ID, t.Flow.Name
	}
	parts := []string{p.Kind, p.Topology, p.Site, p.Component, p.Supervisor}
	if n := cmp.Or(p.Task, p.Port); n != 0 && p.Supervisor != "" {
		parts = append(parts, strconv.Itoa(int(n)))
	}
	p.Key = strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), "/")
	p.Since = min(cmp.Or(p.Since, l.Now.UnixMilli()), l.Now.UnixMilli())
	l.found[p.Key] = finding{p, l.Now.Add(while)}
}
