// SPDX-License-Identifier: Apache-2.0

// The Nimbus type, and its start and stop.

package nimbus

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/roster"
	"github.com/gust-stream/gust/internal/security/audit"
	"github.com/gust-stream/gust/internal/security/authz/javaplugin"
	"github.com/gust-stream/gust/internal/sys/fdlimit"
	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/nimbus/blobstore"
	"github.com/gust-stream/gust/nimbus/internal/admission"
	"github.com/gust-stream/gust/nimbus/internal/autoscaling"
	"github.com/gust-stream/gust/nimbus/internal/blobsync"
	"github.com/gust-stream/gust/nimbus/internal/catalog"
	"github.com/gust-stream/gust/nimbus/internal/cleanup"
	"github.com/gust-stream/gust/nimbus/internal/credentials"
	"github.com/gust-stream/gust/nimbus/internal/defaultstorm"
	"github.com/gust-stream/gust/nimbus/internal/drain"
	"github.com/gust-stream/gust/nimbus/internal/election"
	"github.com/gust-stream/gust/nimbus/internal/engines"
	"github.com/gust-stream/gust/nimbus/internal/eventlog"
	"github.com/gust-stream/gust/nimbus/internal/failure"
	"github.com/gust-stream/gust/nimbus/internal/guard"
	"github.com/gust-stream/gust/nimbus/internal/health"
	"github.com/gust-stream/gust/nimbus/internal/migration"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/internal/patience"
	"github.com/gust-stream/gust/nimbus/internal/plugins"
	"github.com/gust-stream/gust/nimbus/internal/replication"
	"github.com/gust-stream/gust/nimbus/internal/rollout"
	"github.com/gust-stream/gust/nimbus/internal/scaleout"
	"github.com/gust-stream/gust/nimbus/internal/scheduling"
	"github.com/gust-stream/gust/nimbus/internal/sitecoord"
	"github.com/gust-stream/gust/nimbus/internal/states"
	"github.com/gust-stream/gust/nimbus/internal/statistics"
	"github.com/gust-stream/gust/nimbus/internal/summary"
	"github.com/gust-stream/gust/nimbus/internal/taps"
	"github.com/gust-stream/gust/thrift/rpc"
)

// Deps holds the dependencies of Nimbus. The caller opens Cluster and Blobs, and closes them.
type Deps struct {
	// Cluster is the session with the cluster state.
	Cluster *cluster.State
	// Blobs is the blob store; Run loads it.
	Blobs *blobstore.Store
	// Files limits the open files of this process. If it is nil, only the number of transfers is limited.
	Files *fdlimit.Pool
	Log   *zap.Logger
	// Audit receives the decisions about callers. It may be nil.
	Audit *audit.Log
	// ConfFiles lets Nimbus follow changes of gust.federation.peers.
	ConfFiles roster.Files
	// Now is the clock, or nil for time.Now. Ages use its monotonic reading.
	Now func() time.Time
}

// Nimbus is Storm's Thrift service of that name. It validates and answers calls, and connects the parts that do the background work.
// It is safe for concurrent use.
type Nimbus struct {
	cfg Config
	// cluster is fenced, so its writes fail unless this Nimbus leads. No part may get the session in any other form.
	cluster *cluster.State
	// unfenced is the same session for the writes that a standby makes too.
	unfenced znode.Conn
	states   *statestore.Store
	blobs    *blobstore.Store
	log      *zap.Logger
	now      func() time.Time

	// These are the parts. wiring.go connects and runs them, and DESIGN.md describes them.
	model        *model.Model
	events       *eventlog.Log
	election     *election.Elector
	detector     *failure.Detector
	patience     *patience.Judge
	scheduling   *scheduling.Loop
	replication  *replication.Controller
	stateCalls   *states.Service
	migration    *migration.Migrator
	rollout      *rollout.Controller
	drain        *drain.Drainer
	taps         *taps.Service
	autoscaling  *autoscaling.Controller
	multisite    *sitecoord.Coordinator
	scaleout     *scaleout.Controller
	statistics   *statistics.Cache
	health       *health.Monitor
	catalog      *catalog.Catalog
	blobsync     *blobsync.Replicator
	cleaner      *cleanup.Cleaner
	plugins      *plugins.Runner
	credentials  *credentials.Manager
	admission    *admission.Checker
	engines      *engines.Chooser
	summaries    *summary.Builder
	defaultStorm *defaultstorm.Keeper
	guard        *guard.Guard
	peers        *roster.Directory
	// accessPlugins runs the Java classes of the guard, if it has any.
	accessPlugins *javaplugin.Plugins
	// unguarded is the reason why the conf's access rules cannot be enforced, or nil.
	unguarded error

	server    *rpc.Server
	tls       *rpc.Server // nil if no TLS port is configured
	inbox     inbox
	history   *history
	transfers transfers

	started time.Time
	// submitted counts submits, and supplies the number in each topology id.
	submitted atomic.Int64
	// self is the address of this Nimbus. It is set once the port is known, before any part runs.
	self cluster.NimbusID
	// storing is held for reading while a submit is stored, and for writing while the model is loaded, so that a takeover cannot miss
	// a new topology. It is taken after the multi-site lock and before model.Model.Change.
	storing sync.RWMutex
}

