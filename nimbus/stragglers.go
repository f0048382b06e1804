// SPDX-License-Identifier: Apache-2.0

// Looking for executors that hold their components up. Package straggler decides; this file brings it what workers tell, and tells people;
// moves.go acts.

package nimbus

import (
	"context"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/nimbus/straggler"
)

// findStragglers looks again and again until ctx ends.
func (n *Nimbus) findStragglers(ctx context.Context) error {
	every := time.NewTicker(max(n.cfg.StragglersEvery, time.Millisecond))
	defer every.Stop()
	listed := true // the cluster state may name stragglers, at first those of the Nimbus before
	var watch straggler.Watch
	known := map[straggler.Executor]cluster.Event{}
	var moved time.Time
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-every.C:
		}
		if !n.Ready() {
			continue
		}
		readings, err := n.readings(ctx)
		if err != nil {
			if ctx.Err() == nil {
				n.log.Warn("statistics of workers not read", zap.Error(err))
			}
			continue
		}
		found := watch.Look(readings)
		n.mover.noteSlow(found, n.now())
		n.tellStragglers(known, found)
		if listed || len(found) > 0 {
			listed = !n.listStragglers(ctx, known, found) || len(found) > 0
		}
		if !moved.IsZero() && n.now().Sub(moved) < betweenMoves {
			continue
		}
		did, err := n.moveStraggler(ctx, found)
		if did {
			moved = n.now()
		}
		if err != nil && ctx.Err() == nil {
			n.log.Warn("straggler not moved, tried again", zap.Error(err))
		}
	}
}

// tellStragglers compares what straggles with what is known, which it brings up to date, and tells the difference.
func (n *Nimbus) tellStragglers(known map[straggler.Executor]cluster.Event, found []straggler.Straggler) {
	for e, event := range known {
		if !slices.ContainsFunc(found, func(s straggler.Straggler) bool { return s.Executor == e && string(s.Cause) == event.Straggler.Cause }) {
			delete(known, e)
			event.Kind, event.Why = cluster.StragglerCured, ""
			n.events.note(event)
		}
	}
	for _, s := range found {
		if _, ok := known[s.Executor]; ok {
			continue
		}
		event := stragglerEvent(s, n.hostOf(s.Supervisor))
		known[s.Executor] = event
		n.events.note(event)
		n.log.Warn("executor straggles", zap.String("topology_id", s.Topology), zap.String("component_id", s.Component), zap.Int32("task_id", s.First),
			zap.String("node", s.Supervisor), zap.Int64("port", s.Port), zap.String("cause", string(s.Cause)))
	}
}

// listStragglers writes down who straggles now, for the REST API, and says whether that went well.
func (n *Nimbus) listStragglers(ctx context.Context, known map[straggler.Executor]cluster.Event, found []straggler.Straggler) bool {
	list := make([]cluster.Event, len(found))
	for i, s := range found {
		list[i] = stragglerEvent(s, n.hostOf(s.Supervisor))
		list[i].Time = known[s.Executor].Time
	}
	err := n.cluster.SetStragglers(ctx, list)
	if err != nil && ctx.Err() == nil {
		n.log.Warn("stragglers not written, tried again", zap.Error(err))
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

// readings gathers what the executors of all topologies told last. Those of a topology whose stragglers nobody wants to know of, or that
// cannot have any, are left out.
func (n *Nimbus) readings(ctx context.Context) ([]straggler.Reading, error) {
	var all []straggler.Reading
	for _, t := range n.model.all() {
		policy, _ := config.ParseStragglerPolicy(t.code.conf[config.GustStragglerPolicy]) // it was checked at the submit
		if policy == config.IgnoreStragglers || t.assignment == nil || !t.readable() || !hasSiblings(t) {
			continue
		}
		now, err := n.statsOf(ctx, t)
		if err != nil {
			return nil, err
		}
		for _, e := range now.Executors {
			sum := e.Counts.Sum(stats.AllTime, false)
			all = append(all, straggler.Reading{
				Executor:   straggler.Executor{Topology: t.id, Component: e.Component, First: e.First, Last: e.Last},
				Supervisor: e.Worker.Supervisor, Port: int64(e.Worker.Port), Uptime: e.Uptime(),
				Executed: float64(sum.Executed), Millis: sum.ExecuteMillis,
			})
		}
	}
	return all, nil
}

// hasSiblings says whether a component of the topology has two executors or more.
func hasSiblings(t *topologyState) bool {
	seen := map[string]bool{}
	for _, component := range t.components {
		if seen[component] {
			return true
		}
		seen[component] = true
	}
	return false
}
