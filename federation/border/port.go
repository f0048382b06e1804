// SPDX-License-Identifier: Apache-2.0

// This file serves the ports to which local workers send the tuples for tasks in other sites, and the ackers' answers for
// the border's spout.

package border

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"syscall"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/netio/inquiry"
	"github.com/gust-stream/gust/messaging/frame"
	"github.com/gust-stream/gust/messaging/kryo"
)

// admitWorker authenticates or encrypts a new connection if the topology asks for that, and reports whether it may be served.
func (b *Border) admitWorker(ctx context.Context, conn *workerConn) bool {
	if b.secureServer == nil {
		return true
	}
	secured, err := b.secureServer(conn.socket)
	if err != nil {
		// A connection that ends without a handshake is not logged, because supervisors connect only to see whether the port is open.
		if ctx.Err() == nil && !errors.Is(err, io.EOF) {
			b.warnLimited("refused a connection to a port for workers", zap.Stringer("address", conn.RemoteAddr()), zap.Error(err))
		}
		return false
	}
	conn.Conn = secured
	return true
}

// serveWorker reads a worker's tuples and reports back-pressure to it, until the connection ends or is handed to the next Border. It calls
// known after the first tuple, so that the connection no longer counts as idle.
func (b *Border) serveWorker(ctx context.Context, conn *workerConn, known func()) {
	defer close(conn.served)
	defer b.forgetSender(conn)
	reporting, cancel := context.WithCancel(ctx)
	var reporter sync.WaitGroup
	reporter.Go(func() { b.reportPressure(reporting, conn, conn.site) })
	r := workerReader{Border: b, expander: frame.NewExpander(min(b.cfg.Span.Plan.MaxExpanded, maxTuple))}
	err := r.readAll(ctx, conn, sync.OnceFunc(func() {
		b.noteSender(conn)
		known()
	}))
	cancel()
	_ = conn.Close() // Closing interrupts reportPressure if it is blocked in a write.
	reporter.Wait()
	if r.answered {
		// This connection carried an acker's answers. A worker drops messages while its connection is down, so some answers may be lost,
		// and the pending tuples must be delivered again after a probe.
		b.reprobe()
	}
	if ctx.Err() == nil && !conn.isDetached() && !errors.Is(err, io.EOF) && !errors.Is(err, syscall.ECONNRESET) {
		b.warnLimited("connection from a worker ended", zap.Stringer("address", conn.RemoteAddr()), zap.Error(err))
	}
}

func write(conn net.Conn, b []byte) error {
	if err := conn.SetWriteDeadline(time.Now().Add(ioTimeout)); err != nil {
		return err
	}
	_, err := conn.Write(b)
	return err
}

// workerReader collects the outgoing tuples and the ackers' answers from one worker connection, so that locking and disk writes happen once
// for each batch.
type workerReader struct {
	sorter
	answers  []answer
	answered bool
	decoder  kryo.Decoder
	expander frame.Expander
}

// readAll reads a worker's frames and handles their tuples until an error. It leaves the bytes of an incomplete frame in conn, for the next
// Border.
func (r *workerReader) readAll(ctx context.Context, conn *workerConn, known func()) error {
	in := frame.NewInput(conn, r.budget, ioTimeout)
	defer in.Close()
	defer r.flush()
	frames := frame.Reader{In: in, Max: maxTuple, Small: maxStatus}
	for {
		f, err := frames.Next()
		if err != nil {
			conn.unread = slices.Concat(in.Buffered(), conn.unread)
			return err
		}
		if f.Kind == frame.Task {
			if f.Payload, err = r.expander.Expand(f.Payload); err != nil {
				return err
			}
			if err := r.add(ctx, f); err != nil {
				return err
			}
			known()
		}
		if f.Kind == frame.Note {
			note, err := inquiry.Decode(f.Payload)
			if err != nil {
				return err
			}
			r.flush()
			r.takeNote(conn.site, note)
			known()
		}
		if !frames.Waiting() {
			r.flush()
		}
	}
}

// add handles one tuple, which is an acker's answer, a checkpoint, or a tuple for another site.
func (r *workerReader) add(ctx context.Context, f frame.Frame) error {
	tasks := r.tasks
	var c wireTuple
	anchors, err := c.fromFrame(f)
	if err != nil {
		return err
	}
	if int32(f.Code) == tasks.spout {
		r.decoder.Reset(c.values)
		values, _, err := r.decoder.Tree()
		if err == nil {
			r.answers = append(r.answers, answer{root: values[0], acker: int32(c.source), stream: tasks.streamOf(&c)})
		}
		return err
	}
	// Checkpoint tuples are acked without being sent, because each site runs its own checkpoint spout.
	if c.source == tasks.checkpoints && c.source != 0 && tasks.isBolt(c.task) {
		r.ackOrDefer(tasks.appendAnchors(nil, anchors, int32(f.Code)))
		return nil
	}
	c.task = tasks.resolveDetour(c.task)
	if tasks.isForRegions(c.task) {
		return r.addCopies(ctx, &c, anchors)
	}
	return r.enqueue(ctx, &c, anchors, int32(c.task))
}

// enqueue adds a tuple to the next batch of its channel. Its anchors are acked on behalf of the task whose id is bolt.
func (r *workerReader) enqueue(ctx context.Context, c *wireTuple, anchors []byte, bolt int32) error {
	h, err := r.sort(ctx, c)
	if err != nil {
		if noRoom(err) {
			r.drop(c)
			return nil
		}
		return err
	}
	h.anchors = r.tasks.appendAnchors(h.anchors, anchors, bolt)
	if len(h.batch) >= batchBytes || h.tuples == batchTuples {
		h.to.take(h)
	}
	return nil
}

func (t *tasks) appendAnchors(to []anchor, raw []byte, bolt int32) []anchor {
	for ; len(raw) > 0 && len(t.ackers) > 0; raw = raw[anchorSize:] {
		to = append(to, anchor{int64(binary.LittleEndian.Uint64(raw)), int64(binary.LittleEndian.Uint64(raw[8:])), bolt})
	}
	return to
}

// flush passes the tuples that were read from the worker to their outbound queues, and applies the ackers' answers that came with them.
func (r *workerReader) flush() {
	for _, h := range r.builders {
		if h.tuples > 0 {
			h.to.take(h)
		}
	}
	if len(r.answers) > 0 {
		r.answered = r.handleAnswers(r.answers) || r.answered
		r.answers = r.answers[:0]
	}
}
