// SPDX-License-Identifier: Apache-2.0

// The routes from overloaded tasks to their helper instances, as set by operators and by the automatic policy.

package scaleout

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/topology"
	policy "github.com/gust-stream/gust/topology/scaleout"
)

const (
	// routesEvery is the policy's interval while some topology has declared helper instances, and routesIdle its interval otherwise.
	routesEvery = 2 * time.Second
	routesIdle  = 10 * time.Second
	// measureLife is how long a measurement is valid. It allows for clock skew.
	measureLife = time.Minute
)

// Request starts or stops the use of helper instances for a bolt's tasks in this site, at an operator's request.
func (sc *Controller) Request(ctx context.Context, r policy.Request) ([]policy.Change, error) {
	t, err := sc.Find(ctx, r.Topology)
	if err != nil {
		return nil, err
	}
	declared, ok := topology.HelpersOf(t.Code.User, r.Component)
	switch {
	case t.IsDataflow():
		return nil, apierr.Invalid("Topology %s is a dataflow, which has no helper instances: its aggregates already combine the records of a hot key "+
			"at their senders. To give a busy key group more cores, use gust move", t.Name())
	case t.Code.User.Bolts[r.Component] == nil:
		return nil, apierr.Invalid("Topology %s has no bolt %s", t.Name(), r.Component)
	case !ok && t.Code.Conf.Map(config.GustTopologyEngines)[r.Component] == nil:
		return nil, apierr.Invalid("Bolt %s runs on Java workers, which have no router and no merge; gust explain %s says why", r.Component, t.Name())
	case !ok:
		return nil, apierr.Invalid("Bolt %s has no helper instances; declare its merge in %s when you submit the topology", r.Component, config.GustTopologyCopies)
	}
	if err := sc.checkHelpers(t, r.Component, declared); err != nil && !r.Off {
		return nil, apierr.Invalid("Bolt %s cannot be scaled out: %v", r.Component, err)
	}
	measures, err := sc.measuresOf(ctx, t)
	if err != nil {
		return nil, err
	}
	asked := slices.DeleteFunc(measures[r.Component], func(m policy.Measure) bool { return r.Task != 0 && m.Task != r.Task })
	if len(asked) == 0 {
		return nil, apierr.Invalid("No such task of bolt %s runs in this site; ask the site in which it runs", r.Component)
	}
	changes, err := r.Decide(asked, declared.Most)
	if err != nil || r.DryRun {
		return changes, extension.WithCode(extension.Invalid, err)
	}
	return changes, sc.reroute(ctx, t, func(policy.Routes) []policy.Change { return changes })
}

// checkHelpers returns the reason why a bolt's declared helper instances cannot be used now, or nil.
func (sc *Controller) checkHelpers(t *model.Topology, id string, declared topology.Helpers) error {
	if stateful := sc.Replication.StatefulComponents(); stateful != nil && stateful(t, id) {
		return errors.New("it has keyed state, which its helper instances could not access")
	}
	if t.MultiSite == nil || declared.Merge != topology.Ordered {
		return nil
	}
	abroad := func(id string) bool {
		return slices.ContainsFunc(t.MultiSite.Plan.Placement.Sites[id], func(site string) bool { return site != t.MultiSite.Here })
	}
	for from := range t.Code.User.Bolts[id].Common.Inputs {
		if from.StreamId != topology.MergeStream && abroad(from.ComponentId) && abroad(id+topology.HelpersSuffix) {
			return fmt.Errorf("with merge ordered, results of helper instances in another site would wait at the border behind the tuples of %s", from.ComponentId)
		}
	}
	return nil
}

// measuresOf returns, by bolt, a measurement for each task in this site that may use helper instances. An outdated measurement has
// only its Task set.
func (sc *Controller) measuresOf(ctx context.Context, t *model.Topology) (map[string][]policy.Measure, error) {
	reported, err := sc.Store.Measures(ctx, t.ID)
	if err != nil {
		return nil, err
	}
	all, bolts := map[string][]policy.Measure{}, scalableBolts(t)
	for _, e := range t.Executors {
		id := t.Components[e]
		for task := int32(e[0]); task <= int32(e[1]) && slices.Contains(bolts, id); task++ {
			m := reported[task]
			if sc.Now().Sub(time.UnixMilli(m.Time)) > measureLife {
				m = policy.Measure{Task: task}
			}
			all[id] = append(all[id], m)
		}
	}
	return all, nil
}

