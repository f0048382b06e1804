// SPDX-License-Identifier: Apache-2.0

// This file has the job, feeds it, and checks its output after one fault.

package kafka

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gust-stream/gust/compat-tests/e2e/dataflow/rig"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/kafka"
	"github.com/gust-stream/gust/internal/testbed/kafkatest"
)

const (
	partitions, keys = 3, 4
	// Each partition gets one record for each key and window, whose length is in milliseconds.
	window = 100
)

func TestMain(m *testing.M) {
	rig.Serve(build)
	m.Run()
}

// build returns a job that sums numbers by their remainder and window.
func build() *dataflow.Dataflow {
	cluster, name := kafka.Brokers(rig.Setting("BROKER")), rig.Setting("NAME")
	df := dataflow.New(name)
	if ailment := rig.Setting("AILMENT"); ailment != "" {
		return ailing(df, cluster, ailment)
	}
	df.CheckpointInterval, df.KeyGroups, df.Workers = 100*time.Millisecond, 4, 2
	source := rig.WatchedSource[int64]{Source: kafka.Source(cluster, name+"-in", dataflow.JSON[int64]())}
	numbers := dataflow.From(df, "in", source, dataflow.OutOfOrderness(0), dataflow.Tasks(2))
	keyed := dataflow.KeyBy(numbers, func(n int64) int64 { return n % keys })
	sums := dataflow.Aggregate(keyed, "sum", dataflow.Tumbling(window*time.Millisecond), dataflow.Sum(func(n int64) int64 { return n }))
	lines := dataflow.Map(sums, func(r dataflow.Result[int64, int64]) string { return line(r.Start.UnixMilli(), r.Key, r.Value) })
	if out := rig.Setting("OUT"); out != "" {
		name = out
	}
	dataflow.To(lines, "out", rig.WatchedSink[string]{Sink: kafka.Sink(cluster, name+"-out", dataflow.Text())})
	return df
}

// ailing completes a job that copies the times in the topic of its ailment, with the default timeouts.
func ailing(df *dataflow.Dataflow, cluster kafka.Cluster, ailment string) *dataflow.Dataflow {
	source := kafka.Source(cluster, ailment, dataflow.JSON[int64]())
	if ailment == "silent-sink" {
		source = dataflow.Slice([]int64{1})
	}
	times := dataflow.Map(dataflow.From(df, "in", source, dataflow.EventTime(time.UnixMilli, 0), dataflow.Tasks(1)), func(n int64) int64 {
		switch ailment {
		case "panic":
			panic("boom")
		case "stuck":
			select {}
		}
		return n
	})
	dataflow.To(times, "out", kafka.Sink(cluster, "out", dataflow.JSON[int64]()), dataflow.Tasks(1))
	return df
}

func line(start, key, sum int64) string { return fmt.Sprint(start, " ", key, " ", sum) }

type job struct {
	*rig.Cluster

	t      *testing.T
	broker *kafkatest.Broker
	name   string
	// stopFeeding returns the results of the windows that the input has completed.
	stopFeeding func() []string
}

func submit(t *testing.T, c *rig.Cluster, broker *kafkatest.Broker, name string) *job {
	j := &job{Cluster: c.For(t), t: t, broker: broker, name: name}
	j.Must(broker.CreateTopic(t.Context(), name+"-in", partitions))
	j.Must(broker.CreateTopic(t.Context(), name+"-out", 2))
	j.Must(j.Submit(name, map[string]string{"BROKER": broker.Plain, "NAME": name}))
	ctx, stop := context.WithCancel(t.Context())
	results := make(chan []string, 1)
	go func() { results <- j.feed(ctx) }()
	j.stopFeeding = func() []string {
		stop()
		return <-results
	}
	j.progress()
	return j
}

// feed writes one window after another until ctx ends. The last one stays open, so its results are not returned.
func (j *job) feed(ctx context.Context) (want []string) {
	var n int64
	// The times must be recent. A broker that restarts forgets producers whose last timestamp is a day old, and then stores their retries twice.
	for start := time.Now().Add(-time.Hour).UnixMilli() / window * window; ; start += window {
		var records []*kgo.Record
		var sums [keys]int64
		for i := range partitions * keys {
			n++
			sums[n%keys] += n
			records = append(records, &kgo.Record{
				Topic: j.name + "-in", Partition: int32(i / keys), Timestamp: time.UnixMilli(start + int64(i)), Value: strconv.AppendInt(nil, n, 10),
			})
		}
		if j.broker.Client.ProduceSync(j.t.Context(), records...).FirstErr() != nil {
			return nil // which differs from the output
		}
		select {
		case <-ctx.Done():
			return want
		case <-time.After(50 * time.Millisecond):
		}
		for key, sum := range sums {
			want = append(want, line(start, int64(key), sum))
		}
	}
}

func (j *job) output() (lines []string) {
	records, err := j.broker.ReadCommitted(j.t.Context(), j.name+"-out")
	j.Must(err)
	for _, r := range records {
		lines = append(lines, string(r.Value))
	}
	slices.Sort(lines)
	return lines
}

func (j *job) outputs() int { return len(j.output()) }

// progress waits for more output than the workers that have survived a fault could still commit.
func (j *job) progress() {
	for range 5 {
		before := j.outputs()
		j.Await("more output", func() bool { return j.outputs() > before })
	}
}

func (j *job) expectExact() {
	j.progress()
	want := j.stopFeeding()
	slices.Sort(want)
	j.Await("the last results", func() bool { return j.outputs() >= len(want) })
	j.Kill(j.name)
	if got := j.output(); !slices.Equal(got, want) {
		input, err := j.broker.ReadCommitted(j.t.Context(), j.name+"-in")
		j.Must(err)
		j.t.Errorf("the input has %d records and should have %d; the output differs:\n%s", len(input), (len(want)+keys)*partitions, cmp.Diff(want, got))
	}
}

func start(t *testing.T, power bool) (*rig.Cluster, *kafkatest.Broker) {
	kafkatest.Need(t)
	gustcluster.Need(t, 2)
	broker, err := kafkatest.Start(t.Context(), kafkatest.Options{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(broker.Close)
	return rig.Start(t, rig.Options{Supervisors: []string{"one", "two", "three"}, Power: power}), broker
}

// The worker dies with an open Kafka transaction whose checkpoint is complete, so the recovery must commit it.
func TestExactAfterAWorkerDiesBeforeACommit(t *testing.T) {
	c, broker := start(t, false)
	j := submit(t, c, broker, "sums")
	j.Must(j.StopAt("before-sink-commit").Kill())
	j.expectExact()
}
