// SPDX-License-Identifier: Apache-2.0

// The CPU and memory of workers, as their supervisors report them.

package health

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/gust-stream/gust/thrift/monitor"
)

// usageTTL is how long a measurement is shown if no newer one arrives.
const usageTTL = 4 * monitor.UsageEvery

// usageTable holds the last report of each supervisor. The zero value is ready.
type usageTable struct {
	mu      sync.Mutex
	reports map[string]usageReport // by supervisor id
	swept   time.Time
}

type usageReport struct {
	workers []monitor.WorkerUsage // never changed
	heard   time.Time
}

func (u *usageTable) put(supervisor string, workers []monitor.WorkerUsage, now time.Time) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.reports == nil {
		u.reports = map[string]usageReport{}
	}
	u.reports[supervisor] = usageReport{workers, now}
	if now.Sub(u.swept) > usageTTL {
		u.swept = now
		maps.DeleteFunc(u.reports, func(_ string, r usageReport) bool { return now.Sub(r.heard) > usageTTL })
	}
}

// of returns the current measurements of a supervisor's workers. The caller must not change them.
func (u *usageTable) of(supervisor string, now time.Time) []monitor.WorkerUsage {
	u.mu.Lock()
	defer u.mu.Unlock()
	if r := u.reports[supervisor]; now.Sub(r.heard) <= usageTTL {
		return r.workers
	}
	return nil
}

// ReportUsage records the measurements of a registered supervisor. It keeps at most one for each of its slots, the last in the report.
func (hm *Monitor) ReportUsage(report monitor.UsageReport) {
	info := hm.Model.Supervisors()[report.Supervisor]
	if info == nil || !hm.Leader.Ready() {
		return
	}
	kept := make([]monitor.WorkerUsage, 0, min(len(report.Workers), len(info.Meta)))
	for _, w := range slices.Backward(report.Workers) {
		again := slices.ContainsFunc(kept, func(other monitor.WorkerUsage) bool { return other.Port == w.Port })
		if !again && slices.Contains(info.Meta, int64(w.Port)) && hm.Model.Has(w.Topology) {
			w.Supervisor, w.Host = report.Supervisor, info.Hostname
			kept = append(kept, w)
		}
	}
	hm.usage.put(report.Supervisor, kept, hm.Now())
}

// Usage returns the measurements of the workers that match all of the query's ID, Supervisor and Host that are set.
func (hm *Monitor) Usage(_ context.Context, q monitor.Query) (monitor.Usages, error) {
	if err := hm.Leader.AssertLeader(); err != nil {
		return monitor.Usages{}, err
	}
	if q.ID != "" && !hm.Model.Has(q.ID) {
		return monitor.Usages{}, monitor.UnknownError(fmt.Sprintf("no topology %q is running", q.ID))
	}
	matches := func(want, have string) bool { return want == "" || want == have }
	found, now := []monitor.WorkerUsage{}, hm.Now()
	for id := range hm.Model.Supervisors() {
		for _, w := range hm.usage.of(id, now) {
			if matches(q.ID, w.Topology) && matches(q.Supervisor, id) && matches(q.Host, w.Host) {
				found = append(found, w)
			}
		}
	}
	slices.SortFunc(found, func(a, b monitor.WorkerUsage) int {
		return cmp.Or(cmp.Compare(a.Host, b.Host), cmp.Compare(a.Port, b.Port))
	})
	return monitor.Usages{Workers: found}, nil
}

// withUsage returns a flow whose slots have their current measurements. It leaves the view's own slots unchanged.
func (hm *Monitor) withUsage(f monitor.Flow) monitor.Flow {
	f.Slots = slices.Clone(f.Slots)
	now := hm.Now()
	for i := range f.Slots {
		slot := &f.Slots[i]
		for _, w := range hm.usage.of(slot.Supervisor, now) {
			if w.Port == slot.Port && w.Topology == f.ID {
				slot.Usage = &w.Usage
			}
		}
	}
	return f
}
