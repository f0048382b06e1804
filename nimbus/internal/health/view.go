// SPDX-License-Identifier: Apache-2.0

// Building and caching the view of the cluster, and recording the history of rates.

package health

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

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/nimbus/rates"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// viewAge and oldestView are the usual limits on how long a view is served; see viewLife.
	viewAge, oldestView = time.Second, 2 * time.Second
	// viewTimeout bounds a caller's wait for a view. Nobody waits for a point of the history, and a late one is better than none.
	viewTimeout, pointTimeout = 8 * time.Second, 30 * time.Second
	// checkEvery is the longest time without a view.
	checkEvery = 10 * time.Second
	// maxProblems bounds the list of a site.
	maxProblems = 1000
)

// view is the state of the cluster at one moment. It is immutable.
type view struct {
	// problems has those of the overview, and any beyond its limit.
	problems []monitor.Problem
	overview monitor.Overview
	flows    map[string]*monitor.Flow
	marks    map[string]monitor.Mark
	// version is the model's version before the view was built, and until is when the view expires.
	version uint64
	until   time.Time
}

// tracked is what the Monitor carries from one view of a topology to the next.
type tracked struct {
	of      *model.Topology
	meter   rates.Meter
	history rates.History
	mark    monitor.Mark
	// faults are the last errors by component, read at faultsRead.
	faults     map[string]*monitor.Fault
	faultsRead time.Time
	notices    []problems.FieldNotice
	halts      []problems.Halt
	fastPath   []problems.FastPathNotice
	crossing   crossing
	sources    []model.SpoutSource
	// shells caches the results of isShell.
	shells map[string]bool
	// rebalanced has, for each slot, when its worker last had to restart for a change of the topology.
	rebalanced map[model.Slot]time.Time
	// read is the last reading of its statistics that has ended, and reading the one in progress. Either may be nil.
	read, reading *statsReading
}

// lock acquires busy, unless ctx ends first. The caller releases it by calling done.
func (hm *Monitor) lock(ctx context.Context) (done func(), err error) {
	select {
	case hm.busy <- struct{}{}:
		return func() { <-hm.busy }, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("wait for the cluster state: %w", ctx.Err())
	}
}

// Run adds a point to each history at every step, until ctx ends. If the steps are long or the history is off, it also builds views
// in between, so that problems become events while no client is asking.
func (hm *Monitor) Run(ctx context.Context) error {
	var watching sync.WaitGroup
	defer watching.Wait()
	defer hm.readings.stop()
	watching.Go(func() { hm.watchNimbuses(ctx) })
	watching.Go(func() { hm.watchOwnDisk(ctx) })
	watching.Go(func() { hm.watchEnsemble(ctx) })
	watching.Go(func() { hm.watchRefusals(ctx) })
	var steps, checks <-chan time.Time
	if hm.cfg.HistoryEvery > 0 {
		steps = time.Tick(hm.cfg.HistoryEvery)
	}
	if steps == nil || hm.cfg.HistoryEvery > checkEvery {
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
		has := len(hm.Model.All()) > 0 || len(hm.shortagesAt(hm.Now())) > 0
		if !hm.Leader.Ready() || !has && !had { // One more view is built to release the last topology.
			continue
		}
		had = has
		if _, err := hm.currentView(ctx, point); err != nil && ctx.Err() == nil {
			hm.Log.Warn("cannot read statistics; the history will have a gap", zap.Error(err))
		}
	}
}

// currentView returns a view that reflects every change to the model before the call, with statistics that are about a second old.
// If point is true, it always builds a new view, and adds it to the histories.
func (hm *Monitor) currentView(ctx context.Context, point bool) (*view, error) {
	if err := hm.Leader.AssertLeader(); err != nil {
		return nil, err
	}
	timeout := viewTimeout
	if point {
		timeout = pointTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	version := hm.Model.Version()
	done, err := hm.lock(ctx)
	if err != nil {
		return nil, err
	}
	defer done()
	if point || hm.view == nil || hm.view.version < version || time.Now().After(hm.view.until) {
		v, err := hm.makeView(ctx, point)
		if err != nil {
			return nil, fmt.Errorf("read the cluster state: %w", err)
		}
		hm.view = v
	}
	return hm.view, nil
}

func (hm *Monitor) makeView(ctx context.Context, point bool) (*view, error) {
	began := time.Now()
	v := &view{version: hm.Model.Version(), flows: map[string]*monitor.Flow{}, marks: map[string]monitor.Mark{}}
	topologies := hm.Model.All()
	around, err := hm.readClusterInputs(ctx, topologies)
	if err != nil {
		return nil, err
	}
	v.overview = hm.emptyOverview(topologies, around.Now)
	for _, t := range topologies {
		k := hm.track(t)
		k.meter.Dataflow = t.IsDataflow()
		snapshot, err := hm.inspect(ctx, t, k, around)
		if err != nil {
			return nil, err
		}
		if t.Base.Status != storm.TopologyStatus_KILLED {
			around.Topologies = append(around.Topologies, snapshot)
		}
		if point {
			k.history.Add(snapshot.Flow, around.Now)
			k.mark.Stats++
		}
		v.flows[t.ID], v.marks[t.ID] = snapshot.Flow, k.mark
		v.overview.Topologies = append(v.overview.Topologies, snapshot.Flow.Topology)
	}
	maps.DeleteFunc(hm.topologies, func(id string, _ *tracked) bool { return v.flows[id] == nil })
	slices.SortFunc(v.overview.Topologies, func(a, b monitor.Topology) int { return cmp.Compare(a.Name, b.Name) })
	v.marks[""] = monitor.Mark{Status: crc32.ChecksumIEEE(fmt.Append(nil, v.overview.Slots, slices.Sorted(maps.Keys(hm.Model.Supervisors()))))}
	found := hm.problems.Poll(&around.Site)
	hm.recordProblems(found, around.Now)
	v.takeProblems(found)
	v.until = began.Add(viewLife(time.Since(began)))
	return v, nil
}

// viewLife returns how long a view is served, given how long it took to build. Monitoring uses a tenth of a core as long as that
// keeps the numbers within 10 s of the present (see docs/operate/monitoring.md), and never more than half a core.
func viewLife(making time.Duration) time.Duration {
	return max(viewAge, min(10*making, oldestView), 2*making)
}

func (hm *Monitor) emptyOverview(topologies []*model.Topology, now time.Time) monitor.Overview {
	o := monitor.Overview{Time: now.UnixMilli(), Site: hm.cfg.Site.Name, Topologies: make([]monitor.Topology, 0, len(topologies))}
	used := model.UsedPorts(topologies)
	for id, info := range hm.Model.Supervisors() {
		o.Supervisors++
		o.UsedSlots += len(used[id])
		if hm.Model.IsDrained(id) {
			o.Slots += len(used[id])
		} else {
			o.Slots += len(info.Meta)
		}
	}
	return o
}

// takeProblems adds each problem to the overview and to its topology's flow and mark.
func (v *view) takeProblems(list []monitor.Problem) {
	v.problems = list
	v.overview.Problems = list[:min(len(list), maxProblems)]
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
