// SPDX-License-Identifier: Apache-2.0

// This file has the server's settings, its life, and /metrics.

package monitor

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"fmt"
	"net/http"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/httpd"
	"github.com/gust-stream/gust/internal/sys/fdlimit"
	"github.com/gust-stream/gust/internal/telemetry/reporters"
)

const (
	// readTime bounds the readings of the cluster state for one answer. Prometheus waits 10 s unless it is told otherwise.
	readTime = 5 * time.Second
	// maxAnswers is how many answers are in memory at once, for those who read slowly.
	maxAnswers = 4

	livePath  = "/health/live"
	readyPath = "/health/ready"
)

// Config is what a conf says about a process's metrics.
type Config struct {
	HTTP httpd.Config
	// Version is that of gust_build_info. The default is the one that the go command has recorded, which a release lacks.
	Version string

	site       string
	bearerFile string
	// guarded is a key by which the conf asks who calls the UI; "" where there is none, or metrics are open in spite of it.
	guarded string
}

// ConfigFrom reads a conf; portKey is one of gust.metrics.*.port.
func ConfigFrom(conf config.Conf, portKey string) Config {
	cfg := Config{
		HTTP: httpd.ForMetrics(conf, portKey),
		site: conf.String(config.GustSiteName, ""), bearerFile: conf.String(config.GustMetricsBearerFile, ""),
	}
	cfg.HTTP.OpenPaths = []string{livePath, readyPath}
	switch authorizer, err := httpd.ReadAuthorizer(conf, nil); {
	case conf.Bool(config.GustMetricsOpen, false):
	case conf.String(config.UiFilter, "") != "":
		cfg.guarded = config.UiFilter
	case conf.String(config.LogviewerFilter, "") != "":
		cfg.guarded = config.LogviewerFilter
	case conf.Bool(config.UiHttpsNeedClientAuth, false):
		cfg.guarded = config.UiHttpsNeedClientAuth
	case authorizer != nil || err != nil:
		cfg.guarded = config.NimbusAuthorizer
	}
	return cfg
}

// daemon is one part of the process.
type daemon struct {
	name string
	// checks say whether it is ready; a nil one has none.
	checks func(context.Context) []check
	// collect adds its series. It is never called twice at once.
	collect func(context.Context, *scrape)
	// report returns its metrics for Storm's reporters. It may be nil, and may be called by several goroutines.
	report func() []reporters.Metric
	// directories are those that it needs room in, by the value of their label.
	directories map[string]string
	// readsOnly says that it works with full directories too.
	readsOnly bool
}

// Server answers for the daemons of a process. It is safe for concurrent use: daemons may be added while it runs.
type Server struct {
	cfg Config
	log *zap.Logger

	answering  chan struct{} // has a mark for each answer in memory
	collecting chan struct{} // has a mark while daemons are asked
	health     health

	mu      sync.Mutex
	daemons []daemon // guarded by mu; never changed in place
	started bool     // guarded by mu
}

// New makes a Server that is live and not ready; it starts nothing.
func New(cfg Config, log *zap.Logger) *Server {
	return &Server{cfg: cfg, log: log.Named("metrics"), answering: make(chan struct{}, maxAnswers), collecting: make(chan struct{}, 1)}
}

// Started says that all daemons were added. Until then the process is not ready.
func (s *Server) Started() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.started = true
}

func (s *Server) add(d daemon) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.daemons = append(slices.Clip(s.daemons), d)
}

func (s *Server) all() (daemons []daemon, started bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.daemons, s.started
}

// Run answers until ctx ends, and closes the listeners. Each connection takes one of files; nil gives without end.
func (s *Server) Run(ctx context.Context, l httpd.Listeners, files *fdlimit.Share) error {
	s.log.Info("metrics and health are served", zap.String("address", l.URL()))
	if s.cfg.guarded != "" && s.cfg.bearerFile == "" {
		s.log.Warn("/metrics is closed", zap.String("why", s.closed()))
	}
	return s.cfg.HTTP.Serve(ctx, l, http.HandlerFunc(s.route), files, s.log)
}

