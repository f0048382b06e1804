// SPDX-License-Identifier: Apache-2.0

// This file runs the server's three ports, and stops them.

package drpc

import (
	"context"
	"errors"
	"net"
	"net/http"
	"time"

	"github.com/apache/thrift/lib/go/thrift"
	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/netio/intake"
	"github.com/gust-stream/gust/internal/sys/fdlimit"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// noIdleTimeout keeps idle connections open, because neither DRPCClient nor Trident's result sender ever reconnects. TCP
	// keep-alives remove the connections of dead peers.
	noIdleTimeout = 100 * 365 * 24 * time.Hour
	// shutdownGrace is how long callers have to read that the server is stopping.
	shutdownGrace = 2 * time.Second
	// allHandlers is more HTTP handlers than can run at once.
	allHandlers = 1 << 30
)

// Deps is what a server is given.
type Deps struct {
	Listeners Listeners
	// Files returns the share of file descriptors for one port. If it is nil, only the number of connections is limited.
	Files func() *fdlimit.Share
	Log   *zap.Logger
}

// Server is a DRPC server.
type Server struct {
	cfg          Config
	deps         Deps
	broker       *broker
	bodies       *intake.Budget
	handlers     *semaphore.Weighted // one unit for each HTTP handler that runs
	writeTimeout time.Duration
	grace        time.Duration
}

// New returns a server; it starts nothing.
func New(cfg Config, deps Deps) *Server {
	if deps.Files == nil {
		deps.Files = func() *fdlimit.Share { return nil }
	}
	return &Server{
		cfg: cfg, deps: deps, broker: newBroker(cfg, deps.Log), bodies: intake.New(cfg.MaxBytes),
		handlers: semaphore.NewWeighted(allHandlers), writeTimeout: rpc.DefaultWriteTimeout, grace: shutdownGrace,
	}
}

// Run serves until ctx ends. It then answers all waiting callers with SERVER_SHUTDOWN, and closes the listeners.
func (s *Server) Run(ctx context.Context) error {
	return s.cfg.HTTP.Plugins.Around(ctx, s.deps.Log, s.run, s.deps.Listeners.Close)
}

func (s *Server) run(ctx context.Context) error {
	l, svc := s.deps.Listeners, service{s.broker, s.cfg.gate}
	defer l.Close()
	s.deps.Log.Info("DRPC is served", zap.Stringer("ports", l), zap.Duration("fetch_hold", s.cfg.Hold))
	// The ports outlive ctx, so that callers get their answers before their connections close.
	ports, closePorts := context.WithCancel(context.WithoutCancel(ctx))
	defer closePorts()
	group, serving := errgroup.WithContext(ports)
	group.Go(func() error {
		return s.serveThrift(serving, l.Invocations, s.cfg.Invocations, storm.NewDistributedRPCInvocationsProcessor(svc))
	})
	if s.cfg.tokens != nil {
		group.Go(func() error {
			s.cfg.tokens.Run(serving, s.deps.Log.Named("cluster"))
			return nil
		})
	}
	if l.Calls != nil {
		group.Go(func() error {
			return s.serveThrift(serving, l.Calls, s.cfg.Calls, storm.NewDistributedRPCProcessor(svc))
		})
	}
	if l.HTTP.URL() != "" {
		group.Go(func() error {
			err := s.cfg.HTTP.Serve(serving, l.HTTP, s.cfg.HTTP.Login.Guard(http.HandlerFunc(s.serveHTTP)), s.deps.Files(), s.deps.Log)
			if errors.Is(err, context.Canceled) {
				return nil
			}
			return err
		})
	}
	select {
	case <-ctx.Done():
	case <-serving.Done():
	}
	s.broker.close()
	grace, cancel := context.WithTimeout(ports, s.grace)
	defer cancel()
	_ = s.handlers.Acquire(grace, allHandlers) // callers that do not read in time are cut off
	closePorts()
	return group.Wait()
}

// serveThrift creates the Thrift server only when the first peer connects, so that a "gust dev" without DRPC topologies does not
// pay for it.
func (s *Server) serveThrift(ctx context.Context, l net.Listener, cfg rpc.Config, processor thrift.TProcessor) error {
	files := s.deps.Files()
	stop := context.AfterFunc(ctx, func() { _ = l.Close() }) // it fails only if the listener is closed already
	first, _ := l.Accept()                                   // the server retries after an error, and reports it
	if !stop() {
		if first != nil {
			_ = first.Close() // the peer sees it as it would see a closed port
		}
		return nil
	}
	cfg.Listener, cfg.Sessions, cfg.Files = &resumedListener{Listener: l, first: first}, true, files
	cfg.MaxFrame, cfg.FrameKey, cfg.MaxBuffered = s.cfg.MaxFrame, config.DrpcMaxBufferSize, s.cfg.MaxBytes
	// A waiting call costs no thread, and must not keep other calls from running. The broker sets the limits.
	cfg.Workers = rpc.DefaultMaxConns
	cfg.ReadIdleTimeout, cfg.WriteTimeout, cfg.ShutdownGrace = noIdleTimeout, s.writeTimeout, s.grace
	return rpc.New(cfg, processor, s.deps.Log).Run(ctx)
}

// resumedListener first returns a connection that was accepted earlier, if there is one.
type resumedListener struct {
	net.Listener
	first net.Conn
}

// Accept must not be called concurrently.
func (l *resumedListener) Accept() (net.Conn, error) {
	if conn := l.first; conn != nil {
		l.first = nil
		return conn, nil
	}
	return l.Listener.Accept()
}
