// SPDX-License-Identifier: Apache-2.0

// This file sends tuples from the near site and sees them arrive in the far one.

package standin

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/testbed"
)

const (
	// Size is that of a tuple's values. They begin with its number at its bolt.
	Size = 100
	// anchored is Size with one anchor in front.
	anchored = 1 + 16 + Size
	// burst is how many tuples go to one bolt in a row: one write of a busy worker.
	burst = 500
	poll  = 10 * time.Millisecond
)

// Ends are the workers of both sites. Only Arrived may be called beside another method.
type Ends struct {
	near, far worker
	running   *errgroup.Group
	progress  chan struct{}
	bolts     []int32 // that are not blocked
	out       []byte
	total     int64
	sent      [128]int64 // by task
	arrived   [128]atomic.Int64
}

// Run waits for a topology whose spout is near and whose bolts, at most 120, are far, and calls do with its workers.
func Run(ctx context.Context, p *rig.Pair, do func(context.Context, *Ends) error) error {
	var near, far []multisite.Record
	err := testbed.Await(ctx, "the topology in both sites", poll, func() (_ bool, err error) {
		if near, err = sitestore.New(p.Near.State).Topologies(ctx); err == nil {
			far, err = sitestore.New(p.Far.State).Topologies(ctx)
		}
		return len(near) > 0 && len(far) > 0, err
	})
	if err != nil {
		return err
	}
	tasks, done := layoutOf(near[0].Plan), errors.New("done")
	e := &Ends{progress: make(chan struct{}, 1), bolts: tasks.bolts}
	e.running, ctx = errgroup.WithContext(ctx)
	e.running.Go(func() error {
		if err := errors.Join(e.near.join(ctx, &p.Near, near[0], int32(tasks.spout.task)), e.far.join(ctx, &p.Far, far[0], e.bolts...)); err != nil {
			return err
		}
		e.read(&e.near, e.near.in)
		e.read(&e.near, e.near.out)
		e.read(&e.far, e.far.in)
		if err := do(ctx, e); err != nil {
			return err
		}
		return done
	})
	if err := e.running.Wait(); !errors.Is(err, done) {
		return err
	}
	return nil
}

func (e *Ends) read(w *worker, conn net.Conn) {
	e.running.Go(func() error {
		return w.read(conn, e.arrive, func() {
			select {
			case e.progress <- struct{}{}:
			default:
			}
		})
	})
}

func (e *Ends) arrive(task int16, values []byte) error {
	if got, want := int64(binary.LittleEndian.Uint64(values)), e.arrived[task].Add(1); got != want {
		return fmt.Errorf("task %d got tuple %d in the place of %d", task, got, want)
	}
	return nil
}

func (e *Ends) send(task int32, n int) error {
	rest := [anchored]byte{1}
	e.out = e.out[:0]
	for range n {
		e.sent[task]++
		for i, field := range [...]uint64{rand.Uint64(), rand.Uint64(), uint64(e.sent[task])} {
			binary.LittleEndian.PutUint64(rest[1+8*i:], field)
		}
		e.out = appendFrame(e.out, byte(task), e.near.spout, rest[:])
	}
	e.total += int64(n)
	_, err := e.near.out.Write(e.out)
	return err
}

// Arrived counts the tuples that the first n bolts got.
func (e *Ends) Arrived(n int) (sum int64) {
	for _, task := range e.far.bolts[:n] {
		sum += e.arrived[task].Load()
	}
	return sum
}

// Flood sends to the bolts in turn until stop is closed, with about so many tuples that have not arrived or are not acked. Then it waits for them.
func (e *Ends) Flood(ctx context.Context, pending int64, stop <-chan struct{}) error {
	for turn, passed := 0, 0; ; turn++ {
		task := e.bolts[turn%len(e.bolts)]
		acked := e.total-e.near.acks.Load() < pending
		if passed++; acked && (e.sent[task]-e.arrived[task].Load())*int64(len(e.bolts)) < pending {
			if err := e.send(task, burst); err != nil {
				return err
			}
			passed = 0
		}
		if passed == len(e.bolts) { // none takes more
			select {
			case <-e.progress:
				passed = 0
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		select {
		case <-stop:
			return e.drain(ctx)
		default:
		}
	}
}

func (e *Ends) drain(ctx context.Context) error {
	return testbed.Await(ctx, "all tuples to arrive and be acked", poll, func() (bool, error) {
		return e.near.acks.Load() == e.total && !slices.ContainsFunc(e.bolts, func(task int32) bool { return e.arrived[task].Load() < e.sent[task] }), nil
	})
}

// Block has the last bolt take nothing, and sends to it until the near gateway says to stop.
func (e *Ends) Block(ctx context.Context) error {
	last := len(e.far.bolts) - 1
	e.bolts = e.far.bolts[:last]
	err := e.far.block(1)
	for err == nil && !e.near.heldUp.Load() {
		err = e.send(e.far.bolts[last], burst)
	}
	return errors.Join(err, e.drain(ctx))
}

// Unblock returns when the last bolt has caught up.
func (e *Ends) Unblock(ctx context.Context) error {
	e.bolts = e.far.bolts
	return errors.Join(e.far.block(0), e.drain(ctx))
}

// Connect returns when a tuple has reached the first bolt.
func (e *Ends) Connect(ctx context.Context) error {
	if err := e.send(e.bolts[0], 1); err != nil {
		return err
	}
	return e.drain(ctx)
}
