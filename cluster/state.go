// SPDX-License-Identifier: Apache-2.0

// This file opens and closes the session.

package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-zookeeper/zk"
	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/internal/znode"
)

// ErrClosed is returned after Close.
var ErrClosed = errors.New("cluster state is closed")

// ErrTooLarge reports that a write exceeds MaxWrite. It was not sent, because the server would close the connection and so fail all other
// requests in progress.
var ErrTooLarge = znode.ErrTooLarge

// MaxWrite is the size limit of one write or batch in bytes: ZooKeeper's default jute.maxbuffer, less room for the headers.
const MaxWrite = znode.MaxWrite

// Config says where the cluster state is.
type Config struct {
	// Servers are host:port pairs (storm.zookeeper.servers and storm.zookeeper.port).
	Servers []string
	// Root is the parent of all znodes (storm.zookeeper.root), or "" for the server's root.
	Root string
	// SessionTimeout is the timeout to request from the server (storm.zookeeper.session.timeout). Zero means 20 s.
	SessionTimeout time.Duration
	// ConnectTimeout bounds the wait for the first session, and that of each request for a connection
	// (storm.zookeeper.connection.timeout); zero is 15 s.
	ConnectTimeout time.Duration
	// Retry says how requests are repeated after a lost connection; nil stands for Storm's defaults.
	Retry *Retry
	// Scheme and Auth authenticate the session when Scheme is not empty; znodes then have ACLs.
	Scheme string
	Auth   []byte
	// JAAS is the path of a JAAS file, or "". Its section Client has the SASL login, and znodes then have ACLs.
	JAAS string
	// JVMOptions may set the system properties by which ZooKeeper's Java client finds its JAAS section and the server's principal.
	JVMOptions []string
	// TLS encrypts the connections unless it is nil.
	TLS *TLS
	// SuperACL and DRPCACL are the identities of the daemons and of the DRPC servers as scheme:id (storm.zookeeper.superACL and .drpcACL).
	SuperACL, DRPCACL string
	// SupervisorACL is the identity of supervisors that have a login of their own (gust.zookeeper.supervisorACL), or "".
	SupervisorACL string
	// Guest is true for a client that may not be one of the daemons. It does not create the znodes that Storm's processes expect.
	Guest bool
	// Format is how Thrift structs are written. All formats are read.
	Format Format

	worker bool // the login is that of a topology
}

// State is a client of the cluster state. It opens a new session when its session has expired. It is safe for use by many goroutines.
type State struct {
	conn    *zk.Conn
	dial    *dialer
	session *session
	root    string
	acl     []zk.ACL
	log     *zap.Logger
	fence   *fence // nil unless the State comes from Fenced
	cfg     *Config
	login   func(topologyID string) string // nil unless the State comes from WithLogins
	// homeOwner has the identity that LogInToHome has proved. The copies of a State share it.
	homeOwner *atomic.Pointer[string]

	connectTimeout time.Duration
	retry          Retry
	format         Format

	done    chan struct{}
	drained chan struct{}
}

// firstComplaint is the delay before the first warning that the servers do not answer.
const firstComplaint = 1500 * time.Millisecond

// nodeMark is what Storm's processes put into nodes that have no payload.
func nodeMark() []byte { return []byte{7} }

// Connect opens a session, waits until the server answers, and makes the nodes that every Storm process expects. The
// error names the servers.
func Connect(ctx context.Context, cfg Config, log *zap.Logger) (*State, error) {
	return connect(ctx, cfg, net.DefaultResolver.LookupHost, log)
}

func connect(ctx context.Context, cfg Config, lookup lookupFunc, log *zap.Logger) (*State, error) {
	cfg = cfg.withDefaults()
	if len(cfg.Servers) == 0 {
		return nil, errors.New("connect to cluster state: no server is named (storm.zookeeper.servers)")
	}
	c, err := startClient(cfg, lookup, znode.MaxPayload, log)
	if err != nil {
		return nil, fmt.Errorf("connect to cluster state at %s: %w", strings.Join(cfg.Servers, ","), err)
	}
	s := &State{
		conn: c.conn, dial: c.dial, session: c.dial.session, root: strings.TrimSuffix(cfg.Root, "/"), acl: cfg.ACL(), log: log, cfg: &cfg,
		connectTimeout: cfg.ConnectTimeout, retry: *cfg.Retry, format: cfg.Format, done: make(chan struct{}), drained: make(chan struct{}),
		homeOwner: new(atomic.Pointer[string]),
	}
	go s.drain(c.events)
	ctx, cancel := context.WithTimeout(ctx, cfg.ConnectTimeout)
	var complaints sync.WaitGroup
	complaints.Go(func() { s.complain(ctx, cfg.Servers) })
	defer complaints.Wait()
	defer cancel()
	if err := s.open(ctx, c); err != nil {
		s.Close()
		return nil, fmt.Errorf("connect to cluster state at %s: %w", strings.Join(cfg.Servers, ","), err)
	}
	return s, nil
}

// complain logs at growing intervals that the servers do not answer, until ctx ends.
func (s *State) complain(ctx context.Context, servers []string) {
	started := time.Now()
	for pause := firstComplaint; clock.Wait(ctx, pause) == nil; pause *= 2 {
		s.log.Warn("cluster state does not answer, still trying", zap.Strings("servers", servers),
			zap.Duration("waited", time.Since(started).Round(time.Second)), zap.NamedError("last", s.dial.fault()))
	}
}

func (s *State) open(ctx context.Context, c client) error {
	if err := c.await(ctx, s.connectTimeout); err != nil || s.cfg.Guest {
		return err
	}
	return s.makeRoots(ctx)
}

// makeRoots creates the znodes that every Storm process expects. The requests run concurrently, so that the server can write several of
// them with one disk sync.
func (s *State) makeRoots(ctx context.Context) error {
	if err := s.mkdir(ctx, "/"); err != nil {
		return err
	}
	var group errgroup.Group
	for _, dir := range roots() {
		group.Go(func() error { return s.mkdir(ctx, dir) })
	}
	return group.Wait()
}

// Close ends the session; its ephemeral nodes vanish at once. Calls that are under way return an error.
func (s *State) Close() {
	select {
	case <-s.done:
		return
	default:
	}
	close(s.done)
	s.conn.Close() // waits a moment for the server to end the session
	s.dial.close()
	<-s.drained
}

// drain reads the events of the client library until the library has ended.
func (s *State) drain(events <-chan zk.Event) {
	defer close(s.drained)
	for range events {
		select {
		case <-s.done:
			return
		default:
		}
	}
}

// Sync waits until this client's server has caught up with the leader of its ensemble. Reads after it see every write that was applied
// before it, including one of this client whose answer was lost.
func (s *State) Sync(ctx context.Context) error {
	err := s.call(ctx, func() error {
		_, err := s.conn.Sync(s.root + stormsDir)
		return err
	})
	if err != nil {
		return fmt.Errorf("sync: %w", err)
	}
	return nil
}

// printer lets the client library write to zap.
type printer struct{ log *zap.SugaredLogger }

// Printf takes a line of the client library.
func (p printer) Printf(format string, args ...any) { p.log.Debugf(format, args...) }
