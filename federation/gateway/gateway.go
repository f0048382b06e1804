// SPDX-License-Identifier: Apache-2.0

// This file defines the Gateway and its settings, and starts and stops its loops.

package gateway

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/balance"
	"github.com/gust-stream/gust/federation/edges"
	"github.com/gust-stream/gust/federation/internal/mirror"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/remotereplica"
	"github.com/gust-stream/gust/federation/roster"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/federation/stream"
	"github.com/gust-stream/gust/internal/disk/dirlock"
	"github.com/gust-stream/gust/internal/netio/trust"
	"github.com/gust-stream/gust/internal/security/audit"
	"github.com/gust-stream/gust/internal/security/certfiles"
	"github.com/gust-stream/gust/stateapi/peer"
	"github.com/gust-stream/gust/thrift/leader"
)

// These name the kinds of streams between gateways. They are sent over the network and must not change.
const (
	viewKind     = "view"
	sitePartKind = "share"
	tuplesKind   = "tuples"
	membersKind  = "members"
)

// Config holds the settings of a gateway.
type Config struct {
	Site    sites.Config
	Streams stream.Config
	// Introducers are the peers whose introductions the site accepts. nil stands for all.
	Introducers []string
	// Labelled has the sites that gust.federation.labels names.
	Labelled []string
	// Hostname is this machine's name, which only identifies it in messages and claims.
	Hostname string
	// Bind is the address on which the ports for this site listen, or "" for every interface.
	Bind string
	// Port is the port for other sites. With IsOpenToPeers, it listens on every interface although the site keeps to loopback.
	Port          int
	IsOpenToPeers bool
	// Trusted has the other hosts that may use the ports for workers without a login.
	Trusted trust.Networks
	// Dir holds the outbound tuple buffers, each of which is limited to Buffer bytes.
	Dir    string
	Buffer int64
	// StatePort is where the site's supervisors reach the remote replica store; 0 picks a free port. StateBytes limits the
	// replicas that are stored for other sites; 0 means no limit.
	StatePort  int
	StateBytes uint64
	// Retain is the longest time that a remote replica is kept after its topology has ended; 0 means no limit.
	Retain time.Duration
	// Standby names the standby of this site, or is "". Failover is how long another site may be unreachable before its standby
	// takes over its tasks.
	Standby  string
	Failover time.Duration
	Balance  balance.Config
	Election ElectionConfig
	// StateTLS encrypts the connections with this site's supervisors and other gateways, and may be nil. WorkerTLS has the keys
	// storm.messaging.netty.tls.*, for topologies whose workers use TLS.
	StateTLS  *peer.TLS
	WorkerTLS config.Conf

	certificates certfiles.Watch
}

// ConfigFrom reads the settings from conf. Relative directories are resolved against stormHome.
func ConfigFrom(conf config.Conf, stormHome, bind string) (Config, error) {
	site, err := sites.ConfigFrom(conf)
	if err == nil && site.Name == "" {
		err = fmt.Errorf("a gateway needs %s; gust site init NAME prints what goes into storm.yaml", config.GustSiteName)
	}
	contracts, contractsErr := balance.ConfigFrom(conf)
	election, electionErr := electionFrom(conf, bind)
	stateTLS, tlsErr := peer.TLSFrom(conf)
	hostname, _ := config.Hostname(conf) // Only an election needs it, and reports the error.
	return Config{
		certificates: certfiles.NewWatch(conf),
		Hostname:     hostname,
		StateTLS:     stateTLS,
		WorkerTLS:    workerTLS(conf),
		Election:     election,
		Standby:      conf.String(config.GustSiteStandby, ""),
		Introducers:  roster.IntroducersFrom(conf),
		Labelled:     labelledSites(conf),
		Failover:     time.Duration(conf.Int(config.GustSiteFailoverSecs, 0)) * time.Second,
		Balance:      contracts,
		Site:         site,
		Bind:         bind,
		Trusted:      config.TrustedNetworks(conf),
		Port:         int(conf.Int(config.GustFederationPort, 0)),
		Dir:          filepath.Join(config.LocalDir(conf, stormHome), "gateway"),
		Buffer:       conf.Int(config.GustGatewayBufferMb, 0) << 20,
		StatePort:    int(conf.Int(config.GustGatewayStatesPort, 0)),
		StateBytes:   uint64(max(conf.Int(config.GustGatewayStatesMaxMb, 0), 0)) << 20,
		Retain:       time.Duration(conf.Int(config.GustStateRetainSecs, 0)) * time.Second,
		Streams:      stream.ConfigFrom(conf, stormHome, bind),
	}, errors.Join(err, contractsErr, electionErr, tlsErr)
}

