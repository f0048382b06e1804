// SPDX-License-Identifier: Apache-2.0

//go:build live

package kafka

// This file interrupts the sink's transactions at each step. A writer that is neither used nor closed stands for a crashed process.

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/jobtest"
	"github.com/gust-stream/gust/internal/testbed"
)

func textSink(topic string, options ...SinkOption) *sink[string] {
	s, _ := Sink(Brokers(broker.Plain), topic, dataflow.Text(), options...).(*sink[string])
	return s
}

func tryOpen(t *testing.T, s dataflow.Sink[string], job string, handle []byte) (dataflow.TransactionalWriter[string], error) {
	t.Helper()
	return openTask(t, s, dataflow.Task{Dataflow: job}, handle)
}

func openTask(t *testing.T, s dataflow.Sink[string], task dataflow.Task, handle []byte) (dataflow.TransactionalWriter[string], error) {
	t.Helper()
	task.Dataflow, task.Operator, task.Log = cmp.Or(task.Dataflow, "job"), "out", cmp.Or(task.Log, zap.NewNop())
	w, err := s.Open(t.Context(), task, handle)
	if err == nil {
		t.Cleanup(func() { testbed.Must(t, w.Close()) })
	}
	transactional, _ := w.(dataflow.TransactionalWriter[string])
	return transactional, err
}

func open(t *testing.T, s dataflow.Sink[string], handle []byte) dataflow.TransactionalWriter[string] {
	t.Helper()
	w, err := tryOpen(t, s, "job", handle)
	testbed.Must(t, err)
	return w
}

func write(t *testing.T, w dataflow.Writer[string], values ...string) {
	t.Helper()
	testbed.Must(t, w.Write(values, nil), w.Flush())
}

func prepare(t *testing.T, w dataflow.TransactionalWriter[string], values ...string) []byte {
	t.Helper()
	write(t, w, values...)
	handle, err := w.Prepare(0)
	testbed.Must(t, err)
	return handle
}

func TestRecoveries(t *testing.T) {
	t.Parallel()
	for name, more := range map[string][]kgo.Opt{
		"Kafka4": nil, "Kafka3": {kgo.MaxVersions(kversion.V3_6_0())}, "Kafka2": {kgo.MaxVersions(kversion.V2_7_0())},
	} {
		t.Run(name, func(t *testing.T) {
			topic := newTopic(t, 2)
			s := textSink(topic)
			s.more = more

			// The process crashes between Prepare and Commit, with the next transaction open.
			w := open(t, s, nil)
			handle := prepare(t, w, "a")
			write(t, w, "lost")
			if got := committed(t, topic); got != nil {
				t.Fatalf("%v is visible before its commit", got)
			}

			// Three recoveries in a row find the same handle, and each leaves a prepared and an open transaction.
			for range 3 {
				w = open(t, s, handle)
				expectCommitted(t, topic, "a")
				prepare(t, w, "dropped")
				write(t, w, "lost")
			}
			fenced, want := w, []string{"a"}
			w = open(t, s, handle)
			if err := errors.Join(fenced.Write([]string{"fenced"}, nil), fenced.Flush()); err == nil {
				t.Error("the old process can still write")
			}

			// The IDs are used in turn, and the crash follows the producer's own commit.
			for round, crashAfter := range []int{1, 2, 3, 7} {
				for i := range crashAfter {
					value := strings.Repeat("x", len(want))
					handle = prepare(t, w, value)
					if want = append(want, value); i < crashAfter-1 {
						write(t, w, "early")
						want = append(want, "early")
					}
					testbed.Must(t, w.Commit(handle))
				}
				if prepare(t, w, "dropped"); round%2 == 0 {
					write(t, w, "lost")
				}
				open(t, s, handle)
				w = open(t, s, handle)
			}
			testbed.Must(t, w.Commit(prepare(t, w, "last")))
			expectCommitted(t, topic, append(want, "last")...)
		})
	}
}

