// SPDX-License-Identifier: Apache-2.0

// This file has the clock, the links between sites, and what must hold of all sites together.

package sitesim

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"time"

	"github.com/gust-stream/gust/federation/balance"
	"github.com/gust-stream/gust/federation/multisite"
)

const (
	tick = 100 * time.Millisecond
	// These are the gateway's intervals, and the default of gust.site.failover.secs.
	viewEvery = 500 * time.Millisecond
	loadEvery = 10 * time.Second
	failover  = 5 * time.Second
	// slowest bounds a line's own latency, and what each answer takes beyond that.
	slowest = 600 * time.Millisecond
	// reach is how many sites on either side are a site's peers.
	reach = 4
)

// world is a ring of sites. Each has the next as its standby, and may give work to the next two.
type world struct {
	random *rand.Rand
	now    time.Duration
	sites  []*site
	sides  int
	// heat is the cores that a task of split takes beyond usualCores, by topology id.
	heat map[string]float64
	// versions are all placements that a site ever had, by topology id and version.
	versions map[[2]string]multisite.Placement
	// story logs each slide.
	story  []string
	faults []error
}

// line is a site's link to one peer. As in a gateway, each request waits for the answer to the previous one.
type line struct {
	peer    *site
	latency time.Duration
	cut     bool
	// due is when the next question is asked or, while asking, when answer arrives.
	due    time.Duration
	asking bool
	answer answer
	heard  time.Duration
	last   answer
	// compared holds the change counts of both ends at the last Reconcile, which is pure and need not be repeated.
	compared [2]int
}

// answer is a view and a heartbeat in one.
type answer struct {
	multisite.View
	changes int
	sees    []string
}

// newWorld needs more than 2*reach sites.
func newWorld(seed uint64, sites, supervisors int) *world {
	w := &world{
		random: rand.New(rand.NewPCG(seed, 0)), heat: map[string]float64{}, versions: map[[2]string]multisite.Placement{},
	}
	for i := range sites {
		w.sites = append(w.sites, newSite(w, fmt.Sprintf("s%d", i), supervisors))
	}
	for i, s := range w.sites {
		s.standby = w.at(i + 1).name
		for d := 1; d <= reach; d++ {
			s.lines = append(s.lines, &line{peer: w.at(i - d), latency: w.delay()}, &line{peer: w.at(i + d), latency: w.delay()})
		}
		for d := 1; d <= 2; d++ {
			s.load.Contracts[w.at(i+d).name] = balance.Contract{Pay: 2}
			s.load.Contracts[w.at(i-d).name] = balance.Contract{Cores: threshold, Price: float64(1 + i%2)}
		}
		s.submit(w.at(i + 2).name)
	}
	return w
}

func (w *world) at(i int) *site { return w.sites[(i+len(w.sites))%len(w.sites)] }

func (w *world) delay() time.Duration { return time.Duration(w.random.Int64N(int64(slowest))) }

func (w *world) clock() time.Time { return time.Unix(0, 0).Add(w.now) }

func (w *world) fault(format string, args ...any) {
	w.faults = append(w.faults, fmt.Errorf("at %v: %s", w.now, fmt.Sprintf(format, args...)))
}

// partition isolates n neighboring sites from the rest. They keep running.
func (w *world) partition(first, n int) {
	w.sides++
	for i := range n {
		w.at(first + i).side = w.sides
	}
}

// cut breaks the link between two sites. A one-way cut would be the same, because a call needs both directions.
func cut(a, b *site) {
	for _, l := range slices.Concat(a.lines, b.lines) {
		l.cut = l.cut || l.peer == a || l.peer == b
	}
}

func (w *world) heal() {
	for _, s := range w.sites {
		s.side = 0
		for _, l := range s.lines {
			l.cut = false
		}
	}
}

func (w *world) run(d time.Duration) {
	for end := w.now + d; w.now < end; w.now += tick {
		for _, s := range w.sites {
			for _, l := range s.lines {
				if l.due <= w.now {
					w.carry(s, l)
				}
			}
			if w.now%viewEvery == 0 {
				s.mindAbsence()
			}
			if w.now%loadEvery == 0 {
				s.mindLoad()
			}
			if s.scheduled != s.changes {
				s.pass()
			}
		}
	}
}

func (w *world) carry(s *site, l *line) {
	switch {
	case l.cut || s.side != l.peer.side:
		l.asking, l.due = false, w.now+viewEvery
	case l.asking:
		l.asking, l.due, l.heard, l.last = false, w.now+viewEvery, w.now, l.answer
		if both := [2]int{s.changes, l.last.changes}; both != l.compared {
			l.compared = both
			s.reconcile(l.peer, l.last.View)
		}
	default:
		l.asking, l.due = true, w.now+l.latency+w.delay()
		l.peer.tell(s.name, &l.answer)
	}
}

// changes sums the change counts of all sites.
func (w *world) changes() (sum int) {
	for _, s := range w.sites {
		sum += s.changes
	}
	return sum
}

// checkAgreement checks that all sites outside partitions have the same placement and order, and that each task runs in one slot
// of a live supervisor.
func (w *world) checkAgreement() {
	first, running := map[string]multisite.Record{}, map[string][]int32{}
	for _, s := range w.sites {
		if s.side != 0 {
			continue
		}
		for _, own := range s.records {
			if other, known := first[own.ID]; !known {
				first[own.ID] = own
			} else if !reflect.DeepEqual(own, other) {
				w.fault("site %s has %+v, another %+v", s.name, own, other)
			}
			for _, p := range s.assigned[own.ID] {
				if s.lives(p.Slot.Node) && p.Executor.Start >= firstTask {
					running[own.ID] = append(running[own.ID], p.Executor.Start)
				}
			}
		}
	}
	for id := range first {
		tasks := slices.Sorted(slices.Values(running[id]))
		if len(tasks) != lastTask-firstTask+1 || len(slices.Compact(tasks)) != len(tasks) {
			w.fault("topology %s runs tasks %v", id, running[id])
		}
	}
}
