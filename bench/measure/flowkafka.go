// SPDX-License-Identifier: Apache-2.0

// This file measures the Yahoo Streaming Benchmark from Kafka to Kafka.

package measure

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/bench/flow"
	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/examples/ysb/ads"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kafkatest"
)

// encoding is a format of the events in Kafka.
type encoding struct {
	id, name string
	append   func([]byte, *ads.Event) []byte
	avro     bool
}

func encodings() []encoding {
	return []encoding{{"flow-kafka", "JSON", flow.AppendJSON, false}, {"flow-kafka-avro", "Avro", flow.AppendAvro, true}}
}

func (e encoding) workload() string { return "YSB from Kafka as " + e.name }

func kafkaRows() (rows []report.Row) {
	for _, e := range encodings() {
		rows = append(rows, rateRow(e.id, "events of YSB from Kafka to Kafka as "+e.name+", exactly once, for each CPU second", e.workload(), 4))
	}
	return rows
}

// campaignWindow identifies a result.
type campaignWindow struct{ campaign, end int64 }

func (f *flows) kafka(ctx context.Context) (failures error) {
	for _, e := range encodings() {
		if f.Wanted[e.id] {
			failures = errors.Join(failures, f.fromKafka(ctx, e))
		}
	}
	return failures
}

// fromKafka measures Flink first, because each run reads the whole topic, which only grows.
func (f *flows) fromKafka(ctx context.Context, e encoding) (err error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	dir := filepath.Join(f.Site.Dir, "kafka")
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	broker, err := kafkatest.Start(ctx, kafkatest.Options{Dir: dir, Java: []string{"-Xmx1g", "-XX:TieredStopAtLevel=1"}})
	if err != nil {
		return err
	}
	defer broker.Close()
	if err := broker.CreateTopic(ctx, eventsTopic, 2); err != nil {
		return err
	}
	format, t := "json", &eventTopic{broker: broker, encode: e.append, want: map[campaignWindow]int64{}}
	if e.avro {
		registry := serveSchema()
		defer registry.Close()
		format = registry.URL
	}
	for _, engine := range []string{byFlink, byGust} {
		var o rig.Outcome
		switch least := f.scaled(5_000_000); {
		case !f.needs(e.workload() + engine):
			continue
		case engine == byFlink:
			o, err = f.sampleFlink(ctx, "FlinkKafka", least, func(job rig.Job, events int64) (rig.Outcome, error) {
				return t.run(ctx, events, func(to string) (rig.Outcome, error) { return job(broker.Plain, eventsTopic, to, format, t.events) })
			})
		default:
			o, err = sampling{least: least}.take(func(events int64) (rig.Outcome, error) {
				return t.run(ctx, events, func(to string) (rig.Outcome, error) {
					return f.runGo(ctx, flowProgram, "kafka", broker.Plain, eventsTopic, to, format)
				})
			})
		}
		if err != nil {
			return fmt.Errorf("%s: %w", e.workload()+engine, err)
		}
		f.Say("%s: %.0f events in %.1f s", e.workload()+engine, o.Events, o.Seconds)
		o.Seconds = o.CPUSeconds
		f.addRate(e.workload()+engine, o)
	}
	if !f.needs(e.workload() + byGust) {
		return nil
	}
	o, err := f.runGo(ctx, flowProgram, "floor", broker.Plain, eventsTopic, t.events)
	if err != nil {
		return fmt.Errorf("%s: %w", e.workload()+byClient, err)
	}
	o.Events = float64(t.events)
	o.Seconds = o.CPUSeconds
	f.addRate(e.workload()+byClient, o)
	return nil
}

// byClient names the floor of a workload, which only fetches the same bytes.
const byClient = " by franz-go alone"

func (f *flows) noteFloors() {
	for _, e := range encodings() {
		own := f.Samples[e.workload()+byGust]
		floor := f.Samples[e.workload()+byClient]
		if len(own) > 0 && len(floor) > 0 {
			f.note(e.id, "%sfranz-go alone fetches %.2f million events for each CPU second, and gust reaches %.2f of that",
				strings.TrimPrefix(f.Notes[e.id]+"; ", "; "), report.Median(floor)/1e6, report.Median(own)/report.Median(floor))
		}
	}
}

// serveSchema stands in for a registry. Both engines ask it for the events' schema only when they start.
func serveSchema() *httptest.Server {
	routes := http.NewServeMux()
	routes.HandleFunc("GET /schemas/ids/1", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"schema":%q}`, flow.AvroSchema)
	})
	return httptest.NewServer(routes)
}

const eventsTopic = "events"

// eventTopic has a partition for each source, at 200,000 events in a second of event time.
type eventTopic struct {
	broker       *kafkatest.Broker
	encode       func([]byte, *ads.Event) []byte
	events, runs int64
	// want has the results of all events. mu guards it while the topic grows.
	mu   sync.Mutex
	want map[campaignWindow]int64
}

// run lets the topic grow to a number of events, runs a job that writes to a new topic, and checks the results.
func (t *eventTopic) run(ctx context.Context, events int64, job func(to string) (rig.Outcome, error)) (o rig.Outcome, err error) {
	w, producers := ads.New(ads.MaxCampaigns), new(errgroup.Group)
	w.PerMilli = 100
	for source := range w.Sources {
		producers.Go(func() error { return t.produce(ctx, w, source, t.events/int64(w.Sources), events/int64(w.Sources)) })
	}
	t.runs++
	to := fmt.Sprint("results-", t.runs)
	if err := errors.Join(producers.Wait(), t.broker.CreateTopic(ctx, to, 2)); err != nil {
		return o, err
	}
	syscall.Sync() // or the job would share the disk and the cores with the writing of the events
	t.events = max(t.events, events)
	if o, err = job(to); err != nil {
		return o, err
	}
	o.Events = float64(t.events)
	return o, checkCounts(ctx, t.broker, to, t.want)
}

// produce appends the events of a source from one index up to another.
func (t *eventTopic) produce(ctx context.Context, w *ads.Workload, source int, from, to int64) error {
	const batch = 10_000
	events, times, records, values := make([]ads.Event, batch), make([]int64, batch), make([]*kgo.Record, batch), []byte(nil)
	for i := range records {
		records[i] = new(kgo.Record)
	}
	for ; from < to; from += batch {
		events, values = events[:min(batch, to-from)], values[:0]
		w.Fill(source, from, events, times)
		now := time.Now()
		t.mu.Lock()
		for i := range events {
			e, start := &events[i], len(values)
			values = t.encode(values, e)
			*records[i] = kgo.Record{Topic: eventsTopic, Partition: int32(source), Value: values[start:], Timestamp: now}
			if e.Type == ads.View {
				t.want[campaignWindow{w.Campaigns[e.Ad], e.Time/10_000*10_000 + 10_000}]++
			}
		}
		t.mu.Unlock()
		if err := t.broker.Client.ProduceSync(ctx, records[:len(events)]...).FirstErr(); err != nil {
			return fmt.Errorf("produce the events: %w", err)
		}
	}
	return nil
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
