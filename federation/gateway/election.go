// SPDX-License-Identifier: Apache-2.0

// This file elects the active gateway of a site that has several.
//
// The invariant is that at most one gateway acts for the site. The active one has a term, which lasts as long as its ephemeral
// znode (election.go in federation/sitestore). The others are standbys, which do not listen for peers or workers. A gateway
// begins the next term in one of three cases:
//
//   - The term has ended, because its gateway has stopped, has a sick disk (owndisk.go), or has been silent until its session expired.
//   - The active gateway's port refuses connections after it has accepted one, so its process is gone (standby.go).
//   - The term belongs to an earlier process on the same disk, which must be gone because this one holds the directory's lock.
//
// A gateway that was paused or cut off may not know that it has been replaced. It is fenced in four ways:
//
//  1. It confirms its term every second, and stops when it has not succeeded for ElectionConfig.Timeout. That time counts from
//     before the last confirmation, so it is over before the session can expire.
//  2. Its writes to the cluster state check the term's znode in the same transaction.
//  3. Its calls to Nimbus carry the term, and Nimbus refuses an earlier term than the current one.
//  4. Its connections to peers carry the term too (terms.go in federation/sites).
//
// It acks nothing either, because an ack waits for the standbys, and goes on without them only while the term lasts.
//
// The election is the only step of a fail-over. Nimbus sees the new record and updates the assignments, the new gateway dials
// the peers, and the ledgers tell it which data is on another disk. A gateway that crashes at any point is replaced in turn.

package gateway

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/internal/mirror"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/netio/accept"
	"github.com/gust-stream/gust/internal/sys/backoff"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/internal/telemetry/failurelog"
)

const (
	// confirmInterval is the pause between two confirmations of a term.
	confirmInterval = time.Second
	// takeoverMargin is what a fail-over may take beyond ElectionConfig.Timeout. ZooKeeper expires sessions up to a tick late, and
	// the new gateway has to connect to the peers.
	takeoverMargin = 4 * time.Second
	// firstRetry is the shortest pause between two attempts in the election.
	firstRetry = 25 * time.Millisecond
	// maxUnauthenticated limits the connections that have not yet proved that they can read the cluster state.
	maxUnauthenticated = 64
	// headStart is how long a gateway that has not mirrored the previous one leaves the election to those that have.
	headStart = time.Second
	// maxNotices limits the events that wait for Nimbus.
	maxNotices = 64
)

// term is one period in which this gateway is the active one.
type term struct {
	number uint64
	self   sitestore.GatewayID
	state  *cluster.State
	epoch  int64 // that of state when the term began
	began  time.Time
	// confirmedFor is the time after began until which no other gateway can be elected, in nanoseconds.
	confirmedFor atomic.Int64
	// synced says that the last report has shown all other gateways of the site to be in sync.
	synced atomic.Bool
	// resigned is set before the gateway ends the term in the cluster state while its parts may still run.
	resigned atomic.Bool
	// ending is closed when the gateway begins to stop.
	ending <-chan struct{}
	// notices holds the events that Nimbus has yet to record. It outlasts the term.
	notices chan multisite.Notice
	custody custodyLedger

	mu       sync.Mutex
	standbys map[string]int // the number of watching connections, by host; guarded by mu
}

func (t *term) remaining() time.Duration {
	return time.Duration(t.confirmedFor.Load()) - time.Since(t.began)
}

// lasts reports whether the term certainly has not ended by the expiry of its session.
func (t *term) lasts() bool {
	return t.remaining() > 0 && t.state.Epoch() == t.epoch && !t.resigned.Load()
}

// acts reports whether the term lasts and its gateway is not stopping.
func (t *term) acts() bool {
	select {
	case <-t.ending:
		return false
	default:
		return t.lasts()
	}
}

// termNumber returns the gateway's term, or 0 in a site without an election.
func (g *Gateway) termNumber() uint64 {
	if g.term == nil {
		return 0
	}
	return g.term.number
}

// acting is the Gateway of the current term.
type acting struct {
	gateway *Gateway
	// serve serves an authenticated connection from the site, and closes it at the end of the term.
	serve func(net.Conn)
}

// candidate takes part in the election for as long as the process runs.
type candidate struct {
	Deps
	cfg     Config
	store   *sitestore.Store
	notices chan multisite.Notice
	// acting is nil unless this gateway is active. standing is set while it is the standby of another.
	acting   atomic.Pointer[acting]
	standing atomic.Bool
	ownDisk  *diskWatch

	// Only the goroutine of run writes these, apart from disk.Follows while standBy runs.
	disk disk
	self sitestore.GatewayID
	port int
	// resigned is when this gateway last gave up a term because of its disk. Only a goroutine of act uses it.
	resigned time.Time
}

