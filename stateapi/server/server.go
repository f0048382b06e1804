// SPDX-License-Identifier: Apache-2.0

// This file creates the server, opens its socket and accepts clients.

package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/internal/sys/fdlimit"
	"github.com/gust-stream/gust/internal/sys/platform"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/shard"
)

// Store is what the server needs from a store. *shard.Store implements it.
type Store interface {
	Ready() <-chan struct{}
	Open(ctx context.Context, d stateapi.Definition, resume uint64) (shard.Opened, error)
	Prepare(ctx context.Context, session uint64, txid int64, batch []byte) error
	Commit(ctx context.Context, session uint64, txid int64) (uint64, error)
	Write(ctx context.Context, session uint64, batch []byte) (uint64, error)
	Rollback(ctx context.Context, session uint64) error
	Get(ctx context.Context, session uint64, dst, key []byte) ([]byte, bool, error)
	Iterate(ctx context.Context, session, cursor uint64, want int) ([]shard.Entry, uint64, error)
	Drop(ctx context.Context, session uint64) error

	Namespaces() []shard.Info
	Remove(ctx context.Context, name stateapi.Name) error
	Restore(ctx context.Context, name stateapi.Name) error
	Verify(ctx context.Context) error
	Snapshot(ctx context.Context) error
}

const (
	// DefaultMaxClients is the default limit on connections.
	DefaultMaxClients = 32 << 10
	// DefaultMaxPending is the default limit on the total bytes of all clients' large requests in progress.
	DefaultMaxPending = 1 << 30

	// stopTime is how long running requests may continue when the server stops.
	stopTime = 2 * time.Second
	// watchEvery is the interval between checks for disconnected clients and removed files.
	watchEvery = time.Second
	// worthFreeing is the request size from which memory is returned to the operating system. That first
	// happens after firstFreeDelay without another such request, and is repeated at intervals that grow up to
	// maxFreeDelay.
	worthFreeing   = 8 << 20
	firstFreeDelay = 2 * time.Second
	maxFreeDelay   = time.Minute
	// acceptPause is the delay after a failed accept.
	acceptPause = 50 * time.Millisecond
)

// Config configures a Server.
type Config struct {
	// Socket is the path of the socket. Its directory must exist.
	Socket string
	// Shared lets every user of the machine connect and open the states that the user owns. Otherwise only the
	// socket's owner and root can connect.
	Shared bool
	// MaxClients limits the connections, and MaxPending the bytes of large requests in progress. 0 selects the
	// default.
	MaxClients int
	MaxPending int64
	// Files is the share of the open-file limit that connections may use. If it is nil, only MaxClients
	// applies.
	Files *fdlimit.Share
	// Opened, if set, is called for every session that is opened or resumed.
	Opened func(d stateapi.Definition, o shard.Opened)
}

// limits holds the timeouts for slow clients.
type limits struct {
	hello time.Duration // time allowed for a client's first message
	frame time.Duration // time allowed to transfer a frame once it has begun, plus a second for each MiB
}

// Server serves a Store. Create it with New.
type Server struct {
	refused atomic.Pointer[refusal] // the last request that failed for lack of memory or disk space

	cfg     Config
	limits  limits
	store   Store
	log     *zap.Logger
	self    int // this process's user id
	ready   chan struct{}
	pending budget

	// mu guards the fields below.
	mu       sync.Mutex
	clients  map[*client]struct{}
	stopping bool
}

// New makes a Server; it opens nothing.
func New(cfg Config, store Store, log *zap.Logger) *Server {
	cfg.MaxClients = cmp.Or(cfg.MaxClients, DefaultMaxClients)
	cfg.MaxPending = cmp.Or(cfg.MaxPending, DefaultMaxPending)
	return &Server{
		cfg:     cfg,
		limits:  limits{hello: 10 * time.Second, frame: 20 * time.Second},
		store:   store,
		log:     log,
		self:    os.Geteuid(),
		ready:   make(chan struct{}),
		pending: budget{left: cfg.MaxPending},
		clients: map[*client]struct{}{},
	}
}

// Ready is closed when clients can connect. Until the store is ready too, their requests fail with ErrNotReady.
func (s *Server) Ready() <-chan struct{} { return s.ready }

// Run serves until ctx ends. Requests that are running then get two seconds to finish.
func (s *Server) Run(ctx context.Context) error {
	listener, err := s.listen()
	if err != nil {
		return fmt.Errorf("open the state socket: %w", err)
	}
	close(s.ready)
	working, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	var group errgroup.Group
	group.Go(func() error {
		<-ctx.Done()
		return s.shutdown(listener, stop)
	})
	group.Go(func() error { return s.accept(working, listener, &group) })
	group.Go(func() error { return s.watch(working) })
	err = group.Wait()
	if ctx.Err() != nil && errors.Is(err, context.Canceled) {
		err = nil
	}
	return err
}