func TestExpiredTransactionHalts(t *testing.T) {
	t.Parallel()
	topic := newTopic(t, 1)
	s := textSink(topic, TransactionTimeout(15*time.Second))
	w := open(t, s, nil)
	handle := prepare(t, w, "expired")
	expired, err := decodeTransaction(handle)
	testbed.Must(t, err, testbed.Await(t.Context(), "the timeout", 100*time.Millisecond, func() (bool, error) {
		response, err := (&kmsg.DescribeTransactionsRequest{TransactionalIDs: []string{expired.id()}}).RequestWith(t.Context(), broker.Client)
		return err == nil && response.TransactionStates[0].State == "CompleteAbort", err
	}))
	_, first := tryOpen(t, s, "job", handle)
	_, second := tryOpen(t, s, "job", handle)
	for _, err := range []error{first, second, w.Commit(handle)} {
		if !errors.Is(err, engine.ErrHalted) || !strings.Contains(err.Error(), "has expired") {
			t.Errorf("got %v", err)
		}
	}
	w = open(t, textSink(topic, SkipExpired()), handle)
	testbed.Must(t, w.Commit(prepare(t, w, "next")))
	expectCommitted(t, topic, "next")
}

func TestJobsDoNotFenceEachOther(t *testing.T) {
	t.Parallel()
	topic := newTopic(t, 1)
	w := open(t, textSink(topic), nil)
	handle := prepare(t, w, "a")
	other, err := tryOpen(t, textSink(topic), "other", nil)
	testbed.Must(t, err)
	testbed.Must(t, other.Commit(prepare(t, other, "b")), w.Commit(handle))
	expectCommitted(t, topic, "a", "b")
}

func TestNothingIsLeftOpen(t *testing.T) {
	t.Parallel()
	topic := newTopic(t, 1)
	w := open(t, textSink(topic), nil)
	handle := prepare(t, w, "a")
	write(t, w, "lost")
	// An upgrade changes the prefix. If the old IDs kept a transaction open, it would hide all later records.
	w = open(t, textSink(topic, TransactionalIDPrefix("new")), handle)
	testbed.Must(t, w.Commit(prepare(t, w, "b")))
	expectCommitted(t, topic, "a", "b")
}

func TestSinkHalts(t *testing.T) {
	t.Parallel()
	topic := newTopic(t, 1)
	w := open(t, textSink(topic), nil)
	if err := errors.Join(w.Write([]string{strings.Repeat("x", 2<<20)}, nil), w.Flush()); !errors.Is(err, engine.ErrHalted) {
		t.Errorf("a record that is too large gave %v", err)
	}
	_, err := tryOpen(t, textSink(topic, TransactionTimeout(time.Hour)), "job", nil)
	if !errors.Is(err, engine.ErrHalted) || !strings.Contains(err.Error(), "transaction.max.timeout.ms") {
		t.Errorf("a timeout that is too long gave %v", err)
	}
}

func TestJobsOfOneNameDoNotFenceEachOther(t *testing.T) {
	t.Parallel()
	topic := newTopic(t, 1)
	run := func(value string, meanwhile func()) error {
		df := jobtest.New("job")
		dataflow.To(dataflow.From(df, "in", dataflow.Slice([]string{value})), "out", pausingSink{textSink(topic), meanwhile}, dataflow.Tasks(1))
		return df.Run(t.Context(), dataflow.RunOptions{StateDir: t.TempDir()})
	}
	var inner error
	outer := run("a", func() { inner = run("b", func() {}) })
	testbed.Must(t, outer, inner)
	expectCommitted(t, topic, "a", "b")
}

// pausingSink calls a function before each commit.
type pausingSink struct {
	dataflow.Sink[string]

	meanwhile func()
}

func (s pausingSink) Open(ctx context.Context, task dataflow.Task, handle []byte) (dataflow.Writer[string], error) {
	w, err := s.Sink.Open(ctx, task, handle)
	transactional, _ := w.(dataflow.TransactionalWriter[string])
	return pausingWriter{transactional, s.meanwhile}, err
}

type pausingWriter struct {
	dataflow.TransactionalWriter[string]

	meanwhile func()
}

func (w pausingWriter) Commit(handle []byte) error {
	w.meanwhile()
	return w.TransactionalWriter.Commit(handle)
}
