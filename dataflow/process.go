// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file defines process functions, which have state and timers for each key.

import (
	"reflect"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/codec"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/keyed"
)

// ProcessFunction handles records of type T with keys of type K. It has a state of type S for each key, and emits results of type O.
// Its functions are never called concurrently for one key.
type ProcessFunction[K comparable, T, S, O any] struct {
	// OnRecord is called for each record, in the order of arrival unless InOrder is set.
	OnRecord func(c *ProcessContext[K, S, O], record T)
	// OnTimer is called for each timer that was set with SetTimer, in the order of their times.
	OnTimer func(c *ProcessContext[K, S, O], at time.Time)
	// OnProcessingTimer is called for each timer that was set with SetProcessingTimer.
	OnProcessingTimer func(c *ProcessContext[K, S, O], at time.Time)
	// InOrder holds each record in its key's state until all event time up to its own is complete. A key's records and timers then come in
	// the order of their times, with the records first and ties broken by their contents, so the results do not depend on the order of
	// arrival. The input needs event time, and an upgrade can change neither InOrder nor the type of the records.
	InOrder bool
	// Expiry clears a key's state when event time is complete up to this long after the key's latest record. Without InOrder, a later
	// record that arrives before then still sees the state, and prolongs it. Timers are not affected. With the default, 0, state stays
	// until it is cleared.
	Expiry time.Duration
	// ExpireByClock measures Expiry in processing time instead.
	ExpireByClock bool
	// SideOutputs lists the side outputs to which the functions emit.
	SideOutputs []AnySideOutput
}

// Process calls f for the records and the timers of each key, and returns its main output. State and timers are part of each checkpoint,
// under the rules that [Aggregate] describes. The input needs event time only for InOrder, SetTimer and an expiry in event time.
//
// With two replicas, f needs InOrder and must not use processing time. Its results must then not depend on [ProcessContext.Now] or
// [ProcessContext.Ended] either.
func Process[K comparable, T, S, O any](s KeyedStream[K, T], name string, f ProcessFunction[K, T, S, O]) Stream[O] {
	b := newKeyedBuilder[K](name)
	s.stream.node()
	options := keyed.ProcessOptions{Untimed: !s.stream.out.timed, ByClock: f.ExpireByClock, InOrder: f.InOrder}
	if f.Expiry != 0 || f.ExpireByClock {
		options.Expiry = b.positiveMillis("expiry", f.Expiry)
	}
	b.spec.needsEventTime = f.InOrder || f.OnTimer != nil || f.Expiry != 0 && !f.ExpireByClock
	b.checks.require(f.OnRecord != nil, "function OnRecord")
	if !f.InOrder {
		b.checks.refuseReplicas("a process function receives records in the order of arrival, unless it has InOrder")
	}
	if f.OnProcessingTimer != nil || f.ExpireByClock {
		b.checks.refuseReplicas("it uses processing time")
	}
	in, stateType, create := keyed.Process[S](b.stage, s.key, options)
	readKeyed(b, s, in)
	b.spec.passesLate = !f.InOrder
	var sides []AnySideOutput
	var results Stream[O]
	results = finishKeyed(b, stateType, func(t *task, out graph.Consumer[O]) keyed.Operator {
		c := &ProcessContext[K, S, O]{out: keyed.Buffer[O]{To: out, Detach: codec.Detacher[O](reflect.TypeFor[S]())}}
		for _, side := range sides {
			c.sides = append(c.sides, sideBuffer{side, side.connect(t, reflect.TypeFor[S]())})
		}
		operator := create(t, func(call *keyed.Call[K, S]) keyed.Function[T] {
			c.call = call
			return keyed.Function[T]{
				OnRecord: func(record T) { f.OnRecord(c, record) },
				OnTimer:  c.callback(f.OnTimer), OnProcessingTimer: c.callback(f.OnProcessingTimer), Flush: c.flush,
			}
		})
		if late, ok := operator.(interface{ TakeLate() }); ok && lateReadersOf(results.node()).table {
			late.TakeLate()
		}
		return operator
	})
	for _, side := range f.SideOutputs {
		results.node().require(side != nil, "side output")
		if side != nil && side.attach(results.node()) {
			sides = append(sides, side)
		}
	}
	return results
}

// ProcessContext gives a [ProcessFunction] the key, the state, the timers and the output. It is valid only during the call.
type ProcessContext[K comparable, S, O any] struct {
	call  *keyed.Call[K, S]
	out   keyed.Buffer[O]
	sides []sideBuffer
}

// Key returns the key of the record or the timer.
func (c *ProcessContext[K, S, O]) Key() K { return c.call.Key }

// Time returns the event time of the call, which its results get. It is that of the record or of the timer. For a processing timer, it is
// the latest event time of the key, or the time up to which the output is complete if that is later.
func (c *ProcessContext[K, S, O]) Time() time.Time { return time.UnixMilli(c.call.Time).UTC() }

// Now returns the processing time.
func (c *ProcessContext[K, S, O]) Now() time.Time { return time.UnixMilli(c.call.Now()) }

// Ended reports whether the input has ended. All remaining timers fire then, so a timer that always sets the next one must stop.
func (c *ProcessContext[K, S, O]) Ended() bool { return c.call.Ended() }

// Emit adds a result to the main output. A result that could share a slice, a map or a pointer with the state is copied. Nothing else
// that it points to may be changed afterwards.
func (c *ProcessContext[K, S, O]) Emit(result O) { c.out.Add(result, c.call.Time) }

// State returns the key's state, to be read and changed in place during this call. If the key has none, it creates the zero value.
func (c *ProcessContext[K, S, O]) State() *S { return c.call.State() }

// HasState reports whether the key has state, without creating it.
func (c *ProcessContext[K, S, O]) HasState() bool { return c.call.HasState() }

// ClearState deletes the key's state. Its timers stay.
func (c *ProcessContext[K, S, O]) ClearState() { c.call.ClearState() }

// SetTimer asks for a call of OnTimer when all event time up to and including at is complete. A key has at most one timer for each
// millisecond. A time before [ProcessContext.Time] is replaced by that.
func (c *ProcessContext[K, S, O]) SetTimer(at time.Time) { c.call.SetTimer(at.UnixMilli()) }

// DeleteTimer deletes the key's timer for that time, if it has one.
func (c *ProcessContext[K, S, O]) DeleteTimer(at time.Time) { c.call.DeleteTimer(at.UnixMilli()) }

// SetProcessingTimer asks for a call of OnProcessingTimer when the clock reaches at. When the input ends, the remaining processing timers
// fire at once, and those that they set are ignored.
func (c *ProcessContext[K, S, O]) SetProcessingTimer(at time.Time) {
	c.call.SetProcessingTimer(at.UnixMilli())
}

// DeleteProcessingTimer deletes the key's processing timer for that time, if it has one.
func (c *ProcessContext[K, S, O]) DeleteProcessingTimer(at time.Time) {
	c.call.DeleteProcessingTimer(at.UnixMilli())
}

func (c *ProcessContext[K, S, O]) callback(f func(*ProcessContext[K, S, O], time.Time)) func(int64) {
	if f == nil {
		return nil
	}
	return func(at int64) { f(c, time.UnixMilli(at).UTC()) }
}

func (c *ProcessContext[K, S, O]) flush() error {
	for _, side := range c.sides {
		if err := side.buffer.Flush(); err != nil {
			return err
		}
	}
	return c.out.Flush()
}
