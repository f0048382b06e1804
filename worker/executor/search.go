// SPDX-License-Identifier: Apache-2.0

// This file finds out of which trees the worker has a tuple, for package inquiry. It costs nothing while nobody asks: the inboxes show a
// search all tuples that wait or arrive, and each executor of bolts then adds the tuples that it has taken out before.

package executor

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gust-stream/gust/internal/netio/inquiry"
	"github.com/gust-stream/gust/tuple"
	"github.com/gust-stream/gust/worker/transfer"
)

// search is an inquiry.Search.
type search struct {
	engine *Engine
	bolts  []*core
	// missing counts the executors that have not looked yet. The last one calls looked.
	missing atomic.Int32
	looked  func()

	mu      sync.Mutex
	isFound map[int64]bool // by root, with an entry for each suspect; guarded by mu
}

// mailbox passes values to an executor, which can cheaply check for them.
type mailbox[T any] struct {
	hasAny atomic.Bool
	mu     sync.Mutex
	values []T // guarded by mu
}

func (m *mailbox[T]) change(apply func([]T) []T) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.values = apply(m.values)
	m.hasAny.Store(len(m.values) > 0)
}

func (m *mailbox[T]) put(value T) { m.change(func(all []T) []T { return append(all, value) }) }

func (m *mailbox[T]) take() (taken []T) {
	m.change(func(all []T) []T {
		taken = all
		return nil
	})
	return taken
}

// Search begins to look for the tuples of some trees. looked is called once HasLooked has become true, and must not block.
func (e *Engine) Search(roots []int64, looked func()) inquiry.Search {
	s := &search{engine: e, looked: looked, isFound: make(map[int64]bool, len(roots))}
	for _, root := range roots {
		s.isFound[root] = false
	}
	for _, r := range e.crew.Load().runners {
		if c := r.base(); !c.takesTrees {
			s.bolts = append(s.bolts, c)
		}
	}
	s.missing.Store(int32(len(s.bolts)))
	e.strayWatch.add(s)
	for _, c := range s.bolts {
		c.inbox.Watch(s)
	}
	for _, c := range s.bolts {
		c.searches.put(s)
		transfer.Wake(c.wake)
	}
	return s
}

// HasLooked implements inquiry.Search.
func (s *search) HasLooked() bool { return s.missing.Load() == 0 }

// End implements inquiry.Search.
func (s *search) End() []int64 {
	s.engine.strayWatch.remove(s)
	for _, c := range s.bolts {
		c.inbox.Unwatch(s)
		c.searches.change(func(all []*search) []*search {
			return slices.DeleteFunc(all, func(other *search) bool { return other == s })
		})
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Collect(maps.Keys(s.isFound)), func(root int64) bool { return !s.isFound[root] })
}

// See implements transfer.Watcher.
func (s *search) See(batch []tuple.Message) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range batch {
		s.note(m.Tuple)
	}
}

// note marks the trees of a tuple. The caller holds mu.
func (s *search) note(t *tuple.Tuple) {
	s.noteRoot(t.Anchor.Root)
	for _, a := range t.More {
		s.noteRoot(a.Root)
	}
}

func (s *search) noteRoot(root int64) {
	if _, isSuspect := s.isFound[root]; isSuspect {
		s.isFound[root] = true
	}
}

// answerSearches shows the waiting searches what the executor holds. It must not be called within an emit or an ack.
func (c *core) answerSearches() {
	if !c.searches.hasAny.Load() {
		return
	}
	searches := c.searches.take()
	c.router.Flush()
	for _, s := range searches {
		s.mu.Lock()
		c.eachHeld(func(t *tuple.Tuple) {
			s.note(t)
			if s.isFound[t.Anchor.Root] {
				c.heldSuspectAt.Store(c.now())
			}
		})
		for root := range s.isFound {
			if c.forgotten.Has(root, time.Duration(c.now())) {
				s.isFound[root] = true
			}
		}
		s.mu.Unlock()
		if s.missing.Add(-1) == 0 {
			s.looked()
		}
	}
}

// eachHeld visits the tuples that the executor has taken from its inbox, and has neither passed on nor acked nor failed.
func (c *core) eachHeld(visit func(*tuple.Tuple)) {
	first := c.in.at
	for _, b := range c.in.taken[c.in.batch:] {
		for _, m := range b.Tuples[first:] {
			visit(m.Tuple)
		}
		first = 0
	}
	for t := range c.turns {
		visit(t)
	}
	for _, t := range c.tasks {
		t.eachInLine(visit)
	}
	switch b := c.self.(type) {
	case *bolt:
		for _, t := range b.held {
			if !t.Settled() {
				visit(t)
			}
		}
	case *shellBolt:
		for _, child := range b.nursery.children {
			child.eachHeld(visit)
		}
	}
}

func (c *child) eachHeld(visit func(*tuple.Tuple)) {
	for _, t := range c.queue {
		visit(t)
	}
	if c.bolt != nil {
		c.bolt.EachHeld(visit)
	}
}

// strayWatch shows searches the tuples that wait in Engine.holdStrays, and so are in no inbox.
type strayWatch struct {
	mu       sync.Mutex
	held     map[*tuple.Message][]tuple.Message // by their first element
	searches []*search
}

func (w *strayWatch) add(s *search) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.searches = append(w.searches, s)
	for _, strays := range w.held {
		s.See(strays)
	}
}

func (w *strayWatch) remove(s *search) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.searches = slices.DeleteFunc(w.searches, func(other *search) bool { return other == s })
}

// hold records some strays until the returned function is called.
func (w *strayWatch) hold(strays []tuple.Message) (release func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.held == nil {
		w.held = map[*tuple.Message][]tuple.Message{}
	}
	w.held[&strays[0]] = strays
	for _, s := range w.searches {
		s.See(strays)
	}
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		delete(w.held, &strays[0])
	}
}
