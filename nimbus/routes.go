// SPDX-License-Identifier: Apache-2.0

// Bolts that are copied behind a router. Package balance decides; this file brings it what workers have measured, and tells them and people.

package nimbus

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
	"github.com/gust-stream/gust/federation/balance"
	"github.com/gust-stream/gust/internal/clock"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/topology"
)

const (
	// routesEvery is how often the policy looks while a topology has room for copies, routesIdle how often while none has.
	routesEvery = 2 * time.Second
	routesIdle  = 10 * time.Second
	// measureLife is how long a measure counts, with room for clocks that differ.
	measureLife = time.Minute
)

// copyAsked carries out an operator's wish for the tasks of this site.
func (n *Nimbus) copyAsked(ctx context.Context, r balance.Copy) ([]balance.Change, error) {
	t, err := n.named(r.Topology)
	if err != nil {
		return nil, err
	}
	declared, ok := topology.CopiesOf(t.code.user, r.Component)
	switch {
	case t.code.user.Bolts[r.Component] == nil:
		return nil, invalid("Topology %s has no bolt %s", t.name(), r.Component)
	case !ok && t.code.conf.Map(config.GustTopologyEngines)[r.Component] == nil:
		return nil, invalid("Bolt %s runs on Java workers, which have no router and no merge; gust explain %s says why", r.Component, t.name())
	case !ok:
		return nil, invalid("Bolt %s has no room for copies; declare its merge in %s at the submit", r.Component, config.GustTopologyCopies)
	}
	if err := n.mayCopy(t, r.Component, declared); err != nil && !r.Off {
		return nil, invalid("Bolt %s cannot be copied: %v", r.Component, err)
	}
	measures, err := n.measuresOf(ctx, t)
	if err != nil {
		return nil, err
	}
	asked := slices.DeleteFunc(measures[r.Component], func(m balance.Measure) bool { return r.Task != 0 && m.Task != r.Task })
	if len(asked) == 0 {
		return nil, invalid("No such task of bolt %s runs in this site; ask the site in which it runs", r.Component)
	}
	changes, err := r.Decide(asked, declared.Most)
	if err != nil || r.DryRun {
		return changes, err
	}
	return changes, n.reroute(ctx, t, func(balance.Routes) []balance.Change { return changes })
}

// mayCopy says why copies that were declared would not work now.
func (n *Nimbus) mayCopy(t *topologyState, id string, declared topology.Copies) error {
	name := stateapi.Name{Topology: t.name(), Owner: t.code.conf.String(config.TopologySubmitterUser, ""), Component: id}
	if places := n.places.Load(); places != nil && places.components[componentOf(name)] {
		return errors.New("it has keyed state, which its copies would not share")
	}
	if t.span == nil || declared.Merge != topology.Ordered {
		return nil
	}
	abroad := func(id string) bool {
		return slices.ContainsFunc(t.span.Plan.Placement.Sites[id], func(site string) bool { return site != t.span.here })
	}
	for from := range t.code.user.Bolts[id].Common.Inputs {
		if from.StreamId != topology.MergeStream && abroad(from.ComponentId) && abroad(id+topology.CopiesSuffix) {
			return fmt.Errorf("with merge ordered, answers of copies in another site would wait at the border behind the tuples of %s", from.ComponentId)
		}
	}
	return nil
}

// measuresOf has one for each task in this site that may be copied, by bolt. One that has told nothing of late has only its Task.
func (n *Nimbus) measuresOf(ctx context.Context, t *topologyState) (map[string][]balance.Measure, error) {
	told, err := n.cluster.Measures(ctx, t.id)
	if err != nil {
		return nil, err
	}
	all, bolts := map[string][]balance.Measure{}, t.copied()
	for _, e := range t.executors {
		id := t.components[e]
		for task := int32(e[0]); task <= int32(e[1]) && slices.Contains(bolts, id); task++ {
			m := told[task]
			if n.now().Sub(time.UnixMilli(m.Time)) > measureLife {
				m = balance.Measure{Task: task}
			}
			all[id] = append(all[id], m)
		}
	}
	return all, nil
}

