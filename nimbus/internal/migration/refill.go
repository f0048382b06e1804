// SPDX-License-Identifier: Apache-2.0

// The migrations to machines that have returned: dataflows regain their workers, and with Storm's key, idle supervisors are refilled.

package migration

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/sys/backoff"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// refillBackoff is the longest wait after migrations that have failed. The first waits are short, because the other supervisors may not
// have reconnected to one that has just returned.
const refillBackoff = 5 * time.Minute

// watchReturns looks for work to move back, as often as Storm's scheduler runs, until ctx ends.
func (mg *Migrator) watchReturns(ctx context.Context) {
	conf := mg.cfg.Conf
	every := time.Duration(max(conf.Int(config.NimbusMonitorFreqSecs, 10), 1)) * time.Second
	round := time.Duration(max(conf.Int(config.SupervisorMonitorFrequencySecs, 3), 1)) * time.Second
	stableAfter := time.Duration(conf.Int(config.NimbusEvenRebalanceIdleSupervisorMinStableRounds, 3)) * round
	since, failures := map[string]time.Time{}, 0
	for pause := every; clock.Wait(ctx, pause) == nil; {
		if pause = every; !mg.Leader.Ready() {
			clear(since)
			continue
		}
		stable, now := mg.Targets(), mg.Now()
		supervisors := len(stable)
		maps.DeleteFunc(since, func(node string, _ time.Time) bool { return stable[node] == nil })
		maps.DeleteFunc(stable, func(node string, _ []int64) bool {
			if since[node].IsZero() {
				since[node] = now
			}
			return now.Sub(since[node]) < stableAfter || mg.isLastChoice(node)
		})
		err := errors.Join(mg.regainWorkers(ctx, stable), mg.refillIdle(ctx, stable, supervisors))
		if err != nil && ctx.Err() == nil && !errors.Is(err, errBusy) && !errors.Is(err, errChangedMeanwhile) {
			mg.Log.Warn("cannot move work to a machine that has returned; retrying later", zap.Error(err))
			pause, failures = backoff.Delay(2*every, max(refillBackoff, 2*every), failures), failures+1
		} else if err == nil {
			failures = 0
		}
	}
}

// settled returns the topologies that run completely, that nothing else is about to change, and for which wanted is true.
func (mg *Migrator) settled(wanted func(*model.Topology) bool) []*model.Topology {
	return slices.DeleteFunc(mg.Model.All(), func(t *model.Topology) bool {
		if !t.Readable() || !wanted(t) || t.Assignment == nil || t.Held || len(t.LocalSlots()) < len(t.Executors) {
			return true
		}
		v := mg.Model.VersionsOf(t)
		for _, at := range t.LocalSlots() {
			if mg.Model.IsDrained(at.Node) || !mg.Detector.AcceptsWork(at.Node, mg.Now()) {
				return true
			}
		}
		return t.Base.Status != storm.TopologyStatus_ACTIVE && t.Base.Status != storm.TopologyStatus_INACTIVE ||
			v.Pending() != nil || v != nil && !v.Current().Status.Settled()
	})
}

// noteMove remembers if an operator's move has taken a worker from the dataflow that was before.
func (mg *Migrator) noteMove(before *model.Topology) {
	if t := mg.Model.ByID(before.ID); t != nil && t.IsDataflow() && workersOf(t) < workersOf(before) {
		mg.arranged.Store(t.ID, nil)
	}
}

func workersOf(t *model.Topology) int {
	return len(model.ExecutorsBySlot(model.SlotsByExecutor(t.Assignment)))
}

// regainWorkers gives one more worker to each replica of a dataflow that has fewer than it asks for, if a stable supervisor has room.
func (mg *Migrator) regainWorkers(ctx context.Context, stable map[string][]int64) error {
	mg.arranged.Range(func(key, _ any) bool {
		id, _ := key.(string)
		if t := mg.Model.ByID(id); t == nil || workersOf(t) >= int(t.Base.NumWorkers) {
			mg.arranged.Delete(id)
		}
		return true
	})
	for _, t := range mg.settled((*model.Topology).IsDataflow) {
		if _, chosen := mg.arranged.Load(t.ID); chosen {
			continue
		}
		for replica := range t.Replicas {
			if err := mg.regainWorker(ctx, t.ID, planRegain(t, replica, int(t.Base.NumWorkers)/t.Replicas), stable); err != nil {
				return err
			}
		}
	}
	return nil
}

// regainWorker migrates shares of a dataflow's tasks to one free slot. It does nothing if there is none.
func (mg *Migrator) regainWorker(ctx context.Context, id string, shares [][]storm.ExecutorID, stable map[string][]int64) error {
	var to model.Slot
	for i, share := range shares {
		t := mg.Model.ByID(id)
		if t == nil {
			return nil
		}
		open := map[string][]int64{to.Node: {to.Port}}
		if i == 0 {
			open = withoutSlotsOf(t, stable)
		}
		m, err := mg.planner().planDataflow(t, share, open, to.Port)
		if err != nil {
			return nil //nolint:nilerr // there is no room yet
		}
		to, m.why = m.to, "the dataflow has fewer workers than it asks for"
		if err := mg.migrate(ctx, m); err != nil {
			return err
		}
	}
	return nil
}

// withoutSlotsOf returns the ports of open on which a topology has no worker.
func withoutSlotsOf(t *model.Topology, open map[string][]int64) map[string][]int64 {
	free := map[string][]int64{}
	for node, ports := range open {
		free[node] = slices.DeleteFunc(slices.Clone(ports), func(port int64) bool { return t.HasSlot(model.Slot{Node: node, Port: port}) })
	}
	return free
}

// refillIdle honours nimbus.even.rebalance.idle.supervisor.enabled, which in Storm belongs to the default and the even scheduler.
func (mg *Migrator) refillIdle(ctx context.Context, stable map[string][]int64, supervisors int) error {
	conf := mg.cfg.Conf
	class := strings.TrimPrefix(conf.String(config.StormScheduler, ""), "org.apache.storm.scheduler.")
	if !conf.Bool(config.NimbusEvenRebalanceIdleSupervisorEnabled, false) || class != "" && class != "DefaultScheduler" && class != "EvenScheduler" {
		return nil
	}
	limit := int(conf.Int(config.NimbusEvenRebalanceMaxFreePerTopology, 0))
	topologies := mg.settled(func(*model.Topology) bool { return true })
	used := model.UsedPorts(mg.Model.All())
	moves := planRefill(topologies, stable, used, supervisors, limit)
	if len(moves) == 0 {
		moves = planSpread(topologies, mg.inContainers(stable), used)
	}
	for _, r := range moves {
		t := mg.Model.ByID(r.topology)
		if t == nil {
			continue
		}
		if m, err := mg.planner().planWorker(t, r.from, map[string][]int64{r.to.Node: {r.to.Port}}); err == nil {
			m.why = "their new supervisor was idle"
			if err := mg.migrateWorker(ctx, m); err != nil {
				return err
			}
		}
	}
	return nil
}

// inContainers returns the part of stable that runs in containers. Each restart empties such a supervisor.
func (mg *Migrator) inContainers(stable map[string][]int64) map[string][]int64 {
	infos := mg.Model.Supervisors()
	part := maps.Clone(stable)
	maps.DeleteFunc(part, func(node string, _ []int64) bool { return infos[node] == nil || !cluster.InContainer(infos[node]) })
	return part
}
