// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file implements the exchange that leads to a sink.

import (
	"encoding/binary"
	"errors"
	"reflect"
	"slices"
	"sync"

	"github.com/gust-stream/gust/dataflow/internal/codec"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
)

// forwardBytes is the memory at which a batch for a sink is full.
const forwardBytes = 64 << 10

var errMalformedForward = errors.New("malformed batch for a sink")

// forwarding is what the batches of one sink share.
type forwarding[T any] struct {
	codec codec.Codec[T]
	pool  sync.Pool
}

func (f *forwarding[T]) exchange() exchange[T] {
	return exchange[T]{round: wholeSeconds, decode: f.decode, newSender: func(t *task, edge int) graph.Sender[T] {
		return &forwardSender[T]{forwarding: f, task: t, edge: edge}
	}}
}

// wholeSeconds is all the progress that a sink needs: the end of its input, and a frontier for display.
func wholeSeconds(r progress.Ranges) progress.Ranges {
	const second = 1000
	switch t := r.Frontier(); {
	case t == progress.End:
		return r
	case t < 0:
		return nil
	default:
		return progress.Before(t - t%second)
	}
}

func (f *forwarding[T]) get() *forwardBatch[T] {
	if b, ok := f.pool.Get().(*forwardBatch[T]); ok {
		return b
	}
	return &forwardBatch[T]{forwarding: f}
}

// measure returns how many of the values, but at least one, fit into room bytes together with their times, and their size.
func (f *forwarding[T]) measure(values []T, room int) (count, size int) {
	const timeSize = 8
	if f.codec.Flat {
		each := int(reflect.TypeFor[T]().Size()) + timeSize
		count = min(len(values), room/each+1)
		return count, count * each
	}
	for ; count < len(values) && size <= room; count++ {
		size += f.codec.Size(&values[count]) + timeSize
	}
	return count, size
}

// decode reads what forwardBatch.Append wrote.
func (f *forwarding[T]) decode(data []byte) (graph.Batch, error) {
	count, n := binary.Uvarint(data)
	// A sender fills a batch only to forwardBytes, so a larger count would only make the receiver allocate.
	if n <= 0 || count > uint64(len(data)-n) || count > uint64(forwardBytes/(reflect.TypeFor[T]().Size()+8))+1 {
		return nil, errMalformedForward
	}
	data = data[n:]
	b := f.get()
	var t int64
	for range count {
		delta, n := binary.Varint(data)
		if n <= 0 {
			return nil, errMalformedForward
		}
		t += delta
		b.times, data = append(b.times, t), data[n:]
	}
	b.values = slices.Grow(b.values, int(count))[:count]
	rest, err := f.codec.DecodeAll(data, b.values)
	if err != nil || len(rest) > 0 {
		return nil, errors.Join(errMalformedForward, err)
	}
	_, b.size = f.measure(b.values, 1<<30)
	return b, nil
}

// forwardBatch is a graph.Batch of plain records.
type forwardBatch[T any] struct {
	records[T]
	forwarding *forwarding[T]
	size       int
}

func (b *forwardBatch[T]) Len() int { return len(b.values) }

func (b *forwardBatch[T]) Size() int { return b.size }

// Append writes the number of records, the difference of each time from the one before, and the values.
func (b *forwardBatch[T]) Append(dst []byte) ([]byte, error) {
	dst = binary.AppendUvarint(dst, uint64(len(b.values)))
	var previous int64
	for _, t := range b.times {
		dst, previous = binary.AppendVarint(dst, t-previous), t
	}
	return b.forwarding.codec.AppendAll(dst, b.values)
}

func (b *forwardBatch[T]) Release() {
	if !b.forwarding.codec.Flat {
		clear(b.values)
	}
	b.values, b.times, b.size = b.values[:0], b.times[:0], 0
	b.forwarding.pool.Put(b)
}

type forwardSender[T any] struct {
	forwarding *forwarding[T]
	task       *task
	edge       int
	// to is the receiving task, if the engine does not choose it.
	to int
	// batch is nil or has records.
	batch *forwardBatch[T]
}

func (s *forwardSender[T]) Consume(values []T, times []int64) error {
	for len(values) > 0 {
		if s.batch == nil {
			s.batch = s.forwarding.get()
		}
		b := s.batch
		count, size := s.forwarding.measure(values, forwardBytes-b.size)
		b.values, b.times, b.size = append(b.values, values[:count]...), append(b.times, times[:count]...), b.size+size
		if values, times = values[count:], times[count:]; b.size >= forwardBytes {
			s.send()
		}
	}
	return nil
}

func (s *forwardSender[T]) send() {
	if s.batch != nil {
		s.task.Send(s.edge, s.to, s.batch)
		s.batch = nil
	}
}

func (s *forwardSender[T]) Idle() error { return s.Flush() }

func (s *forwardSender[T]) Flush() error {
	s.send()
	return nil
}