// copied are the bolts that have room for copies.
func (t *topologyState) copied() (ids []string) {
	for id := range t.code.user.Bolts {
		if original := topology.Original(t.code.user, id); original != id {
			ids = append(ids, original)
		}
	}
	return ids
}

// reroute stores what decide makes of a topology's routes.
func (n *Nimbus) reroute(ctx context.Context, t *topologyState, decide func(balance.Routes) []balance.Change) error {
	n.routing.Lock()
	defer n.routing.Unlock()
	routes, err := n.cluster.Routes(ctx, t.id)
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
	if err := n.cluster.SetRoutes(ctx, t.id, routes); err != nil {
		return err
	}
	for _, c := range changes {
		n.events.note(cluster.Event{Kind: cluster.TaskCopied, Topology: t.id, Why: t.code.tasks[c.Task-1] + ", " + c.Why})
	}
	return nil
}

// trends are what the policy remembers, by topology id and task.
type trends map[string]map[int32]balance.Trend

// keepRoutes is the policy, and removes what topologies that are gone have left, until ctx ends.
func (n *Nimbus) keepRoutes(ctx context.Context) error {
	known, left := trends{}, true // at first, there may be something of the Nimbus before
	for pause := routesEvery; clock.Wait(ctx, pause) == nil; {
		if !n.Ready() {
			continue
		}
		var err error
		pause = routesIdle
		for _, t := range n.model.all() {
			if t.readable() && t.copied() != nil {
				pause, left, err = routesEvery, true, errors.Join(err, n.steerRoutes(ctx, t, known))
			}
		}
		maps.DeleteFunc(known, func(id string, _ map[int32]balance.Trend) bool { return !n.model.known(id) })
		if left {
			ids, listErr := n.cluster.Routed(ctx)
			left, err = len(ids) > 0 || listErr != nil, errors.Join(err, listErr)
			for _, id := range slices.DeleteFunc(ids, n.model.known) {
				err = errors.Join(err, n.cluster.RemoveRoutes(ctx, id))
			}
		}
		if err != nil && ctx.Err() == nil {
			n.log.Warn("routes to copies not looked after, tried again", zap.Error(err))
		}
	}
	return ctx.Err()
}

func (n *Nimbus) steerRoutes(ctx context.Context, t *topologyState, known trends) error {
	room := map[string]int{}
	for _, id := range t.copied() {
		declared, _ := topology.CopiesOf(t.code.user, id)
		if why := n.mayCopy(t, id, declared); why != nil {
			if err := n.withdrawRoutes(ctx, t, id, why); err != nil {
				return err
			}
		} else if declared.Auto {
			room[id] = declared.Most
		}
	}
	if len(room) == 0 {
		return nil
	}
	measures, err := n.measuresOf(ctx, t)
	if err != nil {
		return err
	}
	if known[t.id] == nil {
		known[t.id] = map[int32]balance.Trend{}
	}
	return n.reroute(ctx, t, func(routes balance.Routes) (changes []balance.Change) {
		for id, most := range room {
			for _, m := range measures[id] {
				trend := known[t.id][m.Task]
				if change, ok := trend.Look(m, routes[m.Task], most); ok {
					changes = append(changes, change)
				}
				known[t.id][m.Task] = trend
			}
		}
		return changes
	})
}

// withdrawRoutes ends the use of a bolt's copies, an operator's too: a slide or a first state can come after the route.
func (n *Nimbus) withdrawRoutes(ctx context.Context, t *topologyState, id string, why error) error {
	return n.reroute(ctx, t, func(routes balance.Routes) (changes []balance.Change) {
		for i, component := range t.code.tasks {
			if task := int32(i + 1); component == id && routes[task].Copies > 0 {
				changes = append(changes, balance.Change{Task: task, Why: fmt.Sprintf("task %d gives up its copies: %v", task, why)})
			}
		}
		return changes
	})
}
