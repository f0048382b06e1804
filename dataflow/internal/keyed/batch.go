// SPDX-License-Identifier: Apache-2.0

package keyed

// This file defines the batches of the keyed exchange.
//
// On the wire, a batch is one byte for its kind, the number of rows as a uvarint, the keys, the values, and the list of times.

import (
	"encoding/binary"
	"fmt"
	"sync"
	"unsafe"

	"github.com/gust-stream/gust/dataflow/internal/codec"
	"github.com/gust-stream/gust/dataflow/internal/graph"
)

// The kinds of batches.
const (
	recordBatch  = 1
	partialBatch = 2
)

// maxBatchLength limits the number of rows in a batch.
const maxBatchLength = 1024

// columns has rows of keys and values. times is empty where rows have no time.
type columns[K comparable, V any] struct {
	keys   []K
	orders []uint32
	values []V
	times  []int64
}

// lane encodes rows of one type, and pools their batches.
type lane[K comparable, V any] struct {
	stage  *Stage[K]
	kind   byte
	values codec.Codec[V]
	// flat says that rows contain no pointers, and rowBytes is the size of a key and a value without what they point to.
	flat     bool
	rowBytes int
	pool     sync.Pool
}

func newLane[V any, K comparable](s *Stage[K], kind byte) *lane[K, V] {
	l := &lane[K, V]{stage: s, kind: kind, values: codecOf[V](s)}
	var key K
	var value V
	l.flat, l.rowBytes = s.keys.Flat && l.values.Flat, int(unsafe.Sizeof(key)+unsafe.Sizeof(value))
	return l
}

// indirect returns the bytes that a row points to.
func (l *lane[K, V]) indirect(key *K, value *V) int {
	return l.stage.keys.Indirect(key) + l.values.Indirect(value)
}

// appendRows encodes the keys and values of c.
func (l *lane[K, V]) appendRows(dst []byte, c *columns[K, V]) ([]byte, error) {
	dst, err := l.stage.keys.AppendAll(binary.AppendUvarint(dst, uint64(len(c.keys))), c.keys)
	if err != nil {
		return dst, err
	}
	return l.values.AppendAll(dst, c.values)
}

// decodeRows replaces the keys, orders and values of c by at most limit rows.
func (l *lane[K, V]) decodeRows(src []byte, c *columns[K, V], limit int) (rest []byte, err error) {
	n, src, err := cutCount(src)
	if err != nil || n > limit {
		return nil, errMalformed
	}
	c.keys, c.orders, c.values = resized(c.keys, n), resized(c.orders, n), resized(c.values, n)
	if src, err = l.stage.keys.DecodeAll(src, c.keys); err != nil {
		return nil, err
	}
	l.stage.orders(c.keys, c.orders)
	return l.values.DecodeAll(src, c.values)
}

// batch is the graph.Batch of the keyed exchange.
type batch[K comparable, V any] struct {
	columns[K, V]
	lane *lane[K, V]
	size int
}

// rowOverhead is the size of a row's order and time.
const rowOverhead = 12

func (l *lane[K, V]) newBatch() *batch[K, V] {
	if b, ok := l.pool.Get().(*batch[K, V]); ok {
		return b
	}
	return &batch[K, V]{lane: l}
}

// decode reads what batch.Append wrote.
func (l *lane[K, V]) decode(data []byte) (graph.Batch, error) {
	if len(data) == 0 || data[0] != l.kind {
		return nil, fmt.Errorf("decode the kind of a batch: %w", errMalformed)
	}
	b := l.newBatch()
	rest, err := l.decodeRows(data[1:], &b.columns, maxBatchLength)
	if err == nil {
		b.times = resized(b.times, len(b.keys))
		err = atEnd(decodeTimes(rest, b.times))
	}
	if err != nil {
		return nil, fmt.Errorf("decode a batch: %w", err)
	}
	b.size = len(b.keys) * (l.rowBytes + rowOverhead)
	if !l.flat {
		b.size += len(data)
	}
	return b, nil
}

func (b *batch[K, V]) Len() int  { return len(b.keys) }
func (b *batch[K, V]) Size() int { return b.size }

func (b *batch[K, V]) Append(dst []byte) ([]byte, error) {
	dst, err := b.lane.appendRows(append(dst, b.lane.kind), &b.columns)
	return appendTimes(dst, b.times), err
}

func (b *batch[K, V]) Release() {
	if !b.lane.flat {
		clear(b.keys)
		clear(b.values)
	}
	b.keys, b.orders, b.values, b.times, b.size = b.keys[:0], b.orders[:0], b.values[:0], b.times[:0], 0
	b.lane.pool.Put(b)
}

// rowsOf returns the rows of a batch, or nil if it belongs to another lane.
func (l *lane[K, V]) rowsOf(b graph.Batch) *columns[K, V] {
	if own, ok := b.(*batch[K, V]); ok && l != nil && own.lane.kind == l.kind {
		return &own.columns
	}
	return nil
}

func foreignBatch(b graph.Batch) error {
	return fmt.Errorf("a batch of the type %T belongs to another input", b)
}

// scatter collects rows in one batch for each key group.
type scatter[K comparable, V any] struct {
	lane    *lane[K, V]
	context graph.Context
	edge    int
	// open has nil for a key group without rows.
	open   []*batch[K, V]
	hashes []uint64
}

func (l *lane[K, V]) newScatter(c graph.Context, edge, groups int) *scatter[K, V] {
	return &scatter[K, V]{lane: l, context: c, edge: edge, open: make([]*batch[K, V], groups)}
}

func (s *scatter[K, V]) add(keys []K, values []V, times []int64) {
	l, stage := s.lane, s.lane.stage
	s.hashes = resized(s.hashes, len(keys))
	codec.HashAll(stage.hash, keys, s.hashes)
	for i, hash := range s.hashes {
		group := codec.Group(hash, len(s.open))
		b := s.open[group]
		if b == nil {
			b = l.newBatch()
			s.open[group] = b
		}
		b.keys = append(b.keys, keys[i])
		b.orders = append(b.orders, stage.order(hash))
		b.values = append(b.values, values[i])
		b.times = append(b.times, times[i])
		b.size += l.rowBytes + rowOverhead
		if !l.flat {
			b.size += l.indirect(&keys[i], &values[i])
		}
		if b.size >= stage.limits.batchBytes || len(b.keys) == maxBatchLength {
			s.open[group] = nil
			s.context.Send(s.edge, group, b)
		}
	}
}

// flush sends the batches that are not full.
func (s *scatter[K, V]) flush() {
	for group, b := range s.open {
		if b != nil {
			s.open[group] = nil
			s.context.Send(s.edge, group, b)
		}
	}
}
