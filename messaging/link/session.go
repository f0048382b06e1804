// SPDX-License-Identifier: Apache-2.0

package link

// This file connects a Client, and connects it again.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/gust-stream/gust/internal/netio/inquiry"
	"github.com/gust-stream/gust/internal/netio/moved"
	"github.com/gust-stream/gust/internal/sys/backoff"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/messaging/frame"
	"github.com/gust-stream/gust/messaging/kryo"
	"github.com/gust-stream/gust/messaging/native"
)

// What a server says is short: the load of all tasks of a worker.
const maxFromServer = 1 << 20

// Run connects, sends what comes, and connects again where a connection ends, until ctx does; then it sends what is waiting. It
// returns nil.
func (c *Client) Run(ctx context.Context) error {
	level := zap.WarnLevel
	var watch sync.WaitGroup
	watch.Go(func() { c.watchOutages(ctx) })
	for try := 0; ctx.Err() == nil; try++ {
		if c.attempt(ctx, level) {
			try = 0
		}
		// Said once until there was a connection again.
		level = zap.DebugLevel
		_ = clock.Wait(ctx, backoff.Delay(c.cfg.MinWait, c.cfg.MaxWait, try)) // the loop checks the context
	}
	watch.Wait()
	if c.cfg.Patience == 0 { // Otherwise the caller can withdraw them.
		c.lost.Add(int64(len(c.Withdraw(func(int32) bool { return true }).messages)))
	}
	return nil
}

// attempt is one connection from its beginning to its end, if there is one.
func (c *Client) attempt(ctx context.Context, level zapcore.Level) (connected bool) {
	conn, err := c.cfg.Dial(ctx, c.cfg.Address)
	if err == nil {
		defer moved.Watch(ctx, conn, c.cfg.Address)()
	}
	switch {
	case err != nil:
	case c.cfg.Secure == nil:
		err = c.session(ctx, conn)
		connected = !errors.Is(err, errOtherWorker)
		if connected {
			level = zap.WarnLevel
		}
	default:
		if connected, err = c.securedSession(ctx, conn); connected {
			level = zap.WarnLevel
		} else if time.Since(c.refused) > time.Minute {
			level, c.refused = zap.WarnLevel, time.Now()
		}
	}
	if ctx.Err() == nil {
		c.log.Log(level, "no connection to a worker", zap.Error(err))
	}
	return connected
}

// session is one connection.
type session struct {
	*Client
	conn net.Conn
	in   *frame.Input
	// first gets the server's first status.
	first chan kryo.Status
	// leaving is raised when the server has announced its stop.
	leaving chan struct{}
	// ended is closed after err was set by the reader.
	ended chan struct{}
	err   error

	out *outboundQueue
}

func (c *Client) session(ctx context.Context, conn net.Conn) error {
	s := &session{
		Client: c, conn: conn, first: make(chan kryo.Status, 1), leaving: make(chan struct{}, 1), ended: make(chan struct{}),
		in: frame.NewInput(conn, frame.NewBudget(maxFromServer), writeLimit), out: newOutboundQueue(conn),
	}
	go s.read()
	// A write to a machine that is gone would otherwise keep the unwritten tuples for the whole of writeLimit.
	defer context.AfterFunc(ctx, func() { time.AfterFunc(c.cfg.Flush, func() { _ = conn.Close() }) })()
	err := s.speak(ctx)
	c.current.Store(nil)
	s.out.close()
	c.end()
	if err == nil {
		err = s.leave()
	}
	_ = conn.Close()
	<-s.ended
	s.in.Close()
	if err == nil || errors.Is(err, net.ErrClosed) {
		err = s.err
	}
	return err
}

// speak writes until ctx ends or the server announces its stop, which give nil, or something fails.
func (s *session) speak(ctx context.Context) error {
	greeting, err := s.hear(ctx)
	if err != nil || ctx.Err() != nil {
		return err
	}
	version := greeted(greeting.Worker)
	s.out.native = version > 0 && !s.cfg.StormOnly
	if s.out.native {
		if err := s.out.write(frame.Append(nil, frame.Upgrade, proposal(version))); err != nil {
			return err
		}
	}
	s.current.Store(s)
	if !s.begin(greeting, s.out.native) {
		return errOtherWorker
	}
	s.log.Info("connected to a worker", zap.Bool("native", s.out.native))
	var nextBatch <-chan time.Time
	for {
		if err := s.send(); err != nil {
			return err
		}
		if nextBatch == nil && s.isCatchingUp() {
			nextBatch = time.After(catchUpEvery)
		}
		select {
		case <-nextBatch:
			nextBatch = nil
			s.catchUp()
		case <-s.wake:
		case <-s.ended:
			return s.err
		case <-s.leaving:
			s.out.close() // A sender could otherwise begin a frame that nobody finishes.
			return s.send()
		case <-ctx.Done():
			s.queueKept(false)
			return s.send()
		}
	}
}

