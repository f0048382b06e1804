// SPDX-License-Identifier: Apache-2.0

package engine

// This file implements the context of an operator.

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow/internal/catalog"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/recovery"
	"github.com/gust-stream/gust/stateapi"
)

// instance is an operator with its context. It outlives its attempt if that ends with a last checkpoint.
type instance struct {
	engine   *Engine
	id       graph.Task
	log      *zap.Logger
	cancel   context.CancelFunc
	operator graph.Operator
	task     *task            // changes under the lock, while no method of the operator runs
	txid     recovery.TxID    // the checkpoint at which it has been kept
	catalog  *catalog.Catalog // nil unless the operator has opened with List
	report   graph.Report
	woken    atomic.Bool // Wake has been called, and the step has not been planned yet
}

func (e *Engine) newInstance(t *task, cancel context.CancelFunc) *instance {
	d := t.attempt.decision
	retiredAt := d.Returning[t.stage.index]
	return &instance{
		engine: e, task: t, cancel: cancel,
		id: graph.Task{
			Dataflow: e.config.Name, Stage: t.stage.index, Index: t.index, Tasks: t.stage.Tasks, Replica: e.config.Replica,
			Checkpoint: d.Commit.Checkpoint(), Returning: retiredAt != 0,
			Inexact: retiredAt != 0 && t.found.Committed != retiredAt && t.found.Prepared != retiredAt,
		},
		log: e.log.WithLazy(zap.String("component_id", t.stage.Name), zap.Int("task_index", t.index)),
	}
}

func (o *instance) Task() graph.Task   { return o.id }
func (o *instance) State() graph.State { return (*view)(o) }
func (o *instance) Memory() int64      { return o.task.attempt.memory }
func (o *instance) Log() *zap.Logger   { return o.log }

func (o *instance) Now() time.Time {
	if now := o.engine.config.Now; now != nil {
		return now()
	}
	return o.engine.driver.now()
}

// Confirm implements graph.Confirmer. Only a change reaches the replica hosts, which know of a successor on another machine. A recovery
// drops this one if a crash leaves it prepared, because no source prepares before all operators are open.
func (o *instance) Confirm() error {
	t := o.task
	txid := t.attempt.txid.At(t.attempt.txid.Checkpoint() + 1)
	var batch stateapi.Batch
	batch.Put([]byte(keyTxID), txid.Append(nil))
	if err := t.store.Prepare(int64(txid), batch.Bytes()); err != nil {
		return fmt.Errorf("confirm that the task has not been replaced: %w", err)
	}
	return t.store.Rollback()
}

func (o *instance) Wake() {
	if !o.woken.Swap(true) {
		o.engine.event(func() {
			o.task.wantsStep = true
			o.engine.consider(o.task)
		})
	}
}

func (o *instance) Send(edge, index int, batch graph.Batch) {
	u := &o.task.turn
	if u.err != nil {
		return
	}
	if u.err = o.send(u, edge, index, batch); u.err == nil && u.cost >= overflowFactor*o.engine.tuning.Window {
		u.err = o.engine.overflow(o.task)
	}
}

// send adds a batch to the turn's output. One for another worker is encoded at once, while it is still in this core's cache.
func (o *instance) send(u *turn, edge, index int, batch graph.Batch) error {
	links := o.task.links
	if u.mute {
		return errors.New("the operator has sent a batch during a checkpoint")
	}
	if edge < 0 || edge >= len(links) || links[edge].output == nil {
		return fmt.Errorf("the operator has sent a batch on edge %d, which is not one of its own", edge)
	}
	out := links[edge].output
	if out.Routing == graph.Forward {
		index = links[edge].forward
	}
	s := sent{outlet: out.byTask[index], index: index}
	if s.outlet.peer == nil {
		s.batch, s.cost = batch, batch.Size()+batchCost
		u.sent, u.cost = append(u.sent, s), u.cost+s.cost
		return nil
	}
	defer batch.Release()
	encoded, err := batch.Append(binary.AppendUvarint(binary.AppendUvarint(u.encoded, uint64(edge)), uint64(index)))
	if err != nil {
		return fmt.Errorf("encode a batch: %w", err)
	}
	s.from, s.to, s.records = len(u.encoded), len(encoded), batch.Len()
	if s.to-s.from > maxRecord {
		err := fmt.Errorf("a batch of %s has %d bytes, and at most %d MiB can be sent to another worker, including a header",
			count(s.records, "record"), s.to-s.from, MaxFrame>>20)
		if s.records == 1 { // Another attempt may make smaller batches, but no smaller record.
			err = fmt.Errorf("%w: %w", ErrHalted, err)
		}
		return err
	}
	s.cost = s.to - s.from + batchCost
	u.sent, u.encoded, u.cost = append(u.sent, s), encoded, u.cost+s.cost
	return nil
}

// describe replaces the report, because earlier ones have been handed out.
func (o *instance) describe() {
	o.report = graph.Report{}
	o.operator.Describe(&o.report)
}

func (o *instance) close(describe bool) (err error) {
	defer catch(&err)
	if describe {
		o.describe()
	}
	return o.operator.Close()
}

// view is an operator's state. It follows the operator to the store of the next attempt, and hides the engine's records.
type view instance

func (v *view) Get(dst, key []byte) ([]byte, bool, error) {
	if v.task.hidden {
		return dst, false, nil
	}
	if value, ok := v.task.converted[string(key)]; ok {
		return append(dst, value...), true, nil
	}
	return v.task.store.Get(dst, key)
}

func (v *view) Each(visit func(key, value []byte) error) error {
	if v.task.hidden || v.task.found == (recovery.Report{}) {
		return nil
	}
	return v.task.store.Each(func(key, value []byte) error {
		if len(key) > 0 && key[0] == 0 {
			return nil
		}
		if converted, ok := v.task.converted[string(key)]; ok {
			value = converted
		}
		return visit(key, value)
	})
}
