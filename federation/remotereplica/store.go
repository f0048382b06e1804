// SPDX-License-Identifier: Apache-2.0

// This file defines the remote replica store, and starts and stops it.

package remotereplica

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

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/federation/internal/mirror"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/peer"
	"github.com/gust-stream/gust/stateapi/shard"
)

// maintenanceInterval is the pause between two comparisons of the stored replicas with the placements.
const maintenanceInterval = 250 * time.Millisecond

// publishInterval is the pause between two calls of publishPort.
const publishInterval = 2 * time.Second

// Config holds the settings of a Store.
type Config struct {
	Site string
	// Dir holds the replicas. Their tables may take Most bytes in total; 0 means no limit.
	Dir  string
	Most uint64
	// Listen is the host:port for this site's supervisors.
	Listen string
	// TLS encrypts the connections of supervisors. It may be nil.
	TLS *peer.TLS
	// Spans returns the site's current multi-site topologies, and never an older version than before. It is called with the
	// Depot's lock held, so it must not call the Store.
	Spans func() []multisite.Record
	// Open opens a stream to the Store of another site, and returns once that has accepted the hello.
	Open func(ctx context.Context, site string, hello Hello) (net.Conn, error)
	// Holdings returns the keyed states that each site last reported. It may be nil.
	Holdings func() map[string]Reported
	// Retain is the longest time that a replica is kept after its topology has ended; 0 means no limit.
	Retain time.Duration
	// Ledger is nil unless the site has standby gateways.
	Ledger sitestore.Ledger
	// Mirrors has those gateways. It may be nil, and needs a Ledger.
	Mirrors *mirror.Set
	// Unconfirmed is told how many mirrors of the gateway on a host may be outdated, and are therefore not used. It may be nil.
	Unconfirmed func(host string, count int)
}

// GatewaysCluster is what a Store needs of its site's cluster state; see cluster.State.
type GatewaysCluster interface {
	StateWord(ctx context.Context, name stateapi.Name) (statestore.Record, error)
	StateWords(ctx context.Context) ([]statestore.Record, uint64, error)
	SetDepotPort(ctx context.Context, port int) error
	GatewayProof(ctx context.Context) ([]byte, error)
}

// Store is the remote replica store, which keeps replicas of other sites' keyed states on a gateway's disk. It is safe for
// concurrent use.
type Store struct {
	cfg     Config
	cluster GatewaysCluster
	log     *zap.Logger
	store   *shard.Store
	// bulkTurn and backlog are shared by the senders that forward replicas; see senderSource.
	bulkTurn chan struct{}
	backlog  atomic.Int64
	// mirrorTurn is like bulkTurn for the streams to standby gateways, and limits their memory.
	mirrorTurn chan struct{}
	// unindexed is set if readIndex has found no index.
	unindexed bool
	// proof is the secret with which supervisors authenticate. It is nil until publishPort has read it.
	proof atomic.Pointer[[]byte]
	// users counts the goroutines that use store, which is stopped only after they have ended.
	users sync.WaitGroup
	// sealMu serializes seal. It is taken before mu.
	sealMu sync.Mutex
	// ledgerMu serializes the writes of the ledger. It is taken before mu.
	ledgerMu sync.Mutex

	// mu guards the fields below, and the fields of every entry.
	mu      sync.Mutex
	fault   string // the error that ended Run
	open    bool   // whether new streams are accepted
	entries map[replicaKey]*entry
	mirrors map[replicaKey]*mirrored
	// leaving has the result of listLeaving by topology id. Only Listed and Leaving are set.
	leaving map[string]multisite.Keeping
	// loaded is set once the entries include those of the ledger. version counts the changes of the index, and recorded is the
	// version that the ledger has.
	loaded            bool
	version, recorded uint64
	// progressed is the time since which the index lacks an entry's Progress, or zero.
	progressed time.Time
}

// New returns a Store. It opens and starts nothing.
func New(cfg Config, state GatewaysCluster, log *zap.Logger) *Store {
	log = log.Named("depot")
	capacity := uint64(0)
	if cfg.Most > 0 {
		capacity = (cfg.Most>>28 + 4) << 30 // four times the limit and some headroom, in whole GiB
	}
	return &Store{
		cfg:        cfg,
		cluster:    state,
		log:        log,
		bulkTurn:   make(chan struct{}, 1),
		entries:    map[replicaKey]*entry{},
		leaving:    map[string]multisite.Keeping{},
		mirrors:    map[replicaKey]*mirrored{},
		mirrorTurn: make(chan struct{}, 1),
		// No worker reads these tables through shared memory, so the arena is a file on the disk. It occupies memory only while the
		// machine has some to spare.
		store: shard.New(shard.Config{
			Dir: filepath.Join(cfg.Dir, "store"), ArenaDir: cfg.Dir, NewArena: true, MemoryMax: cfg.Most, Capacity: capacity,
		}, log),
	}
}

