// SPDX-License-Identifier: Apache-2.0

package flow

// This file defines the Yahoo Streaming Benchmark from Kafka to Kafka.

import (
	"encoding/binary"
	"strconv"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/kafka"
	"github.com/gust-stream/gust/dataflow/kafka/avro"
	"github.com/gust-stream/gust/examples/ysb/ads"
)

// AvroSchema is the schema of [AppendAvro]. It has the ID 1.
const AvroSchema = `{"type":"record","name":"Event","fields":[{"name":"user_id","type":"string"},{"name":"page_id","type":"string"},` +
	`{"name":"ad_id","type":"string"},{"name":"ad_type","type":"string"},{"name":"event_type","type":"string"},` +
	`{"name":"event_time","type":"long"},{"name":"ip_address","type":"string"}]}`

func typeOf(e *ads.Event) string { return [...]string{"view", "click", "purchase"}[e.Type] }

// AppendJSON appends an event with the fields of the original benchmark.
func AppendJSON(dst []byte, e *ads.Event) []byte {
	for _, text := range [...]string{
		`{"user_id":"`, e.Rest[:36], `","page_id":"`, e.Rest[36:72], `","ad_id":"`, e.Ad, `","ad_type":"banner","event_type":"`, typeOf(e), `","event_time":`,
	} {
		dst = append(dst, text...)
	}
	dst = append(strconv.AppendInt(dst, e.Time, 10), `,"ip_address":"`...)
	return append(append(dst, e.Rest[72:]...), `"}`...)
}

// AppendAvro appends the same fields in Avro, behind the header that names their schema in a registry.
func AppendAvro(dst []byte, e *ads.Event) []byte {
	appendText := func(dst []byte, text string) []byte {
		return append(binary.AppendVarint(dst, int64(len(text))), text...)
	}
	dst = append(dst, 0, 0, 0, 0, 1)
	for _, text := range [...]string{e.Rest[:36], e.Rest[36:72], e.Ad, "banner", typeOf(e)} {
		dst = appendText(dst, text)
	}
	return appendText(binary.AppendVarint(dst, e.Time), e.Rest[72:])
}

// FromKafka returns a dataflow that counts the views in a topic, and ends with it. format is "json", or else the URL of a registry of Avro schemas.
func FromKafka(brokers, from, to, format string) *dataflow.Dataflow {
	type event struct {
		Ad   string `avro:"ad_id"      json:"ad_id"`
		Type string `avro:"event_type" json:"event_type"`
		Time int64  `avro:"event_time" json:"event_time"`
	}
	decoder := dataflow.JSON[event]()
	if format != "json" {
		decoder = avro.Format[event](kafka.Registry{URL: format})
	}
	df, cluster := dataflow.New("ysb"), kafka.Brokers(brokers)
	events := dataflow.From(df, "events", kafka.Source(cluster, from, decoder, kafka.Bounded()),
		dataflow.EventTime(func(e event) time.Time { return time.UnixMilli(e.Time) }, 0), dataflow.AcceptDoubtful()) // The times begin at 0.
	views := dataflow.Filter(events, func(e event) bool { return e.Type == "view" })
	campaigns := dataflow.Lookup(views, dataflow.TableOf(ads.New(ads.MaxCampaigns).Campaigns),
		func(e event) string { return e.Ad },
		func(_ event, campaign int64, _ bool) int64 { return campaign })
	byCampaign := dataflow.KeyBy(campaigns, func(campaign int64) int64 { return campaign })
	counts := dataflow.Aggregate(byCampaign, "counts", dataflow.Tumbling(windowMillis*time.Millisecond), dataflow.Count[int64]())
	dataflow.To(counts, "out", kafka.Sink(cluster, to, dataflow.JSON[result]()))
	return df
}
