// SPDX-License-Identifier: Apache-2.0

package keyed

// This file implements process functions that receive their records in the order of event time.
//
// A record waits in its key's state like an event timer, and precedes the timers of the same time. Records of one time are sorted by their
// encodings. The calls for a key are therefore the same however its records arrive.

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/dataflow/internal/codec"
	"github.com/gust-stream/gust/dataflow/internal/graph"
)

// queuedState is the state of one key. waiting is sorted by time.
type queuedState[T, S any] struct {
	own     processState[S]
	waiting codec.List[Stamped[T]]
}

// sortingProcess is the operator.
type sortingProcess[K comparable, T, S any] struct {
	*perKey[K, queuedState[T, S]]

	caller  caller[K, T, S]
	records *lane[K, T]
	ready   []Stamped[T]
}

func planInOrder[S any, K comparable, T any](records *lane[K, T], options ProcessOptions) NewProcess[K, T, S] {
	states, own := codecOf[queuedState[T, S]](records.stage), codecOf[S](records.stage)
	return func(c graph.Context, bind func(*Call[K, S]) Function[T]) Operator {
		p := &sortingProcess[K, T, S]{records: records}
		p.perKey = newPerKey(c, records.stage, states, p)
		inspect(&p.cache, own, func(s *queuedState[T, S]) *S { return &s.own.value })
		attach(&p.caller, p.perKey, options, bind)
		return p
	}
}

func (p *sortingProcess[K, T, S]) Process(_ int, b graph.Batch) error {
	rows := p.records.rowsOf(b)
	if rows == nil {
		return foreignBatch(b)
	}
	return eachRow(p.perKey, rows, func(i int, s *queuedState[T, S]) {
		insertByTime(&s.waiting, Stamped[T]{rows.times[i], rows.values[i]})
	})
}

func (p *sortingProcess[K, T, S]) due(s *queuedState[T, S]) (event, processing int64, empty bool) {
	if event, processing, empty = p.caller.due(&s.own); !s.waiting.Empty() {
		event, empty = min(event, s.waiting.First().time), false
	}
	return event, processing, empty
}

func (p *sortingProcess[K, T, S]) fire(key K, s *queuedState[T, S], k clock, t int64) {
	if k != eventClock || s.waiting.Empty() || s.waiting.First().time != t {
		p.caller.fire(key, &s.own, k, t)
		return
	}
	p.ready = p.ready[:0]
	eachWithin(&s.waiting, t, t, func(r *Stamped[T]) { p.ready = append(p.ready, *r) })
	ready, err := p.sorted(p.ready)
	if err != nil {
		p.caller.call.Fail(fmt.Errorf("encode a record: %w", err))
	}
	i := 0
	defer func() {
		if cause := recover(); cause != nil {
			panic(recordPanic{ready[i].value, cause})
		}
	}()
	for ; i < len(ready); i++ {
		p.caller.deliver(key, &s.own, &ready[i].value, t)
	}
	clear(p.ready)
	dropUpTo(&s.waiting, t)
}

// sorted returns the records in the order of their encodings.
func (p *sortingProcess[K, T, S]) sorted(records []Stamped[T]) (_ []Stamped[T], err error) {
	if len(records) == 1 {
		return records, nil
	}
	encodings, indexes := make([][]byte, len(records)), make([]int, len(records))
	for i := range records {
		if encodings[i], err = p.records.values.AppendCanonical(nil, &records[i].value); err != nil {
			return nil, err
		}
		indexes[i] = i
	}
	slices.SortFunc(indexes, func(a, b int) int { return bytes.Compare(encodings[a], encodings[b]) })
	sorted := make([]Stamped[T], len(records))
	for n, i := range indexes {
		sorted[n] = records[i]
	}
	return sorted, nil
}

func (p *sortingProcess[K, T, S]) frontier(input, reminder int64) int64 {
	return p.caller.frontier(input, reminder)
}

func (p *sortingProcess[K, T, S]) flush() error { return p.caller.flush() }
