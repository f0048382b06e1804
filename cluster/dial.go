// SPDX-License-Identifier: Apache-2.0

// This file opens connections for the client library in the way that ZooKeeper's Java client does: a server's name is resolved for
// each attempt, and a server gets only its share of the session timeout to answer.

package cluster

import (
	"bufio"
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"go.uber.org/zap"
)

// stableAfter is how long a connection must have lasted for its loss to be followed by new attempts without a pause.
const stableAfter = time.Second

// lookupFunc resolves a host name to its addresses.
type lookupFunc func(ctx context.Context, host string) ([]string, error)

// dialer is the library's host provider and its dialer. The library opens one connection at a time.
type dialer struct {
	session *session
	lookup  lookupFunc
	creds   credentials
	// rejected gets an error when authentication has failed as often as there are servers.
	rejected chan error

	mu         sync.Mutex // guards all fields below
	servers    []string
	next       int       // index of the server to try next
	tried      int       // attempts since the last pause or the last stable connection
	connected  time.Time // when a server last granted a session
	conn       net.Conn  // the newest connection
	cancel     func()    // ends the attempt that is under way
	closed     bool
	err        error // why the last attempt failed, nil if it did not
	rejections int   // failed authentications since the last session
}

// Init takes the servers, which the library has shuffled. It resolves nothing, so that an unknown name does not hide the others.
func (d *dialer) Init(servers []string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.servers = servers
	return nil
}

// Len returns the number of servers.
func (d *dialer) Len() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.servers)
}

// Next returns the server to try, and whether all have failed, in which case the library pauses for a second.
func (d *dialer) Next() (server string, pause bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if pause = d.tried == len(d.servers); pause {
		d.tried = 0
	}
	d.tried++
	server, d.next = d.servers[d.next], (d.next+1)%len(d.servers)
	return server, pause
}

// Connected notes that a server granted a session. Connections that break at once count as failed attempts, so that a server that
// drops every client is not called in a tight loop.
func (d *dialer) Connected() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if time.Since(d.connected) >= stableAfter {
		d.tried = 0
	}
	d.connected, d.err, d.rejections = time.Now(), nil, 0
}

// dial connects to one of the addresses of a server, in random order. The timeout applies to each address.
func (d *dialer) dial(network, server string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), d.session.timeout()/time.Duration(d.Len()))
	defer cancel()
	d.mu.Lock()
	d.cancel = cancel
	if d.conn != nil {
		_ = d.conn.Close() // the library leaves open the connection on which it learnt that its session had expired
	}
	if d.closed {
		cancel()
	}
	d.mu.Unlock()

	conn, addresses, err := d.connect(ctx, network, server, timeout)
	if err != nil {
		d.failed(err)
		return nil, err
	}
	secured, login, err := d.creds.secure(ctx, conn, server)
	if err != nil {
		_ = conn.Close() // nothing of the session was sent
		d.failed(err)
		return nil, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.conn, d.err = conn, errNoAnswer
	if d.closed {
		_ = conn.Close() // the library notices this and stops
	}
	// One name can stand for a whole ensemble, as that of a headless service in Kubernetes does.
	share := d.session.timeout() / time.Duration(max(len(d.servers), addresses))
	return &serverConn{Conn: bufferedConn{secured, bufio.NewReader(secured)}, session: d.session, limit: share, login: login, failed: d.failed}, nil
}

// connect also returns how many addresses the server's name has.
func (d *dialer) connect(ctx context.Context, network, server string, timeout time.Duration) (net.Conn, int, error) {
	host, port, err := net.SplitHostPort(server)
	if err != nil {
		return nil, 0, err
	}
	addresses, err := d.lookup(ctx, host)
	if err != nil {
		return nil, 0, err
	}
	err = &net.DNSError{Name: host, Err: "no address", IsNotFound: true}
	tcp := &net.Dialer{Timeout: timeout}
	if max(d.Len(), len(addresses)) > 1 {
		leaveSilentMachines(tcp)
	}
	for _, i := range rand.Perm(len(addresses)) {
		var conn net.Conn
		if conn, err = tcp.DialContext(ctx, network, net.JoinHostPort(addresses[i], port)); err == nil {
			return conn, len(addresses), nil
		}
	}
	return nil, 0, err
}

// errNoAnswer is the error for a server that accepts the connection but does not answer.
var errNoAnswer = errors.New("connected, and no session yet")

// failed notes why an attempt failed. The library would only try again, so a failed authentication ends the wait for the first session.
// Later it is logged, at growing intervals, and the attempts go on, because the operator may renew a keytab or a certificate.
func (d *dialer) failed(err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.err = err
	if !errors.Is(err, ErrAuthentication) {
		return
	}
	d.rejections++
	switch {
	case d.connected.IsZero() && d.rejections == len(d.servers):
		d.rejected <- err
	case !d.connected.IsZero() && d.rejections&(d.rejections-1) == 0:
		d.session.log.Error("cannot authenticate with ZooKeeper, still trying", zap.Int("attempts", d.rejections), zap.Error(err))
	}
}

// fault says why the last attempt to connect failed. It is nil if that attempt succeeded.
func (d *dialer) fault() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.err
}

// close closes the newest connection and prevents further attempts, so that Close need not wait for an unresponsive server.
func (d *dialer) close() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.closed = true
	if d.cancel != nil {
		d.cancel()
	}
	if d.conn != nil {
		_ = d.conn.Close() // it may have ended already
	}
}
