// SPDX-License-Identifier: Apache-2.0

// The loop that feeds workers' statistics to package straggler and reports what it finds.

package migration

import (
	"context"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/nimbus/straggler"
	"github.com/gust-stream/gust/topology"
)

// watchStragglers checks for stragglers periodically until ctx ends.
func (mg *Migrator) watchStragglers(ctx context.Context) error {
	// By default the history reads all statistics at the same interval. Checking a little later lets both use one reading.
	if err := clock.Wait(ctx, mg.cfg.StragglersEvery/3); err != nil {
		return err
	}
	every := time.NewTicker(max(mg.cfg.StragglersEvery, time.Millisecond))
	defer every.Stop()
	listed := true // The cluster state may list stragglers, at first those of the previous leader.
	var watch straggler.Watch
	known := map[straggler.Executor]cluster.Event{}
	var moved time.Time
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-every.C:
		}
		if !mg.Leader.Ready() {
			continue
		}
		readings, err := mg.readings(ctx)
		if err != nil {
			if ctx.Err() == nil {
				mg.Log.Warn("cannot read the workers' statistics", zap.Error(err))
			}
			continue
		}
		found := watch.Poll(readings)
		mg.noteSlow(found, mg.Now())
		mg.reportStragglers(known, found)
		if listed || len(found) > 0 {
			listed = !mg.storeStragglers(ctx, known, found) || len(found) > 0
		}
		if !moved.IsZero() && mg.Now().Sub(moved) < betweenMigrations {
			continue
		}
		did, err := mg.migrateStraggler(ctx, found)
		if did {
			moved = mg.Now()
		}
		if err != nil && ctx.Err() == nil {
			mg.Log.Warn("cannot migrate a straggler; retrying", zap.Error(err))
		}
	}
}

// reportStragglers records an event for each straggler that has appeared or recovered, and updates known.
func (mg *Migrator) reportStragglers(known map[straggler.Executor]cluster.Event, found []straggler.Straggler) {
	for e, event := range known {
		if !slices.ContainsFunc(found, func(s straggler.Straggler) bool { return s.Executor == e && string(s.Cause) == event.Straggler.Cause }) {
			delete(known, e)
			event.Kind, event.Why = cluster.StragglerCured, ""
			mg.Events.Add(event)
		}
	}
	for _, s := range found {
		if _, ok := known[s.Executor]; ok {
			continue
		}
		event := stragglerEvent(s, mg.Model.HostOf(s.Supervisor))
		known[s.Executor] = event
		mg.Events.Add(event)
		mg.Log.Warn("executor straggles", zap.String("topology_id", s.Topology), zap.String("component_id", s.Component), zap.Int32("task_id", s.First),
			zap.String("node", s.Supervisor), zap.Int64("port", s.Port), zap.String("cause", string(s.Cause)))
	}
}

// storeStragglers stores the current stragglers for the REST API, and reports whether that succeeded.
func (mg *Migrator) storeStragglers(ctx context.Context, known map[straggler.Executor]cluster.Event, found []straggler.Straggler) bool {
	list := make([]cluster.Event, len(found))
	for i, s := range found {
		list[i] = stragglerEvent(s, mg.Model.HostOf(s.Supervisor))
		list[i].Time = known[s.Executor].Time
	}
	err := mg.Store.SetStragglers(ctx, list)
	if err != nil && ctx.Err() == nil {
		mg.Log.Warn("cannot store the list of stragglers; retrying", zap.Error(err))
	}
	return err == nil
}

func stragglerEvent(s straggler.Straggler, host string) cluster.Event {
	e := cluster.Event{
		Kind: cluster.StragglerFound, Topology: s.Topology, Supervisor: s.Supervisor, Host: host, Time: time.Now().UnixMilli(),
		Straggler: &cluster.Straggler{
			Component: s.Component, FirstTask: s.First, LastTask: s.Last, Port: s.Port, Cause: string(s.Cause), Slower: s.Slower, More: s.More, Busy: s.Busy,
		},
	}
	switch s.Cause {
	case straggler.MoreTuples:
		e.Why = fmt.Sprintf("it gets %.1f times as many tuples as its siblings; other keys or more tasks help, a move does not", s.More)
	case straggler.HeavyTuples:
		e.Why = fmt.Sprintf("a tuple takes %.1f times as long as at its siblings, and its machine is well; a move does not help", s.Slower)
	case straggler.SlowMachine:
		e.Why = fmt.Sprintf("a tuple takes %.1f times as long as on other machines; a move helps", s.Slower)
	}
	return e
}

// readings collects the executors' latest statistics. It skips topologies that ignore stragglers or cannot have any.
func (mg *Migrator) readings(ctx context.Context) ([]straggler.Reading, error) {
	topologies, executors := mg.Model.All(), 0
	for _, t := range topologies {
		executors += len(t.LocalSlots())
	}
	all := make([]straggler.Reading, 0, executors)
	for _, t := range topologies {
		policy, _ := config.ParseStragglerPolicy(t.Code.Conf[config.GustStragglerPolicy]) // it was checked at the submit
		if policy == config.IgnoreStragglers || t.Assignment == nil || !t.Readable() || !hasSiblings(t) {
			continue
		}
		if mg.Replication.IsLoading(t) { // Its tasks are slow because of that, and moving one would begin the load again.
			continue
		}
		now, err := mg.Statistics.Recent(ctx, t, mg.cfg.StragglersEvery/2)
		if err != nil {
			return nil, err
		}
		for _, e := range now.Executors {
			sum := withoutTicks(e.Counts)
			all = append(all, straggler.Reading{
				Topology: t.ID, Component: e.Component, First: e.First, Last: e.Last,
				Supervisor: e.Worker.Supervisor, Port: int64(e.Worker.Port), Uptime: e.Uptime(),
				Executed: float64(sum.Executed), Millis: sum.ExecuteMillis,
			})
		}
	}
	return all, nil
}

// withoutTicks adds up a bolt's inputs from other components. A slow tick that is sampled would count like twenty. counts may be nil.
func withoutTicks(counts *stats.Counts) (total stats.Sum) {
	if counts == nil {
		return total
	}
	for input, sum := range counts.Inputs(stats.AllTime) {
		if input.Source != topology.SystemID {
			total.Add(sum)
		}
	}
	return total
}

// hasSiblings reports whether some component of the topology has more than one executor.
func hasSiblings(t *model.Topology) bool {
	seen := map[string]bool{}
	for _, component := range t.Components {
		if seen[component] {
			return true
		}
		seen[component] = true
	}
	return false
}