// Run serves until ctx ends or the disk fails. It may be called only once.
func (d *Store) Run(ctx context.Context) (err error) {
	defer func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		if err != nil {
			d.fault = fmt.Sprintf("%.300s", err)
		}
	}()
	if err := d.readIndex(); err != nil {
		return err
	}
	if err := d.readLedger(ctx); err != nil {
		return err
	}
	return d.withStore(ctx, d.serveAndMaintain)
}

// withStore runs the store for as long as use runs, and calls use once the store is ready.
func (d *Store) withStore(ctx context.Context, use func(context.Context) error) error {
	storeCtx, stopStore := context.WithCancel(context.WithoutCancel(ctx))
	defer stopStore()
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return d.store.Run(storeCtx) })
	group.Go(func() error {
		defer stopStore()
		defer d.closeStreams()
		select {
		case <-d.store.Ready():
			return use(ctx)
		case <-ctx.Done():
			return nil
		}
	})
	return group.Wait()
}

// serveAndMaintain cleans up after the previous process, opens the port, and then maintains the replicas until ctx ends.
func (d *Store) serveAndMaintain(ctx context.Context) error {
	if err := d.removeLeftovers(ctx); err != nil {
		return err
	}
	if err := d.writeLedger(ctx); err != nil {
		return err
	}
	ln, err := new(net.ListenConfig).Listen(ctx, "tcp", d.cfg.Listen)
	if err != nil {
		return fmt.Errorf("open the port for keyed states: %w", err)
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	d.users.Go(func() { d.serve(ctx, ln) })
	d.mu.Lock()
	d.open = true
	d.syncMirrors()
	d.mu.Unlock()
	var published time.Time
	for again := true; again; again = clock.Wait(ctx, maintenanceInterval) == nil {
		callCtx, cancel := context.WithTimeout(ctx, callTimeout)
		if at, ok := ln.Addr().(*net.TCPAddr); ok && time.Since(published) > publishInterval {
			if d.publishPort(callCtx, at.Port) == nil {
				published = time.Now()
			}
		}
		records := d.cfg.Spans()
		err := errors.Join(d.deleteUnneeded(callCtx), d.handleArrivals(ctx, callCtx, records), d.listLeaving(callCtx, records), d.writeLedger(callCtx))
		cancel()
		if err != nil && ctx.Err() == nil {
			d.log.Warn("cannot maintain the remote replicas of keyed state; retrying", zap.Error(err))
			_ = clock.Wait(ctx, callTimeout)
		}
	}
	return nil
}

// publishPort writes the port to the cluster state, and reads the supervisors' secret from it. It is called repeatedly, because
// the cluster state can be wiped or restored.
func (d *Store) publishPort(ctx context.Context, port int) error {
	proof, err := d.cluster.GatewayProof(ctx)
	if err != nil {
		return err
	}
	d.proof.Store(&proof)
	if reader, ok := d.cluster.(portReader); ok {
		if known, _ := reader.DepotPort(ctx); known == port { // if the read fails, the port is written again
			return nil
		}
	}
	return d.cluster.SetDepotPort(ctx, port)
}

// portReader is an optional method of a GatewaysCluster. Other programs may implement that interface, so it cannot gain
// methods.
type portReader interface {
	DepotPort(ctx context.Context) (int, error)
}

// closeStreams refuses new streams, cancels the current ones, and waits until nothing uses the store.
func (d *Store) closeStreams() {
	d.mu.Lock()
	d.open = false
	d.syncMirrors()
	for _, e := range d.entries {
		if e.stream != nil {
			e.stream.cancel()
		}
	}
	d.mu.Unlock()
	d.users.Wait()
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.hasProgressToStore(0) {
		if err := d.writeIndex(); err != nil {
			d.log.Warn("cannot store the progress of the remote replicas", zap.Error(err))
		}
	}
	for _, e := range d.entries {
		if e.parked != nil {
			e.parked.adopting.Cancel() // The next start deletes a namespace that is already on the disk.
		}
	}
}
