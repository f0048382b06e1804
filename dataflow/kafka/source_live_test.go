// SPDX-License-Identifier: Apache-2.0

//go:build live

package kafka

// This file tests where a source starts and ends, and what it reports.

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kgo"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/jobtest"
	"github.com/gust-stream/gust/internal/kafkaclient"
	"github.com/gust-stream/gust/internal/testbed"
)

func read(t *testing.T, state *engine.Memory, topics string, options ...SourceOption) (*jobtest.Job, *jobtest.Collected[string]) {
	t.Helper()
	df := jobtest.New("read")
	got := jobtest.Collect(dataflow.From(df, "in", Source(Brokers(broker.Plain), topics, dataflow.Text(), options...), dataflow.Tasks(2)), "out")
	return jobtest.Start(t, df, state, false), got
}

// expectRead waits for the values and for a checkpoint, ends the job, and compares.
func expectRead(t *testing.T, job *jobtest.Job, got *jobtest.Collected[string], want ...string) {
	t.Helper()
	job.Await(fmt.Sprint(want), func() bool { return len(got.Values()) >= len(want) && hasCheckpoint(job) })
	if job.Finish(); sorted(got.Values()) != sorted(want) {
		t.Fatalf("got %v, want %v", got.Values(), want)
	}
}

func hasCheckpoint(job *jobtest.Job) bool {
	checkpoints := job.Stats().Checkpoints
	return len(checkpoints) > 0 && checkpoints[0].Committed
}

func TestBoundedSourceReadsOnlyCommittedRecords(t *testing.T) {
	t.Parallel()
	first, second := newTopic(t, 1), newTopic(t, 3)
	testbed.Must(t, broker.Produce(t.Context(), second, 1, "plain"))
	w := open(t, textSink(first), nil)
	handle := prepare(t, w, "committed")
	testbed.Must(t, w.Commit(handle))
	write(t, w, "aborted")
	w = open(t, textSink(first), handle)
	write(t, w, "open")
	job, got := read(t, nil, first+", "+second, Bounded())
	testbed.Must(t, job.Wait())
	if sorted(got.Values()) != "committed plain" {
		t.Errorf("got %v", got.Values())
	}
}

func TestLatestIsResolvedOnceAndNewPartitionsAreReadWhole(t *testing.T) {
	t.Parallel()
	topic, state := newTopic(t, 1), new(engine.Memory)
	options := []SourceOption{FromLatest(), Discover(100 * time.Millisecond), Group(topic)}
	testbed.Must(t, broker.Produce(t.Context(), topic, 0, "old"))
	job, got := read(t, state, topic, options...)
	expectRead(t, job, got)

	testbed.Must(t, broker.GrowTopic(t.Context(), topic, 2), broker.Produce(t.Context(), topic, 0, "a"), broker.Produce(t.Context(), topic, 1, "b"))
	job, got = read(t, state, topic, options...)
	job.Await("what was written while the job was stopped", func() bool { return len(got.Values()) == 2 })
	testbed.Must(t, broker.GrowTopic(t.Context(), topic, 3), broker.Produce(t.Context(), topic, 2, "c", "d", "e"))
	partitions := []kafkaclient.Partition{{Topic: topic}, {Topic: topic, Number: 1}, {Topic: topic, Number: 2}}
	job.Await("the group's offsets", func() bool {
		offsets, err := kafkaclient.Committed(t.Context(), broker.Client, topic, partitions)
		testbed.Must(t, err)
		return offsets[partitions[0]].Next == 2 && offsets[partitions[1]].Next == 1 && offsets[partitions[2]].Next == 3
	})
	expectRead(t, job, got, "a", "b", "c", "d", "e")
}

func TestRecordsAndStartTime(t *testing.T) {
	t.Parallel()
	topic, cluster, start := newTopic(t, 1), Brokers(broker.Plain), time.UnixMilli(1_700_000_000_000)
	records := []Record[string]{
		{Topic: topic, Offset: 0, Time: start.Add(-time.Millisecond), Value: "too early"},
		{Topic: topic, Offset: 1, Time: start, Key: []byte("k"), Headers: []Header{{"h", []byte("v")}}, Value: "a"},
		{Topic: topic, Offset: 2, Time: start, Key: []byte("k"), Tombstone: true},
		{Topic: topic, Offset: 3, Time: start.Add(time.Second)},
	}
	w, err := RecordSink(cluster, topic, dataflow.Text(), AtOnce()).Open(t.Context(), dataflow.Task{Log: zap.NewNop()}, nil)
	testbed.Must(t, err)
	testbed.Must(t, w.Write(records, nil), w.Flush(), w.Close())
	df := jobtest.New("records")
	got := jobtest.Collect(dataflow.From(df, "in", RecordSource(cluster, topic, dataflow.Text(), FromTime(start), Bounded())), "out")
	testbed.Must(t, jobtest.Start(t, df, nil, false).Wait())
	if diff := cmp.Diff(records[1:], got.Values()); diff != "" {
		t.Error(diff)
	}
	job, none := read(t, nil, topic, FromTime(start.Add(time.Hour)), Bounded())
	testbed.Must(t, job.Wait())
	if len(none.Values()) > 0 {
		t.Errorf("from after the last record: %v", none.Values())
	}
}

