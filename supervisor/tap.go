// SPDX-License-Identifier: Apache-2.0

// This file passes Nimbus's orders for samples of tuples to the workers.

package supervisor

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"syscall"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/tap"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/supervisor/slot"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/rpc"
)

// tapPoll is the time between two looks for a worker's answer.
const tapPoll = 20 * time.Millisecond

// tapWorker returns the next tuples of a worker. Its errors are clauses about that worker.
func (s *Supervisor) tapWorker(ctx context.Context, o tap.Order) (tuples []tap.Tuple, err error) {
	if err := s.checkOrder(ctx, &o); err != nil {
		return nil, err
	}
	rpc.Aside(ctx, func() { // Nimbus limits the number of its orders.
		ctx, cancel := context.WithTimeout(ctx, o.Wait()+tap.Grace)
		defer cancel()
		if w := s.runningOn(ctx, o.Port); w == nil || w.topologyID != o.Topology {
			err = errors.New("it is not running yet")
		} else {
			tuples, err = w.sample(ctx, tap.DirOf(s.cfg.Layout.Worker(w.id)), o.Query)
		}
	})
	return tuples, err
}

// checkOrder refuses an order that Nimbus has not signed.
func (s *Supervisor) checkOrder(ctx context.Context, o *tap.Order) (err error) {
	var key []byte
	if state, ok := s.state.(*cluster.State); ok {
		if key, err = statestore.New(state).Key(ctx); err != nil {
			return fmt.Errorf("its supervisor cannot read the cluster state: %w", err)
		}
	}
	if !o.Signed(key) {
		return extension.WithCode(extension.Denied, errors.New("a tap must come through the leading Nimbus"))
	}
	return nil
}

// runningOn returns the worker of a port once it has sent a heartbeat, or else nil.
func (s *Supervisor) runningOn(ctx context.Context, number int) *running {
	s.mu.Lock()
	p := s.ports[number]
	s.mu.Unlock()
	if p == nil {
		return nil
	}
	found := make(chan *running, 1)
	p.post(func() slot.Event {
		if w := p.alive[p.machine.Worker()]; w != nil && p.machine.State() == slot.Running {
			found <- &running{id: w.id, topologyID: w.topologyID, process: w.process}
		}
		close(found)
		return nil
	})
	select {
	case w := <-found:
		return w
	case <-ctx.Done():
		return nil
	}
}

// sample touches the worker's files only as the worker's user.
func (w *running) sample(ctx context.Context, dir tap.Dir, q tap.Query) (tuples []tap.Tuple, _ error) {
	var id string
	user := w.process.User()
	err := user.Do(func() (err error) {
		id, err = dir.Ask(q)
		return err
	})
	switch {
	case errors.Is(err, tap.ErrNoTaps) && w.process.IsGo():
		return nil, errors.New("its program was built with gust 0.2.0 or older, or is still starting")
	case errors.Is(err, tap.ErrNoTaps):
		return nil, fmt.Errorf("it is a Java worker without gust's extensions, or is still starting; update the topology with %s set to true", config.GustWorkerJavaTap)
	case err != nil:
		return nil, fmt.Errorf("write its request: %w", err)
	}
	defer user.Do(func() error { dir.Forget(id); return nil }) //nolint:errcheck // the next request removes what is left
	if w.process.IsGo() {
		if err := w.process.Signal(syscall.SIGUSR1); err != nil {
			return nil, fmt.Errorf("signal it: %w", err)
		}
	}
	for clock.Wait(ctx, tapPoll) == nil {
		err := user.Do(func() (err error) {
			tuples, err = dir.Result(id)
			return err
		})
		if err == nil {
			return tuples[:min(len(tuples), q.Count)], nil
		}
		if !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("read its answer: %w", err)
		}
	}
	return nil, errors.New("it has not answered in time")
}
