// SPDX-License-Identifier: Apache-2.0

// This file measures the Yahoo Streaming Benchmark from Kafka to Kafka.

package measure

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gust-stream/gust/bench/flow"
	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/examples/ysb/ads"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kafkatest"
)

const fromKafka = "YSB from Kafka"

func kafkaRows() []report.Row {
	return []report.Row{rateRow("flow-kafka", "events of YSB from Kafka to Kafka, exactly once, for each CPU second", fromKafka, byFlink, 2)}
}

// campaignWindow identifies a result.
type campaignWindow struct{ campaign, end int64 }

func (f *flows) kafka(ctx context.Context) (err error) {
	if !f.Wanted["flow-kafka"] {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	dir := filepath.Join(f.Site.Dir, "kafka")
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	broker, err := kafkatest.Start(ctx, kafkatest.Options{Dir: dir, Java: []string{"-Xmx1g", "-XX:TieredStopAtLevel=1"}})
	if err != nil {
		return err
	}
	defer broker.Close()
	for _, topic := range []string{"events", "warm-up", "gust", "flink"} {
		if err := broker.CreateTopic(ctx, topic, 2); err != nil {
			return err
		}
	}
	events := f.scaled(20_000_000)
	want, err := produceEvents(ctx, broker, events)
	if err != nil {
		return err
	}
	for engine, topic := range map[string]string{byGust: "gust", byFlink: "flink"} {
		var o rig.Outcome
		switch {
		case !f.needs(fromKafka + engine):
			continue
		case engine == byGust:
			o, err = f.runGo(ctx, flowProgram, "kafka", broker.Plain, "events", topic)
		default:
			o, err = f.runJava(ctx, "FlinkKafka", broker.Plain, "events", events, "warm-up", topic)
		}
		if err == nil {
			err = checkCounts(ctx, broker, topic, want)
		}
		if err != nil {
			return err
		}
		o.Seconds = o.CPUSeconds
		f.addRate(fromKafka+engine, events, o)
	}
	return nil
}

// produceEvents fills a partition for each source, at 200,000 events in a second of event time. It returns the results that they must have.
func produceEvents(ctx context.Context, broker *kafkatest.Broker, count int64) (map[campaignWindow]int64, error) {
	const batch = 10_000
	w, want := ads.New(ads.MaxCampaigns), map[campaignWindow]int64{}
	w.PerMilli = 100
	events, times := make([]ads.Event, batch), make([]int64, batch)
	for first, each := int64(0), count/int64(w.Sources); first < each; first += batch {
		events = events[:min(batch, each-first)]
		records := make([]*kgo.Record, 0, w.Sources*len(events))
		for source := range w.Sources {
			w.Fill(source, first, events, times)
			for i := range events {
				e := &events[i]
				records = append(records, &kgo.Record{Topic: "events", Partition: int32(source), Value: flow.AppendJSON(nil, e)})
				if e.Type == ads.View {
					want[campaignWindow{w.Campaigns[e.Ad], e.Time/10_000*10_000 + 10_000}]++
				}
			}
		}
		if err := broker.Client.ProduceSync(ctx, records...).FirstErr(); err != nil {
			return nil, fmt.Errorf("produce the events: %w", err)
		}
	}
	return want, nil
}

// checkCounts checks that a topic has each result exactly once.
func checkCounts(ctx context.Context, broker *kafkatest.Broker, topic string, want map[campaignWindow]int64) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	return testbed.Await(ctx, "the results in the topic "+topic, 100*time.Millisecond, func() (bool, error) {
		records, err := broker.ReadCommitted(ctx, topic)
		if err != nil || len(records) < len(want) {
			return false, err
		}
		got := map[campaignWindow]int64{}
		for _, record := range records {
			var r struct {
				Key, Value int64
				End        time.Time
			}
			if err := json.Unmarshal(record.Value, &r); err != nil {
				return false, err
			}
			got[campaignWindow{r.Key, r.End.UnixMilli()}] += r.Value
		}
		if !maps.Equal(got, want) {
			return false, errors.New("they differ from the counts of the events")
		}
		return true, nil
	})
}