// listen creates the socket in a private directory, sets its mode, and renames it into place, so that no client
// ever sees it with other permissions. The rename replaces the socket of an earlier process. The caller must
// ensure that this process has ended.
func (s *Server) listen() (*net.UnixListener, error) {
	if len(s.cfg.Socket) > platform.MaxSocketPath {
		return nil, fmt.Errorf("%s is %d bytes long, a socket's path has at most %d",
			s.cfg.Socket, len(s.cfg.Socket), platform.MaxSocketPath)
	}
	dir, err := os.MkdirTemp(filepath.Dir(s.cfg.Socket), ".s")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // at worst an empty directory remains
	// The temporary path may be too long for a socket address, so reach the directory through its file
	// descriptor.
	held, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	defer held.Close() //nolint:errcheck // never written to
	fresh := filepath.Join(platform.ShortPath(held), "s")
	listener, err := net.ListenUnix("unix", &net.UnixAddr{Name: fresh, Net: "unix"})
	if err != nil {
		return nil, err
	}
	listener.SetUnlinkOnClose(false)
	mode := os.FileMode(0o600)
	if s.cfg.Shared {
		mode = 0o666
	}
	if err := errors.Join(os.Chmod(fresh, mode), os.Rename(fresh, s.cfg.Socket)); err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	return listener, nil
}

func (s *Server) accept(ctx context.Context, listener *net.UnixListener, group *errgroup.Group) error {
	for {
		conn, err := listener.AcceptUnix()
		switch {
		case errors.Is(err, net.ErrClosed):
			return nil
		case err != nil:
			s.log.Warn("could not accept a client of keyed state", zap.Error(err))
			if err := clock.Wait(ctx, acceptPause); err != nil {
				return nil //nolint:nilerr // the server stops
			}
			continue
		}
		c, err := s.admit(ctx, conn)
		if err != nil {
			s.log.Warn("refused a client of keyed state", zap.Error(err))
			_ = conn.Close() // it was never used
			continue
		}
		group.Go(func() error {
			c.serve()
			s.forget(c)
			return nil
		})
	}
}

// admit creates a client for a connection. If a limit is reached, it sends the reason and returns it.
func (s *Server) admit(ctx context.Context, conn *net.UnixConn) (*client, error) {
	peer, err := credentials(conn)
	if err != nil {
		return nil, err
	}
	c := newClient(ctx, s, conn, peer)
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.stopping:
		err = errStopping
	case len(s.clients) >= s.cfg.MaxClients:
		err = fmt.Errorf("%d clients are connected, which is the maximum: %w", len(s.clients), stateapi.ErrNotReady)
	case !s.cfg.Files.Take():
		err = fmt.Errorf("too many open files: %w", stateapi.ErrNotReady)
	default:
		s.clients[c] = struct{}{}
		return c, nil
	}
	c.stop()
	c.refuse(err)
	return nil, err
}

func (s *Server) forget(c *client) {
	s.cfg.Files.Give()
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.clients, c)
}

func (s *Server) all() []*client {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Keys(s.clients))
}

// shutdown stops accepting clients. It closes idle connections at once, and the others after their current
// request or after stopTime.
func (s *Server) shutdown(listener *net.UnixListener, stop context.CancelFunc) error {
	defer stop()
	err := listener.Close()
	s.mu.Lock()
	s.stopping = true
	s.mu.Unlock()
	for deadline := time.Now().Add(stopTime); ; {
		busy := 0
		for _, c := range s.all() {
			if !c.closeIdle() {
				busy++
			}
		}
		if busy == 0 || time.Now().After(deadline) {
			break
		}
		if err := clock.Wait(context.Background(), 5*time.Millisecond); err != nil { //nolint:contextcheck // ctx has ended
			break
		}
	}
	for _, c := range s.all() {
		c.close()
	}
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}

// watch cancels the requests of disconnected clients, and frees memory after huge requests.
func (s *Server) watch(ctx context.Context) error {
	for clock.Wait(ctx, watchEvery) == nil {
		for _, c := range s.all() {
			c.cancelIfHungUp()
		}
		if s.pending.shouldFree(time.Now()) {
			debug.FreeOSMemory()
		}
	}
	return nil
}

var errStopping = fmt.Errorf("the state server stops: %w", stateapi.ErrNotReady)
