// SPDX-License-Identifier: Apache-2.0

// This file listens, and bounds what a peer can take.

package ui

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/openfiles"
)

const (
	// mostReading is how many requests read the cluster state at once. In "gust dev" they share their session with Nimbus.
	mostReading = 4
	idleTimeout = time.Minute
)

// Config bounds requests, and names the site.
type Config struct {
	// HeaderBytes bounds a request's line and headers; net/http allows 4 KiB more.
	HeaderBytes int
	// Timeout bounds each of: the arrival of a request, the making of its answer, the sending of that. 0 is 10 s.
	Timeout time.Duration
	// Site is gust.site.name, or "".
	Site string
}

// ConfigFrom reads a conf. It refuses one that asks for a protection that is not there, or everybody could read what is meant for some.
func ConfigFrom(conf config.Conf) (Config, error) {
	if conf.String(config.UiFilter, "") != "" {
		return Config{}, fmt.Errorf("conf key %s: the REST API cannot ask who calls yet", config.UiFilter)
	}
	if conf.Int(config.UiHttpsPort, 0) > 0 {
		return Config{}, fmt.Errorf("conf key %s: the REST API does not speak TLS yet", config.UiHttpsPort)
	}
	return Config{HeaderBytes: int(conf.Int(config.UiHeaderBufferBytes, 4096)), Site: conf.String(config.GustSiteName, "")}, nil
}

// Deps is what a Server stands on.
type Deps struct {
	Listener net.Listener // Run closes it
	Cluster  *cluster.State
	Files    *openfiles.Share // one is taken for each connection; nil gives without end
	Log      *zap.Logger
}

// Server answers the REST API.
type Server struct {
	cfg      Config
	listener net.Listener
	cluster  *cluster.State
	log      *zap.Logger
	conns    *conns
	reading  chan struct{} // has a mark for each request that reads
}

// New makes a Server; it starts nothing.
func New(cfg Config, deps Deps) *Server {
	cfg.Timeout = cmp.Or(cfg.Timeout, 10*time.Second)
	return &Server{
		cfg: cfg, listener: deps.Listener, cluster: deps.Cluster, log: deps.Log,
		conns: &conns{files: deps.Files}, reading: make(chan struct{}, mostReading),
	}
}

// Run answers until ctx ends. Requests that are under way then are cut off.
func (s *Server) Run(ctx context.Context) error {
	server := &http.Server{
		Handler: s.handler(), ConnState: s.conns.changed, ErrorLog: zap.NewStdLog(s.log), MaxHeaderBytes: s.cfg.HeaderBytes,
		ReadTimeout: s.cfg.Timeout, WriteTimeout: 2 * s.cfg.Timeout, IdleTimeout: idleTimeout,
		BaseContext: func(net.Listener) context.Context { return ctx },
	}
	s.log.Info("REST API is served", zap.Stringer("address", s.listener.Addr()))
	defer context.AfterFunc(ctx, func() { _ = s.listener.Close() })()
	err := server.Serve(s.listener)
	_ = server.Close() // it fails for listeners only
	s.conns.served.Wait()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return fmt.Errorf("serve the REST API: %w", err)
}
