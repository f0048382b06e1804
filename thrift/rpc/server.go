// SPDX-License-Identifier: Apache-2.0

// This file starts and stops the server, and accepts connections.

package rpc

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/apache/thrift/lib/go/thrift"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/gust-stream/gust/internal/netio/accept"
	"github.com/gust-stream/gust/internal/netio/intake"
	"github.com/gust-stream/gust/internal/netio/trust"
	"github.com/gust-stream/gust/internal/telemetry/histogram"
)

const (
	// firstAcceptPause and lastAcceptPause bound the growing pause after an accept that failed, for example because no
	// more files may be opened.
	firstAcceptPause = 5 * time.Millisecond
	lastAcceptPause  = time.Second
	// sameLogs limits the log entries per second with the same text, because peers could otherwise flood the log.
	sameLogs = 10
)

// Server answers framed binary calls with a processor.
type Server struct {
	cfg     Config
	fault   error // what is wrong with cfg
	methods map[string]thrift.TProcessorFunction
	timings map[string]*histogram.Histogram // by method; nil unless Config.Timed
	log     *zap.Logger

	// lastGrace is how long calls have to return once their context has ended.
	lastGrace time.Duration

	gate     *trust.Gate
	conns    *conns
	buffers  *bufferPool
	budget   *intake.Budget
	messages sync.Pool
	places   chan struct{} // holds one value for each call that runs
	waiting  atomic.Int64  // calls that wait for one of the Workers
	running  sync.WaitGroup

	mu       sync.Mutex
	listener net.Listener // guarded by mu; nil before Listen
}

// New makes a server for a generated processor. It opens nothing; an invalid setting is reported by Listen and Run.
// The processor's map of methods is read here and must not change later.
func New(cfg Config, processor thrift.TProcessor, logger *zap.Logger) *Server {
	cfg = cfg.withDefaults()
	logger = logger.WithOptions(zap.WrapCore(func(core zapcore.Core) zapcore.Core {
		return zapcore.NewSamplerWithOptions(core, time.Second, sameLogs, 0)
	}))
	s := &Server{cfg: cfg, fault: cfg.check(), methods: processor.ProcessorMap(), log: logger, lastGrace: cfg.ShutdownGrace}
	s.gate = trust.NewGate(cfg.Trusted, logger)
	if s.fault != nil {
		return s // Listen and Run report the error
	}
	s.listener = cfg.Listener
	s.makeTimings()
	s.conns = newConns(cfg.MaxConns, cfg.Files)
	s.buffers = newBufferPool(cfg.MaxRequest)
	s.budget = intake.New(cfg.MaxBuffered)
	s.places = make(chan struct{}, cfg.Workers)
	s.messages.New = func() any {
		m := newMessage(cfg.MaxRequest)
		m.mem.limit = cfg.MaxFrame
		return m
	}
	return s
}

// Listen binds the address and returns it, with the port that was chosen.
// From here on peers can connect; they are served once Run is called. Called
// again it returns the same address.
func (s *Server) Listen() (net.Addr, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.listener != nil {
		return s.listener.Addr(), nil
	}
	if s.fault != nil {
		return nil, fmt.Errorf("listen on %s: %w", s.cfg.Addr, s.fault)
	}
	l, err := net.Listen("tcp", s.cfg.Addr) //nolint:noctx // binding does not wait
	if err != nil {
		return nil, err // it already names the address
	}
	s.listener = l
	return l.Addr(), nil
}

// Refused returns the addresses outside Config.Trusted that have tried to connect in the last minute.
func (s *Server) Refused() []netip.Addr { return s.gate.Refused() }

// Close releases the address. It is needed only if Listen is not followed by Run.
func (s *Server) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.listener == nil {
		return nil
	}
	if err := s.listener.Close(); err != nil && !errors.Is(err, net.ErrClosed) {
		return fmt.Errorf("close listener: %w", err)
	}
	return nil
}

// Run serves until ctx ends. It then stops accepting, closes idle connections, and gives running calls
// Config.ShutdownGrace to finish and reply. After that it cancels their contexts, and returns an error if some still
// do not return. Run must be called only once.
func (s *Server) Run(ctx context.Context) error {
	if _, err := s.Listen(); err != nil {
		return err
	}
	base, cutOff := context.WithCancel(context.WithoutCancel(ctx))
	defer cutOff()

	accepted := make(chan error, 1)
	go func() { accepted <- s.accept(ctx, base) }()
	var err error
	select {
	case <-ctx.Done():
		err = s.Close()
		err = errors.Join(err, <-accepted)
	case err = <-accepted:
		err = errors.Join(err, s.Close())
	}
	return errors.Join(err, s.finish(cutOff))
}

// accept starts a goroutine for each peer until the listener is closed.
func (s *Server) accept(ctx, base context.Context) error {
	s.mu.Lock()
	listener := s.listener
	s.mu.Unlock()
	retry := accept.Retry{First: firstAcceptPause, Max: lastAcceptPause, Report: func(err error, pause time.Duration) {
		s.log.Warn("accept failed; pausing", zap.Duration("pause", pause), zap.Error(err))
	}}
	return accept.Loop(ctx, s.gate.Guard(listener), retry, func(raw net.Conn) { s.welcome(base, raw) })
}

// welcome admits a new connection, evicting a stalled or idle one if necessary, and starts serving it.
func (s *Server) welcome(base context.Context, raw net.Conn) {
	c := newConn(s, raw)
	evicted, ok := s.conns.add(c)
	s.logLimit(c, evicted, ok)
	if !ok {
		_ = raw.Close() // nothing is left to be done about it
		return
	}
	s.running.Go(func() { c.serve(base) })
}

// logLimit logs that c has evicted another connection, or was not admitted.
func (s *Server) logLimit(c, evicted *conn, admitted bool) {
	if evicted != nil {
		s.log.Warn("idle connection closed for a new one", zap.Stringer("peer", evicted.peer.Addr), zap.Int("connections", s.cfg.MaxConns))
	}
	if !admitted {
		s.log.Warn("connection refused", zap.Stringer("peer", c.peer.Addr), zap.Int("connections", s.cfg.MaxConns))
	}
}

// finish waits for running calls during the grace period, then cancels them and waits once more.
func (s *Server) finish(cutOff context.CancelFunc) error {
	s.conns.drain()
	ended := make(chan struct{})
	go func() {
		s.running.Wait()
		close(ended)
	}()
	if endsWithin(ended, s.cfg.ShutdownGrace) {
		return nil
	}
	s.log.Warn("unfinished calls aborted at shutdown", zap.Int("connections", s.conns.len()), zap.Duration("grace", s.cfg.ShutdownGrace))
	cutOff()
	s.conns.closeAll()
	if endsWithin(ended, s.lastGrace) {
		return nil
	}
	return fmt.Errorf("stop server: %d calls have not returned %s after their context ended", len(s.places), s.lastGrace)
}

func endsWithin(ended <-chan struct{}, limit time.Duration) bool {
	t := time.NewTimer(limit)
	defer t.Stop()
	select {
	case <-ended:
		return true
	case <-t.C:
		return false
	}
}
