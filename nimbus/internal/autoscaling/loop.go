// SPDX-License-Identifier: Apache-2.0

// Measuring windows, and taking the policy's steps.

package autoscaling

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/autoscale"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	pollEvery = time.Second
	// minReadings is the least number of measurements in a window.
	minReadings = 3
	// retryWindows is the pause after a step that has failed.
	retryWindows = 10
	// endedAfter is for how long a topology must be gone before its record is removed.
	endedAfter = time.Minute
)

// watch is what the loop knows about one topology.
type watch struct {
	// shape describes the id and the sizes with which the topology has run since steady, which is zero while it does not run whole.
	shape  string
	steady time.Time
	// loads has the measurements of the window that began at began. newest is the time of the last.
	loads  map[string][]autoscale.Load
	began  time.Time
	newest int64
	// held has the reason that was last reported for each bolt that is held.
	held map[string]string
	// pausedUntil follows a failed step. resized has the executors that the last update should have left.
	pausedUntil time.Time
	resized     map[string]int32
	missing     time.Time
}

// Run measures and scales until ctx ends. It sleeps while no topology has autoscaling.
func (c *Controller) Run(ctx context.Context) error {
	watches := map[string]*watch{}
	for {
		var poll <-chan time.Time
		if len(*c.records.Load()) > 0 {
			poll = time.After(pollEvery)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-c.wake:
		case <-poll:
		}
		records := *c.records.Load()
		maps.DeleteFunc(watches, func(name string, _ *watch) bool { return records[name] == nil || !c.Leader.Ready() })
		for name, r := range records {
			if !c.Leader.Ready() {
				break
			}
			watches[name] = cmp.Or(watches[name], &watch{held: map[string]string{}})
			if err := c.poll(ctx, name, r, watches[name]); err != nil && ctx.Err() == nil {
				c.Log.Warn("cannot autoscale a topology", zap.String("topology", name), zap.Error(err))
			}
		}
	}
}

func (c *Controller) poll(ctx context.Context, name string, r *record, w *watch) error {
	now, t := c.Now(), c.Model.ByVersionID(r.ID)
	if t == nil {
		if w.missing = cmp.Or(w.missing, now); now.Sub(w.missing) < endedAfter {
			return nil
		}
		return c.replace(ctx, name, r, &record{})
	}
	if w.missing = (time.Time{}); t.ID != r.ID {
		for id := range r.Bolts { // The bounds are kept for a rollback.
			if !t.Readable() {
				break
			}
			if t.Code.User.Bolts[id] == nil {
				c.event(t, cluster.AutoscaleHeld, "the new version has no bolt %s, so its bounds have no effect", id)
			} else if err := t.CheckAutoscaling(c.Conf, id, 0); err != nil {
				c.event(t, cluster.AutoscaleHeld, "the bounds of %s have no effect in the new version, because %v", id, err)
			}
		}
		return c.replace(ctx, name, r, &record{ID: t.ID, Bolts: r.Bolts})
	}
	if t.Base.Status != storm.TopologyStatus_ACTIVE || !t.Readable() || !c.Rollout.Settled(t) || c.Replication.IsLoading(t) {
		w.steady = time.Time{}
		return nil
	}
	if w.resized != nil {
		for id, n := range w.resized {
			if t.Base.ComponentExecutors[id] != n {
				c.pause(t, r, w, errors.New("its update was given up or rolled back"))
				break
			}
		}
		w.resized = nil
	}
	f, err := c.Health.Flow(ctx, monitor.Query{ID: t.ID})
	if err != nil {
		return err
	}
	bolts := w.measure(t, &f, now, r.window())
	if bolts == nil || now.Before(w.pausedUntil) {
		return nil
	}
	return c.step(ctx, t, r, w, autoscale.Decide(now, bolts, scalable(t, r.Bolts)), &f)
}

// scalable leaves out the bolts that an update has made unfit for autoscaling, such as by giving them helper instances.
func scalable(t *model.Topology, states map[string]autoscale.State) map[string]autoscale.State {
	states = maps.Clone(states)
	maps.DeleteFunc(states, func(id string, _ autoscale.State) bool { return t.CheckAutoscaling(nil, id, 0) != nil })
	return states
}