func (s *Server) route(w http.ResponseWriter, r *http.Request) {
	switch path := r.URL.Path; {
	case r.Method != http.MethodGet && r.Method != http.MethodHead:
		w.Header().Set("Allow", "GET, HEAD")
		httpd.Fail(w, http.StatusMethodNotAllowed, "this port is read-only")
	case path == "/metrics":
		s.metrics(w, r)
	case path == livePath || path == readyPath:
		s.reportHealth(w, r, path == readyPath)
	default:
		httpd.Fail(w, http.StatusNotFound, "this port has /metrics, /health/live and /health/ready")
	}
}

func (s *Server) closed() string {
	return fmt.Sprintf("metrics show all users' topologies, and %s is set: set %s, or %s to true", s.cfg.guarded, config.GustMetricsBearerFile, config.GustMetricsOpen)
}

// admit answers those who may not read metrics.
func (s *Server) admit(w http.ResponseWriter, r *http.Request) bool {
	if s.cfg.bearerFile == "" {
		if s.cfg.guarded != "" {
			httpd.Fail(w, http.StatusForbidden, s.closed())
		}
		return s.cfg.guarded == ""
	}
	token, err := os.ReadFile(s.cfg.bearerFile)
	if token = bytes.TrimSpace(token); err != nil || len(token) == 0 {
		httpd.Fail(w, http.StatusServiceUnavailable, "the file of "+config.GustMetricsBearerFile+" is empty or cannot be read")
		return false
	}
	shown, bearer := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	if want, got := sha256.Sum256(token), sha256.Sum256([]byte(shown)); !bearer || subtle.ConstantTimeCompare(want[:], got[:]) != 1 {
		w.Header().Set("WWW-Authenticate", `Bearer realm="gust"`)
		httpd.Fail(w, http.StatusUnauthorized, "metrics require the bearer token from the file in "+config.GustMetricsBearerFile)
		return false
	}
	return true
}

// metrics makes a registry for each answer, so that a daemon that nobody scrapes holds nothing.
func (s *Server) metrics(w http.ResponseWriter, r *http.Request) {
	if !s.admit(w, r) {
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), readTime)
	defer cancel()
	if !take(ctx, s.answering, w) {
		return
	}
	defer func() { <-s.answering }()
	if !take(ctx, s.collecting, w) {
		return
	}
	registry := prometheus.NewRegistry()
	for _, c := range []prometheus.Collector{s.collect(ctx), collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{})} {
		if err := registry.Register(c); err != nil {
			httpd.Fail(w, http.StatusInternalServerError, err.Error())
			return
		}
	}
	promhttp.HandlerFor(registry, promhttp.HandlerOpts{}).ServeHTTP(w, r)
}

// take puts a mark, or answers that there was no room in time.
func take(ctx context.Context, marks chan<- struct{}, w http.ResponseWriter) bool {
	select {
	case marks <- struct{}{}:
		return true
	case <-ctx.Done():
		httpd.Fail(w, http.StatusServiceUnavailable, "too many concurrent scrapes")
		return false
	}
}

// collect asks the daemons, and takes the caller's mark from collecting.
func (s *Server) collect(ctx context.Context) *scrape {
	defer func() { <-s.collecting }()
	out := newScrape(s.cfg.site)
	version := s.cfg.Version
	if info, ok := debug.ReadBuildInfo(); ok && version == "" {
		version = cmp.Or(info.Main.Version, "(devel)")
	}
	for _, c := range s.checks(ctx) {
		out.add("gust_check_ok", one(c.OK), c.Daemon, c.Name)
	}
	daemons, _ := s.all()
	seen := map[string]bool{}
	for _, d := range daemons {
		out.add("gust_build_info", 1, d.name, version)
		d.collect(ctx, out)
		for label, dir := range d.directories {
			if room, err := roomIn(dir); err == nil && !seen[label] { // an error fails the check of the disk
				seen[label] = true
				out.add("gust_disk_available_bytes", room.available, label)
				out.add("gust_disk_size_bytes", room.size, label)
			}
		}
	}
	out.add("gust_metrics_dropped_series", float64(out.dropped))
	out.add("gust_metrics_read_errors", float64(out.errors))
	return out
}
