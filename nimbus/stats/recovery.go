// SPDX-License-Identifier: Apache-2.0

// This file sums up what the workers report of their links to the other workers.

package stats

import (
	"fmt"
	"slices"

	"github.com/gust-stream/gust/thrift/monitor"
)

// Recovery returns nil for a topology with a single worker that has dropped nothing, and before any worker has reported.
func (t *Topology) Recovery() *monitor.Recovery {
	var sum monitor.Recovery
	reports := 0
	for _, w := range t.Workers {
		if w.Time == 0 {
			continue
		}
		reports++
		if !w.Delivery.Inquires {
			sum.Fallback = append(sum.Fallback, fmt.Sprintf("%s:%d", w.Host, w.Port))
		}
		addEvents(&sum.Dropped, &sum.DroppedAgoSecs, w.Delivery.Dropped, w.Delivery.DroppedAgoSecs)
		addEvents(&sum.FailedEarly, &sum.FailedEarlyAgoSecs, w.Delivery.FailedEarly, w.Delivery.FailedEarlyAgoSecs)
		sum.DelaysReplay = sum.DelaysReplay || w.Delivery.DelaysReplay
		sum.Held += w.Delivery.Held
		sum.HeldSecs = max(sum.HeldSecs, w.Delivery.HeldSecs)
	}
	for i := range t.Executors {
		e := &t.Executors[i]
		holds := e.Worker != nil && slices.ContainsFunc(e.Worker.Delivery.Holders, func(task int32) bool { return e.First <= task && task <= e.Last })
		if holds && sum.Held > 0 && !slices.Contains(sum.Holders, e.Component) {
			sum.Holders = append(sum.Holders, e.Component)
		}
	}
	isAlone := len(t.Workers) == 1 && sum.Dropped == 0
	if reports == 0 || isAlone {
		return nil
	}
	return &sum
}

// addEvents adds a worker's count to a sum, and keeps the age of the latest event.
func addEvents(sum, sumAgoSecs *int64, count, agoSecs int64) {
	isLatest := *sum == 0 || agoSecs < *sumAgoSecs
	if count > 0 && isLatest {
		*sumAgoSecs = agoSecs
	}
	*sum += count
}

func boundDelivery(d monitor.Delivery) monitor.Delivery {
	d.Dropped = min(max(d.Dropped, 0), maxQueued)
	d.DroppedAgoSecs = min(max(d.DroppedAgoSecs, 0), maxEverySecs)
	d.FailedEarly = min(max(d.FailedEarly, 0), maxQueued)
	d.FailedEarlyAgoSecs = min(max(d.FailedEarlyAgoSecs, 0), maxEverySecs)
	d.Held = min(max(d.Held, 0), maxQueued)
	d.HeldSecs = min(max(d.HeldSecs, 0), maxEverySecs)
	const maxHolders = 256
	d.Holders = d.Holders[:min(len(d.Holders), maxHolders)]
	return d
}
