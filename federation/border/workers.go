// SPDX-License-Identifier: Apache-2.0

// This file is the way to this site's workers: connections to them, and the frames that they get.

package border

import (
	"context"
	"math/rand/v2"
	"net"
	"slices"
	"sync"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/federation/sites/mux"
	"github.com/gust-stream/gust/internal/brisk"
	"github.com/gust-stream/gust/internal/clock"
	"github.com/gust-stream/gust/messaging/frame"
	"github.com/gust-stream/gust/messaging/kryo"
	"github.com/gust-stream/gust/worker/acker"
)

// mostUnwritten is how many bytes may wait for a worker's connection before it gets no more tuples; ackers' messages get as much again.
const mostUnwritten = 512 << 10

// worker is a connection to one. Border.mu guards it.
type worker struct {
	conn    net.Conn
	status  kryo.Status // the last that it sent
	busy    bool        // out is left to writeFrames
	out     []byte
	toWrite signal
}

// route leads to a task.
type route struct {
	worker  *worker // nil: nobody has the task for certain
	blocked bool
}

// Assign says at which host:port the assignment has each task of this site. The map is the Border's from then on.
func (b *Border) Assign(addresses map[int32]string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.addresses = addresses
	b.reroute()
	b.assigned.raise()
}

// reroute leads each task to the worker of which both the assignment and the worker itself say that it has it: a frame for a task that is not there
// ends a stock worker, and one may still run on a port that the assignment has given to other tasks. The caller holds mu.
func (b *Border) reroute() {
	clear(b.routes)
	for address, w := range b.workers {
		for i, task := range slices.Concat(w.status.Blocked, w.status.Free) {
			if b.addresses[task] == address && task > 0 && int(task) < len(b.routes) {
				b.routes[task] = route{worker: w, blocked: i < len(w.status.Blocked)}
			}
		}
	}
	b.deliver()
}

// keepConnected has a connection to each worker of the assignment until ctx ends.
func (b *Border) keepConnected(ctx context.Context) {
	var all sync.WaitGroup
	defer all.Wait()
	stops := map[string]context.CancelFunc{}
	for b.assigned.wait(ctx) {
		wanted := map[string]bool{}
		b.mu.Lock()
		for _, address := range b.addresses {
			wanted[address] = true
		}
		b.mu.Unlock()
		for address, stop := range stops {
			if !wanted[address] {
				stop()
				delete(stops, address)
			}
		}
		for address := range wanted {
			if stops[address] == nil {
				calling, stop := context.WithCancel(ctx)
				stops[address] = stop
				all.Go(func() { b.keepCalling(calling, address) })
			}
		}
	}
}

func (b *Border) keepCalling(ctx context.Context, address string) {
	for again := true; again; again = clock.Wait(ctx, retryPause) == nil {
		conn, err := (&net.Dialer{Timeout: stall}).DialContext(ctx, "tcp", address)
		if err != nil {
			continue // it is starting; its supervisor tells if it is not
		}
		conn = brisk.Wrap(conn)
		w := &worker{conn: conn, toWrite: newSignal()}
		group, open := errgroup.WithContext(ctx)
		context.AfterFunc(open, func() { _ = conn.Close() })
		group.Go(func() error { return b.readStatus(conn, address, w) })
		group.Go(func() error { return b.writeFrames(open, w) })
		if err := group.Wait(); ctx.Err() == nil {
			b.complain("connection to a worker ended", zap.String("address", address), zap.Error(err))
		}
		b.mu.Lock()
		if b.workers[address] == w {
			delete(b.workers, address)
			b.unprove()
			b.reroute()
		}
		b.mu.Unlock()
	}
}

func (b *Border) readStatus(conn net.Conn, address string, w *worker) error {
	in := frame.NewInput(conn, b.budget, stall)
	defer in.Close()
	frames := frame.Reader{In: in, Max: maxStatus, Small: maxStatus}
	var decoder kryo.Decoder
	for {
		f, err := frames.Next()
		if err != nil {
			return err
		}
		if f.Kind != frame.Status {
			continue
		}
		decoder.Reset(f.Payload)
		status, err := decoder.Status()
		if err != nil {
			return err
		}
		b.mu.Lock()
		w.status, b.workers[address] = status, w
		b.reroute()
		b.mu.Unlock()
	}
}

