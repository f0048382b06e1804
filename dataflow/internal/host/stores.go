// SPDX-License-Identifier: Apache-2.0

package host

// This file keeps the state of tasks in the machine's state server.

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/client"
	"github.com/gust-stream/gust/stateapi/wire"
	"github.com/gust-stream/gust/topology"
)

// stores is the engine.Stores of one replica. Each task has a connection of its own, so the prepares of a checkpoint reach the server's
// journal together and share its syncs.
type stores struct {
	graph               *graph.Graph
	socket, name, owner string
	replica             int
	log                 *zap.Logger
}

func (s *stores) Open(ctx context.Context, stage, task int) (engine.Store, error) {
	of := &s.graph.Stages[stage]
	advanced := new(atomic.Bool)
	cfg := client.Config{Socket: s.socket, Wait: max(s.graph.Timeout, client.DefaultWait), Log: s.log, Advanced: advanced}
	state, err := client.OpenBatches(ctx, cfg, stateapi.Definition{
		Topology: s.name, Owner: s.owner, Component: topology.StageComponent(of.Name, s.replica), Task: int32(task),
		Tasks: int32(of.Tasks), Shards: 1, Encoder: stateapi.DataflowEncoder,
	})
	if errors.Is(err, stateapi.ErrTasks) || errors.Is(err, stateapi.ErrEncoder) || errors.Is(err, stateapi.ErrLost) {
		err = fmt.Errorf("%w: operator %q cannot use its saved state: %w", engine.ErrHalted, of.Name, err)
	}
	if err != nil {
		return nil, err
	}
	unwatch := context.AfterFunc(ctx, func() { _ = state.Close() }) // the calls in progress report it
	return &store{BatchState: state, unwatch: unwatch, label: labelOf(of), advanced: advanced}, nil
}

// store is an engine.Store. It adds stateapi.LabelKey to the first checkpoint, and hides that key from the engine.
type store struct {
	*client.BatchState

	unwatch func() bool
	label   string // empty once it is known to be committed

	advanced *atomic.Bool
}

// Advanced implements engine.SlowStore.
func (s *store) Advanced() bool { return s.advanced.Swap(false) }

func (s *store) Prepare(txid int64, batch []byte) error {
	err := s.prepare(txid, batch)
	if errors.Is(err, stateapi.ErrTooLarge) {
		return fmt.Errorf("one task's changes in one checkpoint may have at most %d MiB: %w", wire.MaxFrame>>20, err)
	}
	return err
}

func (s *store) prepare(txid int64, batch []byte) error {
	if s.label != "" {
		saved, _, err := s.Get(nil, []byte(stateapi.LabelKey))
		if err != nil {
			return err
		}
		if string(saved) != s.label {
			var first stateapi.Batch
			first.Put([]byte(stateapi.LabelKey), []byte(s.label))
			return s.BatchState.Prepare(txid, first.Bytes(), batch)
		}
		s.label = ""
	}
	return s.BatchState.Prepare(txid, batch)
}

func (s *store) Each(visit func(key, value []byte) error) error {
	return s.BatchState.Each(func(key, value []byte) error {
		if string(key) == stateapi.LabelKey {
			return nil
		}
		return visit(key, value)
	})
}

func (s *store) Close() error {
	s.unwatch()
	return s.BatchState.Close()
}
