// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file creates a supervisor, and defines the order in which its parts start and stop.

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/remotereplica"
	"github.com/gust-stream/gust/internal/control/assignfence"
	"github.com/gust-stream/gust/internal/control/tap"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/control/workertoken"
	"github.com/gust-stream/gust/internal/disk/dirlock"
	"github.com/gust-stream/gust/internal/security/audit"
	"github.com/gust-stream/gust/internal/security/authz/javaplugin"
	"github.com/gust-stream/gust/internal/security/certfiles"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/internal/sys/fdlimit"
	"github.com/gust-stream/gust/localstate"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/supervisor/container"
	"github.com/gust-stream/gust/supervisor/internal/addresses"
	"github.com/gust-stream/gust/supervisor/internal/cgroup"
	"github.com/gust-stream/gust/supervisor/internal/members"
	"github.com/gust-stream/gust/supervisor/internal/statehost"
	"github.com/gust-stream/gust/supervisor/localizer"
	"github.com/gust-stream/gust/supervisor/slot"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/thrift/witness"
)

// ClusterState is what a supervisor needs of the cluster state; *cluster.State is one.
type ClusterState interface {
	// SetSupervisor writes the supervisor's entry, which lives as long as the session.
	SetSupervisor(ctx context.Context, id string, info *storm.SupervisorInfo) error
	// Supervisor returns the entry of another supervisor, or nil if it has none.
	Supervisor(ctx context.Context, id string) (*storm.SupervisorInfo, error)
	// Sessions signals each time a session was established.
	Sessions() <-chan struct{}
	// ProfileRequests returns the pending profile requests for a topology's workers.
	ProfileRequests(ctx context.Context, topologyID string) ([]*storm.ProfileRequest, error)
	// RemoveProfileRequest removes a finished request.
	RemoveProfileRequest(ctx context.Context, topologyID string, request *storm.ProfileRequest) error
	// SetStateReport writes which keyed states a supervisor has. StateReports returns the reports of all supervisors.
	SetStateReport(ctx context.Context, supervisorID string, report statestore.Inventory) error
	StateReports(ctx context.Context) (map[string]statestore.Inventory, error)
	StateControl
	MoveControl
	remotereplica.Cluster
}

// StateControl is what supervisors and Nimbus exchange about the replicas of keyed state; see package cluster.
type StateControl interface {
	WatchStateKey(ctx context.Context, changed func(key []byte)) error
	SetStatePeer(ctx context.Context, supervisorID string, peer statestore.Host) error
	RemoveStatePeer(ctx context.Context, supervisorID string) error
	StatePeer(ctx context.Context, supervisorID string) (statestore.Host, bool, error)
	StateWord(ctx context.Context, name stateapi.Name) (statestore.Record, error)
	ReportCopies(ctx context.Context, report replica.Report) error
	WithdrawCopyReports(ctx context.Context, supervisorID string) error
	WatchStateLetters(ctx context.Context, supervisorID string, take func(replica.SetRecord)) error
}

// Supervisor runs the workers of one machine.
type Supervisor struct {
	cfg          Config
	state        ClusterState
	log          *zap.Logger
	origin       time.Time
	roomDue      time.Time // see reportRoom
	certificates certfiles.Watch
	nimbus       *nimbus
	blobs        *localizer.Localizer
	store        *localstate.Store
	workers      *container.Launcher
	groups       *cgroup.Manager // nil without resource limits
	board        *board
	states       *statehost.Host
	server       *rpc.Server
	peers        rpc.ClientConfig // for calls to other supervisors
	poll         chan struct{}    // signals that assignments should be polled now
	ready        chan struct{}    // closed when Run serves
	leaving      chan struct{}    // closed when the hand-over begins
	settled      atomic.Bool      // see Settled
	heard        atomic.Bool      // set if Nimbus accepted the last report of heartbeats

	peerNames addresses.Peers
	zookeeper members.List

	accessPlugins *javaplugin.Plugins // runs the Java classes that decide about callers, if there are any

	// Set by prepare, before any goroutine runs.
	id           string
	stormOptions string
	serverPort   int
	// secret is set by logIn, before the entry is written. It is "" in most clusters.
	secret string

	mu          sync.Mutex
	assignments map[string]*storm.Assignment // the last that Nimbus sent; nil before the first
	pushes      int                          // how often Nimbus pushed
	saved       map[int]*storm.LocalAssignment
	cleared     bool                  // all orphaned workers have been dealt with
	ports       map[int]*port         // by number
	given       map[int]slot.Assigned // the last assignment sent to each port
	start       func(*port)           // runs a port; nil before Run
}

// Deps are a supervisor's dependencies.
type Deps struct {
	// Cluster is closed by whoever opened it, after Run has ended.
	Cluster ClusterState
	// Files is the share of file descriptors for Thrift connections. If it is nil, only the connection limit applies.
	Files *fdlimit.Share
	// StateFiles is the share of file descriptors for clients of keyed state.
	StateFiles *fdlimit.Share
	// Audit receives the decisions about callers. It may be nil.
	Audit *audit.Log
	Log   *zap.Logger
}