// scalableBolts returns the bolts for which helper instances were declared.
func scalableBolts(t *model.Topology) (ids []string) {
	for id := range t.Code.User.Bolts {
		if original := topology.Original(t.Code.User, id); original != id {
			ids = append(ids, original)
		}
	}
	return ids
}

// reroute applies the changes that decide returns to a topology's routes, and stores them.
func (sc *Controller) reroute(ctx context.Context, t *model.Topology, decide func(policy.Routes) []policy.Change) error {
	sc.mu.Lock()
	defer sc.mu.Unlock()
	routes, err := sc.Store.Routes(ctx, t.ID)
	if err != nil {
		return err
	}
	changes := decide(routes)
	if len(changes) == 0 {
		return nil
	}
	for _, c := range changes {
		routes[c.Task] = c.Route
	}
	if err := sc.Store.SetRoutes(ctx, t.ID, routes); err != nil {
		return err
	}
	for _, c := range changes {
		sc.Events.Add(cluster.Event{Kind: cluster.TaskCopied, Topology: t.ID, Why: t.Code.Tasks[c.Task-1] + ", " + c.WithoutValues()})
	}
	return nil
}

// trends holds the policy's memory, by topology id and task.
type trends map[string]map[int32]policy.Trend

// Run runs the automatic policy, and removes the routes of ended topologies, until ctx ends.
func (sc *Controller) Run(ctx context.Context) error {
	known, left := trends{}, true // The previous leader may have left routes behind.
	for pause := routesEvery; clock.Wait(ctx, pause) == nil; {
		if !sc.Leader.Ready() {
			continue
		}
		var err error
		pause = routesIdle
		for _, t := range sc.Model.All() {
			if t.Readable() && scalableBolts(t) != nil {
				pause, left = routesEvery, true
				err = errors.Join(err, sc.Store.MakeRoutes(ctx, t.ID), sc.steerRoutes(ctx, t, known))
			}
		}
		maps.DeleteFunc(known, func(id string, _ map[int32]policy.Trend) bool { return !sc.Model.Has(id) })
		if left {
			ids, listErr := sc.Store.Routed(ctx)
			left = len(ids) > 0 || listErr != nil
			err = errors.Join(err, listErr)
			for _, id := range slices.DeleteFunc(ids, sc.Model.Has) {
				err = errors.Join(err, sc.Store.RemoveRoutes(ctx, id))
			}
		}
		if err != nil && ctx.Err() == nil {
			sc.Log.Warn("cannot update the routes to helper instances; retrying", zap.Error(err))
		}
	}
	return ctx.Err()
}

// steerRoutes runs the automatic policy for one topology.
func (sc *Controller) steerRoutes(ctx context.Context, t *model.Topology, known trends) error {
	room := map[string]int{}
	for _, id := range scalableBolts(t) {
		declared, _ := topology.HelpersOf(t.Code.User, id)
		if why := sc.checkHelpers(t, id, declared); why != nil {
			if err := sc.withdrawRoutes(ctx, t, id, why); err != nil {
				return err
			}
		} else if declared.Auto {
			room[id] = declared.Most
		}
	}
	if len(room) == 0 {
		return nil
	}
	measures, err := sc.measuresOf(ctx, t)
	if err != nil {
		return err
	}
	if known[t.ID] == nil {
		known[t.ID] = map[int32]policy.Trend{}
	}
	return sc.reroute(ctx, t, func(routes policy.Routes) (changes []policy.Change) {
		for id, limit := range room {
			for _, m := range measures[id] {
				trend := known[t.ID][m.Task]
				if change, ok := trend.Observe(m, routes[m.Task], limit); ok {
					changes = append(changes, change)
				}
				known[t.ID][m.Task] = trend
			}
		}
		return changes
	})
}

// withdrawRoutes stops the use of a bolt's helper instances, even if an operator requested them. A slide or a first keyed state can
// make an existing route invalid.
func (sc *Controller) withdrawRoutes(ctx context.Context, t *model.Topology, id string, why error) error {
	return sc.reroute(ctx, t, func(routes policy.Routes) (changes []policy.Change) {
		for i, component := range t.Code.Tasks {
			if task := int32(i + 1); component == id && routes[task].Copies > 0 {
				changes = append(changes, policy.Change{Task: task, Why: fmt.Sprintf("task %d stops using its helper instances: %v", task, why)})
			}
		}
		return changes
	})
}
