// SPDX-License-Identifier: Apache-2.0

// This file tells Nimbus when the tuples of a topology that is about to be updated are done.

package worker

import (
	"context"
	"slices"
	"time"

	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/worker/transfer"
)

// drainPoll is the time between two looks at the executors while the topology drains.
const drainPoll = 10 * time.Millisecond

// reportDrain has the statistics written whenever a draining worker becomes idle or busy, and when the drain is called off.
func (w *Worker) reportDrain(ctx context.Context) {
	var poll <-chan time.Time
	for quiet := 0; ; {
		select {
		case <-ctx.Done():
			return
		case <-w.drainChanged:
		case <-poll:
		}
		if poll, quiet = nil, quiet+1; !w.draining.Load() {
			quiet = 0
		} else {
			if w.hasTuples() {
				quiet = 0
			}
			poll = time.After(drainPoll)
		}
		// One look is not enough, because a tuple may be on its way to an executor that was asked earlier.
		if drained := quiet > 1; w.drained.Swap(drained) != drained {
			transfer.Wake(w.moved)
		}
	}
}

func (w *Worker) hasTuples() bool {
	if engine, ok := w.engine.(interface{ Keeps() bool }); ok && engine.Keeps() {
		return true
	}
	return slices.ContainsFunc(w.gauges().Executors, func(g monitor.Gauge) bool { return g.Pending > 0 || g.Queued > 0 })
}