func TestBadRecordIsNamed(t *testing.T) {
	t.Parallel()
	topic := newTopic(t, 1)
	testbed.Must(t, broker.Produce(t.Context(), topic, 0, "1", "{oops"))
	df := jobtest.New("bad")
	jobtest.Collect(dataflow.From(df, "in", Source(Brokers(broker.Plain), topic, dataflow.JSON[int]())), "out")
	if err := jobtest.Start(t, df, nil, false).Wait(); err == nil || !strings.Contains(err.Error(), `offset 1 of split "`+topic+`-0"`) {
		t.Errorf("got %v", err)
	}
}

func TestRemovedOffsetHalts(t *testing.T) {
	t.Parallel()
	topic, state := newTopic(t, 1), new(engine.Memory)
	halts := func(want string) {
		t.Helper()
		job, got := read(t, state, topic)
		if err := job.Wait(); !errors.Is(err, engine.ErrHalted) || !strings.Contains(err.Error(), want) || len(got.Values()) > 0 {
			t.Fatalf("got %v and %v", got.Values(), err)
		}
	}
	testbed.Must(t, broker.Produce(t.Context(), topic, 0, "a"))
	job, got := read(t, state, topic)
	expectRead(t, job, got, "a")
	testbed.Must(t, broker.Produce(t.Context(), topic, 0, "removed", "b"), broker.DeleteRecords(t.Context(), topic, 0, 2))
	halts("is 1, but the partition begins at 2")
	job, got = read(t, state, topic, SkipRemoved())
	expectRead(t, job, got, "b")

	testbed.Must(t, broker.RecreateTopic(t.Context(), topic, 1), broker.Produce(t.Context(), topic, 0, "w", "x", "y", "z"))
	halts("deleted and created again")
}

func TestAPatternOutlivesOneOfItsTopics(t *testing.T) {
	t.Parallel()
	old, kept, state := newTopic(t, 1), newTopic(t, 1), new(engine.Memory)
	pattern := "/" + t.Name() + "-.*/"
	testbed.Must(t, broker.Produce(t.Context(), old, 0, "a"))
	job, got := read(t, state, pattern)
	expectRead(t, job, got, "a")
	testbed.Must(t, broker.DeleteTopic(t.Context(), old))
	testbed.Until(t, "the topic is gone", func() bool {
		left, err := kafkaclient.Partitions(t.Context(), broker.Client, []string{pattern})
		return err == nil && len(left) == 1
	})
	job, _ = read(t, state, pattern)
	if err := job.Wait(); !strings.Contains(fmt.Sprint(err), "kafka.SkipRemoved") {
		t.Fatal(err)
	}

	testbed.Must(t, broker.Produce(t.Context(), kept, 0, "b"))
	job, got = read(t, state, pattern, SkipRemoved())
	expectRead(t, job, got, "b")
	testbed.Must(t, broker.Produce(t.Context(), kept, 0, "c"))
	job, got = read(t, state, pattern, SkipRemoved(), Discover(50*time.Millisecond))
	job.Await("a checkpoint", func() bool { return len(got.Values()) > 0 && hasCheckpoint(job) })
	testbed.Must(t, broker.CreateTopic(t.Context(), old, 1), broker.Produce(t.Context(), old, 0, "d"))
	if err := job.Wait(); !strings.Contains(fmt.Sprint(err), "exists again") {
		t.Fatal(err)
	}
	job, got = read(t, state, pattern, SkipRemoved())
	job.Await("the new topic", func() bool { return slices.Contains(got.Values(), "d") })
}