// Deps holds the dependencies of a gateway.
type Deps struct {
	Identity *sites.Identity
	Cluster  *cluster.State
	// Nimbus connects to the leading Nimbus of this site.
	Nimbus func(context.Context) (*leader.Nimbus, error)
	Log    *zap.Logger
	// ConfFiles lets the gateway follow changes of its peers and certificates.
	ConfFiles roster.Files
	// Audit records the changes of the peers, and may be nil.
	Audit *audit.Log
}

// Gateway connects one site to its peers.
type Gateway struct {
	Deps
	cfg  Config
	mesh *sites.Mesh
	hub  *stream.Hub
	// directory has the peers, and known what follows from them. The peers of cfg are only those at the start.
	directory *roster.Directory
	known     atomic.Pointer[acquaintance]
	// siteStore reads and writes the multi-site znodes in the cluster state.
	siteStore *sitestore.Store
	// stats, secrets and peerEvents have their own locks.
	peerEvents peerEvents
	stats      statsExchange
	secrets    secretCache
	// transfers has a semaphore, a chan struct{}, for each peer's name, so that a peer fetches only one site part at a time.
	transfers sync.Map
	// staged has the result of stagedOf for each peer's name.
	staged sync.Map
	// stateCalls has one for each peer's streams with requests about keyed state.
	stateCalls sync.Map
	// reliedOn has the last result of relations, and is nil until there is one.
	reliedOn atomic.Pointer[roster.Relations]
	// polledHoldings is set after the first call of readHoldings.
	polledHoldings atomic.Bool
	// replicaStore is nil until the site first needs a remote replica store.
	replicaStore atomic.Pointer[remotereplica.Store]
	// spans holds the site's multi-site topologies, and is nil until they have been read. The slice is never changed in place.
	// It is replaced under mu, so a holder of mu finds an entry in borders or carriers for each running topology. The remote replica
	// store reads it without mu.
	records atomic.Pointer[[]multisite.Record]

	// In a site with several gateways, the Gateway that New returns only takes part in the election, and has candidate. It creates
	// another Gateway for each term that it wins, which has term and does the work. Otherwise both are nil.
	candidate *candidate
	term      *term
	// ownDisk is shared by all terms.
	ownDisk *diskWatch
	// mirrors has the standbys of a term, and is nil without one.
	mirrors *mirror.Set

	// mu guards the fields below. The values behind load and slots and the inner maps of refused are replaced and never
	// changed in place, so they remain usable after mu is released.
	mu sync.Mutex
	// borders has the border of each running multi-site topology, by topology id.
	borders map[string]*borderRunner
	// carriers takes its place for dataflows.
	carriers map[string]*carrierRunner
	// load is the last measurement of the site's load. It is nil if balancing is off or the measurement failed.
	load *balance.Site
	// slots is the number of free slots, or nil while it is not needed or not known.
	slots *int
	// room is the same for the free resources.
	room *multisite.Room
	// peerViews has the last view of each peer. It is kept when the peer becomes unreachable.
	peerViews map[string]multisite.View
	// refused says, by peer and topology id, why a step that the peer's view called for was not taken.
	refused map[string]map[string]string
	// holdings lists the keyed states of each site, as the peer or this site's Nimbus last reported them.
	holdings map[string]remotereplica.Reported
	// inherited has the replicas that the previous gateway reported for this site's remote replica store.
	inherited []multisite.Holding
}

// New returns a Gateway. It opens and starts nothing.
func New(cfg Config, deps Deps) *Gateway {
	deps.Log = deps.Log.Named("gateway")
	g := assemble(cfg, deps, nil)
	g.ownDisk = newDiskWatch(cfg.Dir)
	if len(cfg.Election.Hosts) > 0 {
		g.candidate = newCandidate(cfg, deps, g.ownDisk)
	}
	return g
}