// hear waits for the server's first word.
func (s *session) hear(ctx context.Context) (greeting kryo.Status, err error) {
	select {
	case greeting = <-s.first:
	case <-time.After(s.cfg.Greet):
		if s.cfg.Patience > 0 { // A worker that is paused may be one that reads notes, or one with other tasks.
			err = errors.New("the worker has not sent its status")
		}
	case <-s.ended:
		err = s.err
	case <-ctx.Done():
	}
	return greeting, err
}

// leave ends a connection in order: a connection that is closed with something unread would lose what is under way to the server.
func (s *session) leave() error {
	if tcp, ok := s.conn.(interface{ CloseWrite() error }); ok {
		if err := tcp.CloseWrite(); err != nil {
			return fmt.Errorf("end a connection: %w", err)
		}
	}
	select {
	case <-s.ended:
	case <-time.After(s.cfg.Flush):
	}
	return nil
}

// read takes what the server says until the connection ends.
func (s *session) read() {
	defer close(s.ended)
	s.err = s.readStorm()
	if errors.Is(s.err, io.EOF) {
		s.err = fmt.Errorf("the worker closed the connection: %w", s.err)
	}
}

func (s *session) readStorm() error {
	r := &frame.Reader{In: s.in, Max: maxFromServer, Small: maxFromServer}
	var d kryo.Decoder
	first := true
	for {
		f, err := r.Next()
		if err != nil {
			return err
		}
		s.heard.Store(int64(time.Since(s.made)))
		d.Reset(f.Payload)
		switch f.Kind {
		case frame.Status:
			status, err := d.Status()
			if err != nil {
				return err
			}
			s.status(status)
			if inquiry.ParseGreeting(status.Worker).Leaving {
				raise(s.leaving)
			}
			if first {
				first = false
				s.first <- status
			}
		case frame.Load:
			load, err := d.Load()
			if err != nil {
				return err
			}
			s.load.Store(&load)
		case frame.Upgrade:
			if err := checkProposal(f.Payload); err != nil {
				return err
			}
			return s.readNative(&native.Reader{In: r.Rest(), Max: maxFromServer})
		case frame.Control:
			if f.Code == frame.Failure {
				s.log.Info("a worker answers with a failure")
			}
		case frame.Task, frame.SASL, frame.Note:
			return fmt.Errorf("%w: code %d from a server", frame.ErrMalformed, f.Code)
		}
	}
}

// status is back-pressure in Storm's words: all that a Java worker has, and the first of a Go worker, until it gives credit.
func (s *session) status(status kryo.Status) {
	s.mu.Lock()
	unblocked := false
	for _, task := range status.Blocked {
		s.set(task, true)
	}
	for _, task := range status.Free {
		unblocked = s.set(task, s.spent(task)) || unblocked
	}
	s.mu.Unlock()
	if unblocked {
		s.cfg.Notify()
	}
}

// spent says whether a task has no credit left. The caller holds mu.
func (s *session) spent(task int32) bool {
	return uint(task) < uint(len(s.flow)) && s.flow[task].sent >= s.flow[task].allowed
}

// set changes whether a task is blocked, and gives whether it was before. The caller holds mu.
func (s *session) set(task int32, blocked bool) bool {
	return uint(task) < uint(len(s.blocked)) && s.blocked[task].Swap(blocked)
}

func (s *session) readNative(r *native.Reader) error {
	for {
		kind, payload, err := r.Next()
		if err != nil {
			return err
		}
		s.heard.Store(int64(time.Since(s.made)))
		switch kind {
		case native.Credit:
			unblocked := false
			s.mu.Lock()
			err = native.ReadCredit(payload, func(task int32, allowed uint64) {
				unblocked = s.allow(task, allowed) || unblocked
			})
			s.mu.Unlock()
			if unblocked {
				s.cfg.Notify()
			}
		case native.Load:
			var load map[int32]float64
			if load, err = native.ReadLoad(payload); err == nil {
				s.load.Store(&load)
			}
		case native.Tuples, native.Progress, native.Note:
			err = fmt.Errorf("%w: kind %d from a server", frame.ErrMalformed, kind)
		}
		if err != nil {
			return err
		}
	}
}