func newCandidate(cfg Config, deps Deps, ownDisk *diskWatch) *candidate {
	return &candidate{Deps: deps, cfg: cfg, ownDisk: ownDisk, store: sitestore.New(deps.Cluster), notices: make(chan multisite.Notice, maxNotices)}
}

// active returns the Gateway of the current term, or nil.
func (c *candidate) active() *Gateway {
	if a := c.acting.Load(); a != nil {
		return a.gateway
	}
	return nil
}

// run is alternately a standby and the active gateway, until ctx ends or the gateway cannot serve.
func (c *candidate) run(ctx context.Context) error {
	ln, err := c.open(ctx)
	if err != nil {
		return err
	}
	var serving sync.WaitGroup
	defer serving.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	serving.Go(func() {
		accept.Serve(ctx, ln, maxUnauthenticated, func(conn net.Conn, known func()) { c.admit(ctx, conn, known) })
	})
	faults := failurelog.New(c.Log, "cannot take part in the election of the site's gateway; retrying", "taking part in the election again")
	for try := 0; ; try++ {
		t, previous, err := c.campaign(ctx)
		if errors.Is(err, cluster.ErrClosed) || ctx.Err() != nil && t == nil {
			return errors.Join(ctx.Err(), err)
		}
		if faults.Report(err); err == nil {
			try = 0
		}
		if t != nil {
			if err := c.act(ctx, t, previous); err != nil {
				return err
			}
		}
		if err := clock.Wait(ctx, backoff.Delay(firstRetry, confirmInterval, try)); err != nil {
			return err
		}
	}
}

// open reads the disk's id, and opens the port for standbys. That port stays open for as long as the process runs, so a refused
// connection proves that the process is gone.
func (c *candidate) open(ctx context.Context) (_ net.Listener, err error) {
	if c.disk, err = openDisk(c.cfg.Dir); err != nil {
		return nil, fmt.Errorf("gateway: %w", err)
	}
	c.self = sitestore.GatewayID{Host: c.cfg.Election.Host, Disk: c.disk.ID}
	// A standby should fail now, and not at the fail-over, if it cannot open the port for peers.
	trial, err := listen(ctx, config.GustFederationPort, c.cfg.peerBind(), c.cfg.Port)
	if err != nil {
		return nil, err
	}
	if err := trial.Close(); err != nil {
		return nil, err
	}
	ln, err := listen(ctx, config.GustGatewayStandbyPort, c.cfg.Bind, c.cfg.Election.Port)
	if err != nil {
		return nil, err
	}
	if at, ok := ln.Addr().(*net.TCPAddr); ok {
		c.port = at.Port
	}
	return ln, nil
}

// campaign is the standby of the active gateway for as long as there is one, and then tries once to begin a term. It returns that
// term and the gateway that it follows, or a nil term if the election has to be looked at again.
func (c *candidate) campaign(ctx context.Context) (_ *term, previous sitestore.ActiveGateway, _ error) {
	previous, err := c.store.ActiveGateway(ctx)
	if err != nil {
		return nil, previous, err
	}
	lasts, err := c.store.TermLasts(ctx, previous.Term)
	switch {
	case err != nil:
		return nil, previous, err
	case previous.Term == 0 && !c.mayBeFirst():
		return nil, previous, fmt.Errorf("no gateway has been elected yet, and this one cannot know what is on the others' disks; "+
			"start the one that was active last, which at the beginning is the first in %s", config.GustGatewayHosts)
	case lasts && previous.Disk == c.self.Disk && previous.Host != c.self.Host:
		return nil, previous, fmt.Errorf("the gateway on %s has the same %s as this one; do not copy %s between machines",
			previous.Host, diskFile, config.StormLocalDir)
	case lasts && previous.Disk != c.self.Disk && !c.standBy(ctx, previous):
		return nil, previous, nil
	}
	if len(c.cfg.Election.Hosts) > 1 {
		if err := stallError(c.cfg.Dir, c.ownDisk.probe.CheckWithin(ctx, candidateWait)); err != nil {
			return nil, previous, err
		}
	}
	if previous.Term != 0 && previous.Disk != c.self.Disk && previous.Disk != c.disk.Follows {
		if err := clock.Wait(ctx, headStart); err != nil {
			return nil, previous, err
		}
		if now, err := c.store.ActiveGateway(ctx); err != nil || now.Term != previous.Term {
			return nil, previous, err
		}
		if lasts, err = c.store.TermLasts(ctx, previous.Term); err != nil {
			return nil, previous, err
		}
	}
	// The time keeps terms growing even if the cluster state has been lost.
	number := max(previous.Term+1, uint64(time.Now().UnixMilli()))
	t := &term{
		number: number, self: c.self, state: c.Cluster, epoch: c.Cluster.Epoch(), began: time.Now(), notices: c.notices, standbys: map[string]int{},
	}
	if t.epoch == 0 {
		return nil, previous, cluster.ErrUnreachable
	}
	t.confirmedFor.Store(int64(c.cfg.Election.Timeout))
	if err := c.store.BeginTerm(ctx, previous, sitestore.ActiveGateway{GatewayID: c.self, Term: number, Port: c.port}, lasts); err != nil {
		return nil, previous, err
	}
	return t, previous, nil
}

