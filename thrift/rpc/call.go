// SPDX-License-Identifier: Apache-2.0

// This file serves one call: it finds the handler, waits until the call may run, and answers even if the handler
// fails.

package rpc

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/apache/thrift/lib/go/thrift"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/netio/intake"
)

const (
	// maxName bounds the name of a method; Storm's longest has 36 bytes. A longer one is garbage, and would be echoed
	// twice in the answer.
	maxName = 256
	// internalError is the start of Storm's answer to an internal error. The method name follows.
	internalError = "Internal error processing "
	// smallReply is the size in bytes up to which a reply is not charged to the memory budget.
	smallReply = smallestBuffer
)

// stormException is any exception of Storm's interface.
type stormException interface {
	thrift.TException
	GetMsg() string
}

// header is the header of a Thrift message.
type header struct {
	method string
	kind   thrift.TMessageType
	seq    int32
}

// call answers one frame. It returns false if the connection must be closed.
func (c *conn) call(ctx context.Context, fr *frame) bool {
	s := c.server
	m, _ := s.messages.Get().(*message)
	m.mem.reset(fr.data)
	c.session.beginCall(m)
	defer func() {
		c.session.endCall()
		fr.release()
		m.forget()
		s.messages.Put(m)
	}()
	h, err := readHeader(ctx, m)
	if err != nil {
		s.log.Warn("message refused", zap.Stringer("peer", c.peer.Addr), zap.Error(err))
		return false
	}
	var began time.Time
	timing := s.timings[h.method]
	if timing != nil {
		began = time.Now()
	}
	if err := s.takePlace(ctx); err != nil {
		s.log.Warn("call refused", zap.String("method", h.method), zap.Stringer("peer", c.peer.Addr), zap.Error(err))
		m.except(h, thrift.INTERNAL_ERROR, fmt.Sprintf("%s: %v", h.method, err))
		return c.send(m, nil)
	}
	body, ok := s.answer(ctx, c, m, h)
	if timing != nil {
		timing.Since(began)
	}
	fr.release()
	if !ok {
		s.leavePlace()
		return false
	}
	// A peer that reads slowly must not block other calls, and many such peers must not use unbounded memory. So a call
	// stops counting against Config.Workers before its reply is written, unless the reply does not fit into the memory
	// budget.
	size := int64(len(m.mem.out) + sizeOf(body))
	if size <= smallReply {
		s.leavePlace()
		return c.send(m, body)
	}
	claim := s.budget.Claim(c.frames.abort)
	if !claim.TryTake(size) {
		defer s.leavePlace()
		return c.sendInPlace(m, body)
	}
	defer claim.Release()
	s.leavePlace()
	return c.send(m, body)
}

// sendInPlace is send for a call that still counts against Config.Workers. It gives up on a peer that stalls while other calls wait.
func (c *conn) sendInPlace(m *message, body [][]byte) bool {
	sent := make(chan struct{})
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer close(sent)
	watcher.Go(func() {
		for !endsWithin(sent, intake.Stall) {
			if c.server.waiting.Load() > 0 {
				c.abort()
				return
			}
		}
	})
	return c.send(m, body)
}

// send writes the reply in m, continued by body. A oneway call has none.
func (c *conn) send(m *message, body [][]byte) bool {
	if len(m.mem.written()) == 0 {
		return true
	}
	if !c.server.conns.transfer(c) {
		return false
	}
	if err := c.reply(m.mem.out, body); err != nil {
		c.server.log.Debug("reply lost", zap.Stringer("peer", c.peer.Addr), zap.Error(err))
		return false
	}
	return true
}

// takePlace waits until fewer than Config.Workers calls run.
func (s *Server) takePlace(ctx context.Context) error {
	select {
	case s.places <- struct{}{}:
		return nil
	default:
	}
	defer s.waiting.Add(-1)
	if n := s.waiting.Add(1); n > int64(s.cfg.QueueLen) {
		return fmt.Errorf("server is busy, %d calls are waiting already", n-1)
	}
	select {
	case s.places <- struct{}{}:
		return nil
	case <-ctx.Done():
		return errors.New("server is stopping")
	}
}

func (s *Server) leavePlace() { <-s.places }

// readHeader reads a message header, with or without a version.
func readHeader(ctx context.Context, m *message) (header, error) {
	name, kind, seq, err := m.prot.ReadMessageBegin(ctx)
	switch {
	case err != nil:
		return header{}, fmt.Errorf("read message head: %w", err)
	case len(name) > maxName:
		return header{}, fmt.Errorf("method name of %d bytes", len(name))
	case kind != thrift.CALL && kind != thrift.ONEWAY:
		return header{}, fmt.Errorf("message of kind %d where a call is expected", kind)
	}
	return header{method: name, kind: kind, seq: seq}, nil
}

