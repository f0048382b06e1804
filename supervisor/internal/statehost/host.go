// SPDX-License-Identifier: Apache-2.0

// This file runs the state server, and restarts it after a failure or when the cluster key changes.

package statehost

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/federation/remotereplica"
	"github.com/gust-stream/gust/internal/sys/backoff"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/peer"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/server"
	"github.com/gust-stream/gust/stateapi/shard"
)

const (
	// minRetryPause and maxRetryPause bound the growing pause before the state server is restarted after a failure.
	minRetryPause = time.Second
	maxRetryPause = time.Minute
	// callTimeout limits one call to the cluster state.
	callTimeout = 10 * time.Second
	// leaveTimeout limits the call by which a stopping supervisor removes its entry. The cluster state may be stopping too.
	leaveTimeout = time.Second
	// maxFresh limits the length of Host.fresh.
	maxFresh = 10_000
)

// Config configures a Host.
type Config struct {
	// Server configures the state server. Its Dir is empty if keyed state is disabled.
	Server server.MachineConfig
	// Hostname is the name by which other supervisors reach this one. BindHost and Port are where it listens for them;
	// their zero values mean every address and any free port.
	Hostname, BindHost string
	Port               int
	// ReplicaBytes limits the bytes per second that are sent to build new replicas. 0 is no limit.
	ReplicaBytes int
	// Site is gust.site.name. If it is set, states can also be replicated to other sites.
	Site string
	// Domain is the failure domain of this machine.
	Domain string
	// TLS encrypts the connections to other supervisors and to the gateway. It may be nil.
	TLS *peer.TLS
	// Program returns the command that runs the Go program of the topology with an id, as the user of its workers.
	Program func(ctx context.Context, topologyID string) (*exec.Cmd, error)
	// Downloading reports whether the supervisor is fetching a blob. It may be nil.
	Downloading func() bool
}

// Cluster is what a Host needs of the cluster state. *cluster.State implements it and documents the methods.
type Cluster interface {
	Sessions() <-chan struct{}
	SetStateReport(ctx context.Context, supervisorID string, report statestore.Inventory) error
	StateReports(ctx context.Context) (map[string]statestore.Inventory, error)
	WatchStateKey(ctx context.Context, changed func(key []byte)) error
	SetStatePeer(ctx context.Context, supervisorID string, peer statestore.Host) error
	RemoveStatePeer(ctx context.Context, supervisorID string) error
	StatePeer(ctx context.Context, supervisorID string) (statestore.Host, bool, error)
	StateWord(ctx context.Context, name stateapi.Name) (statestore.Record, error)
	ReportCopies(ctx context.Context, report replica.Report) error
	WithdrawCopyReports(ctx context.Context, supervisorID string) error
	WatchStateLetters(ctx context.Context, supervisorID string, take func(replica.SetRecord)) error
	remotereplica.Cluster
}

// Host hosts the keyed state of one machine. It is safe for concurrent use.
type Host struct {
	cfg     Config
	cluster Cluster
	log     *zap.Logger
	calls   calls
	// replication is nil unless the replicas on this machine are open.
	replication atomic.Pointer[replication]
	// sessions returns the Host's subscription to new sessions. It cannot be cancelled, so successive state servers share it.
	sessions func() <-chan struct{}

	// peers is the replication of the latest state server, or nil.
	peers atomic.Pointer[peer.Peers]
	// crossSite is its cross-site replicator, or nil.
	crossSite atomic.Pointer[remotereplica.Replicator]

	// mu guards the fields below. No I/O happens while it is held.
	mu sync.Mutex
	// machine is the current state server. It is nil between a failure and the restart, whereas latest stays.
	machine, latest *server.Machine
	// fresh lists the states that have started empty here since the last poll of reportStates.
	fresh []stateapi.Definition
}

// New returns a Host. It opens nothing and starts nothing.
func New(cfg Config, state Cluster, log *zap.Logger) *Host {
	h := &Host{cfg: cfg, cluster: state, log: log}
	h.sessions = sync.OnceValue(func() <-chan struct{} { return h.cluster.Sessions() })
	h.cfg.Server.Opened = h.noteOpened
	return h
}

// Run serves keyed state for the supervisor with the id node until ctx ends. It returns at once if keyed state is disabled.
//
// Supervisors authenticate each other with a cluster key that a gust Nimbus creates. Run starts the state server only once
// it knows whether there is such a key, and restarts it whenever a different key appears. Without a key, as under Apache
// Storm's Nimbus, states are served without replication. A key that disappears is ignored: a wiped cluster state must not
// turn replication off.
func (h *Host) Run(ctx context.Context, node string) error {
	if h.cfg.Server.Dir == "" {
		return nil
	}
	group, ctx := errgroup.WithContext(ctx)
	keys := make(chan []byte)
	group.Go(func() error {
		var last []byte
		known := false
		err := h.cluster.WatchStateKey(ctx, func(key []byte) { // it is also called for each new session
			if known && (key == nil || bytes.Equal(key, last)) { // a wiped cluster state has none until Nimbus is back
				return
			}
			select {
			case keys <- key:
				last, known = key, true
			case <-ctx.Done():
			}
		})
		if ctx.Err() != nil || errors.Is(err, cluster.ErrClosed) {
			return nil //nolint:nilerr // stopping is not a failure
		}
		return err
	})
	group.Go(func() error {
		select {
		case key := <-keys:
			return h.serveForever(ctx, node, key, keys)
		case <-ctx.Done():
			return nil
		}
	})
	return group.Wait()
}

