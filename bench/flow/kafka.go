// SPDX-License-Identifier: Apache-2.0

package flow

// This file defines the Yahoo Streaming Benchmark from Kafka to Kafka.

import (
	"fmt"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/kafka"
	"github.com/gust-stream/gust/examples/ysb/ads"
)

// AppendJSON appends an event with the fields of the original benchmark.
func AppendJSON(dst []byte, e *ads.Event) []byte {
	return fmt.Appendf(dst, `{"user_id":"%s","page_id":"%s","ad_id":"%s","ad_type":"banner","event_type":"%s","event_time":%d,"ip_address":"%s"}`,
		e.Rest[:36], e.Rest[36:72], e.Ad, [...]string{"view", "click", "purchase"}[e.Type], e.Time, e.Rest[72:])
}

// FromKafka returns a dataflow that counts the views in a topic, and ends with it.
func FromKafka(brokers, from, to string) *dataflow.Dataflow {
	type event struct {
		Ad   string `json:"ad_id"`
		Type string `json:"event_type"`
		Time int64  `json:"event_time"`
	}
	df, cluster := dataflow.New("ysb"), kafka.Brokers(brokers)
	events := dataflow.From(df, "events", kafka.Source(cluster, from, dataflow.JSON[event](), kafka.Bounded()),
		dataflow.EventTime(func(e event) time.Time { return time.UnixMilli(e.Time) }, 0))
	views := dataflow.Filter(events, func(e event) bool { return e.Type == "view" })
	campaigns := dataflow.Lookup(views, dataflow.TableOf(ads.New(ads.MaxCampaigns).Campaigns),
		func(e event) string { return e.Ad },
		func(_ event, campaign int64, _ bool) int64 { return campaign })
	byCampaign := dataflow.KeyBy(campaigns, func(campaign int64) int64 { return campaign })
	counts := dataflow.Aggregate(byCampaign, "counts", dataflow.Tumbling(windowMillis*time.Millisecond), dataflow.Count[int64]())
	dataflow.To(counts, "out", kafka.Sink(cluster, to, dataflow.JSON[result]()))
	return df
}
