// SPDX-License-Identifier: Apache-2.0

package edges

// This file joins the connections of one dataflow's workers to streams between sites.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"go.uber.org/zap"
	"golang.org/x/time/rate"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/format/edgeproto"
	"github.com/gust-stream/gust/internal/netio/accept"
	"github.com/gust-stream/gust/internal/netio/trust"
	"github.com/gust-stream/gust/internal/security/workerauth"
)

// Kind names the streams between gateways that carry edges. It is sent over the network and must not change.
const Kind = "edge"

const (
	// maxUnknown limits the connections to one port that have not sent a valid request.
	maxUnknown = 256
	// maxCalls limits the streams to one task. An inbox needs one, and a few more while its worker is being replaced.
	maxCalls = 8
	// dialTimeout is how long a local worker may take to accept a connection.
	dialTimeout = 3 * time.Second
)

// Config describes a dataflow and this site.
type Config struct {
	Site string
	Span multisite.Record
	// Bind is the address on which the ports for workers listen.
	Bind string
	// Trusted has the other hosts that may use the ports if the dataflow's workers have no login.
	Trusted trust.Networks
	// Open opens a stream to the Carrier of another site.
	Open func(ctx context.Context, site string, r edgeproto.Request) (net.Conn, error)
	// Guard returns the protection of the connections with this site's workers.
	Guard func(ctx context.Context) (client, server workerauth.Secure, _ error)
}

// Carrier carries the edges of one dataflow. Its methods may be called from any goroutine.
type Carrier struct {
	cfg      Config
	log      *zap.Logger
	refusals rate.Sometimes

	mu sync.Mutex // guards the fields below
	// client is valid while running is set.
	running bool
	client  workerauth.Secure
	workers map[int32]string
	calls   map[*call]bool
}

// call is a stream that leads to a task in this site.
type call struct {
	task    int32
	address string
	end     context.CancelFunc
}

// New returns a Carrier. It opens nothing.
func New(cfg Config, log *zap.Logger) *Carrier {
	return &Carrier{
		cfg: cfg, log: log.With(zap.String("topology_id", cfg.Span.ID)), refusals: rate.Sometimes{Interval: sites.Patience}, calls: map[*call]bool{},
	}
}

// Assign sets the addresses of the workers of this site's tasks. It ends the streams to tasks that have moved, whose inboxes then call again.
func (c *Carrier) Assign(workers map[int32]string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.workers = workers
	for one := range c.calls {
		if workers[one.task] != one.address {
			one.end()
		}
	}
}

// Run serves the ports for workers until ctx ends, and then ends all streams. After an error it may be called again.
func (c *Carrier) Run(ctx context.Context) error {
	client, server, err := c.cfg.Guard(ctx)
	if err != nil {
		return err
	}
	var serving sync.WaitGroup
	defer serving.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	for _, port := range slices.Compact(slices.Sorted(maps.Values(c.cfg.Span.Ports))) {
		ln, err := new(net.ListenConfig).Listen(ctx, "tcp", net.JoinHostPort(c.cfg.Bind, strconv.Itoa(port)))
		if err != nil {
			return fmt.Errorf("open a port for the workers of a dataflow: %w", err)
		}
		if server == nil {
			ln = trust.NewGate(c.cfg.Trusted, c.log).Guard(ln)
		}
		serving.Go(func() {
			accept.Serve(ctx, ln, maxUnknown, func(conn net.Conn, known func()) { c.serveWorker(ctx, conn, server, known) })
		})
	}
	c.setRunning(true, client)
	defer c.setRunning(false, nil)
	<-ctx.Done()
	return nil
}

func (c *Carrier) setRunning(running bool, client workerauth.Secure) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.running, c.client = running, client
	for one := range c.calls {
		one.end()
	}
}

// protect applies secure unless it is nil, and sets the deadline for the request and its answer.
func protect(conn net.Conn, secure workerauth.Secure) (_ net.Conn, err error) {
	if secure != nil {
		if conn, err = secure(conn); err != nil {
			return nil, err
		}
	}
	return conn, conn.SetDeadline(time.Now().Add(sites.Patience))
}