// serveForever runs the state server until ctx ends. It restarts the server at once for a new key or if its files were removed,
// and with a growing pause after any other failure.
func (h *Host) serveForever(ctx context.Context, node string, key []byte, keys <-chan []byte) error {
	for try := 0; ; try++ {
		began := time.Now()
		serving, stop := context.WithCancel(ctx)
		var newer []byte
		var waiting sync.WaitGroup
		waiting.Go(func() {
			select {
			case newer = <-keys:
				stop()
			case <-serving.Done():
			}
		})
		err := h.serve(serving, node, key)
		stop()
		waiting.Wait()
		if ctx.Err() != nil {
			return err
		}
		if newer != nil {
			key = newer
			continue
		}
		if errors.Is(err, server.ErrVanished) {
			h.log.Warn("rebuilding the files of keyed state; if a logout removed them, set RemoveIPC=no in logind.conf", zap.Error(err))
			try = 0
			continue
		}
		if time.Since(began) > maxRetryPause {
			try = 0
		}
		pause := backoff.Delay(minRetryPause, maxRetryPause, try)
		h.log.Error("the state server failed; tasks with keyed state wait until it restarts", zap.Error(err), zap.Duration("next_try_in", pause))
		if err := clock.Wait(ctx, pause); err != nil {
			return nil //nolint:nilerr // it was told to stop
		}
	}
}

// serve runs one state server until it fails or ctx ends.
func (h *Host) serve(ctx context.Context, node string, key []byte) error {
	m, err := server.NewMachine(h.cfg.Server, h.log)
	if err != nil {
		return err
	}
	if key == nil && h.wasReplicated() {
		key = []byte(rand.Text()) // no peer knows it, and no record names this machine, so states stay closed
		h.log.Warn("keyed states stay closed until a gust Nimbus leads, because they were replicated and the cluster state has no records of them",
			zap.String("to_run_without_a_gust_nimbus_remove", filepath.Join(h.cfg.Server.Dir, replicasDir)))
	}
	if key != nil {
		m.SetReplicator(h.newReplication(node, key, m))
	}
	h.setMachine(m)
	defer h.setMachine(nil)
	group, ctx := errgroup.WithContext(ctx)
	running, stopMachine := context.WithCancel(context.WithoutCancel(ctx))
	stopCalls := h.acceptCalls(ctx, key)
	group.Go(func() error { // requests use the store's memory, so they end first
		defer stopMachine()
		<-ctx.Done()
		stopCalls()
		return nil
	})
	group.Go(func() error { return m.Run(running) })
	group.Go(func() error {
		select {
		case <-m.Ready():
			h.log.Info("the state server is ready", zap.String("socket", m.Socket()), zap.String("dir", h.cfg.Server.Dir))
			h.reportStates(ctx, node, m.Store())
		case <-ctx.Done():
		}
		return nil
	})
	return group.Wait()
}

// wasReplicated reports whether this machine has served states under a gust Nimbus. Such states must not change without
// replication, because their replicas would miss the changes.
func (h *Host) wasReplicated() bool {
	_, err := os.Stat(filepath.Join(h.cfg.Server.Dir, replicasDir))
	return err == nil
}

func (h *Host) setMachine(m *server.Machine) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.machine = m; m != nil {
		h.latest = m
	}
}

// Machine returns the current state server, which may not be ready yet, or nil if none is running.
func (h *Host) Machine() *server.Machine {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.machine
}

// noteOpened remembers a state that has started empty, for warnOfFreshStates.
func (h *Host) noteOpened(d stateapi.Definition, o shard.Opened) {
	if o.Commit > 0 || o.Prepared {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.fresh) < maxFresh {
		h.fresh = append(h.fresh, d)
	}
}

func (h *Host) takeFresh() []stateapi.Definition {
	h.mu.Lock()
	defer h.mu.Unlock()
	fresh := h.fresh
	h.fresh = nil
	return fresh
}

// Store returns the states of which this supervisor is the primary, or nil while the state server is not ready.
func (h *Host) Store() *shard.Store {
	m := h.Machine()
	if m == nil {
		return nil
	}
	select {
	case <-m.Ready():
		return m.Store()
	default:
		return nil
	}
}
