// SPDX-License-Identifier: Apache-2.0

// This file has the server's settings and its life.

package ui

import (
	"context"
	"crypto/rand"
	"fmt"
	"strings"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/singleflight"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/httpd"
	"github.com/gust-stream/gust/internal/security/authz"
	"github.com/gust-stream/gust/internal/sys/fdlimit"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/ui/kafka"
)

// maxReading is how many requests read the cluster state at once. In "gust dev" they share their session with Nimbus.
const maxReading = 4

// Config is what a conf says about the UI.
type Config struct {
	// HTTP's Timeout also bounds the making of an answer.
	HTTP       httpd.Config
	Authorizer *httpd.Authorizer
	// GustVersion is the version of this program.
	GustVersion string

	conf      config.Conf // for the keys that answers repeat
	logviewer logLinks
	logSecret httpd.Secret
	mapper    authz.Mapper // nil if users are principals, or there is no login
	// logLogin logs in to logviewers that ask for Kerberos, if there is no logSecret.
	logLogin *httpd.Negotiator
}

// ConfigFrom reads a conf. It refuses one that asks for a protection that it cannot give, or everybody could do what is meant for some.
func ConfigFrom(conf config.Conf) (cfg Config, err error) {
	cfg = Config{conf: conf, logviewer: logLinksOf(conf)}
	if cfg.HTTP, err = httpd.ForUI(conf); err != nil {
		return Config{}, err
	}
	if cfg.Authorizer, err = httpd.ReadAuthorizer(conf, cfg.HTTP.Plugins); err != nil {
		return Config{}, err
	}
	cfg.logLogin = httpd.UINegotiator(conf)
	if cfg.HTTP.Login != nil && !strings.HasSuffix(conf.String(config.StormPrincipalTolocal, ""), ".DefaultPrincipalToLocal") {
		if mapper, err := authz.NewMapper(conf, cfg.HTTP.Plugins); err == nil {
			cfg.mapper = mapper
		}
	}
	if cfg.logSecret, err = httpd.ReadSecret(conf); err != nil {
		return Config{}, err
	}
	if cfg.Authorizer != nil && cfg.HTTP.Login == nil {
		return Config{}, fmt.Errorf("conf key %s needs %s to identify callers", config.NimbusAuthorizer, config.UiFilter)
	}
	return cfg, nil
}

// Deps is what a Server stands on.
type Deps struct {
	Listeners httpd.Listeners // Run closes them
	Nimbus    leader.Config
	// Cluster is the cluster state. Where it is nil, Run calls Connect and closes what that gives; Storm's routes do not wait for it.
	Cluster *cluster.State
	Connect func(context.Context) (*cluster.State, error)
	Files   *fdlimit.Share // one is taken for each connection; nil gives without end
	Log     *zap.Logger
}

// Server answers the REST API.
type Server struct {
	cfg     Config
	deps    Deps
	log     *zap.Logger
	pool    *pool
	flights singleflight.Group
	confs   confs
	kind    nimbusKind
	poller  poller
	hosts   knownHosts
	kafka   *kafka.Monitor
	secret  []byte // of CSRF tokens

	cluster   *cluster.State // may be read once connected is closed
	connected chan struct{}
	reading   chan struct{} // has a mark for each request that reads the cluster state
	searches  chan struct{} // has a mark for each search of a topology's logs
}

// New makes a Server; it starts nothing.
func New(cfg Config, deps Deps) *Server {
	s := &Server{
		cfg: cfg, deps: deps, log: deps.Log, pool: newPool(deps.Nimbus, cfg.principal), secret: []byte(rand.Text()), poller: newPoller(),
		cluster: deps.Cluster, connected: make(chan struct{}), reading: make(chan struct{}, maxReading), kafka: kafka.New(cfg.conf),
		searches: make(chan struct{}, maxSearches),
	}
	if s.cluster != nil {
		close(s.connected)
	}
	return s
}

// Run answers until ctx ends. Requests that are under way then are cut off.
func (s *Server) Run(ctx context.Context) error {
	return s.cfg.HTTP.Plugins.Around(ctx, s.log, s.run, s.deps.Listeners.Close)
}

func (s *Server) run(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	if s.deps.Cluster == nil {
		group.Go(func() (err error) {
			if s.cluster, err = s.deps.Connect(ctx); err == nil {
				close(s.connected)
			}
			return err
		})
	}
	s.log.Info("REST API is served", zap.String("address", s.deps.Listeners.URL()))
	group.Go(func() error { return s.cfg.HTTP.Serve(ctx, s.deps.Listeners, s.handler(), s.deps.Files, s.log) })
	err := group.Wait()
	s.pool.drop()
	if s.deps.Cluster == nil && s.cluster != nil {
		s.cluster.Close()
	}
	return err
}