// assemble returns a Gateway with all its parts. t is nil unless the gateway has been elected.
func assemble(cfg Config, deps Deps, t *term) *Gateway {
	if t != nil {
		cfg.Streams.Host = t.self.Host
	}
	g := &Gateway{
		term:      t,
		Deps:      deps,
		cfg:       cfg,
		siteStore: sitestore.New(deps.Cluster),
		borders:   map[string]*borderRunner{},
		carriers:  map[string]*carrierRunner{},
		peerViews: map[string]multisite.View{},
		refused:   map[string]map[string]string{},
		holdings:  map[string]remotereplica.Reported{},
	}
	g.directory = roster.NewDirectory(roster.Listed{Config: cfg.Site, Introducers: cfg.Introducers}, deps.Cluster.Nodes(), deps.ConfFiles, deps.Log)
	g.known.Store(newAcquaintance(g.directory.Current(), deps.Identity, cfg))
	g.hub = stream.NewHub(cfg.Streams, deps.Cluster, deps.Log)
	g.hub.SetAccounts(g.streamAccount)
	g.mesh = sites.NewMesh(cfg.Site, deps.Identity, map[string]sites.Handler{
		viewKind:           g.serveView,
		sitePartKind:       g.serveSitePart,
		tuplesKind:         g.receiveTuples,
		stream.Kind:        g.hub.Answer,
		remotereplica.Kind: g.receiveState,
		edges.Kind:         g.serveEdge,
		statsKind:          g.serveStats,
		membersKind:        g.serveMembers,
		stream.TunnelKind:  g.serveStateCalls,
	}, deps.Log)
	g.mesh.SetHost(invitations{g})
	g.mesh.SetUnaccepted(g.harmlessKinds())
	g.mesh.OnUnknownSite(g.noteUnknownSite)
	g.hub.SetPeers(streamPeers{g})
	g.hub.OnSubscribe(g.recordPublisher)
	if t != nil {
		g.siteStore = g.siteStore.During(t.number)
		g.hub.SetElected(g.siteStore, t.self)
		g.mirrors = mirror.NewSet(mirror.Config{
			Timeout: cfg.Election.Timeout, Lasts: t.acts, Gone: g.gone, RecordComplete: g.recordComplete, Log: deps.Log,
		})
		g.hub.SetMirrors(g.mirrors)
		g.mesh.SetTerm(t.number, t.lasts)
	}
	return g
}

// Run serves until ctx ends or the cluster state is closed. It may be called only once.
func (g *Gateway) Run(ctx context.Context) (err error) {
	if err := os.MkdirAll(g.cfg.Dir, 0o700); err != nil {
		return fmt.Errorf("gateway: %w", err)
	}
	held, err := dirlock.Try(g.cfg.Dir)
	if err != nil {
		return fmt.Errorf("gateway: %w", err)
	}
	defer func() { err = errors.Join(err, held.Release()) }()
	var watcher sync.WaitGroup
	defer watcher.Wait()
	watching, stopWatching := context.WithCancel(ctx)
	defer stopWatching()
	watcher.Go(func() { g.ownDisk.run(watching) })
	return g.runUntilLeft(ctx, g.serveOrStandBy)
}

func (g *Gateway) serveOrStandBy(ctx context.Context) error {
	if g.candidate != nil {
		return g.underOwnIdentity(ctx, g.candidate.run)
	}
	if err := g.checkAlone(ctx); err != nil {
		return err
	}
	return g.underOwnIdentity(ctx, g.serve)
}

// peerBind returns the address of the port for other sites.
func (cfg Config) peerBind() string {
	if cfg.IsOpenToPeers {
		return ""
	}
	return cfg.Bind
}

// listen opens the port that a conf key names.
func listen(ctx context.Context, key, host string, port int) (net.Listener, error) {
	ln, err := new(net.ListenConfig).Listen(ctx, "tcp", net.JoinHostPort(host, strconv.Itoa(port)))
	if err != nil {
		return nil, fmt.Errorf("gateway: open %s: %w", key, err)
	}
	return ln, nil
}

// serve acts for the site until ctx ends or the cluster state is closed.
func (g *Gateway) serve(ctx context.Context) error {
	if err := g.readPeers(ctx); err != nil {
		return err
	}
	ln, err := listen(ctx, config.GustFederationPort, g.cfg.peerBind(), g.cfg.Port)
	if err != nil {
		return err
	}
	g.Log.Info("gateway listens", zap.Stringer("address", ln.Addr()))
	var parts sync.WaitGroup
	defer parts.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	parts.Go(func() { g.mesh.Run(ctx, ln) })
	parts.Go(func() { g.serveStreams(ctx) })
	parts.Go(func() { g.reportLoop(ctx) })
	parts.Go(func() { g.failoverLoop(ctx) })
	parts.Go(func() { g.runReplicaStore(ctx) })
	parts.Go(func() { g.driveSlides(ctx) })
	parts.Go(func() { g.pollFreeSlots(ctx) })
	if g.cfg.Balance.Cores > 0 {
		parts.Go(func() { g.balanceLoop(ctx) })
	}
	parts.Go(func() { g.followPeers(ctx) })
	parts.Go(func() { g.followRelations(ctx) })
	parts.Go(func() { g.sendPeerEvents(ctx) })
	parts.Go(func() { g.presentInvitations(ctx) })
	return g.siteStore.WatchTopologies(ctx, func() { g.syncBorders(ctx, &parts) })
}
