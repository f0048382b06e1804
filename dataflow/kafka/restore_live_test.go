// SPDX-License-Identifier: Apache-2.0

//go:build live

package kafka

// This file tests sinks whose handle is a copy or is outdated, and sinks that have been replaced.

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
)

var patient = testbed.Poll{Limit: 2 * time.Minute, Every: 100 * time.Millisecond}

func TestACopyLeavesTheOriginalAlone(t *testing.T) {
	t.Parallel()
	topic, other := newTopic(t, 1), newTopic(t, 1)
	w := open(t, textSink(topic), nil)
	exported, want := prepare(t, w, "a"), []string{"a"}
	testbed.Must(t, w.Commit(exported))
	for range idsPerTask {
		handle := prepare(t, w, "prepared")
		write(t, w, "open")
		_, renamed := tryOpen(t, textSink(other, TransactionalIDPrefix("copy")), "copy", exported)
		_, elsewhere := openTask(t, textSink(topic), dataflow.Task{JobID: "other", Restored: true, Copied: true}, exported)
		testbed.Must(t, renamed, elsewhere, w.Commit(handle))
		want = append(want, "prepared", "open")
	}
	testbed.Must(t, w.Commit(prepare(t, w)))
	expectCommitted(t, topic, want...)
}

func TestAnOutdatedHandleCommitsNothing(t *testing.T) {
	t.Parallel()
	topic := newTopic(t, 1)
	w := open(t, textSink(topic), nil)
	exported := prepare(t, w, "a")
	testbed.Must(t, w.Commit(exported), w.Commit(prepare(t, w, "b")))
	write(t, w, "lost") // under the ID of the exported handle
	open(t, textSink(topic), exported)
	w = open(t, textSink(topic), exported)
	testbed.Must(t, w.Commit(prepare(t, w, "c")))
	expectCommitted(t, topic, "a", "b", "c")

	forgotten := []byte(`{"version":1,"stem":"gust-job-out-000000000000-0"}`)
	if _, err := tryOpen(t, textSink(topic), "job", forgotten); !errors.Is(err, engine.ErrHalted) {
		t.Errorf("a job's own transaction that Kafka has forgotten gave %v", err)
	}
	_, err := openTask(t, textSink(topic), dataflow.Task{Restored: true}, forgotten)
	testbed.Must(t, err)
}

// Release 0.2.0 had the IDs and the handles that are still used for brokers before Kafka 3.0.
func TestAHandleWithoutATimeIsCommitted(t *testing.T) {
	t.Parallel()
	topic := newTopic(t, 1)
	old := textSink(topic)
	old.more = []kgo.Opt{kgo.MaxVersions(kversion.V2_7_0())}
	w := open(t, old, nil)
	handle := prepare(t, w, "a")
	write(t, w, "lost")
	open(t, textSink(topic), handle)
	w = open(t, textSink(topic), handle)
	testbed.Must(t, w.Commit(prepare(t, w, "b")))
	expectCommitted(t, topic, "a", "b")
}

func TestAHandleWithoutATopicLeavesOtherTopicsAlone(t *testing.T) {
	t.Parallel()
	topic := newTopic(t, 1)
	old := textSink(topic)
	old.more = []kgo.Opt{kgo.MaxVersions(kversion.V2_7_0())}
	w := open(t, old, nil)
	exported := bytes.Replace(prepare(t, w, "a"), fmt.Appendf(nil, `,"topic":%q`, topic), nil, 1)
	testbed.Must(t, w.Commit(exported), w.Commit(prepare(t, w, "b")))
	write(t, w, "lost") // under the ID and the epoch of the exported handle
	_, err := openTask(t, textSink(newTopic(t, 1)), dataflow.Task{JobID: "other", Restored: true, Copied: true}, exported)
	testbed.Must(t, err)
	w = open(t, old, nil)
	testbed.Must(t, w.Commit(prepare(t, w, "c")))
	expectCommitted(t, topic, "a", "b", "c")
}

func TestAReplacedWriterAbortsNothing(t *testing.T) {
	t.Parallel()
	topic := newTopic(t, 1)
	s := textSink(topic)
	write(t, open(t, s, nil), "lost")
	var successor dataflow.TransactionalWriter[string]
	var handle []byte
	takeOver := sync.OnceFunc(func() {
		successor = open(t, s, nil)
		handle = prepare(t, successor, "a")
	})
	// One process is paused just after its confirmation, and another before it.
	replaced, err := openTask(t, s, dataflow.Task{Confirm: func() error { takeOver(); return nil }}, nil)
	testbed.Must(t, err)
	takeOver()
	if _, err := openTask(t, s, dataflow.Task{Confirm: func() error { return stateapi.ErrFenced }}, nil); !errors.Is(err, stateapi.ErrFenced) {
		t.Errorf("got %v", err)
	}
	testbed.Must(t, successor.Commit(handle))
	write(t, replaced, "lost")
	testbed.Must(t, successor.Commit(prepare(t, successor, "b")))
	patient.Until(t, "the abort of the replaced writer's transaction", func() bool {
		prepare(t, successor)
		return len(committed(t, topic)) >= 2
	})
	expectCommitted(t, topic, "a", "b")
}

func TestLeftoversAreAbortedOrNamed(t *testing.T) {
	t.Parallel()
	topic := newTopic(t, 1)
	surplus, err := openTask(t, textSink(topic), dataflow.Task{Index: 2, Count: 3}, nil)
	testbed.Must(t, err)
	write(t, surplus, "lost")
	testbed.Must(t, broker.Produce(t.Context(), topic, 0, "a"))
	other, err := openTask(t, textSink(topic), dataflow.Task{JobID: "other"}, nil)
	testbed.Must(t, err)
	handle := prepare(t, other, "b")
	core, logs := observer.New(zap.WarnLevel)
	_, err = openTask(t, textSink(topic), dataflow.Task{Count: 2, Log: zap.New(core)}, nil)
	testbed.Must(t, err)
	expectCommitted(t, topic, "a")
	patient.Until(t, "a warning", func() bool {
		return slices.ContainsFunc(logs.All(), func(e observer.LoggedEntry) bool { return strings.Contains(fmt.Sprint(e.ContextMap()), "holds back") })
	})
	testbed.Must(t, other.Commit(handle))
	expectCommitted(t, topic, "a", "b")
}

func TestARollbackAbortsTheOpenTransaction(t *testing.T) {
	t.Parallel()
	topic := newTopic(t, 1)
	t.Run("closed", func(t *testing.T) { write(t, open(t, textSink(topic), nil), "lost") })
	w := open(t, textSink(topic), nil)
	testbed.Must(t, w.Commit(prepare(t, w, "a")))
	expectCommitted(t, topic, "a")
}