// New makes a supervisor. It reads its credentials, but opens no port and starts nothing.
func New(cfg Config, deps Deps) (*Supervisor, error) {
	settings, err := cfg.readThriftSettings()
	if err := errors.Join(cfg.check(), err); err != nil {
		return nil, fmt.Errorf("configure supervisor: %w", err)
	}
	cfg.State.Files = deps.StateFiles
	cfg.State.FreeOnStop = cfg.KillWorkersOnStop
	logger := deps.Log.Named("supervisor")
	n := newNimbus(cfg)
	n.cfg = settings.nimbus.Leader(n.cfg)
	groups := cgroup.New(cfg.Conf, logger.Named("cgroup"))
	s := &Supervisor{
		cfg: cfg, state: deps.Cluster, log: logger, origin: time.Now(), nimbus: n, peers: settings.peers, groups: groups,
		certificates: certfiles.NewWatch(cfg.Conf),
		blobs: localizer.New(localizer.Config{
			Layout:     cfg.Layout,
			Users:      cfg.Users,
			MayRead:    n.ownerMayRead(cfg.Conf),
			Threads:    int(cfg.Conf.Int(config.SupervisorBlobstoreDownloadThreadCount, 0)),
			CheckEvery: time.Duration(cfg.Conf.Int(config.SupervisorLocalizerUpdateBlobIntervalSecs, 0)) * time.Second,
			CleanEvery: time.Duration(cfg.Conf.Int(config.SupervisorLocalizerCleanupIntervalMs, 0)) * time.Millisecond,
			Tries:      int(cfg.Conf.Int(config.SupervisorBlobstoreDownloadMaxRetries, 0)),
			CacheBytes: cfg.Conf.Int(config.SupervisorLocalizerCacheTargetSizeMb, 0) << 20,
		}, n, logger),
		store: localstate.NewWithBackup(cfg.Layout.State(), time.Now, logger),
		workers: container.New(container.Config{
			Layout: cfg.Layout, Users: cfg.Users, Environ: withSocket(cfg.Environ, cfg.State),
			ClassData: cfg.Conf.Bool(config.GustWorkerCdsEnabled, true), CacheDir: cfg.CacheDir, Groups: groups,
			OutputBytes: cfg.Conf.Int(config.GustSupervisorLogMaxBytes, 0),
			OutputKeep:  int(cfg.Conf.Int(config.GustSupervisorLogMaxFiles, 0)),
		}, logger),
		board: newBoard(), poll: make(chan struct{}, 1), ready: make(chan struct{}), leaving: make(chan struct{}),
		ports: map[int]*port{}, given: map[int]slot.Assigned{},
		peerNames: addresses.Peers{Lookup: addresses.SystemLookup, Now: time.Now},
		zookeeper: members.From(cfg.Conf),
	}
	s.states = newStateHost(cfg, deps.Cluster, s.blobs.Downloading, logger.Named("state"))
	processor := storm.NewSupervisorProcessor(&service{s})
	witness.ServeOrAbstain(processor, s.lives)
	endingCall().Serve(processor, s.answerEnding)
	update.PrepareCall().Serve(processor, s.prepareUpdate)
	tap.WorkerCall().Serve(processor, s.tapWorker)
	relay.Serve(processor, s.states)
	assignfence.Guard(processor, &service{s}, s.askNow)
	settings.server.Files = deps.Files
	if keys, ok := deps.Cluster.(workertoken.Keys); ok { // The real cluster state has this method. Without it, tokens are refused.
		settings.tokens.Use(keys)
	}
	if err := s.protect(&settings.server, deps); err != nil {
		return nil, fmt.Errorf("configure supervisor: %w", err)
	}
	s.server = rpc.New(settings.server, processor, logger.Named("thrift"))
	return s, nil
}

// Ready is closed when Run has begun to serve.
func (s *Supervisor) Ready() <-chan struct{} { return s.ready }

// ID is the supervisor's id, "" before Ready.
func (s *Supervisor) ID() string { return s.id }

// Addr is where the Thrift server listens; an error before Ready.
func (s *Supervisor) Addr() (net.Addr, error) { return s.server.Listen() }

// Run serves until ctx ends or the machine is found unhealthy; in that case the error wraps ErrUnhealthy and no worker is
// left. Otherwise workers are left running, unless Config.KillWorkersOnStop is set. While another supervisor works in the
// same local directory, it waits. With Config.InContainer, it hands its work over after ctx has ended.
func (s *Supervisor) Run(ctx context.Context) error {
	if s.cfg.InContainer {
		return s.runAndHandOver(ctx, s.lockAndRun)
	}
	return s.lockAndRun(ctx)
}

