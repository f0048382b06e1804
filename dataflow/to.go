// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file implements the operator that drives a sink.
//
// A transactional sink follows the checkpoints. Snapshot prepares the open transaction and stores its handle in the checkpoint, and
// Committed commits it. The stored handle is therefore the only record of the decision:
//   - A crash before the checkpoint is committed leaves the previous handle in the state. The engine opens operators only after the drop is
//     durable, so Sink.Open may abort the newer transaction.
//   - A crash after that, but before or during Commit, leaves the new handle, and Sink.Open completes the commit.
//
// The next Snapshot replaces the handle, which is safe because Commit has returned by then.
//
// The state also has Task.JobID, by which the sink finds its transactions. sink_identity.go explains where it comes from.

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/gust-stream/gust/dataflow/internal/ambient"
	"github.com/gust-stream/gust/dataflow/internal/codec"
	"github.com/gust-stream/gust/dataflow/internal/gotype"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
	"github.com/gust-stream/gust/stateapi"
)

// handleKey is the state key of a transactional sink's handle.
const handleKey = "h"

// The guarantees of sources and sinks.
const (
	exactlyOnce = "exactly once"
	atLeastOnce = "at least once"
)

// To writes the records of s to a sink. The name identifies the sink's state across builds of the job.
func To[T any](s Stream[T], name string, sink Sink[T], options ...Option) {
	f := new(forwarding[T])
	n := s.node().df.addStage(stageSpec{name: name, kind: graph.Sink, inputs: []input{inputOf(s, f.exchange())}})
	n.blocking = true
	var err error
	if f.codec, err = codec.For[T](); err != nil {
		n.failf("its records cannot be encoded: %w", err)
	}
	var info SinkInfo
	if n.require(sink != nil, "sink"); sink != nil {
		info, err = sink.Describe()
		n.fail(err)
	}
	for _, option := range options {
		if option.apply != nil && option.name != "Tasks" && option.name != "InSite" {
			n.failf("the option %s applies only to sources", option.name)
		}
	}
	n.setTasks(cmp.Or(applyOptions(n, options).tasks, info.Tasks, 2))
	if info.MaxTasks > 0 && n.stage.tasks > info.MaxTasks {
		n.failf("it has %d tasks, but this kind of sink can have at most %d", n.stage.tasks, info.MaxTasks)
	}
	n.refuseReplicas(info.Nondeterministic)
	n.localOnly, n.connector = info.LocalOnly, sink
	n.stage.stateType, n.stage.guarantee = "sink/1", atLeastOnce
	if info.Transactional {
		n.stage.stateType += " with transactions of " + info.Kind
		n.refuseReplicas("it is transactional, so each replica would commit its own copy of the output")
	}
	if info.Transactional || info.Idempotent {
		n.stage.guarantee = exactlyOnce
	}
	n.stage.rescale = rescaleSink
	n.stage.newHead = func(t *task) head {
		return &sinkHead[T]{task: t, sink: sink, transactional: info.Transactional, calendars: n.calendars}
	}
}

type sinkHead[T any] struct {
	retirement
	task          *task
	sink          Sink[T]
	transactional bool
	calendars     gotype.Calendars
	writer        Writer[T]
	// transactions is the writer if the sink is transactional.
	transactions TransactionalWriter[T]
	// stored says that the state has a handle, and prepared is the handle that awaits its commit.
	stored    bool
	prepared  []byte
	unflushed bool
	written   int64
	// saved is the identity in the state, and current is the one that the next snapshot must have.
	saved, current identity
}

func (h *sinkHead[T]) wrap(action string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("sink %q: %s: %w", h.task.name, action, err)
}

func (h *sinkHead[T]) Open(ctx context.Context) error {
	handle, stored, err := h.task.State().Get(nil, []byte(handleKey))
	if err != nil {
		return h.wrap("read the state", err)
	}
	if h.stored = stored; !stored {
		handle = nil
	}
	task := h.task.public()
	if h.transactional {
		if h.saved, err = readIdentity(h.task.State()); err != nil {
			return h.wrap("read the state", err)
		}
		h.current, task.Restored = h.saved.at(ambient.From(ctx))
		task.JobID, task.Copied = h.current.job, task.Restored && h.current.job != h.saved.job
		if c, ok := h.task.Context.(graph.Confirmer); ok {
			task.Confirm = c.Confirm
		}
		if err := h.settleRetired(ctx, task); err != nil {
			return err
		}
	}
	writer, err := h.sink.Open(gotype.WithCalendars(ctx, h.calendars), task, handle)
	if err != nil {
		return h.wrap("open", err)
	}
	if h.writer = writer; h.transactional {
		var ok bool
		if h.transactions, ok = writer.(TransactionalWriter[T]); !ok {
			return Halt(h.wrap("open", errors.New("the sink is described as transactional, but its writer is no TransactionalWriter")))
		}
	}
	return nil
}

func (h *sinkHead[T]) Process(_ int, batch graph.Batch) error {
	b := batch.(*forwardBatch[T]) //nolint:errcheck // a sink's edges carry nothing else
	h.unflushed = true
	h.written += int64(len(b.values))
	if h.task.taps.Open() {
		offer(h.task, nil, b.values)
	}
	return h.wrap("write", h.writer.Write(b.values, b.times))
}

func (h *sinkHead[T]) Step(finished progress.Ranges) (graph.Status, error) {
	status := graph.Status{Finished: finished}
	if sizer, ok := h.writer.(HandleSizer); ok {
		status.Dirty = 2 * sizer.HandleBytes() // The writer and the checkpoint each have a copy. So the sources pause at 48 MiB at the latest.
	}
	return status, nil
}

func (h *sinkHead[T]) Idle() error {
	if h.transactional {
		return nil
	}
	return h.flush()
}

func (h *sinkHead[T]) flush() error {
	if !h.unflushed {
		return nil
	}
	h.unflushed = false
	return h.wrap("flush", h.writer.Flush())
}

func (h *sinkHead[T]) Snapshot(checkpoint int64, changes *stateapi.Batch) error {
	if err := h.flush(); err != nil || !h.transactional {
		return err
	}
	if h.saved != h.current {
		h.current.put(changes)
		h.saved = h.current
	}
	h.deleteRetired(changes)
	handle, err := h.transactions.Prepare(checkpoint)
	switch {
	case err != nil:
		return h.wrap("prepare", err)
	case len(handle) > 0:
		changes.Put([]byte(handleKey), handle)
	case h.stored:
		changes.Delete([]byte(handleKey))
	}
	h.prepared, h.stored = bytes.Clone(handle), len(handle) > 0
	return nil
}

func (h *sinkHead[T]) Committed(int64) error {
	h.forgetRetired(h.task.Log())
	handle := h.prepared
	if h.prepared = nil; len(handle) == 0 {
		return nil
	}
	return h.wrap("commit", h.transactions.Commit(handle))
}

func (h *sinkHead[T]) Describe(into *graph.Report) { into.In, into.Out = h.written, h.written }

func (h *sinkHead[T]) Close() error {
	if h.writer == nil {
		return nil
	}
	return h.wrap("close", h.writer.Close())
}
