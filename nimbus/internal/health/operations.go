// SPDX-License-Identifier: Apache-2.0

// The inputs that concern what operators have begun: updates, rebalances and drains. Also the supervisors' clocks.

package health

import (
	"context"
	"slices"
	"time"

	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/znode/claim"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/nimbus/rates"
	"github.com/gust-stream/gust/thrift/monitor"
)

// track returns what is carried along for a topology. A new version continues the charts of its predecessor.
func (hm *Monitor) track(t *model.Topology) *tracked {
	if k := hm.topologies[t.ID]; k != nil {
		return k
	}
	k := &tracked{history: rates.History{Step: hm.cfg.HistoryEvery}, shells: map[string]bool{}}
	if v := hm.Model.VersionsOf(t); v != nil {
		for i := range v.List {
			if earlier := hm.topologies[v.List[i].ID]; earlier != nil {
				k.history = earlier.history
			}
		}
	}
	hm.topologies[t.ID] = k
	return k
}

// noteVersion puts the number of the running version into a summary, and the status of the newest one unless that is healthy.
func noteVersion(summary *monitor.Topology, h update.History) {
	summary.Version = h.Current
	for i := range h.Versions {
		if x := &h.Versions[i]; x.Number >= h.Current && x.Status != update.Running && x.Status != update.Abandoned {
			summary.Update = string(x.Status)
		}
	}
}

// noteRebalance records which workers have to restart because the topology has changed from k.of to t.
func (k *tracked) noteRebalance(t *model.Topology, now time.Time) {
	if k.of == nil || k.of.Assignment == t.Assignment && k.of.Code == t.Code {
		return
	}
	before := model.ExecutorsBySlot(model.SlotsByExecutor(k.of.Assignment))
	rebalanced := map[model.Slot]time.Time{}
	for slot, executors := range model.ExecutorsBySlot(model.SlotsByExecutor(t.Assignment)) {
		rebalanced[slot] = k.rebalanced[slot]
		slices.SortFunc(executors, model.CompareExecutors)
		slices.SortFunc(before[slot], model.CompareExecutors)
		if len(before[slot]) > 0 && (k.of.Code != t.Code || !slices.Equal(executors, before[slot])) {
			rebalanced[slot] = now
		}
	}
	k.rebalanced = rebalanced
}

// drains returns the drains that operators have ordered.
func (hm *Monitor) drains() (list []problems.Drained) {
	for host, d := range hm.Model.OrderedDrains() {
		list = append(list, problems.Drained{Host: host, By: d.By, Since: time.UnixMilli(d.Since), Done: d.Done})
	}
	return list
}

// duplicates returns the daemons that have refused to run under the identity of another.
func (hm *Monitor) duplicates(ctx context.Context, now time.Time) (list []problems.Duplicate) {
	found, _ := claim.Duplicates(ctx, hm.Store.Nodes(), now) // The other reads report a cluster state that fails.
	for _, d := range found {
		list = append(list, problems.Duplicate{Kind: d.Kind, Host: d.Host, Why: d.Why(), Remedy: d.Remedy, Superseded: d.Superseded})
	}
	return list
}

// clockReading is how far a supervisor's clock was ahead in its last report, and in the one before.
type clockReading struct {
	ahead, before time.Duration
	heard         time.Time
}

// noteClock records the time in a supervisor's report, which earlier releases leave out.
func (hm *Monitor) noteClock(report monitor.Room, now time.Time) {
	if report.Time == 0 {
		return
	}
	value, _ := hm.clocks.Load(report.Supervisor)
	last, _ := value.(clockReading)
	hm.clocks.Store(report.Supervisor, clockReading{ahead: time.UnixMilli(report.Time).Sub(now), before: last.ahead, heard: now})
}

// skewedClocks returns the supervisors whose clocks were off in two reports in a row. One report may only have been delayed.
func (hm *Monitor) skewedClocks(now time.Time) (list []problems.Clock) {
	for key, value := range hm.clocks.Range {
		id, _ := key.(string)
		switch r, _ := value.(clockReading); {
		case now.Sub(r.heard) > roomTTL:
			hm.clocks.CompareAndDelete(key, value)
		case min(r.ahead.Abs(), r.before.Abs()) >= problems.MaxClockSkew:
			list = append(list, problems.Clock{Supervisor: id, Host: hm.Model.HostOf(id), Ahead: r.ahead})
		}
	}
	return list
}

// silentSupervisors returns the supervisors that have ended or do not reach Nimbus, but that the failure detector does not call lost.
func (hm *Monitor) silentSupervisors(s *clusterInputs, topologies []*model.Topology) (list []problems.Lost) {
	seen := map[string]bool{}
	registered := hm.Model.Supervisors()
	for _, t := range topologies {
		if t.Assignment == nil {
			continue
		}
		for id, host := range t.Assignment.NodeHost {
			if s.lost[id] || seen[id] {
				continue
			}
			seen[id] = true
			silence, reported := hm.Detector.SupervisorSilence(id, s.Now)
			maySeekLeader := registered[id] != nil && !reported
			if silence >= hm.deadAfter() && !maySeekLeader {
				list = append(list, problems.Lost{ID: id, Host: host, Since: s.Now.Add(-silence), Registered: registered[id] != nil})
			}
		}
	}
	return list
}