func (s *Supervisor) lockAndRun(ctx context.Context) error {
	err := s.takeOver()
	if err == nil {
		err = s.cfg.shareDirs()
	}
	if err != nil {
		return errors.Join(fmt.Errorf("start supervisor with %s: %w", config.SupervisorRunWorkerAsUser, err), s.server.Close())
	}
	held, err := dirlock.Take(ctx, s.cfg.Layout.Supervisor(), func(busy *dirlock.BusyError) {
		s.log.Warn("another supervisor uses the same "+config.StormLocalDir+"; waiting for it to exit",
			zap.String("dir", busy.Dir), zap.Int("pid", busy.PID))
	})
	if err != nil {
		return fmt.Errorf("start supervisor: %w", err)
	}
	err = s.accessPlugins.Around(ctx, s.log, s.run, func() { _ = s.server.Close() }) // The error that prevented the start matters more.
	return errors.Join(err, held.Release())
}

func (s *Supervisor) run(ctx context.Context) error {
	if err := s.prepare(); err != nil {
		return errors.Join(fmt.Errorf("start supervisor: %w", err), s.server.Close())
	}
	defer s.nimbus.close()
	// The process watcher and the state server outlive the ports, which may kill their workers as they stop.
	return outlivedBy(ctx, s.workers.Run, func(ctx context.Context) error {
		return s.underOwnID(ctx, func(ctx context.Context) error {
			s.workers.PrepareClassData(s.command(container.Command{}).Host)
			return outlivedBy(ctx, func(ctx context.Context) error { return s.states.Run(ctx, s.id) }, s.serve)
		})
	})
}

// outlivedBy calls work, and runs base until that has returned.
func outlivedBy(ctx context.Context, base, work func(context.Context) error) error {
	below, stopBelow := context.WithCancel(context.WithoutCancel(ctx))
	defer stopBelow()
	var lower errgroup.Group
	lower.Go(func() error { return base(below) })
	err := work(ctx)
	stopBelow()
	return errors.Join(err, lower.Wait())
}

// serve runs everything that ends with ctx.
func (s *Supervisor) serve(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	s.mu.Lock()
	s.start = func(p *port) { group.Go(func() error { return p.run(ctx) }) }
	s.mu.Unlock()
	orphans := s.recover(ctx)
	group.Go(func() error { return s.server.Run(ctx) })
	group.Go(func() error { return s.blobs.Run(ctx) })
	group.Go(func() error { return s.publishInfo(ctx) })
	group.Go(func() error { return s.reportBeats(ctx) })
	group.Go(func() error { return s.reportSymptoms(ctx) })
	group.Go(func() error { return s.pollAssignments(ctx) })
	group.Go(func() error { return s.followProfiles(ctx) })
	group.Go(func() error { return s.prepareMigrations(ctx) })
	group.Go(func() error {
		s.killOrphans(ctx, orphans)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.cleared = true
		s.deliver()
		return nil
	})
	group.Go(func() error {
		err := s.cfg.Health.watch(ctx, s.log)
		if err != nil {
			s.giveUp()
		}
		return err
	})
	if s.cfg.InContainer {
		group.Go(func() error {
			s.guardContainer(ctx)
			return nil
		})
	}
	close(s.ready)
	s.log.Info("supervisor runs", zap.String("node", s.id), zap.Int("thrift_port", s.serverPort), zap.Ints("ports", s.cfg.Ports))
	return group.Wait()
}

// prepare makes the directories, reads the id and opens the Thrift port.
func (s *Supervisor) prepare() error {
	// JARs and the workers' startup files may hold secrets. Of the logs, each slot's directory is closed.
	err := errors.Join(os.MkdirAll(s.cfg.Layout.Supervisor(), 0o750), os.MkdirAll(s.cfg.Layout.Workers(), 0o750),
		os.MkdirAll(s.cfg.Layout.Artifacts, 0o755))
	if err != nil {
		return err
	}
	if err := s.cfg.closeLogs(); err != nil {
		s.log.Warn("other accounts may be able to read the logs of earlier workers", zap.Error(err))
	}
	if s.id, err = loadID(s.cfg.Layout, s.cfg.State.Dir, s.log); err != nil {
		return err
	}
	if s.stormOptions, err = config.StormOptions(s.cfg.Overrides); err != nil {
		return fmt.Errorf("pass overrides on to workers: %w", err)
	}
	addr, err := s.server.Listen()
	if err != nil {
		return fmt.Errorf("open %s: %w", config.SupervisorThriftPort, err)
	}
	tcp, ok := addr.(*net.TCPAddr)
	if !ok {
		return fmt.Errorf("listen on %s: not a TCP address", addr)
	}
	s.serverPort = tcp.Port
	return nil
}

// giveUp makes every port kill its worker when it stops.
func (s *Supervisor) giveUp() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range s.ports {
		p.killOnStop.Store(true)
	}
}
