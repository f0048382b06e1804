// SPDX-License-Identifier: Apache-2.0

// This file collects tuples in a Go worker.

package tap

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// Set holds the open taps of a worker. It is safe for concurrent use. The zero value has none, and a nil Set never has any.
type Set struct {
	// open is nil while no tap is open. The slice is replaced under mu, and never changed.
	open atomic.Pointer[[]*tap]
	mu   sync.Mutex // also guards the tuples of each tap
}

type tap struct {
	Query
	tuples []Tuple
	bytes  int
	closed chan struct{}
}

// Point is a place at which tuples are emitted.
type Point struct {
	Component, Stream string
	Task              int32
	// Inner says that it is sampled only if a query names its stream.
	Inner bool
}

// IsInternal reports whether a stream belongs to Storm, such as those of acks, checkpoints and Trident's coordination.
func IsInternal(stream string) bool {
	return strings.HasPrefix(stream, "__") || strings.HasPrefix(stream, "$")
}

// Open reports whether any tap is open. This is all that an emit costs otherwise.
func (s *Set) Open() bool { return s != nil && s.open.Load() != nil }

// Collect opens a tap, and returns its tuples when it is full, when its wait is over or when ctx ends.
func (s *Set) Collect(ctx context.Context, q Query) []Tuple {
	t := &tap{Query: q, tuples: []Tuple{}, closed: make(chan struct{})}
	s.mu.Lock()
	if all := s.all(); len(all) >= MaxOpen {
		s.remove(all[0])
	}
	s.open.Store(new(append(slices.Clip(s.all()), t)))
	s.mu.Unlock()
	select {
	case <-t.closed:
	case <-time.After(q.Wait()):
	case <-ctx.Done():
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.remove(t)
	return t.tuples
}

func (s *Set) all() []*tap {
	if all := s.open.Load(); all != nil {
		return *all
	}
	return nil
}

// remove closes a tap, unless it is closed. The caller holds mu.
func (s *Set) remove(t *tap) {
	all := s.all()
	switch i := slices.Index(all, t); {
	case i < 0:
		return
	case len(all) == 1:
		s.open.Store(nil)
	default:
		s.open.Store(new(slices.Concat(all[:i], all[i+1:])))
	}
	close(t.closed)
}

func (t *tap) wants(p Point) bool {
	return t.Component == p.Component && (t.Stream == p.Stream || t.Stream == "" && !p.Inner)
}

// Wants reports whether an open tap takes the tuples of a point.
func (s *Set) Wants(p Point) bool {
	return slices.ContainsFunc(s.all(), func(t *tap) bool { return t.wants(p) })
}

// Offer gives a tuple to the taps that want it. It keeps no reference to the values.
func (s *Set) Offer(p Point, fields []string, values []any) {
	if !s.Wants(p) {
		return
	}
	tuple := Tuple{Time: time.Now().UnixMilli(), Task: p.Task, Stream: p.Stream, Fields: fields}
	tuple.Values, tuple.Cut = render(values)
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, t := range s.all() {
		if t.wants(p) {
			if t.tuples, t.bytes = append(t.tuples, tuple), t.bytes+tuple.Size(); len(t.tuples) >= t.Count || t.bytes >= MaxBytes {
				s.remove(t)
			}
		}
	}
}