// New returns a Nimbus. It opens and starts nothing.
func New(cfg Config, deps Deps) *Nimbus {
	now := deps.Now
	if now == nil {
		now = time.Now
	}
	log := deps.Log.Named("nimbus")
	state := deps.Cluster.Fenced()
	var n *Nimbus
	state = state.WithLogins(func(id string) string { return loginOf(n.model.ByID(id)) })
	n = &Nimbus{
		cfg:      cfg,
		cluster:  state,
		unfenced: deps.Cluster.Nodes(),
		states:   statestore.New(state),
		blobs:    deps.Blobs,
		log:      log,
		now:      now,
		inbox:    inbox{dir: filepath.Join(cfg.LocalDir, "nimbus", "inbox")},
		history:  newHistory(filepath.Join(cfg.LocalDir, "nimbus", "history"), log),
		started:  now(),
	}
	cfg.tokens.Use(state)
	n.peers = roster.NewDirectory(roster.Listed{Config: cfg.Site}, state.Nodes(), deps.ConfFiles, log)
	n.createParts()
	n.connectParts()
	n.createGuard(deps.Audit)
	share := func() *fdlimit.Share {
		if deps.Files == nil {
			return nil
		}
		return deps.Files.Share()
	}
	n.transfers = newTransfers(cfg.SessionTimeout, share)
	server := cfg.Server
	server.Files = share()
	server.MaxEncoded = rpc.LargeFrame
	server.Timed = true
	server.Encoded = n.encoded()
	server.Assembled = map[string]rpc.AssembledFunc{"getSupervisorAssignments": n.encodedAssignments}
	n.guard.Protect(&server, n.guard.Rules)
	n.server = rpc.New(server, explainUnreachable(n.processor()), n.log.Named("thrift"))
	if cfg.TLS != nil {
		secure := *cfg.TLS
		secure.Timed, secure.Guard, secure.Refused = true, server.Guard, server.Refused
		secure.Files, secure.Encoded, secure.Assembled = share(), server.Encoded, server.Assembled
		n.tls = rpc.New(secure, explainUnreachable(n.processor()), n.log.Named("thrift-tls"))
	}
	return n
}

// Ready reports whether this Nimbus is the leader, has read the cluster state and still has its session, so that it answers all calls.
func (n *Nimbus) Ready() bool { return n.election.Ready() }

// Standby reports whether another Nimbus is the leader and this one is waiting in the election.
func (n *Nimbus) Standby() bool {
	_, leader := n.model.Nimbuses() // Until there is one, Run may still be setting this Nimbus's address.
	return leader != "" && n.cluster.Epoch() != 0 && n.election.OtherLeader() != ""
}

// Listen binds the Thrift port and returns its address. Calls are answered once Run has started. Listen may be called again. With
// Config.TLSOnly, it is the same as ListenTLS.
func (n *Nimbus) Listen() (net.Addr, error) {
	if n.unguarded != nil {
		return nil, fmt.Errorf("nimbus: %w", n.unguarded)
	}
	if n.cfg.tlsOnly() {
		return n.ListenTLS()
	}
	addr, err := n.server.Listen()
	if err != nil {
		return nil, fmt.Errorf("nimbus: open %s: %w", config.NimbusThriftPort, err)
	}
	if _, err := n.ListenTLS(); err != nil {
		return nil, errors.Join(err, n.server.Close())
	}
	return addr, nil
}

// ListenTLS is like Listen for the TLS port. It returns nil if none is configured.
func (n *Nimbus) ListenTLS() (net.Addr, error) {
	if n.tls == nil {
		return nil, nil //nolint:nilnil // the port is optional
	}
	addr, err := n.tls.Listen()
	if err != nil {
		return nil, fmt.Errorf("nimbus: open %s: %w", config.NimbusThriftTlsPort, err)
	}
	return addr, nil
}

// closePorts closes the ports of a Nimbus that never served on them.
func (n *Nimbus) closePorts() error {
	if n.tls == nil {
		return n.server.Close()
	}
	return errors.Join(n.server.Close(), n.tls.Close())
}

// Run serves until ctx ends or the cluster state is closed. It may be called once. It waits while another Nimbus uses the same local
// directory or blob store.
func (n *Nimbus) Run(ctx context.Context) error {
	return n.accessPlugins.Around(ctx, n.log, n.runLocked, func() { _ = n.closePorts() }) // The other error is the better one.
}

// run opens the ports, and serves. The caller holds the locks on the directories.
func (n *Nimbus) run(ctx context.Context) error {
	addr, err := n.Listen()
	if err != nil {
		return err
	}
	secure, err := n.ListenTLS()
	if err != nil {
		return err
	}
	n.log.Info("nimbus listens", zap.Stringer("address", addr), zap.Int("tls_port", portOf(secure)))
	n.self = cluster.NimbusID{Host: n.cfg.Host, Port: n.cfg.plainPort(addr), TLSPort: portOf(secure)}
	return underOwnAddress(ctx, n, func(ctx context.Context) error { return serve(ctx, n) })
}

// serve reads the local files, and runs the servers and the parts.
func serve(ctx context.Context, n *Nimbus) error {
	if err := n.blobs.Load(); err != nil {
		return errors.Join(fmt.Errorf("nimbus: %w", err), n.closePorts())
	}
	n.inbox.dropIncomplete(n.log)
	if err := n.history.load(); err != nil {
		n.log.Warn("the history of killed topologies is not readable; starting a new one", zap.Error(err))
	}
	if n.cfg.Site.Name != "" {
		_ = n.peers.Refresh(ctx) // Its job repeats this, and logs a failure.
	}
	defer n.transfers.close()
	group, ctx := errgroup.WithContext(ctx)
	if n.plugins.Start(ctx, group) { // A Nimbus that cannot load its plug-ins must not take part in the election.
		for _, job := range n.jobs() {
			group.Go(func() error { return job.Run(ctx) })
		}
	} else {
		group.Go(n.closePorts)
	}
	if err := group.Wait(); err != nil && !errors.Is(err, context.Canceled) {
		return fmt.Errorf("nimbus: %w", err)
	}
	return nil
}

func portOf(addr net.Addr) int {
	if tcp, ok := addr.(*net.TCPAddr); ok {
		return tcp.Port
	}
	return 0
}
