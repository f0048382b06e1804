// SPDX-License-Identifier: Apache-2.0

// This file implements the engine. One goroutine owns the tree and handles requests in batches. A second one makes each batch durable, and only
// then sends its responses.

package server

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/zookeeper/jute"
	"github.com/gust-stream/gust/zookeeper/tree"
)

const (
	// A batch that exceeds maxBatchLog or maxBatchOut bytes takes no more requests.
	maxBatchLog = 4 << 20
	maxBatchOut = 8 << 20
	// burst is the number of requests that are handled in a row before the loop attends to its other channels.
	burst = 256
	// batches is the number of batches in use: one is filled while the other is synced.
	batches = 2
	// snapshotChunk is the number of bytes of a snapshot that are collected between two requests.
	snapshotChunk = 256 << 10
)

// send is a piece of a batch's output for one connection.
type send struct {
	c          *conn
	start, end int
	answers    int
	last       bool
}

// batch holds the changes of consecutive requests, and the responses that are sent once those changes are durable. The responses to reads wait
// too, because they may have seen the changes.
type batch struct {
	log      []byte // a frame: room for its header, then transactions
	out      []byte
	sends    []send
	zxid     int64
	reserved int64
	rotate   int64 // unless 0, a new log file with this zxid is started first
}

func (b *batch) empty() bool { return len(b.sends) == 0 && len(b.log) == frameHeader && b.rotate == 0 }

func (b *batch) full() bool { return len(b.log) > maxBatchLog || len(b.out) > maxBatchOut }

// reset prepares a batch for reuse, and drops buffers that have grown unusually large.
func (b *batch) reset() {
	if cap(b.log) > maxBatchLog/16 {
		b.log = nil
	}
	if cap(b.out) > maxBatchOut/32 {
		b.out = nil
	}
	if cap(b.log) < frameHeader {
		b.log = make([]byte, frameHeader, 4096)
	}
	clear(b.sends)
	b.log, b.out, b.sends = b.log[:frameHeader], b.out[:0], b.sends[:0]
	b.zxid, b.reserved, b.rotate = 0, 0, 0
}

// session is what the engine knows about a live session beyond the tree.
type session struct {
	timeout  time.Duration
	deadline time.Duration // by the engine's clock
	conn     *conn         // nil while no client is attached
}

// engine serves requests until the disk fails or ctx ends.
type engine struct {
	s    *Server
	st   *store
	tree *tree.Tree
	log  *logWriter
	logs *zap.Logger

	cur  *batch
	free chan *batch
	sync chan *batch

	sessions map[int64]*session
	clock    time.Duration // advances by ticks, see tick
	lastTick time.Duration
	lastReap time.Duration
	full     bool  // the disk was full when a change was last tried
	promised int64 // reserved for the change that is being made

	snap    *snapshotRun
	logSize int64 // since the last snapshot
	group   *errgroup.Group
}

func newEngine(s *Server, st *store, rec recovered) *engine {
	e := &engine{
		s: s, st: st, tree: rec.tree, log: rec.log, logs: s.log, logSize: rec.size,
		cur: &batch{}, free: make(chan *batch, batches), sync: make(chan *batch),
		sessions: map[int64]*session{},
	}
	e.cur.reset()
	for range batches - 1 {
		b := &batch{}
		b.reset()
		e.free <- b
	}
	e.lastTick = s.mono()
	e.lastReap = e.lastTick
	for _, ses := range rec.tree.Sessions() {
		timeout := time.Duration(ses.Timeout) * time.Millisecond
		e.sessions[ses.ID] = &session{timeout: timeout, deadline: e.expiry(timeout)}
	}
	e.cur.log = e.tree.SkipTo(rec.lost, s.wall().UnixMilli(), e.cur.log)
	e.cur.zxid = e.tree.Zxid()
	return e
}

// run ends with an error only if the disk failed.
func (e *engine) run(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	e.group = g
	e.s.metrics.serving.Store(true)
	defer e.s.metrics.serving.Store(false)
	g.Go(func() error { return e.syncBatches() })
	g.Go(func() error {
		defer close(e.sync)
		e.loop(ctx)
		return nil
	})
	err := g.Wait()
	if err != nil {
		// The file may end in a partial frame, which recovery truncates.
		_, _ = e.log.f.Close(), e.log.backup.Close()
		return err
	}
	if err := e.log.finish(); err != nil {
		return fmt.Errorf("close log: %w", err)
	}
	return nil
}

