// SPDX-License-Identifier: Apache-2.0

// This file is the port at which this site's workers find the tasks of one other site.

package border

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/span"
	"github.com/gust-stream/gust/messaging/frame"
	"github.com/gust-stream/gust/messaging/kryo"
)

// serveWorker takes what a worker sends, and tells it of back-pressure.
func (o *outlet) serveWorker(ctx context.Context, conn net.Conn, known func()) {
	telling, cancel := context.WithCancel(ctx)
	var teller sync.WaitGroup
	teller.Go(func() { o.tell(telling, conn) })
	r := reading{outlet: o}
	err := r.all(conn, known)
	cancel()
	_ = conn.Close() // ends a write that waits
	teller.Wait()
	if r.answered {
		o.doubt() // a worker drops what it has for a connection that is down
	}
	if ctx.Err() == nil && !errors.Is(err, io.EOF) {
		o.complain("connection of a worker ended", zap.Stringer("address", conn.RemoteAddr()), zap.Error(err))
	}
}

// tell sends the status at once and after each change. It sends no load, which workers take for the highest: they shuffle locally while they can.
func (o *outlet) tell(ctx context.Context, conn net.Conn) {
	defer func() { _ = conn.Close() }() // who is not told must not go on sending
	tasks := o.tasks.in(o.to)
	for id := int64(1); ; id++ {
		status := kryo.Status{ID: id, Worker: span.NodePrefix + o.to, Free: tasks}
		o.mu.Lock()
		changed := o.changed
		if o.flow.Blocked {
			status.Blocked, status.Free = tasks, nil
		}
		o.mu.Unlock()
		payload, err := kryo.AppendObject(nil, status)
		if err != nil || write(conn, frame.Append(nil, frame.Status, payload)) != nil {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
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
	outlet   *outlet
	batch    []byte
	tuples   int
	anchors  []anchor
	answers  []answer
	answered bool
	decoder  kryo.Decoder
}

func (r *reading) all(conn net.Conn, known func()) error {
	in := frame.NewInput(conn, r.outlet.budget, stall)
	defer in.Close()
	defer r.flush()
	frames := frame.Reader{In: in, Max: maxTuple, Small: maxStatus}
	for {
		f, err := frames.Next()
		if err != nil {
			return err
		}
		if f.Kind == frame.Task {
			if err := r.add(f); err != nil {
				return err
			}
			known()
		}
		if len(r.batch) >= batchBytes || r.tuples == batchTuples || !frames.Waiting() {
			r.flush()
		}
	}
}

func (r *reading) add(f frame.Frame) error {
	tasks := r.outlet.tasks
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
	if err := tasks.check(&c, r.outlet.cfg.Site, r.outlet.to); err != nil {
		return err
	}
	r.batch = c.appendToBatch(r.batch)
	r.tuples++
	for ; len(anchors) > 0 && len(tasks.ackers) > 0; anchors = anchors[anchorSize:] {
		r.anchors = append(r.anchors, anchor{int64(binary.LittleEndian.Uint64(anchors)), int64(binary.LittleEndian.Uint64(anchors[8:])), int32(f.Code)})
	}
	return nil
}

func (r *reading) flush() {
	if r.tuples > 0 {
		r.outlet.take(r.batch, r.tuples, r.anchors)
		r.batch, r.tuples, r.anchors = emptied(r.batch), 0, r.anchors[:0]
	}
	if len(r.answers) > 0 {
		r.answered = r.outlet.hear(r.answers) || r.answered
		r.answers = r.answers[:0]
	}
}