func (b *Border) writeFrames(ctx context.Context, w *worker) error {
	var out []byte
	for w.toWrite.wait(ctx) {
		b.mu.Lock()
		if out, w.out, w.busy = w.out, emptied(out), true; len(out) >= mostUnwritten {
			b.deliver()
		}
		b.mu.Unlock()
		out = frame.AppendControl(out, frame.EndOfBatch)
		if err := write(w.conn, out); err != nil {
			return err
		}
		b.mu.Lock()
		w.busy = len(w.out) > 0
		b.mu.Unlock()
	}
	return ctx.Err()
}

// flush has written what waits. What a lone tuple makes, for its bolt and its acker, it writes itself, which wakes no thread. The caller holds mu.
func (b *Border) flush() {
	tries := 2
	for _, w := range b.workers {
		if len(w.out) > 0 && len(w.out) <= mux.Small && !w.busy && tries > 0 {
			tries--
			w.out = frame.AppendControl(w.out, frame.EndOfBatch)
			w.out = slices.Delete(w.out, 0, brisk.TryWrite(w.conn, w.out))
		}
		if len(w.out) > 0 {
			w.busy = true
			w.toWrite.raise()
		}
	}
}

// toAcker is the worker of an acker, nil if that takes nothing now. Its back-pressure does not count: what it is told makes room. The caller holds mu.
func (b *Border) toAcker(task int32) *worker {
	if w := b.routes[task].worker; w != nil && len(w.out) < 2*mostUnwritten {
		return w
	}
	return nil
}

func (t *tasks) ackerOf(root int64) int32 { return t.ackers[acker.Choose(root, len(t.ackers))] }

// ack acks anchors in the names of their bolts, and returns those whose acker takes nothing now.
func (b *Border) ack(anchors []anchor) []anchor {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.ackLocked(anchors)
}

// owe acks anchors of tuples that do not cross, now or when their acker is there.
func (b *Border) owe(anchors []anchor) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if anchors = b.ackLocked(anchors); len(b.owed) < frame.MaxTask {
		b.owed = append(b.owed, anchors...)
	}
}

func (b *Border) ackLocked(anchors []anchor) []anchor {
	defer b.flush()
	return slices.DeleteFunc(anchors, func(a anchor) bool {
		task := b.tasks.ackerOf(a.root)
		w := b.toAcker(task)
		if w != nil {
			w.out = b.tasks.appendAck(w.out, task, a)
		}
		return w != nil
	})
}

// deliver gives workers the tuples that they can take. The caller holds mu.
func (b *Border) deliver() {
	if len(b.unproved) == 0 {
		b.trees.deliver(b.now(), b.give)
	}
	b.flush()
}

func (b *Border) give(r ref) stage {
	to := b.routes[r.held().task]
	if to.worker == nil || to.blocked || len(to.worker.out) >= mostUnwritten {
		return queued
	}
	var c crossing
	_, _ = c.fromBatch(r.batch.body[r.held().at:]) // checked when it came
	if len(b.tasks.ackers) == 0 {
		to.worker.out = c.appendFrame(to.worker.out, 0, 0)
		return done
	}
	root, edge := r.root(), int64(rand.Uint64()|1)
	task := b.tasks.ackerOf(root)
	w := b.toAcker(task)
	if w == nil {
		return queued
	}
	w.out = b.tasks.appendInit(w.out, task, root, edge)
	to.worker.out = c.appendFrame(to.worker.out, root, edge)
	return pending
}

// doubt is for when answers of ackers may have been lost.
func (b *Border) doubt() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.unprove()
}

// unprove stops deliveries until every acker has answered a new probe; then all that was pending is delivered again. A probe is a tree without
// tuples, which an acker answers at once: nothing else tells that its worker is connected to this gateway. The caller holds mu.
func (b *Border) unprove() {
	b.unproved, b.probe = slices.Clone(b.tasks.ackers), rand.Int64()
	for _, in := range b.inlets {
		b.trees.expire(in, b.now(), true)
	}
}

// hear takes answers of ackers, and says whether any was awaited.
func (b *Border) hear(answers []answer) (awaited bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := b.now()
	for _, a := range answers {
		if a.root == b.probe {
			b.unproved = slices.DeleteFunc(b.unproved, func(task int32) bool { return task == a.acker })
		}
		awaited = b.trees.hear(a, now) || a.root == b.probe || awaited
	}
	b.deliver()
	return awaited
}

// look does what is due: probes, and tuples that failed or got no answer.
func (b *Border) look() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.owed = b.ackLocked(b.owed)
	for _, task := range b.unproved {
		if w := b.toAcker(task); w != nil {
			w.out = b.tasks.appendInit(w.out, task, b.probe, 0)
		}
	}
	for _, in := range b.inlets {
		b.trees.expire(in, b.now(), false)
	}
	b.deliver()
}
