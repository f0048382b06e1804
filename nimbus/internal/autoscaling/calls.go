// SPDX-License-Identifier: Apache-2.0

// The calls of clients.

package autoscaling

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/autoscale"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// Set turns autoscaling on or off for a bolt, or changes its settings. The policy then forgets what it has learned about that bolt.
func (c *Controller) Set(ctx context.Context, r monitor.Autoscale) (bounds *monitor.Bounds, _ error) {
	t, err := c.Find(ctx, r.Topology)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	old, next := c.recordOf(t), &record{ID: t.ID, Bolts: map[string]autoscale.State{}}
	maps.Copy(next.Bolts, old.Bolts)
	was, on := old.Bolts[r.Component]
	what := "off"
	switch {
	case !on && !t.Readable():
		return nil, extension.WithCode(extension.Conflict, fmt.Errorf("the blobs of topology %s are not readable: %w", t.Name(), t.Broken))
	case !on && t.Code.User.Bolts[r.Component] == nil && t.Code.User.Spouts[r.Component] == nil:
		return nil, extension.WithCode(extension.NotFound, fmt.Errorf("topology %s has no bolt %q", t.Name(), r.Component))
	case r.Off && r.Bounds != monitor.Bounds{}:
		return nil, extension.WithCode(extension.Invalid, errors.New("autoscaling cannot be both turned off and given settings"))
	case r.Off && !on:
		return nil, nil
	case r.Off:
		delete(next.Bolts, r.Component)
	default:
		was.WindowSecs = int(old.window().Seconds())
		b, err := autoscale.Configure(was.Bounds, r.Bounds)
		if err == nil {
			err = c.checkBolt(ctx, t, r.Component, b.Max)
		}
		if err != nil {
			return nil, extension.WithCode(extension.Invalid, fmt.Errorf("%s cannot be autoscaled: %w", r.Component, err))
		}
		for id, s := range next.Bolts {
			s.WindowSecs = b.WindowSecs
			next.Bolts[id] = s
		}
		bounds, next.Bolts[r.Component], what = &b, autoscale.State{Bounds: b}, fmt.Sprintf("to %d to %d executors", b.Min, b.Max)
	}
	if err := c.store(ctx, t.Name(), next); err != nil {
		return nil, err
	}
	c.event(t, cluster.AutoscaleSet, "%s has set the autoscaling of %s %s", c.Caller(ctx), r.Component, what)
	c.wakeUp()
	return bounds, nil
}

// checkBolt returns why a component cannot have up to so many executors.
func (c *Controller) checkBolt(ctx context.Context, t *model.Topology, id string, most int) error {
	if err := t.CheckAutoscaling(c.Conf, id, most); err != nil || most <= int(t.TaskCount(id)) {
		return err
	}
	return t.NeedsUpdate(id, c.Rollout.Resize(ctx, t, nil, map[string]int32{id: int32(most)}, true))
}

// Flow returns the flow of a topology with the advice on its bolts.
func (c *Controller) Flow(ctx context.Context, q monitor.Query) (monitor.Flow, error) {
	f, err := c.Health.Flow(ctx, q)
	t := c.Model.ByID(f.ID)
	if err != nil || t == nil || t.IsDataflow() {
		return f, err
	}
	states := c.recordOf(t).Bolts
	var measured []autoscale.Bolt
	if t.Base.Status == storm.TopologyStatus_ACTIVE {
		measured = boltsOf(t, &f)
	}
	advice := autoscale.Advise(c.Now(), measured, states)
	for _, b := range f.Components {
		if b.Kind != monitor.Bolt {
			continue
		}
		s := monitor.Scaling{Component: b.ID, Executors: b.Executors, Why: "it has no current statistics, or the topology is not active"}
		if d, ok := advice[b.ID]; ok {
			s.Advised, s.Why, s.Held, s.Busy = d.Executors, d.Why, d.Held, math.Round(min(b.Work/float64(b.Executors), 1)*1e4)/1e4
			if b.Work > 1e-6 {
				s.PerBusySecond = math.Round(b.Executed/b.Work*100) / 100
			}
		}
		if state, on := states[b.ID]; on {
			s.Bounds = &state.Bounds
		}
		f.Scaling = append(f.Scaling, s)
	}
	return f, nil
}

// boltsOf returns the bolts of which all executors have current statistics.
func boltsOf(t *model.Topology, f *monitor.Flow) (bolts []autoscale.Bolt) {
	inputs := map[string]map[string]float64{}
	for _, e := range f.Edges {
		if inputs[e.To] == nil {
			inputs[e.To] = map[string]float64{}
		}
		inputs[e.To][e.From] += e.Rate
	}
	for _, c := range f.Components {
		if c.Kind == monitor.Bolt && c.Executors > 0 && c.Silent == 0 && !c.Unknown.Capacity && !math.IsNaN(c.Work) {
			bolts = append(bolts, autoscale.Bolt{
				ID: c.ID, Executors: c.Executors, Tasks: c.Tasks, Inputs: inputs[c.ID],
				SaturatedLately: c.SaturatedLately, Unmeasured: isUnmeasured(t, &c), ShortOfCPU: c.ShortOfCPU != "",
				Rate: finishedBy(t, &c), Work: c.Work, Busiest: c.Capacity, Full: c.BackPressure,
			})
		}
	}
	return bolts
}

// finishedBy returns the rate at which a bolt gets through its tuples. Those of a child process count as executed when they enter its
// pipe, which for a slow one happens in bursts that are minutes apart.
func finishedBy(t *model.Topology, c *monitor.Component) float64 {
	answered := c.Acked + c.Failed
	if answered > 0 && t.Readable() && t.Code.User.Bolts[c.ID] != nil && t.Code.User.Bolts[c.ID].BoltObject.IsSetShell() {
		return answered
	}
	return c.Executed
}

// isUnmeasured reports whether the time in execute may miss some of a bolt's work. Late acks are no sign of that where they wait for a commit.
func isUnmeasured(t *model.Topology, c *monitor.Component) bool {
	if c.OwnThreads || isWindowed(t, c.ID) {
		return true
	}
	if !c.AcksLater || !t.Readable() || t.TaskCount(topology.AckerID) == 0 {
		return false
	}
	return t.Code.User.Spouts[topology.CheckpointID] == nil && t.Code.Conf[config.GustStateFields] == nil
}

// isWindowed reports whether a bolt has one of Storm's windows. Time and watermarks trigger them on other threads. The conf does not say
// whether a window of a count waits for watermarks, so those are included.
func isWindowed(t *model.Topology, bolt string) bool {
	if !t.Readable() {
		return false
	}
	conf := topology.ComponentConf(t.Code.User, bolt)
	return conf[config.TopologyBoltsWindowLengthDurationMs] != nil || conf[config.TopologyBoltsWindowLengthCount] != nil
}
