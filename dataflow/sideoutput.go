// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file defines the side outputs of process functions.

import (
	"fmt"
	"reflect"

	"github.com/gust-stream/gust/dataflow/internal/codec"
	"github.com/gust-stream/gust/dataflow/internal/keyed"
)

// SideOutput is a further output of one process function, with records of type T. Declare a variable, list its address in
// [ProcessFunction.SideOutputs], and read [SideOutput.Stream] after the call of [Process].
type SideOutput[T any] struct{ stream Stream[T] }

// AnySideOutput is a pointer to a [SideOutput] of any type.
type AnySideOutput interface {
	// attach makes it an output of n, and reports whether that was possible.
	attach(n *node) bool
	// connect returns its buffer for one task.
	connect(t *task, state reflect.Type) resultBuffer
}

// Emitter is a pointer to a [ProcessContext] of any type.
type Emitter interface {
	// side returns the buffer of a side output, or nil, and the event time of the call.
	side(s AnySideOutput) (resultBuffer, int64)
}

// resultBuffer is a keyed.Buffer of any type.
type resultBuffer interface{ Flush() error }

type sideBuffer struct {
	output AnySideOutput
	buffer resultBuffer
}

// Emit adds a record to the side output, with the event time of the call that received c.
func (s *SideOutput[T]) Emit(c Emitter, record T) {
	buffer, time := c.side(s)
	if own, ok := buffer.(*keyed.Buffer[T]); ok {
		own.Add(record, time)
	}
}

// Stream returns the records of the side output.
func (s *SideOutput[T]) Stream() Stream[T] {
	if s.stream.out == nil {
		panic(fmt.Sprintf("dataflow: Stream was called on a %T that belongs to no operator; list its address in the SideOutputs "+
			"of the ProcessFunction that emits to it, and call Stream after dataflow.Process", s))
	}
	return s.stream
}

func (s *SideOutput[T]) attach(n *node) bool {
	switch {
	case s == nil:
		n.require(false, "side output")
	case s.stream.out != nil && s.stream.node().df == n.df:
		n.failf("one of its side outputs already belongs to the operator %q", s.stream.node().name)
	case s.stream.out != nil:
		n.failf("one of its side outputs already belongs to another dataflow; declare it where the dataflow is built")
	default:
		s.stream = outputOf[T](n)
		return true
	}
	return false
}

func (s *SideOutput[T]) connect(t *task, state reflect.Type) resultBuffer {
	return &keyed.Buffer[T]{To: emitter(t, s.stream), Detach: codec.Detacher[T](state)}
}

func (c *ProcessContext[K, S, O]) side(s AnySideOutput) (resultBuffer, int64) {
	for _, side := range c.sides {
		if side.output == s {
			return side.buffer, c.call.Time
		}
	}
	c.call.Fail(fmt.Errorf("it emits to a %T that is not in its SideOutputs; list the address of that variable there", s))
	return nil, 0
}
