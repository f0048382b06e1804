// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file divides streams by key, and connects the operators of package keyed to the builder.

import (
	"fmt"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/keyed"
)

// KeyedStream is a stream whose records have keys. An operator that reads it receives all records of one key in the same task, and keeps
// separate state for each key.
type KeyedStream[K comparable, T any] struct {
	stream Stream[T]
	key    func(T) K
}

// KeyBy gives each record of s a key, for [Aggregate], [Join], [IntervalJoin] and [Process]. key must depend on nothing but the record.
// A key may be an integer, a boolean or a string, or an array or a struct of those.
func KeyBy[K comparable, T any](s Stream[T], key func(T) K) KeyedStream[K, T] {
	s.node()
	return KeyedStream[K, T]{s, key}
}

// keyedBuilder collects the inputs and the mistakes of a keyed operator until it is added.
type keyedBuilder[K comparable] struct {
	stage *keyed.Stage[K]
	spec  stageSpec
	// checks takes the mistakes and the reasons to refuse replicas.
	checks node
}

func newKeyedBuilder[K comparable](name string) *keyedBuilder[K] {
	blame := func(record, recovered any) error { return panicError(name, record, recovered) }
	return &keyedBuilder[K]{stage: keyed.NewStage[K](name, blame), spec: stageSpec{name: name, needsEventTime: true}}
}

// millis converts a duration, such as the "size", and records a mistake unless it is a whole number of milliseconds.
func (b *keyedBuilder[K]) millis(what string, d time.Duration) int64 {
	if d%time.Millisecond != 0 {
		b.checks.failf("its %s, %v, is not a whole number of milliseconds", what, d)
	}
	return d.Milliseconds()
}

// positiveMillis is like millis for a duration that must be positive. Its result is positive even after a mistake.
func (b *keyedBuilder[K]) positiveMillis(what string, d time.Duration) int64 {
	if d <= 0 {
		b.checks.failf("its %s, %v, is not positive", what, d)
		return 1
	}
	return max(b.millis(what, d), 1)
}

// readKeyed adds the operator's next input.
func readKeyed[K comparable, T any](b *keyedBuilder[K], s KeyedStream[K, T], in keyed.Input[T]) {
	df := s.stream.node().df
	b.checks.require(s.key != nil, fmt.Sprintf("key function for %T", *new(T)))
	b.spec.inputs = append(b.spec.inputs, inputOf(s.stream, keyedExchange(df, in)))
}

func keyedExchange[T any](df *Dataflow, in keyed.Input[T]) exchange[T] {
	return exchange[T]{
		round: in.Round, decode: in.Decode, stragglers: in.Stragglers, admits: in.Admits,
		newSender: func(t *task, edge int) graph.Sender[T] {
			return in.NewSender(t, edge, t.receivers(edge), !df.DisableCombiner)
		},
	}
}

// finishKeyed adds the operator, and returns its main output.
func finishKeyed[K comparable, O any](b *keyedBuilder[K], stateType string, create func(t *task, out graph.Consumer[O]) keyed.Operator) Stream[O] {
	var out Stream[O]
	b.spec.stateType, b.spec.rescale, b.spec.convert = stateType, b.stage.Rescaler, b.stage.Convert
	b.spec.newHead = func(t *task) head { return create(t, emitter(t, out)) }
	n := addKeyed(b.spec)
	n.fail(b.stage.Err())
	n.mistakes = append(n.mistakes, b.checks.mistakes...)
	n.nondeterministic = append(n.nondeterministic, b.checks.nondeterministic...)
	out = outputOf[O](n)
	return out
}

// finishPlan is finishKeyed for an operator without side outputs.
func finishPlan[K comparable, O any](b *keyedBuilder[K], plan keyed.Plan[O]) Stream[O] {
	return finishKeyed(b, plan.StateType, func(t *task, out graph.Consumer[O]) keyed.Operator { return plan.New(t, out) })
}