func TestATopicIsDeletedUnderARunningJob(t *testing.T) {
	t.Parallel()
	old, kept, df := newTopic(t, 1), newTopic(t, 1), jobtest.New("read")
	source := Source(Brokers(broker.Plain), "/"+t.Name()+"-.*/", dataflow.Text(), SkipRemoved(), Discover(50*time.Millisecond))
	got := jobtest.Collect(dataflow.From(df, "in", source, dataflow.Tasks(1)), "out")
	job := jobtest.Start(t, df, nil, true)
	reads := func(topic, value string) {
		t.Helper()
		testbed.Must(t, broker.Produce(t.Context(), topic, 0, value))
		job.Await("the record "+value, func() bool { return slices.Contains(got.Values(), value) && hasCheckpoint(job) })
	}
	reads(old, "a")
	testbed.Must(t, broker.DeleteTopic(t.Context(), old))
	reads(kept, "b")
	testbed.Must(t, broker.CreateTopic(t.Context(), old, 1))
	reads(old, "c")
	reads(kept, "d")
}

// The offset is removed after a reader has checked it, so only the consumer can notice.
func TestConsumerNeverSkips(t *testing.T) {
	t.Parallel()
	topic := newTopic(t, 1)
	testbed.Must(t, broker.Produce(t.Context(), topic, 0, "removed", "a"), broker.DeleteRecords(t.Context(), topic, 0, 1))
	c, err := kafkaclient.NewConsumer(kafkaclient.ConsumerConfig{Cluster: Brokers(broker.Plain), Wake: func() {}, Warn: func(error) {}})
	testbed.Must(t, err)
	t.Cleanup(c.Close)
	queue := c.Add(kafkaclient.Partition{Topic: topic}, kafkaclient.Position{Epoch: kafkaclient.NoEpoch}, 0)
	var running sync.WaitGroup
	running.Go(func() { c.Run(t.Context()) })
	t.Cleanup(running.Wait)
	var records []*kgo.Record
	err = testbed.Await(t.Context(), "a fetch", 10*time.Millisecond, func() (bool, error) {
		records, err = queue.Take()
		return len(records) > 0, err
	})
	if !errors.Is(err, kafkaclient.ErrOutOfRange) {
		t.Errorf("got %d records and %v", len(records), err)
	}
}

func TestBacklog(t *testing.T) {
	t.Parallel()
	const count = 20_000
	topic := newTopic(t, 1)
	testbed.Must(t, broker.Produce(t.Context(), topic, 0, strings.Fields(strings.Repeat("x ", count))...))
	job, _ := read(t, nil, topic)
	job.Await("the last record", func() bool {
		for _, task := range job.Stats().Tasks {
			if len(task.Splits) > 0 {
				backlog := task.Splits[0].Backlog
				if backlog >= 0 && backlog != count-task.In {
					t.Fatalf("the backlog is %d after %d records", backlog, task.In)
				}
				return backlog == 0
			}
		}
		return false
	})
}

// BenchmarkRead shows the cost of a record in the read path, without a format's.
func BenchmarkRead(b *testing.B) {
	topic, records := fmt.Sprint("benchmark-", time.Now().UnixNano()), make([]string, 10_000)
	testbed.Must(b, broker.CreateTopic(b.Context(), topic, 4))
	for i := range records {
		records[i] = fmt.Sprintf(`{"user":"%036x","page":"%036x","ad":"%036x","type":"view","time":%d}`, i*7919, i*104729, i%1000, i)
	}
	for i := 0; i < b.N; i += len(records) {
		testbed.Must(b, broker.Produce(b.Context(), topic, int32(i/len(records)%4), records[:min(len(records), b.N-i)]...))
	}
	df := dataflow.New("benchmark")
	dataflow.Discard(dataflow.From(df, "in", Source[int](Brokers(broker.Plain), topic, length{}, Bounded())))
	b.ReportAllocs()
	b.ResetTimer()
	testbed.Must(b, jobtest.Start(b, df, nil, false).Wait())
}

// length is a format that decodes a value as its length.
type length struct{ dataflow.Format[int] }

func (length) Decode(data []byte, n *int) error {
	*n = len(data)
	return nil
}

func TestTheBacklogGrowsWhileTheSourceIsPaused(t *testing.T) {
	t.Parallel()
	topic := newTopic(t, 1)
	job, got := read(t, nil, topic)
	job.Await("a checkpoint", func() bool { return hasCheckpoint(job) })
	job.SetActive(false)
	for sent := int64(1); sent <= 2; sent++ { // The second record is not even fetched.
		testbed.Must(t, broker.Produce(t.Context(), topic, 0, "a"))
		job.Await("the backlog", func() bool {
			var backlog int64
			for _, task := range job.Stats().Tasks {
				for _, split := range task.Splits {
					backlog += split.Backlog
				}
			}
			return backlog+int64(len(got.Values())) == sent
		})
	}
}
