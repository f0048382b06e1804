// SPDX-License-Identifier: Apache-2.0

package host

// This file tells Nimbus when the tasks that move away have taken their last checkpoint.
//
// Nimbus leaves a state on this machine for as long as the worker's statistics list its task. They therefore include every task whose
// state is open, whatever the assignment says, and are written at once when the last such state is closed.

import (
	"context"
	"slices"

	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/worker"
)

// trackedStores is an engine.Stores that keeps slot.open up to date.
type trackedStores struct {
	engine.Stores
	slot *slot
}

func (t trackedStores) Open(ctx context.Context, stage, task int) (engine.Store, error) {
	store, err := t.Stores.Open(ctx, stage, task)
	if err != nil {
		return nil, err
	}
	s, id := t.slot, t.slot.layout.first[stage]+int32(task)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.open[worker.Executor{id, id}] = true
	return &trackedStore{store, s, worker.Executor{id, id}}, nil
}

type trackedStore struct {
	engine.Store
	slot     *slot
	executor worker.Executor
}

func (t *trackedStore) Close() error {
	err, s := t.Store.Close(), t.slot
	s.mu.Lock()
	defer s.mu.Unlock()
	if delete(s.open, t.executor); !s.assigned(t.executor) && len(s.leaving()) == 0 {
		s.setup.Moved()
	}
	return err
}

// assigned reports whether the assignment gives an executor to this worker. The caller holds mu.
func (s *slot) assigned(e worker.Executor) bool {
	_, found := slices.BinarySearchFunc(s.executors, e, func(a, b worker.Executor) int { return int(a[0] - b[0]) })
	return found
}

// leaving returns the executors whose states are open although they are assigned elsewhere. The caller holds mu.
func (s *slot) leaving() (executors []worker.Executor) {
	for e := range s.open {
		if !s.assigned(e) {
			executors = append(executors, e)
		}
	}
	return executors
}