// mayBeFirst reports whether this gateway may be elected while the cluster state has no ledgers. Only the gateway that has the
// site's data may, because any other would deny that this data exists.
func (c *candidate) mayBeFirst() bool {
	hosts := c.cfg.Election.Hosts
	return c.disk.Role == roleActive || c.disk.Role == "" && hosts[0] == c.self.Host || len(hosts) == 1
}

func (c *candidate) setRole(role string) {
	if c.disk.Role == role {
		return
	}
	c.disk.Role = role
	if err := c.disk.write(c.cfg.Dir); err != nil { // the role matters only after the cluster state has been lost
		c.Log.Warn("cannot store the gateway's role", zap.Error(err))
	}
}

func (c *candidate) setFollows(disk string) {
	if c.disk.Follows == disk {
		return
	}
	c.disk.Follows = disk
	if err := c.disk.write(c.cfg.Dir); err != nil { // it only decides who gets a head start
		c.Log.Warn("cannot store which gateway this one mirrors", zap.Error(err))
	}
}

// act runs a Gateway until its term is over, and then returns nil. It returns an error if the Gateway stops for another reason.
func (c *candidate) act(ctx context.Context, t *term, previous sitestore.ActiveGateway) error {
	c.Log.Info("this gateway is now the site's active gateway", zap.Uint64("term", t.number))
	mirrored := c.disk.Follows == previous.Disk
	c.disk.Follows = ""
	c.setRole(roleActive)
	during, end := context.WithCancel(ctx)
	defer end()
	t.ending = during.Done()
	g := assemble(c.cfg, c.Deps, t)
	g.ownDisk = c.ownDisk
	var parts sync.WaitGroup
	var lost error
	parts.Go(func() {
		defer end()
		lost = c.confirm(during, t)
	})
	var sick error
	parts.Go(func() {
		sick = c.awaitSickDisk(during, t)
		if sick != nil {
			end()
			c.resign(ctx, t)
		}
	})
	parts.Go(func() { g.sendNotices(during) })
	if previous.Term != 0 && previous.Disk != c.self.Disk {
		parts.Go(func() { g.announceFailover(during, previous.Host, mirrored) })
	}
	err := c.promote(during, mirror.Elected)
	if err == nil {
		err = g.takeCustody(during, previous)
	}
	if err == nil {
		c.acting.Store(&acting{g, func(conn net.Conn) {
			defer context.AfterFunc(during, func() { _ = conn.Close() })()
			g.serveSite(during, conn)
		}})
		err = g.serve(during)
	}
	c.acting.Store(nil)
	end()
	parts.Wait()
	ending, cancel := context.WithTimeout(context.WithoutCancel(ctx), retryPause)
	defer cancel()
	_ = c.store.EndTerm(ending, t.number) // otherwise it ends with the session, or with the next election
	lost = errors.Join(lost, sick)
	if lost == nil {
		return err
	}
	c.Log.Warn("this gateway is no longer the site's active gateway", zap.Error(lost))
	return nil
}

// confirm extends a term until it has ended or may have, and returns the reason. It returns nil if ctx ends first.
func (c *candidate) confirm(ctx context.Context, t *term) error {
	for clock.Wait(ctx, min(confirmInterval, t.remaining())) == nil {
		asked := time.Since(t.began)
		limited, cancel := context.WithTimeout(ctx, t.remaining())
		lasts, err := c.store.TermLasts(limited, t.number)
		cancel()
		switch {
		case ctx.Err() != nil:
		case err == nil && c.Cluster.Epoch() != t.epoch: // the znode may belong to a session that is about to expire
			return errors.New("its session with the cluster state was interrupted")
		case err == nil && lasts:
			t.confirmedFor.Store(int64(asked + c.cfg.Election.Timeout))
		case err == nil:
			return errors.New("its term has ended in the cluster state")
		case t.remaining() <= 0:
			return fmt.Errorf("it was paused, or could not reach the cluster state, for %s: %w", config.GustGatewayFailoverSecs, err)
		}
	}
	return nil
}
