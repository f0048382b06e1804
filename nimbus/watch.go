// SPDX-License-Identifier: Apache-2.0

// What goes on now: Nimbus looks at all topologies at each step of their histories, and more often while somebody asks. Packages rates and problems make
// sense of it; watchfacts.go gathers what they need.

package nimbus

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/nimbus/rates"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// viewAge and oldestView are how long a view is given out at least and at most; see viewLife.
	viewAge, oldestView = time.Second, 2 * time.Second
	// viewPatience bounds the wait for a view.
	viewPatience = 8 * time.Second
	// checkEvery is the longest time without a view.
	checkEvery = 30 * time.Second
	// mostProblems bounds the list of a site.
	mostProblems = 1000
)

// watcher is what is kept from one view to the next.
type watcher struct {
	// turn has a mark while a view is made or a history read. It guards all but lost and shortages.
	turn       chan struct{}
	view       *view
	topologies map[string]*watched
	problems   problems.Watch
	// announced has, by key, when each problem that has made an event was last seen.
	announced map[string]time.Time

	// lost has a problems.Lost for each supervisor that was judged so.
	lost sync.Map
	// shortages has a shortage for each supervisor that has reported one.
	shortages sync.Map
}

// view is a site at one moment. It is never changed.
type view struct {
	overview monitor.Overview
	flows    map[string]*monitor.Flow
	marks    map[string]monitor.Mark
	// version is the model's from before it was made; until is when it is too old.
	version uint64
	until   time.Time
}

// watched is one topology.
type watched struct {
	of      *topologyState
	meter   rates.Meter
	history rates.History
	mark    monitor.Mark
	// faults are the last errors by component, read at faultsRead.
	faults     map[string]*monitor.Fault
	faultsRead time.Time
	// shells says of the bolts that were asked about whether they are shell bolts.
	shells map[string]bool
}

// take waits for the turn; the caller gives it back by done.
func (w *watcher) take(ctx context.Context) (done func(), err error) {
	select {
	case w.turn <- struct{}{}:
		return func() { <-w.turn }, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("wait for the cluster state: %w", ctx.Err())
	}
}

// keepHistory adds a point to each history at each step, until ctx ends. Where the steps are long or there is no history, it makes views
// in between, so that problems become events while nobody is looking.
func (n *Nimbus) keepHistory(ctx context.Context) error {
	var steps, checks <-chan time.Time
	if n.cfg.HistoryEvery > 0 {
		steps = time.Tick(n.cfg.HistoryEvery)
	}
	if steps == nil || n.cfg.HistoryEvery > checkEvery {
		checks = time.Tick(checkEvery)
	}
	for had := false; ; {
		point := false
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-steps:
			point = true
		case <-checks:
		}
		has := len(n.model.all()) > 0 || len(n.watcher.shortagesAt(n.now())) > 0
		if !n.Ready() || !has && !had { // one more view lets go of the last topology
			continue
		}
		had = has
		if _, err := n.viewNow(ctx, point); err != nil && ctx.Err() == nil {
			n.log.Warn("statistics not read, the history has a gap", zap.Error(err))
		}
	}
}

// viewNow gives a view that has all that was decided before the call, and statistics of about a second ago. point makes a new one in any
// case, and adds it to the histories.
func (n *Nimbus) viewNow(ctx context.Context, point bool) (*view, error) {
	if err := n.assertLeader(); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, viewPatience)
	defer cancel()
	w, version := &n.watcher, n.model.currentVersion()
	done, err := w.take(ctx)
	if err != nil {
		return nil, err
	}
	defer done()
	if point || w.view == nil || w.view.version < version || time.Now().After(w.view.until) {
		v, err := n.makeView(ctx, point)
		if err != nil {
			return nil, fmt.Errorf("read the cluster state: %w", err)
		}
		w.view = v
	}
	return w.view, nil
}

func (n *Nimbus) makeView(ctx context.Context, point bool) (*view, error) {
	w, began := &n.watcher, time.Now()
	v := &view{version: n.model.currentVersion(), flows: map[string]*monitor.Flow{}, marks: map[string]monitor.Mark{}}
	topologies := n.model.all()
	around, err := n.surroundings(ctx, topologies)
	if err != nil {
		return nil, err
	}
	maps.DeleteFunc(w.topologies, func(id string, _ *watched) bool { return !n.model.known(id) })
	v.overview = n.emptyOverview(topologies, around.Now)
	for _, t := range topologies {
		k := w.topologies[t.id]
		if k == nil {
			k = &watched{history: rates.History{Step: n.cfg.HistoryEvery}, shells: map[string]bool{}}
			w.topologies[t.id] = k
		}
		facts, err := n.factsOf(ctx, t, k, around)
		if err != nil {
			return nil, err
		}
		if t.base.Status != storm.TopologyStatus_KILLED {
			around.Topologies = append(around.Topologies, facts)
		}
		if point {
			k.history.Add(facts.Flow, around.Now)
			k.mark.Stats++
		}
		v.flows[t.id], v.marks[t.id], v.overview.Topologies = facts.Flow, k.mark, append(v.overview.Topologies, facts.Flow.Topology)
	}
	slices.SortFunc(v.overview.Topologies, func(a, b monitor.Topology) int { return cmp.Compare(a.Name, b.Name) })
	v.marks[""] = monitor.Mark{Status: crc32.ChecksumIEEE(fmt.Append(nil, v.overview.Slots, slices.Sorted(maps.Keys(n.model.supervisorsNow()))))}
	found := w.problems.Look(&around.Site)
	n.announceProblems(found, around.Now)
	v.takeProblems(found)
	v.until = began.Add(viewLife(time.Since(began)))
	return v, nil
}

// viewLife is how long after its beginning a view is given out that took so long to make. Watching takes a tenth of a core as long as that keeps
// numbers fresh within 10 s (docs/operate/monitoring.md has the sum), and never more than half of one.
func viewLife(making time.Duration) time.Duration {
	return max(viewAge, min(10*making, oldestView), 2*making)
}

func (n *Nimbus) emptyOverview(topologies []*topologyState, now time.Time) monitor.Overview {
	o := monitor.Overview{Time: now.UnixMilli(), Site: n.cfg.Site.Name, Topologies: make([]monitor.Topology, 0, len(topologies))}
	used := usedPorts(topologies)
	for id, info := range n.model.supervisorsNow() {
		o.Supervisors, o.Slots, o.UsedSlots = o.Supervisors+1, o.Slots+len(info.Meta), o.UsedSlots+len(used[id])
	}
	return o
}

// takeProblems gives each to its topology.
func (v *view) takeProblems(list []monitor.Problem) {
	v.overview.Problems = list[:min(len(list), mostProblems)]
	for i := range list {
		p := &list[i]
		mark := v.marks[p.Topology]
		mark.Problems = crc32.Update(mark.Problems, crc32.IEEETable, []byte(p.Key+string(p.Severity)))
		v.marks[p.Topology] = mark
		if f := v.flows[p.Topology]; f != nil {
			f.Problems = append(f.Problems, *p)
		}
	}
}
