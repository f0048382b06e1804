// SPDX-License-Identifier: Apache-2.0

// This file defines Hub, with its settings, its start and stop, and the creation and removal of streams.

package stream

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"sync"
	"time"

	"go.uber.org/zap"
	"golang.org/x/time/rate"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/internal/mirror"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/federation/stream/query"
	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/internal/netio/accept"
	"github.com/gust-stream/gust/internal/sys/clock"
)

const (
	maxStreams = 256
	// maxUnauthenticated limits the connections that have not sent the token yet.
	maxUnauthenticated = 128
	// scratchDir is the directory in which a stream is assembled before it is renamed into place, and to which it is
	// renamed for deletion. A crash therefore leaves a stream either complete or absent. It is not a valid stream name.
	scratchDir = ".aside"
)

// Config holds the settings of a Hub.
type Config struct {
	Site string
	// Dir holds a directory for each stream. The caller must keep other processes out of it.
	Dir string
	// Listen is the address on which to accept this site's clients. Host is the host name that is advertised to them.
	Listen, Host string
	// TLS encrypts the connections of those clients.
	TLS bool
}

// ConfigFrom reads the settings from conf. Relative directories are resolved against stormHome, and bind is the address on
// which all ports listen.
func ConfigFrom(conf config.Conf, stormHome, bind string) Config {
	host := bind
	if bind == "" || net.ParseIP(bind).IsUnspecified() {
		host, _ = config.Hostname(conf) // Without a name, clients connect to their own machine.
	}
	return Config{
		Site:   conf.String(config.GustSiteName, ""),
		Dir:    filepath.Join(config.LocalDir(conf, stormHome), "streams"),
		Listen: net.JoinHostPort(bind, strconv.FormatInt(conf.Int(config.GustGatewayStreamsPort, 0), 10)),
		Host:   conf.String(config.GustGatewayHost, host),
		TLS:    conf.Bool(config.GustGatewayStreamsTls, false),
	}
}

// Hub stores and serves the named streams of one site.
type Hub struct {
	cfg    Config
	log    *zap.Logger
	store  *sitestore.Store
	ledger sitestore.Ledger // nil unless the site has standby gateways
	// mirrors has those gateways, and may be nil.
	mirrors *mirror.Set
	// guarded is set if workers may not read the token, because ZooKeeper requires a login.
	guarded bool
	// accounts looks up the topologies that log in, and may be nil. refusals limits the warnings about failed logins.
	accounts func(ctx context.Context, topologyID string) (Account, error)
	refusals rate.Sometimes
	// peers is nil if grants are not bound to keys.
	peers Peers
	// onSubscribe is the function of OnSubscribe, and may be nil.
	onSubscribe func(ctx context.Context, site string) error

	mu      sync.Mutex              // guards streams; held while a stream is created or removed
	streams map[string]*ownedStream // nil before and after Run
	// removed has the ids of the streams that were removed last, and recorded is what the ledger has, or nil if that is not known.
	// Both are guarded by mu.
	removed  []string
	recorded *ledger
}

// NewHub returns a Hub. It opens and starts nothing.
func NewHub(cfg Config, state *cluster.State, log *zap.Logger) *Hub {
	return &Hub{
		cfg: cfg, store: sitestore.New(state), log: log.Named("streams"), guarded: state != nil && state.Authenticated(),
		refusals: rate.Sometimes{First: 10, Interval: 10 * time.Second},
	}
}

// Run serves until ctx ends. mesh connects to the other sites, and must have Answer as its handler for Kind.
func (h *Hub) Run(ctx context.Context, mesh *sites.Mesh) (err error) {
	var encryption *tls.Config
	endpoint := sitestore.StreamEndpoint{Token: rand.Text()}
	if h.cfg.TLS {
		if encryption, endpoint.Certificate, err = newCertificate(); err != nil {
			return fmt.Errorf("create the certificate for named streams: %w", err)
		}
	}
	ln, err := new(net.ListenConfig).Listen(ctx, "tcp", h.cfg.Listen)
	if err != nil {
		return fmt.Errorf("open %s: %w", config.GustGatewayStreamsPort, err)
	}
	if err := h.load(ctx); err != nil {
		return errors.Join(err, ln.Close())
	}
	_, port, _ := net.SplitHostPort(ln.Addr().String()) // A TCP address always has a port.
	endpoint.Address = net.JoinHostPort(h.cfg.Host, port)
	var parts sync.WaitGroup
	parts.Go(func() { h.keepReporting(ctx, endpoint) })
	parts.Go(func() { h.keepSaving(ctx) })
	accept.Serve(ctx, ln, maxUnauthenticated, func(conn net.Conn, known func()) {
		h.serveConn(ctx, conn, known, encryption, endpoint.Token, mesh)
	})
	parts.Wait()
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, o := range h.streams {
		err = errors.Join(err, o.save(), o.close(context.WithoutCancel(ctx)))
	}
	h.streams = nil
	return err
}