// serveWorker joins a local inbox to the site of its outbox.
func (c *Carrier) serveWorker(ctx context.Context, raw net.Conn, secure workerauth.Secure, known func()) {
	var r edgeproto.Request
	conn, err := protect(raw, secure)
	if err == nil {
		r, err = edgeproto.Read(conn)
	}
	if err != nil {
		if ctx.Err() == nil && !errors.Is(err, io.EOF) { // Supervisors connect only to see whether the port is open.
			c.refusals.Do(func() {
				c.log.Warn("refused a connection to a port for workers", zap.Stringer("address", raw.RemoteAddr()), zap.Error(err))
			})
		}
		return
	}
	var stream net.Conn
	_, site, err := c.edge(r, c.cfg.Site)
	if err == nil {
		known()
		if stream, err = c.cfg.Open(ctx, site, r); err != nil {
			err = fmt.Errorf("site %s: %w", site, err)
		}
	}
	if err := errors.Join(conn.SetDeadline(time.Time{}), edgeproto.Answer(conn, err)); stream != nil && err != nil {
		_ = stream.Close() // The worker has gone, and calls again.
	} else if stream != nil {
		join(conn, stream)
	}
}

// edge returns the task and the site of the outbox that a request names, provided that its inbox runs in the site reader.
func (c *Carrier) edge(r edgeproto.Request, reader string) (task int32, site string, _ error) {
	if r.Topology != c.cfg.Span.ID {
		return 0, "", errors.New("this port of the gateway belongs to another topology")
	}
	return c.cfg.Span.Plan.Outbox(r.Outbox, r.Task, reader)
}

// Serve joins a stream of the site from to the worker of the outbox that it names. It calls accepted once that worker has agreed.
func (c *Carrier) Serve(ctx context.Context, from string, r edgeproto.Request, stream net.Conn, accepted func() error) error {
	task, site, err := c.edge(r, from)
	if err != nil {
		return err
	}
	if site != c.cfg.Site {
		return fmt.Errorf("%s runs in site %s", r.Outbox, site)
	}
	ctx, end := context.WithCancel(ctx)
	defer end()
	one := &call{task: task, end: end}
	secure, err := c.add(one)
	if err != nil {
		return err
	}
	defer c.remove(one)
	raw, err := (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, "tcp", one.address)
	if err != nil {
		return fmt.Errorf("connect to the worker of %s: %w", r.Outbox, err)
	}
	context.AfterFunc(ctx, func() { _ = errors.Join(raw.Close(), stream.SetDeadline(time.Now().Add(time.Second))) })
	conn, err := protect(raw, secure)
	if err == nil {
		err = edgeproto.Ask(conn, r)
	}
	if err != nil {
		return fmt.Errorf("the worker of %s: %w", r.Outbox, err)
	}
	if err := errors.Join(conn.SetDeadline(time.Time{}), accepted()); err != nil {
		return err
	}
	join(conn, stream)
	return nil
}

// add finds the address of a call's task, and returns the protection for connecting to it.
func (c *Carrier) add(one *call) (workerauth.Secure, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	others := 0
	for other := range c.calls {
		if other.task == one.task {
			others++
		}
	}
	switch one.address = c.workers[one.task]; {
	case !c.running:
		return nil, errors.New("the gateway is not ready for this topology")
	case one.address == "":
		return nil, errors.New("the outbox has no worker")
	case others >= maxCalls:
		return nil, errors.New("the outbox has too many connections")
	}
	c.calls[one] = true
	return c.client, nil
}

func (c *Carrier) remove(one *call) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.calls, one)
}

// join copies bytes in both directions until either end fails, and closes both. The workers notice that and recover, so it reports nothing.
func join(a, b net.Conn) {
	pass := func(to, from net.Conn) {
		_, _ = io.CopyBuffer(struct{ io.Writer }{to}, struct{ io.Reader }{from}, make([]byte, 128<<10))
		_ = errors.Join(a.Close(), b.Close())
	}
	var other sync.WaitGroup
	other.Go(func() { pass(a, b) })
	pass(b, a)
	other.Wait()
}
