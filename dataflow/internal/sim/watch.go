// SPDX-License-Identifier: Apache-2.0

package sim

// This file stands between the engine and its stores and operators, to inject errors and to check the order of the calls.

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
	"github.com/gust-stream/gust/stateapi"
)

var errDead = errors.New("the process is dead")

// Call is a call of a store or an operator.
type Call struct {
	Process *Process
	// Method is "Store.Open", "Verify", "Prepare", "Commit" or "Rollback" for a store, and "Open", "Process", "Step", "Flush", "Snapshot"
	// or "Committed" for an operator.
	Method      string
	Stage, Task int
	// Done says that the call has taken effect.
	Done bool
}

// around makes a call, unless the process is dead or the test intervenes.
func (c Call) around(method string, call func() error) error {
	if c.Process.dead {
		return errDead
	}
	intercept := c.Process.world.Intercept
	if c.Method = method; intercept == nil {
		return call()
	}
	if err := intercept(c); err != nil {
		return err
	}
	if err := call(); err != nil {
		return err
	}
	c.Done = true
	return intercept(c)
}

type stores struct {
	process *Process
	inner   engine.Stores
}

func (s stores) Open(ctx context.Context, stage, task int) (engine.Store, error) {
	opened := &store{call: Call{Process: s.process, Stage: stage, Task: task}}
	err := opened.call.around("Store.Open", func() (err error) {
		opened.Store, err = s.inner.Open(ctx, stage, task)
		return err
	})
	if err != nil {
		return nil, err
	}
	return opened, nil
}

type store struct {
	engine.Store
	call Call
}

func (s *store) Verify() error   { return s.call.around("Verify", s.Store.Verify) }
func (s *store) Rollback() error { return s.call.around("Rollback", s.Store.Rollback) }

func (s *store) Prepare(txid int64, batch []byte) error {
	return s.call.around("Prepare", func() error { return s.Store.Prepare(txid, batch) })
}

func (s *store) Commit(txid int64) error {
	return s.call.around("Commit", func() error { return s.Store.Commit(txid) })
}

// watch returns a graph whose operators are watched.
func (p *Process) watch(g *graph.Graph) *graph.Graph {
	watched := *g
	watched.Stages = slices.Clone(g.Stages)
	for i, s := range g.Stages {
		watched.Stages[i].New = func(c graph.Context) graph.Operator {
			return &operator{Operator: s.New(c), call: Call{Process: p, Stage: i, Task: c.Task().Index}}
		}
	}
	return &watched
}

// operator checks what graph.Operator promises.
type operator struct {
	graph.Operator
	call     Call
	over     bool  // it has failed or has been closed
	sealed   int64 // the checkpoint of a Snapshot that awaits its Committed
	finished progress.Ranges
}

func (o *operator) expect(holds bool, promise string) {
	if !holds {
		o.call.Process.report(fmt.Errorf("task %d of stage %d was promised that %s", o.call.Task, o.call.Stage, promise))
	}
}

func (o *operator) do(method string, call func() error) error {
	o.expect(!o.over, "only Close follows an error, and nothing follows Close")
	err := o.call.around(method, call)
	o.over = o.over || err != nil
	return err
}

func (o *operator) Open(ctx context.Context) error {
	return o.do("Open", func() error { return o.Operator.Open(ctx) })
}

func (o *operator) Process(input int, batch graph.Batch) error {
	return o.do("Process", func() error { return o.Operator.Process(input, batch) })
}

func (o *operator) Step(finished progress.Ranges) (status graph.Status, err error) {
	o.expect(finished.Includes(o.finished), "its finished ranges only grow")
	o.finished = finished
	err = o.do("Step", func() (err error) {
		status, err = o.Operator.Step(finished)
		return err
	})
	return status, err
}

func (o *operator) Idle() error {
	if o.call.Process.dead {
		return errDead
	}
	return o.Operator.Idle()
}

func (o *operator) Flush(edge int) error {
	return o.do("Flush", func() error { return o.Operator.Flush(edge) })
}

func (o *operator) Snapshot(checkpoint int64, changes *stateapi.Batch) error {
	o.expect(o.sealed == 0, "Committed precedes the next Snapshot")
	o.sealed = checkpoint
	return o.do("Snapshot", func() error { return o.Operator.Snapshot(checkpoint, changes) })
}

func (o *operator) Committed(checkpoint int64) error {
	o.expect(o.sealed == checkpoint, "Committed names the last Snapshot")
	o.sealed = 0
	return o.do("Committed", func() error { return o.Operator.Committed(checkpoint) })
}

func (o *operator) Close() error {
	o.over = true
	return o.Operator.Close()
}