// loop owns the tree.
func (e *engine) loop(ctx context.Context) {
	ticker := time.NewTicker(e.s.cfg.TickTime / 2)
	defer ticker.Stop()
	defer e.abortSnapshot()
	for {
		reqs, sync := e.s.reqs, e.sync
		if e.cur == nil || e.cur.full() {
			reqs = nil
		}
		if e.cur == nil || e.cur.empty() {
			sync = nil
		}
		free := e.free
		if e.cur != nil {
			free = nil
		}
		chunks, chunk := e.nextChunk()
		select {
		case <-ctx.Done():
			return
		case r := <-reqs:
			e.handle(r)
			e.drain()
		case sync <- e.cur:
			e.cur = nil
		case e.cur = <-free:
		case chunks <- chunk:
			e.chunkSent()
		case err := <-e.snapshotEnd():
			e.snapshotEnded(err)
		case <-ticker.C:
			if e.cur != nil {
				e.drain() // Requests that have already arrived must extend their sessions before any expires.
				e.tick()
			}
		}
		e.publish()
	}
}

// drain handles the requests that are already queued, so that they share one fsync.
func (e *engine) drain() {
	for range burst {
		if e.cur.full() {
			return
		}
		select {
		case r := <-e.s.reqs:
			e.handle(r)
		default:
			return
		}
	}
}

func (e *engine) publish() {
	f := &e.s.metrics
	f.zxid.Store(e.tree.Zxid())
	f.nodes.Store(int64(e.tree.Len()))
	f.sessions.Store(int64(len(e.sessions)))
	f.full.Store(e.full)
}

// syncBatches writes each batch with one fsync, and then sends its responses.
func (e *engine) syncBatches() error {
	for b := range e.sync {
		if b.rotate != 0 {
			if err := e.log.create(b.rotate); err != nil {
				if errors.Is(err, errUnfinished) {
					return err
				}
				// The old file is still usable. Recovery skips those of its changes that the snapshot contains.
				e.logs.Warn("cannot start a new log, continuing with the old one", zap.Error(err))
			}
		}
		if len(b.log) > frameHeader {
			if err := e.log.write(b.log, b.zxid, b.reserved); err != nil {
				return err
			}
		} else if b.reserved > 0 {
			e.log.release(b.reserved)
		}
		for _, s := range b.sends {
			s.c.send(b.out[s.start:s.end], s.answers, s.last)
		}
		b.reset()
		e.free <- b
	}
	return nil
}

// reserve reserves log space for the change that a request of n bytes makes. If it returns false, the disk is full and the change must not be
// made. Otherwise the caller must call changed, which releases the excess.
func (e *engine) reserve(n int) bool {
	size := int64(2*n + 1024)
	if err := e.log.reserve(size); err != nil {
		if !e.full {
			e.logs.Error("disk is full, changes are refused", zap.Error(err))
		}
		e.full = true
		return false
	}
	if e.full {
		e.logs.Info("disk has room again")
	}
	e.full = false
	e.promised = size
	return true
}

// changed accounts for a change and queues its watch events. before is the length of the batch's log before that change.
func (e *engine) changed(before int) {
	n := int64(len(e.cur.log) - before)
	keep := int64(0)
	if n > 0 {
		keep = n + frameHeader // Only the first change needs a header. The excess is released with the batch.
		e.cur.zxid = e.tree.Zxid()
		e.logSize += n
		e.maybeSnapshot()
	}
	e.log.release(e.promised - keep)
	e.cur.reserved += keep
	e.promised = 0
	e.sendEvents()
}

// sendEvents queues the events of the watches that have fired, ahead of the next response.
func (e *engine) sendEvents() {
	for _, ev := range e.tree.TakeEvents() {
		c, ok := e.connOf(ev.Client)
		if !ok {
			continue
		}
		start := e.begin()
		e.cur.out = jute.AppendEvent(e.cur.out, ev.Zxid, ev.Type, ev.Path)
		e.end(c, start, 0, false)
	}
	for _, cl := range e.tree.TakeOverrun() {
		if c, ok := e.connOf(cl); ok {
			e.logs.Warn("too many pending watch events; the client must reconnect", zap.Stringer("peer", c.nc.RemoteAddr()))
			c.close()
		}
	}
}

func (e *engine) connOf(cl *tree.Client) (*conn, bool) {
	ses := e.sessions[cl.Session]
	if ses == nil || ses.conn == nil || ses.conn.client != cl {
		return nil, false
	}
	return ses.conn, true
}

// begin and end frame a piece of output: a length, then what is appended in between.
func (e *engine) begin() int {
	start := len(e.cur.out)
	e.cur.out = append(e.cur.out, 0, 0, 0, 0)
	return start
}

func (e *engine) end(c *conn, start, answers int, last bool) {
	n := len(e.cur.out) - start - 4
	jute.AppendInt(e.cur.out[start:start], int32(n))
	e.cur.sends = append(e.cur.sends, send{c: c, start: start, end: len(e.cur.out), answers: answers, last: last})
}
