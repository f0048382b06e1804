// SPDX-License-Identifier: Apache-2.0

package engine

// This file keeps the state of tasks in memory, for tests.

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/stateapi"
)

// Memory keeps the state of a job in memory. It outlives engines, so a test can restart or upgrade the job. The zero value is empty.
type Memory struct {
	mu     sync.Mutex
	states map[memoryKey]*memoryState
}

type memoryKey struct {
	stage string
	task  int
}

type memoryState struct {
	session  int
	values   map[string][]byte
	prepared []byte
	txid     int64
}

// Stores returns the stores of one build of the job, whose stages find their state by name.
func (m *Memory) Stores(g *graph.Graph) Stores { return memoryStores{m, g} }

// Lose empties the state of a task, as the loss of a disk would.
func (m *Memory) Lose(stage string, task int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.states, memoryKey{stage, task})
}

type memoryStores struct {
	memory *Memory
	graph  *graph.Graph
}

func (s memoryStores) Open(_ context.Context, stage, task int) (Store, error) {
	m, key := s.memory, memoryKey{s.graph.Stages[stage].Name, task}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.states == nil {
		m.states = map[memoryKey]*memoryState{}
	}
	state := m.states[key]
	if state == nil {
		state = &memoryState{values: map[string][]byte{}}
		m.states[key] = state
	}
	state.session++
	return &memoryStore{mu: &m.mu, state: state, session: state.session, txid: state.txid, pending: state.prepared != nil}, nil
}

type memoryStore struct {
	mu      *sync.Mutex
	state   *memoryState
	session int
	txid    int64
	pending bool
}

func (s *memoryStore) with(use func(*memoryState) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.session != s.state.session {
		return stateapi.ErrFenced
	}
	return use(s.state)
}

func (s *memoryStore) Get(dst, key []byte) (value []byte, found bool, err error) {
	err = s.with(func(state *memoryState) error {
		value, found = state.values[string(key)]
		return nil
	})
	return append(dst, value...), found, err
}

// Each visits the keys in order, which keeps simulations repeatable.
func (s *memoryStore) Each(visit func(key, value []byte) error) error {
	var values map[string][]byte
	if err := s.with(func(state *memoryState) error { values = maps.Clone(state.values); return nil }); err != nil {
		return err
	}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if err := visit([]byte(key), values[key]); err != nil {
			return err
		}
	}
	return nil
}

func (s *memoryStore) Prepared() (int64, bool) { return s.txid, s.pending }

func (s *memoryStore) Verify() error { return s.with(func(*memoryState) error { return nil }) }

func (s *memoryStore) Prepare(txid int64, batch []byte) error {
	return s.with(func(state *memoryState) error {
		if state.prepared != nil {
			return fmt.Errorf("prepare %d while %d is still prepared", txid, state.txid)
		}
		state.prepared, state.txid = slices.Clone(batch), txid
		return nil
	})
}

func (s *memoryStore) Commit(txid int64) error {
	return s.with(func(state *memoryState) error {
		batch := state.prepared
		if batch == nil || state.txid != txid {
			return fmt.Errorf("commit %d: %w", txid, stateapi.ErrUnknownPrepare)
		}
		state.prepared = nil
		return stateapi.Operations(batch, func(op byte, key, value []byte) error {
			if op == stateapi.OpDelete {
				delete(state.values, string(key))
			} else {
				state.values[string(key)] = slices.Clone(value)
			}
			return nil
		})
	})
}

func (s *memoryStore) Rollback() error {
	return s.with(func(state *memoryState) error {
		state.prepared = nil
		return nil
	})
}

func (s *memoryStore) Close() error { return nil }
