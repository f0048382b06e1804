// SPDX-License-Identifier: Apache-2.0

package ads

// This file has the benchmark's operators.

import (
	"time"

	"github.com/gust-stream/gust/dataflow"
)

// Count counts the views of each campaign in tumbling windows or, if [Workload.ByUser] is true, all events of each user.
func (w *Workload) Count(events dataflow.Stream[Event], window time.Duration) dataflow.Stream[dataflow.Result[int64, int64]] {
	if w.ByUser() {
		byUser := dataflow.KeyBy(events, func(e Event) int64 { return e.User })
		return dataflow.Aggregate(byUser, "counts", dataflow.Tumbling(window), dataflow.Count[Event]())
	}
	views := dataflow.Filter(events, func(e Event) bool { return e.Type == View })
	campaigns := dataflow.Lookup(views, dataflow.TableOf(w.Campaigns),
		func(e Event) string { return e.Ad },
		func(_ Event, campaign int64, _ bool) int64 { return campaign })
	byCampaign := dataflow.KeyBy(campaigns, func(campaign int64) int64 { return campaign })
	return dataflow.Aggregate(byCampaign, "counts", dataflow.Tumbling(window), dataflow.Count[int64]())
}
