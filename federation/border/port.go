// SPDX-License-Identifier: Apache-2.0

// This file is the port at which this site's workers find the tasks of one other site.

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

	"github.com/gust-stream/gust/messaging/frame"
	"github.com/gust-stream/gust/messaging/kryo"
)

// serveWorker takes what a worker sends, and tells it of back-pressure.
func (b *Border) serveWorker(ctx context.Context, conn *workerConn, known func()) {
	defer close(conn.served)
	defer b.forgetSender(conn)
	telling, cancel := context.WithCancel(ctx)
	var teller sync.WaitGroup
	teller.Go(func() { b.tell(telling, conn, conn.site) })
	r := reading{sorter: sorter{Border: b}}
	err := r.all(ctx, conn, sync.OnceFunc(func() {
		b.noteSender(conn)
		known()
	}))
	cancel()
	_ = conn.Close() // ends a write that waits
	teller.Wait()
	if r.answered {
		b.doubt() // a worker drops what it has for a connection that is down
	}
	if ctx.Err() == nil && !conn.hasLeft() && !errors.Is(err, io.EOF) && !errors.Is(err, syscall.ECONNRESET) {
		b.complain("connection of a worker ended", zap.Stringer("address", conn.RemoteAddr()), zap.Error(err))
	}
}

func write(conn net.Conn, b []byte) error {
	if err := conn.SetWriteDeadline(time.Now().Add(stall)); err != nil {
		return err
	}
	_, err := conn.Write(b)
	return err
}

// reading gathers what has come over a worker's connection, so that locks and the disk are paid for once a batch.
type reading struct {
	sorter
	answers  []answer
	answered bool
	decoder  kryo.Decoder
}

func (r *reading) all(ctx context.Context, conn *workerConn, known func()) error {
	in := frame.NewInput(conn, r.budget, stall)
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
			if err := r.add(ctx, f); err != nil {
				return err
			}
			known()
		}
		if !frames.Waiting() {
			r.flush()
		}
	}
}

func (r *reading) add(ctx context.Context, f frame.Frame) error {
	tasks := r.tasks
	var c crossing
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
	if c.source == tasks.checkpoints && c.source != 0 && tasks.isBolt(c.task) { // each site makes its own
		r.owe(tasks.appendAnchors(nil, anchors, int32(f.Code)))
		return nil
	}
	h, err := r.sort(ctx, &c)
	if err != nil {
		if noRoom(err) {
			r.drop(&c)
			return nil
		}
		return err
	}
	if h.anchors = tasks.appendAnchors(h.anchors, anchors, int32(f.Code)); len(h.batch) >= batchBytes || h.tuples == batchTuples {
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

func (r *reading) flush() {
	for _, h := range r.heaps {
		if h.tuples > 0 {
			h.to.take(h)
		}
	}
	if len(r.answers) > 0 {
		r.answered = r.hear(r.answers) || r.answered
		r.answers = r.answers[:0]
	}
}
