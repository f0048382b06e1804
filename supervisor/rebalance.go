// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file makes the conf of a rebalance reach the workers at once. Nimbus rewrites the topology's blobs, and then gives all its slots a
// new start time. A port that sees one asks for newer blobs, where Storm's supervisor finds them up to half a minute later.

import (
	"context"
	"time"

	"github.com/gust-stream/gust/supervisor/slot"
)

// checkTimeout limits how long an unresponsive Nimbus can stall a slot that checks for new blobs.
const checkTimeout = 3 * time.Second

// checkBlobs asks Nimbus for newer blobs. A change is posted to the ports that it concerns before it returns.
func (p *port) checkBlobs(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	p.blobs.Check(ctx)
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