// answer runs the handler and leaves the reply in m, or its header in m and the rest in body. It returns false if
// there is no reply and the connection must be closed.
func (s *Server) answer(ctx context.Context, c *conn, m *message, h header) (body [][]byte, ok bool) {
	defer func() {
		if fault := recover(); fault != nil {
			s.log.Error("handler panicked", zap.String("method", h.method), zap.Stringer("peer", c.peer.Addr),
				zap.Any("panic", fault), zap.ByteString("stack", debug.Stack()))
			m.fail(h)
			body, ok = nil, true
		}
	}()
	fn := s.methods[h.method]
	if fn == nil {
		s.log.Warn("unknown method", zap.String("method", h.method), zap.Stringer("peer", c.peer.Addr))
		m.except(h, thrift.UNKNOWN_METHOD, "Invalid method name: '"+h.method+"'")
		return nil, true
	}
	if s.cfg.Guard != nil {
		guarded, err := s.cfg.Guard(ctx, h.method, m.mem.in[m.mem.off:])
		if err != nil {
			s.refuse(ctx, c, m, h, err)
			return nil, true
		}
		ctx = guarded
	}
	if body, ok = s.preEncoded(ctx, h.method, m.mem.in[m.mem.off:]); ok {
		m.mem.out = appendHeader(m.mem.out, thrift.REPLY, h.method, h.seq)
		if size := len(m.mem.written()) + sizeOf(body); size > s.cfg.MaxEncoded {
			s.tooLarge(c, m, h, size, s.cfg.MaxEncoded)
			return nil, true
		}
		return body, true
	}
	_, err := fn.Process(ctx, h.seq, m.prot, m.prot)
	return nil, s.settle(ctx, c, m, h, err)
}

// preEncoded asks the method's handler in Config.Encoded or Config.Assembled, if it has one.
func (s *Server) preEncoded(ctx context.Context, method string, args []byte) (body [][]byte, ok bool) {
	if encoded := s.cfg.Encoded[method]; encoded != nil {
		whole, ok := encoded(ctx, args)
		return [][]byte{whole}, ok
	}
	if assembled := s.cfg.Assembled[method]; assembled != nil {
		return assembled(ctx, args)
	}
	return nil, false
}

func sizeOf(pieces [][]byte) (size int) {
	for _, piece := range pieces {
		size += len(piece)
	}
	return size
}

// settle replaces what the generated code has written, where necessary, by what Storm's server would have sent. It
// returns false if the connection must be closed.
func (s *Server) settle(ctx context.Context, c *conn, m *message, h header, err error) bool {
	if m.mem.over > 0 {
		s.tooLarge(c, m, h, m.mem.over, s.cfg.MaxFrame)
		return true
	}
	if err == nil {
		return true
	}
	if errors.Is(err, thrift.ErrAbandonRequest) {
		return false
	}
	fields := []zap.Field{zap.String("method", h.method), zap.Stringer("peer", c.peer.Addr), zap.Error(err)}
	switch kindOf(ctx, m.mem.written()) {
	case isReply: // a declared exception is a regular answer
		s.log.Debug("call refused", fields...)
		return true
	case thrift.PROTOCOL_ERROR:
		// Generated code has answered already: it could not read the arguments.
		s.log.Warn("arguments refused", fields...)
		return true
	}
	s.log.Error("call failed", fields...)
	if app, ok := errors.AsType[thrift.TApplicationException](err); ok {
		m.except(h, app.TypeId(), app.Error())
		return true
	}
	// One of Storm's exceptions is passed to the peer, even if the method does not declare it.
	if e, ok := errors.AsType[stormException](err); ok {
		kind := fmt.Sprintf("%T", e)
		m.except(h, thrift.INTERNAL_ERROR, kind[strings.LastIndexByte(kind, '.')+1:]+": "+e.GetMsg())
		return true
	}
	// The generated answer contains the error's text, which belongs in the log and not with the peer. A full disk is the
	// exception, because it reveals nothing and tells the operator what to fix.
	if errors.Is(err, syscall.ENOSPC) {
		m.except(h, thrift.INTERNAL_ERROR, internalError+h.method+": "+syscall.ENOSPC.Error())
		return true
	}
	m.fail(h)
	return true
}

// tooLarge answers with an exception in place of a reply that no peer with
// the same bound could read.
func (s *Server) tooLarge(c *conn, m *message, h header, size, limit int) {
	s.log.Error("reply is above the frame limit", zap.String("method", h.method), zap.Stringer("peer", c.peer.Addr),
		zap.Int("bytes", size), zap.Int("limit", limit))
	text := fmt.Sprintf("%s%s: the reply is above the limit of %d bytes", internalError, h.method, limit)
	if s.cfg.FrameKey != "" {
		text += fmt.Sprintf("; raise %s on both the server and the client", s.cfg.FrameKey)
	}
	m.except(h, thrift.INTERNAL_ERROR, text)
}

// fail writes the answer to a call whose handler failed.
func (m *message) fail(h header) {
	m.except(h, thrift.INTERNAL_ERROR, internalError+h.method)
}

// except replaces what was written by an exception. A oneway call gets none.
func (m *message) except(h header, kind int32, text string) {
	m.mem.clear()
	if h.kind != thrift.ONEWAY {
		m.mem.out = appendException(m.mem.out, h.method, h.seq, kind, text)
	}
}

// These are the results of kindOf for a message that is not an application exception.
const (
	isReply   int32 = -1
	isNothing int32 = -2
)

// kindOf returns what generated code has written: a reply, an exception of some type, or nothing that a client could
// read.
func kindOf(ctx context.Context, encoded []byte) int32 {
	m := newMessage(len(encoded))
	m.mem.reset(encoded)
	_, kind, _, err := m.prot.ReadMessageBegin(ctx)
	switch {
	case err == nil && kind == thrift.REPLY:
		return isReply
	case err != nil || kind != thrift.EXCEPTION:
		return isNothing
	}
	ex := thrift.NewTApplicationException(0, "")
	if err := ex.Read(ctx, m.prot); err != nil {
		return isNothing
	}
	return ex.TypeId()
}
