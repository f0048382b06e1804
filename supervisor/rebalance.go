// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file applies the conf of a rebalance to the workers without delay. Nimbus rewrites the topology's blobs, and then gives the affected
// slots a new start time. A port that sees a new start time checks for newer blobs at once, whereas Storm's supervisor takes up to half a
// minute.

import (
	"context"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/confchange"
	"github.com/gust-stream/gust/localstate"
	"github.com/gust-stream/gust/supervisor/slot"
	topo "github.com/gust-stream/gust/topology"
)

// checkTimeout limits how long an unresponsive Nimbus can stall a slot that checks for new blobs.
const checkTimeout = 3 * time.Second

// checkBlobs asks Nimbus for newer blobs. A change is posted to the ports that it concerns before it returns.
func (p *port) checkBlobs(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	p.blobs.Check(ctx)
}

// uses reports whether the port's worker must restart for these keys of a topology's conf. It also returns true if it cannot tell, or if
// the worker is yet to be launched. Any goroutine may call it.
func (p *port) uses(topologyID string, keys confchange.Keys) bool {
	a, dir := p.board.currentOf(p.number), p.cfg.Layout.Topology(topologyID)
	if a == nil || a.TopologyID != topologyID {
		return true
	}
	conf, err := localstate.ReadConf(dir)
	user, err2 := localstate.ReadCode(context.Background(), dir)
	if err != nil || err2 != nil {
		return true
	}
	system, err := topo.System(conf, user)
	if err != nil {
		return true
	}
	tasks, _ := topo.TasksOf(system) // Without tasks, the loop returns true.
	for _, e := range a.Executors {
		if e.TaskStart < 1 || int(e.TaskStart) > len(tasks) {
			return true
		}
		component := tasks[e.TaskStart-1]
		if keys.Restart(confchange.Worker{Java: conf.Map(config.GustTopologyEngines)[component] != onGo, Spout: system.Spouts[component] != nil}) {
			return true
		}
	}
	return false
}

// newlyRebalanced reports whether a rebalance has given the port its assignment, and no worker has been launched for that yet.
func (p *port) newlyRebalanced(topologyID string) bool {
	return p.since != 0 && p.since != p.launchedSince && p.since == p.rebalancedAt(topologyID)
}

// followStartTime takes note of an assignment's start time before the machine sees the assignment. If only that time has changed, the
// worker is restarted if the blobs have too, and otherwise counts as up to date.
func (p *port) followStartTime(a slot.Assigned) {
	changed, seq := a.Since != p.since, p.machine.Worker()
	p.since = a.Since
	if !changed || seq == 0 || p.stopping || a.Assignment == nil || !slot.Equivalent(a.Assignment, p.machine.Current()) {
		return
	}
	upToDate := func() {
		if state := p.machine.State(); p.machine.Worker() == seq && p.since == a.Since && (state == slot.Running || state == slot.WaitingForWorkerStart) {
			p.launchedSince = a.Since
			p.workerSince.Store(a.Since)
		}
	}
	if !p.newlyRebalanced(a.Assignment.TopologyID) {
		upToDate()
		return
	}
	p.jobs.run(func(ctx context.Context) {
		p.checkBlobs(ctx)
		p.post(func() slot.Event {
			upToDate()
			return nil
		})
	})
}
