// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file builds the stages of one edge between sites, and gives them the user's types.

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"

	"github.com/gust-stream/gust/dataflow/internal/codec"
	"github.com/gust-stream/gust/dataflow/internal/crossing"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/keyed"
	"github.com/gust-stream/gust/internal/format/statetype"
)

// border is an edge between sites under construction.
type border struct {
	df   *Dataflow
	edge crossing.Edge
	// target is the input to which the edge leads.
	target *reader
	// sending has the stages that are added to the sending site, in order, and entrance is the input of the first.
	sending  []*node
	entrance *reader
	inbox    *node
}

// stage returns an operator that belongs to the edge, and not to the user's dataflow.
func (b *border) stage(spec stageSpec) *node {
	return &node{df: b.df, name: spec.name, named: true, stage: &spec, timed: b.target.input.from.timed}
}

// crossRecords adds the outbox and the inbox for records of type T, which then take the input in. meaning describes them.
func crossRecords[T any](b *border, in *input, meaning string) (err error) {
	f := new(forwarding[T])
	if f.codec, err = codec.For[T](); err != nil {
		return err
	}
	// The meaning is part of both states' types, so each site refuses a build that would drop open panes or misread the backlog.
	outboxState, inboxState, prefix := crossing.OutboxState+"; "+meaning, crossing.InboxState+"; "+meaning, meaning+", of type "
	b.edge.Format, b.edge.Type, b.edge.Migrations = prefix+f.codec.Signature, f.codec.Signature, b.target.node.stage.signatures()
	edge, tasks := b.edge, cmp.Or(b.df.OutboxTasks, 1)

	outbox := b.stage(stageSpec{
		name: edge.Outbox, kind: graph.Sink, tasks: tasks, stateType: outboxState, guarantee: exactlyOnce, border: edge.Border,
		newHead: func(t *task) head { return crossing.NewOutbox(t, edge) },
	})
	// The senders judge late records by the windows in the other site. Each has a fixed task, so that a key's records keep their order.
	entrance := newInput(exchange[T]{round: in.round, decode: f.decode, stragglers: in.stragglers, newSender: func(t *task, edge int) graph.Sender[T] {
		return &forwardSender[T]{forwarding: f, task: t, edge: edge, to: t.Task().Index % tasks}
	}})
	b.sending, b.entrance = []*node{outbox}, &reader{node: outbox, input: &entrance}

	b.inbox = b.stage(stageSpec{
		name: edge.Inbox, kind: graph.Source, tasks: tasks, stateType: inboxState, guarantee: exactlyOnce, border: edge.Border,
	})
	out := outputOf[T](b.inbox)
	out.out.readers = []*reader{{node: b.target.node, input: in, index: b.target.index}}
	b.inbox.stage.newHead = func(t *task) head {
		emit := emitter(t, out)
		readers := map[string]crossing.Reader{edge.Format: readEntries(f.decode, emit)}
		return crossing.NewInbox(t, edge, func(format string) crossing.Reader {
			if signature, ok := strings.CutPrefix(format, prefix); ok && readers[format] == nil {
				if decode := convertingDecoder(f, signature, b.target.node.stage); decode != nil {
					readers[format] = readEntries(decode, emit)
				}
			}
			return readers[format]
		})
	}
	return nil
}

// convertingDecoder is like f.decode for the batches of a build whose records had another signature. It follows the rules for the state of
// the stage that reads them, and is nil if those do not allow the change.
func convertingDecoder[T any](f *forwarding[T], signature string, reading *stageSpec) func([]byte) (graph.Batch, error) {
	theirs, err := statetype.Parse(signature)
	ours, ourErr := statetype.Parse(f.codec.Signature)
	if err != nil || ourErr != nil || statetype.Check(theirs, ours, reading.signatures()) != nil {
		return nil
	}
	convert, err := codec.Converter[T](theirs, reading.migrations)
	if err != nil {
		return nil
	}
	return func(data []byte) (graph.Batch, error) {
		count, n := binary.Uvarint(data)
		if n <= 0 || count > uint64(len(data)-n) {
			return nil, errMalformedForward
		}
		b := &forwardBatch[T]{forwarding: f}
		var t int64
		for data = data[n:]; uint64(len(b.times)) < count; data = data[n:] {
			var delta int64
			if delta, n = binary.Varint(data); n <= 0 {
				return nil, errMalformedForward
			}
			t += delta
			b.times = append(b.times, t)
		}
		var converted []byte
		var err error
		for range count {
			if converted, data, err = convert(converted, data); err != nil {
				return nil, err
			}
		}
		b.values = make([]T, count)
		if rest, err := f.codec.DecodeAll(converted, b.values); err != nil || len(rest)+len(data) > 0 {
			return nil, errors.Join(errMalformedForward, err)
		}
		return b, nil
	}
}

// readEntries returns the reader of the batches of a forwarding. It passes each straggler on alone, as keyed.Input asks.
func readEntries[T any](decode func([]byte) (graph.Batch, error), emit graph.Consumer[T]) crossing.Reader {
	length := batchLength[T]()
	return func(data []byte) (int, error) {
		decoded, err := decode(data)
		if err != nil {
			return 0, Halt(fmt.Errorf("decode a batch: %w", err))
		}
		defer decoded.Release()
		b := decoded.(*forwardBatch[T]) //nolint:errcheck // decode returns nothing else
		for from, to := 0, 0; from < len(b.times) && err == nil; from = to {
			for to++; to < min(len(b.times), from+length) && !keyed.IsStraggler(b.times[from]) && !keyed.IsStraggler(b.times[to]); {
				to++
			}
			err = emit(b.values[from:to], b.times[from:to])
		}
		return b.Len(), err
	}
}

// combineBeforeBorder lets the last input of an aggregate over tumbling or sliding windows arrive from other sites as partial results.
func combineBeforeBorder[K comparable, T, A any](kb *keyedBuilder[K], key func(T) K, shape keyed.Shape, kind string, fold keyed.Fold[T, A]) {
	if !fold.Combines() {
		return
	}
	kb.spec.inputs[len(kb.spec.inputs)-1].combine = func(b *border, name string) error {
		d := keyed.Divide(kb.stage, name, key, shape, kind, fold)
		merge := newInput(keyedExchange(b.df, d.Merge))
		if err := crossRecords[keyed.Partial[K, A]](b, &merge, d.Meaning); err != nil {
			return err
		}
		n := b.stage(stageSpec{
			name: name, kind: graph.Keyed, stateType: d.Plan.StateType,
			rescale: d.Stage.Rescaler, convert: d.Stage.Convert, migrations: b.target.node.stage.migrations,
		})
		out := outputOf[keyed.Partial[K, A]](n)
		out.out.readers = []*reader{b.entrance}
		n.stage.newHead = func(t *task) head { return d.Plan.New(t, emitter(t, out)) }
		entrance := newInput(keyedExchange(b.df, d.Input))
		b.sending, b.entrance = append([]*node{n}, b.sending...), &reader{node: n, input: &entrance}
		return nil
	}
}
