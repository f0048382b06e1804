// SPDX-License-Identifier: Apache-2.0

// This file has the server's settings and its life.

package logviewer

import (
	"context"
	"fmt"
	"net/http"
	"sync"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/httpd"
	"github.com/gust-stream/gust/internal/sys/fdlimit"
	"github.com/gust-stream/gust/localstate"
)

// maxReading is how many requests read or unpack at one moment, and maxLarge how many hold a large page, and how many more
// hold many matches. Workers need the machine too.
const (
	maxReading = 2
	maxLarge   = 2
)

// Config is what a conf says about the logviewer.
type Config struct {
	HTTP httpd.Config

	conf    config.Conf
	secret  httpd.Secret
	host    string
	daemons string // the directory of their logs
	layout  localstate.Layout
}

// ConfigFrom reads a conf. It refuses one that asks for a protection that it cannot give.
func ConfigFrom(conf config.Conf, stormHome string) (cfg Config, err error) {
	cfg = Config{
		conf: conf, daemons: config.LogDir(conf, stormHome),
		layout: localstate.Layout{Local: config.LocalDir(conf, stormHome), Artifacts: config.ArtifactsDir(conf, stormHome)},
	}
	if cfg.HTTP, err = httpd.ForLogviewer(conf); err != nil {
		return Config{}, err
	}
	if cfg.secret, err = httpd.ReadSecret(conf); err != nil {
		return Config{}, err
	}
	if authorizer, err := httpd.ReadAuthorizer(conf, nil); cfg.HTTP.Login == nil && (authorizer != nil || err != nil) {
		return Config{}, fmt.Errorf("conf key %s needs %s or %s to identify callers", config.NimbusAuthorizer, config.UiFilter, config.LogviewerFilter)
	}
	cfg.host, err = config.Hostname(conf)
	return cfg, err
}

// Deps is what a Server stands on.
type Deps struct {
	Listeners httpd.Listeners // Run closes them
	Files     *fdlimit.Share  // one is taken for each connection; nil gives without end
	Log       *zap.Logger
}

// Server is the logviewer of a machine.
type Server struct {
	cfg                  Config
	deps                 Deps
	reading, large, many turns
}

// New makes a Server; it starts nothing.
func New(cfg Config, deps Deps) *Server {
	return &Server{cfg: cfg, deps: deps, reading: make(turns, maxReading), large: make(turns, maxLarge), many: make(turns, maxLarge)}
}

// Run answers until ctx ends, and cleans where logviewer.cleanup.interval.secs is set. Requests that are under way then are cut off.
func (s *Server) Run(ctx context.Context) error {
	return s.cfg.HTTP.Plugins.Around(ctx, s.deps.Log, s.run, s.deps.Listeners.Close)
}

func (s *Server) run(ctx context.Context) error {
	conf, log := s.cfg.conf, s.deps.Log
	log.Info("logs are served", zap.String("address", s.deps.Listeners.URL()))
	if s.cfg.HTTP.Login == nil && len(conf.Strings(config.LogsUsers))+len(conf.Strings(config.LogsGroups)) > 0 {
		log.Warn("everybody may read all logs: logs.users and logs.groups apply only with ui.filter or logviewer.filter")
	}
	group, ctx := errgroup.WithContext(ctx)
	if c := cleanerOf(s.cfg, log); c.every > 0 {
		group.Go(func() error { return c.run(ctx) })
	}
	handler := sync.OnceValue(s.handler) // most logviewers are never asked
	lazy := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { handler().ServeHTTP(w, r) })
	group.Go(func() error { return s.cfg.HTTP.Serve(ctx, s.deps.Listeners, lazy, s.deps.Files, log) })
	return group.Wait()
}

// turns has a mark for each request that does a certain thing now.
type turns chan struct{}

func (t turns) take(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	select {
	case t <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (t turns) give() { <-t }