func (h *Hub) load(ctx context.Context) error {
	recorded, err := h.readLedger(ctx)
	if err != nil {
		return err
	}
	entries, err := os.ReadDir(h.cfg.Dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("list the named streams: %w", err)
	}
	streams := map[string]*ownedStream{}
	for _, e := range entries {
		if query.CheckName(e.Name()) != nil {
			continue
		}
		o := h.open(ctx, filepath.Join(h.cfg.Dir, e.Name()))
		streams[e.Name()] = o
		if o.fault != nil && ctx.Err() == nil {
			h.log.Error("stream cannot be used", zap.String("stream", o.name), zap.Error(o.fault))
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.streams = streams
	h.addRecorded(recorded)
	return nil
}

// keepReporting publishes the Hub's address and token in the cluster state, and then the status of its streams. It writes
// the status only when it has changed, so a site without streams causes no periodic writes.
func (h *Hub) keepReporting(ctx context.Context, endpoint sitestore.StreamEndpoint) {
	for h.store.SetStreamEndpoint(ctx, endpoint) != nil || h.guarded && h.store.SetStreamAddress(ctx, endpoint) != nil {
		if clock.Wait(ctx, retryPause) != nil {
			return
		}
	}
	h.log.Info("named streams are served", zap.String("address", endpoint.Address))
	var written []query.Status
	for again := true; again; again = clock.Wait(ctx, sitestore.ReportInterval) == nil {
		if now := h.list(h.cfg.Site); !reflect.DeepEqual(now, written) {
			if err := h.store.SetStreams(ctx, now); err != nil {
				h.log.Debug("cannot write the status of the named streams", zap.Error(err))
				continue
			}
			written = now
		}
	}
}

func (h *Hub) keepSaving(ctx context.Context) {
	for again := true; again; again = clock.Wait(ctx, sitestore.ReportInterval) == nil {
		h.mu.Lock()
		err := h.writeLedger(ctx)
		h.mu.Unlock()
		if err != nil && ctx.Err() == nil {
			h.log.Warn("cannot record which gateway has the named streams; retrying", zap.Error(err))
		}
		h.reopenBroken(ctx)
		h.bindGrants()
		for _, o := range h.all() {
			if err := o.save(); err != nil {
				h.log.Warn("cannot save the positions of subscribers", zap.String("stream", o.name), zap.Error(err))
			}
		}
	}
}

func (h *Hub) all() []*ownedStream {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.SortedFunc(maps.Values(h.streams), func(a, b *ownedStream) int { return cmp.Compare(a.name, b.name) })
}

func (h *Hub) list(site string) []query.Status {
	list := []query.Status{}
	for _, o := range h.all() {
		if s, granted := o.status(site); granted {
			list = append(list, s)
		}
	}
	return list
}

// create creates a stream. It succeeds without effect if the stream exists with the same definition.
func (h *Hub) create(ctx context.Context, name string, d query.Definition) error {
	if err := errors.Join(query.CheckName(name), d.Check()); err != nil {
		return refusedError{err}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	switch o := h.streams[name]; {
	case o != nil && reflect.DeepEqual(o.terms.Definition, d):
		return h.writeLedger(ctx)
	case o != nil:
		return refusef("stream %s already exists with a different definition", o.name)
	case len(h.streams) >= maxStreams:
		return refusef("a site can have at most %d streams", maxStreams)
	}
	dir, draft := filepath.Join(h.cfg.Dir, name), filepath.Join(h.cfg.Dir, scratchDir)
	t := terms{Version: termsVersion, ID: rand.Text(), Definition: d}
	if err := cmp.Or(os.RemoveAll(draft), os.MkdirAll(draft, 0o700), t.write(draft)); err != nil {
		return err
	}
	if err := os.Rename(draft, dir); err != nil {
		return err
	}
	o := h.open(ctx, dir)
	h.streams[name] = o
	return errors.Join(o.fault, regularfile.SyncDir(h.cfg.Dir), regularfile.SyncDir(filepath.Dir(h.cfg.Dir)), h.writeLedger(ctx))
}

func (h *Hub) remove(ctx context.Context, name string) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	o, rest := h.streams[name], filepath.Join(h.cfg.Dir, scratchDir)
	if o == nil {
		return nil // A concurrent request has removed it.
	}
	if err := h.unregister(ctx, name); err != nil || o.elsewhere != nil {
		return err
	}
	_ = o.close(ctx) // A failed write does not matter, since the files are deleted.
	return errors.Join(os.RemoveAll(rest), os.Rename(o.dir, rest), regularfile.SyncDir(h.cfg.Dir), os.RemoveAll(rest))
}