// measure adds a flow to the window, and returns the bolts with their typical loads if that completes it. Half a window after each
// change and each gap is left out, because workers warm up and work off a backlog then.
func (w *watch) measure(t *model.Topology, f *monitor.Flow, now time.Time, window time.Duration) []autoscale.Bolt {
	bolts := boltsOf(t, f)
	shape := []byte(f.ID)
	for _, b := range bolts {
		shape = fmt.Appendf(shape, " %q %d", b.ID, b.Executors)
	}
	if slices.ContainsFunc(f.Components, func(c monitor.Component) bool { return c.Silent > 0 }) || w.steady.IsZero() || string(shape) != w.shape {
		w.shape, w.steady = string(shape), now
	}
	if now.Sub(w.steady) < window/2 {
		w.loads = nil
		return nil
	}
	if w.loads == nil {
		w.loads, w.began = map[string][]autoscale.Load{}, now
	}
	if f.Time == w.newest || len(bolts) == 0 {
		return nil
	}
	for _, b := range bolts {
		w.loads[b.ID] = append(w.loads[b.ID], b.Load)
	}
	if w.newest = f.Time; now.Sub(w.began) < window || len(w.loads[bolts[0].ID]) < minReadings {
		return nil
	}
	for i := range bolts {
		bolts[i].Load = autoscale.Typical(w.loads[bolts[i].ID])
	}
	w.loads, w.began = map[string][]autoscale.Load{}, now
	return bolts
}

var errReplaced = errors.New("its settings have changed meanwhile")

// replace stores the successor of a record, unless a user has changed that since. What the policy does not store is only kept in memory.
func (c *Controller) replace(ctx context.Context, name string, old, next *record) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := c.records.Load()
	same := func(a, b autoscale.State) bool { return reflect.DeepEqual(a.Stored(), b.Stored()) }
	switch {
	case (*all)[name] != old:
		return errReplaced
	case next.ID != old.ID || !maps.EqualFunc(old.Bolts, next.Bolts, same):
		return c.store(ctx, name, next)
	case !c.keep(all, name, next):
		return errReplaced
	}
	return nil
}

// step stores the policy's states, and then applies its decisions.
func (c *Controller) step(ctx context.Context, t *model.Topology, r *record, w *watch, decisions map[string]autoscale.Decision, f *monitor.Flow) error {
	next, sizes := &record{ID: t.ID, Bolts: maps.Clone(r.Bolts)}, model.ComponentSizes(t)
	executors, tasks := map[string]int32{}, map[string]int32{}
	for id, d := range decisions {
		if sizes[id] == nil {
			continue
		}
		if next.Bolts[id] = d.State; int32(d.Executors) != sizes[id].Executors {
			executors[id] = int32(d.Executors)
		}
		if int32(d.Tasks) > sizes[id].Tasks {
			tasks[id] = int32(d.Tasks)
		}
	}
	if err := c.replace(ctx, t.Name(), r, next); err != nil {
		return err
	}
	for _, id := range slices.Sorted(maps.Keys(decisions)) {
		if d := decisions[id]; !d.Held {
			delete(w.held, id)
		} else if w.held[id] != d.Why {
			w.held[id] = d.Why
			c.event(t, cluster.AutoscaleHeld, "%s does not grow: %s", id, d.Why)
		}
	}
	if len(executors) == 0 {
		return nil
	}
	w.steady = time.Time{}
	means, err := c.apply(ctx, t, executors, tasks, f)
	if err != nil {
		c.pause(t, r, w, err)
		return nil
	}
	if len(tasks) > 0 {
		w.resized = executors
	}
	for _, id := range slices.Sorted(maps.Keys(executors)) {
		c.event(t, cluster.Autoscaled, "%s goes from %d to %d executors by %s: %s", id, sizes[id].Executors, executors[id], means, decisions[id].Why)
	}
	return nil
}

func (c *Controller) apply(ctx context.Context, t *model.Topology, executors, tasks map[string]int32, f *monitor.Flow) (means string, _ error) {
	if len(tasks) == 0 {
		// The spouts pause for about as long as their tuples take, and not for the whole message timeout.
		wait := min(int64(2*f.Latency/1000)+1, t.Code.Conf.Int(config.TopologyMessageTimeoutSecs, 30))
		return "a rebalance", c.Rebalance(ctx, t.Name(), &storm.RebalanceOptions{WaitSecs: new(int32(wait)), NumExecutors: executors})
	}
	for id, n := range tasks { // An update by a user may have changed the bolt.
		if err := t.Code.CheckNewTasks(c.Conf, id, int(n)); err != nil {
			return "", fmt.Errorf("%s needs more tasks, but %w", id, err)
		}
	}
	return "an update", c.Rollout.Resize(ctx, t, executors, tasks, false)
}

func (c *Controller) pause(t *model.Topology, r *record, w *watch, cause error) {
	why := cause.Error()
	if invalid, ok := errors.AsType[*storm.InvalidTopologyException](cause); ok {
		why = invalid.Msg
	}
	w.pausedUntil = c.Now().Add(retryWindows * r.window())
	c.event(t, cluster.AutoscaleHeld, "a step has failed, and the next is tried in %s at the earliest: %s", retryWindows*r.window(), why)
}
