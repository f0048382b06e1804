// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file builds the stages of one edge between sites, and gives them the user's types.

import (
	"cmp"
	"fmt"

	"github.com/gust-stream/gust/dataflow/internal/codec"
	"github.com/gust-stream/gust/dataflow/internal/crossing"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/keyed"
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
	b.edge.Format = meaning + ", of type " + f.codec.Signature
	edge, tasks := b.edge, cmp.Or(b.df.OutboxTasks, 1)

	outbox := b.stage(stageSpec{
		name: edge.Outbox, kind: graph.Sink, tasks: tasks, stateType: crossing.OutboxState, guarantee: exactlyOnce, border: edge.Border,
		newHead: func(t *task) head { return crossing.NewOutbox(t, edge) },
	})
	// The senders judge late records by the windows in the other site. Each has a fixed task, so that a key's records keep their order.
	entrance := newInput(exchange[T]{round: in.round, decode: f.decode, stragglers: in.stragglers, newSender: func(t *task, edge int) graph.Sender[T] {
		return &forwardSender[T]{forwarding: f, task: t, edge: edge, to: t.Task().Index % tasks}
	}})
	b.sending, b.entrance = []*node{outbox}, &reader{node: outbox, input: &entrance}

	b.inbox = b.stage(stageSpec{
		name: edge.Inbox, kind: graph.Source, tasks: tasks, stateType: crossing.InboxState, guarantee: exactlyOnce, border: edge.Border,
	})
	out := outputOf[T](b.inbox)
	out.out.readers = []*reader{{node: b.target.node, input: in, index: b.target.index}}
	b.inbox.stage.newHead = func(t *task) head {
		read := readEntries(f, emitter(t, out))
		return crossing.NewInbox(t, edge, func(format string) crossing.Reader {
			if format != edge.Format {
				return nil
			}
			return read
		})
	}
	return nil
}

// readEntries returns the reader of the batches of f. It passes each straggler on alone, as keyed.Input asks.
func readEntries[T any](f *forwarding[T], emit graph.Consumer[T]) crossing.Reader {
	length := batchLength[T]()
	return func(data []byte) (int, error) {
		decoded, err := f.decode(data)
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
		n := b.stage(stageSpec{name: name, kind: graph.Keyed, stateType: d.Plan.StateType, rescale: d.Rescale})
		out := outputOf[keyed.Partial[K, A]](n)
		out.out.readers = []*reader{b.entrance}
		n.stage.newHead = func(t *task) head { return d.Plan.New(t, emitter(t, out)) }
		entrance := newInput(keyedExchange(b.df, d.Input))
		b.sending, b.entrance = append([]*node{n}, b.sending...), &reader{node: n, input: &entrance}
		return nil
	}
}
