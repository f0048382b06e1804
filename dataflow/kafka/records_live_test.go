// SPDX-License-Identifier: Apache-2.0

//go:build live

package kafka

// This file tests records that could be refused, skipped or dropped.

import (
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/jobtest"
	"github.com/gust-stream/gust/internal/testbed"
)

// noise returns a text that cannot be compressed.
func noise(length int) string {
	data := make([]byte, length)
	_, _ = rand.Read(data) // never fails
	return string(data)
}

func TestBatchesFitTheTopic(t *testing.T) {
	t.Parallel()
	var small []string
	for range 2000 {
		small = append(small, noise(1000))
	}
	for limit, values := range map[string][]string{"262144": small, "4000000": {noise(2 << 20)}} {
		topic := newTopic(t, 1, "max.message.bytes="+limit)
		w := open(t, textSink(topic), nil)
		testbed.Must(t, w.Commit(prepare(t, w, values...)))
		expectCommitted(t, topic, values...)
	}

	// This sink cannot read the topic's settings.
	topic, versions := newTopic(t, 1, "max.message.bytes=100000"), kversion.Stable()
	versions.SetMaxKeyVersion(int16(kmsg.DescribeConfigs), -1)
	s := textSink(topic)
	s.more = []kgo.Opt{kgo.MaxVersions(versions)}
	patient.Until(t, "batches that fit", func() bool {
		w := open(t, s, nil)
		err := errors.Join(w.Write(small, nil), w.Flush())
		if errors.Is(err, engine.ErrHalted) {
			t.Fatal(err)
		}
		return err == nil && w.Commit(prepare(t, w)) == nil
	})
	expectCommitted(t, topic, small...)
}

func TestARecordMayFitOnlyWhenCompressed(t *testing.T) {
	t.Parallel()
	values := []string{strings.Repeat("x", 900_000)}
	for range 500 {
		values = append(values, noise(1000))
	}
	values = append(values, strings.Repeat("y", 300_000), noise(90_000))
	topic := newTopic(t, 1, "max.message.bytes=100000")
	w := open(t, textSink(topic), nil)
	testbed.Must(t, w.Commit(prepare(t, w, values...)))
	expectCommitted(t, topic, values...)
	if err := errors.Join(w.Write([]string{"a", noise(200_000)}, nil), w.Flush()); !errors.Is(err, engine.ErrHalted) {
		t.Errorf("a record that cannot be compressed gave %v", err)
	}
}

func TestAPartitionBehindATransactionIsNotIdle(t *testing.T) {
	t.Parallel()
	free, held, empty := newTopic(t, 1), newTopic(t, 1), newTopic(t, 1)
	w := open(t, textSink(held), nil)
	handle := prepare(t, w, "1000")
	testbed.Must(t, broker.Produce(t.Context(), free, 0, "1000", "5000", "9000"))
	df := jobtest.New("idle")
	in := dataflow.From(df, "in", Source(Brokers(broker.Plain), free+","+held+","+empty, dataflow.JSON[int64]()),
		dataflow.Tasks(1), dataflow.EventTime(time.UnixMilli, 0), dataflow.IdleAfter(time.Millisecond))
	got, late := jobtest.Collect(in, "out"), jobtest.Collect(dataflow.Late(in), "late")
	job := jobtest.Start(t, df, nil, false)
	job.Await("the other partitions to be idle", func() bool {
		return len(got.Values()) == 3 && !slices.ContainsFunc(job.Stats().Tasks[0].Splits, func(s graph.Split) bool { return !s.Idle && s.ID != held+"-0" })
	})
	testbed.Must(t, w.Commit(handle))
	job.Await("the transaction's record", func() bool { return len(got.Values())+len(late.Values()) == 4 })
	if len(late.Values()) > 0 {
		t.Errorf("%v is late", late.Values())
	}
}

func TestTombstones(t *testing.T) {
	t.Parallel()
	topic := newTopic(t, 1)
	testbed.Must(t, broker.Client.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Key: []byte("k")}).FirstErr(), broker.Produce(t.Context(), topic, 0, "", "a"))
	df := jobtest.New("tombstones")
	jobtest.Collect(dataflow.From(df, "in", Source(Brokers(broker.Plain), topic, dataflow.JSON[int64]())), "out")
	if err := jobtest.Start(t, df, nil, false).Wait(); err == nil || !strings.Contains(err.Error(), "it is a tombstone") {
		t.Errorf("got %v", err)
	}
	job, got := read(t, nil, topic, SkipTombstones())
	expectRead(t, job, got, "", "a")
}

func TestLatestSurvivesAnEarlyCrash(t *testing.T) {
	t.Parallel()
	topic, state := newTopic(t, 1), new(engine.Memory)
	df := jobtest.New("read")
	df.CheckpointInterval, df.CheckpointTimeout = time.Hour, 2*time.Hour
	got := jobtest.Collect(dataflow.From(df, "in", Source(Brokers(broker.Plain), topic, dataflow.Text(), FromLatest()), dataflow.Tasks(2)), "out")
	job := jobtest.Start(t, df, state, false)
	job.Await("the start", func() bool { return job.Stats().Phase == "running" })
	testbed.Must(t, broker.Produce(t.Context(), topic, 0, "a"))
	job.Await("the record", func() bool { return len(got.Values()) == 1 })
	job.Kill()
	job, got = read(t, state, topic, FromLatest())
	job.Await("a checkpoint", func() bool { return hasCheckpoint(job) })
	testbed.Must(t, broker.Produce(t.Context(), topic, 0, "b"))
	job.Await("the next record", func() bool { return slices.Contains(got.Values(), "b") })
	if job.Finish(); sorted(got.Values()) != "a b" {
		t.Errorf("got %v", got.Values())
	}
}

// The broker loses the end of a partition as in a power failure, and other records take those offsets.
func TestATruncationIsNoticed(t *testing.T) {
	topic, state := newTopic(t, 1), new(engine.Memory)
	segment := filepath.Join(broker.Dir, "log", topic+"-0", "00000000000000000000.log")
	testbed.Must(t, broker.Produce(t.Context(), topic, 0, "a"))
	synced, err := os.Stat(segment)
	testbed.Must(t, err, broker.Produce(t.Context(), topic, 0, "lost"))
	job, got := read(t, state, topic)
	expectRead(t, job, got, "a", "lost")
	broker.Kill()
	testbed.Must(t, os.Truncate(segment, synced.Size()), broker.Restart(t.Context()), broker.Produce(t.Context(), topic, 0, "b", "c"))
	job, got = read(t, state, topic)
	job.Await("a halt", func() bool { return job.Stats().Phase == "halted" || len(got.Values()) > 0 })
	if reason := job.Stats().Reason; !strings.Contains(reason, "was truncated") {
		t.Fatalf("got %v and %q", got.Values(), reason)
	}
	job.Kill()
	job, got = read(t, state, topic, SkipRemoved())
	expectRead(t, job, got, "b", "c")
}
