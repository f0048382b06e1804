// SPDX-License-Identifier: Apache-2.0

// This file connects the gateways' data to package mirror, which describes the protocol.

package gateway

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/border"
	"github.com/gust-stream/gust/federation/internal/mirror"
	"github.com/gust-stream/gust/federation/remotereplica"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/federation/stream"
	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/internal/sys/backoff"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/internal/telemetry/failurelog"
	"github.com/gust-stream/gust/stateapi/peer"
)

// gone reports whether a standby may delete a mirror that is not open here.
func (g *Gateway) gone(r mirror.Ref) bool {
	switch r.Kind {
	case stream.MirrorKind:
		return g.hub.Gone(r.Name)
	case remotereplica.MirrorKind:
		return g.replicaStore.Load().Gone(r.Name)
	case border.MirrorKind:
		if !filepath.IsLocal(r.Name) {
			return false
		}
		_, missing := os.Lstat(filepath.Join(g.cfg.Dir, r.Name))
		// A buffer also seems to be gone if the disk is lost while the process runs.
		own, err := readDisk(g.cfg.Dir)
		return errors.Is(missing, fs.ErrNotExist) && err == nil && own.ID == g.term.self.Disk
	}
	return false
}

// mirrorFaults returns, for each other configured gateway, why it does not have everything that this one has acknowledged, or "".
func (g *Gateway) mirrorFaults() map[string]string {
	opened := g.openedAllData()
	connected := g.mirrors.Lacks()
	faults := map[string]string{}
	g.term.mu.Lock()
	defer g.term.mu.Unlock()
	for _, host := range g.cfg.Election.Hosts {
		why, follows := connected[host]
		switch {
		case host == g.term.self.Host:
		case !follows && g.term.standbys[host] > 0:
			faults[host] = "it does not mirror; its log has the reason, unless it runs an earlier release"
		case !follows:
			faults[host] = "it is unreachable"
		case why == "" && !opened:
			faults[host] = "the active gateway has not opened all of its data"
		default:
			faults[host] = why
		}
	}
	return faults
}

// openedAllData reports whether everything on the disk is being mirrored.
func (g *Gateway) openedAllData() bool {
	if _, known := g.hub.Elsewhere(); !known || !g.replicaStore.Load().Serving() {
		return false
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, p := range g.borders {
		if !p.border.Resumed() {
			return false
		}
	}
	return g.topologies() != nil
}

// serveTaken sends the list of the buffers that this gateway has taken over from its mirrors.
func (g *Gateway) serveTaken(conn net.Conn) error {
	text, err := json.Marshal(border.Mirrors(g.cfg.Dir, g.Log).Taken())
	if err := errors.Join(err, conn.SetDeadline(time.Now().Add(sites.Patience))); err != nil {
		return err
	}
	return peer.WriteFrame(conn, siteAnswer{}, text)
}

// askTaken is the other end of serveTaken. A gateway of an earlier release has taken over nothing.
func askTaken(dial func() (net.Conn, error)) (taken []mirror.Taken, _ error) {
	conn, err := dial()
	if errcode.LacksSiteRequest.InError(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close() }() // only a request was written
	if err := conn.SetDeadline(time.Now().Add(sites.Patience)); err != nil {
		return nil, err
	}
	_, text, err := peer.ReadFrame[siteAnswer](conn, nil)
	if err != nil {
		return nil, err
	}
	err = json.Unmarshal(text, &taken)
	return taken, err
}

// promote makes the mirrors of buffers and streams this gateway's own data, unless they came from the disk that is now active. The
// remote replica store promotes its own.
func (c *candidate) promote(ctx context.Context, active string) error {
	err := errors.Join(border.Mirrors(c.cfg.Dir, c.Log).Promote(ctx, active), stream.Mirrors(c.cfg.Streams.Dir, c.Log).Promote(ctx, active))
	if err != nil {
		return fmt.Errorf("gateway: %w", err)
	}
	return nil
}

// keepFollowing mirrors the active gateway's data and hands over this disk's own, until ctx ends.
func (c *candidate) keepFollowing(ctx context.Context, active sitestore.ActiveGateway) {
	faults := failurelog.New(c.Log, "cannot open this gateway's data; retrying", "opened this gateway's data")
	for err := c.promote(ctx, active.Disk); err != nil; err = c.promote(ctx, active.Disk) {
		faults.Report(err)
		if clock.Wait(ctx, retryPause) != nil {
			return
		}
	}
	faults.Report(nil)
	// The report precedes the mirrors, so that this gateway is never shown as in sync before its own buffers are known.
	faults = failurelog.New(c.Log, "cannot report to the active gateway; retrying", "reported to the active gateway")
	for try := 0; ; try++ {
		err := c.reportBuffers(ctx, active, nil)
		faults.Report(err)
		if err == nil {
			break
		}
		if clock.Wait(ctx, backoff.Delay(firstRetry, confirmInterval, try)) != nil {
			return
		}
	}
	replicas := remotereplica.New(remotereplica.Config{Site: c.cfg.Site.Name, Dir: c.cfg.replicaStoreDir(), Most: c.cfg.StateBytes}, c.Cluster, c.Log)
	var parts sync.WaitGroup
	defer parts.Wait()
	parts.Go(func() { c.keepHandingOver(ctx, active, replicas) })
	parts.Go(func() { c.keepMirroring(ctx, active, replicas) })
	if err := replicas.StandBy(ctx); err != nil && ctx.Err() == nil { // Buffers and streams are still mirrored.
		c.Log.Error("the standby's remote replica store has failed; remove the cause, and restart this gateway", zap.Error(err))
	}
}

// keepMirroring holds a session with the active gateway until ctx ends.
func (c *candidate) keepMirroring(ctx context.Context, active sitestore.ActiveGateway, replicas *remotereplica.Store) {
	faults := failurelog.New(c.Log, "cannot mirror the active gateway's data; retrying", "mirroring the active gateway's data")
	standby := mirror.Standby{Source: active.Disk, Timeout: c.cfg.Election.Timeout, Log: c.Log, Stores: map[string]mirror.Store{
		border.MirrorKind:        border.Mirrors(c.cfg.Dir, c.Log),
		stream.MirrorKind:        stream.Mirrors(c.cfg.Streams.Dir, c.Log),
		remotereplica.MirrorKind: replicas.Mirrors(),
	}}
	for try := 0; ; try++ {
		conn, err := dialSite(ctx, c.store, c.cfg.StateTLS, active, siteRequest{Do: doMirror, From: c.self, Term: active.Term})
		if err == nil {
			try = 0
			faults.Report(nil)
			c.setFollows(active.Disk)
			err = standby.Follow(ctx, conn)
		}
		if clock.Wait(ctx, backoff.Delay(firstRetry, confirmInterval, try)) != nil {
			return
		}
		faults.Report(err)
	}
}
