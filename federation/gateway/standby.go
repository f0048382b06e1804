// SPDX-License-Identifier: Apache-2.0

// This file is what a standby gateway does: it watches the active gateway, and hands over the data on its own disk. mirrors.go
// has its mirrors.
//
// A standby has data of its own if it was active before, or has mirrored another gateway than the active one. It sends the buffered tuples, the remote replicas and the named streams to the
// active gateway, and deletes each only when that has it on disk. The packages border, depot and stream each describe their
// part in a handover.go. The standby stops before it begins a term itself, so its disk has only one user at a time.
//
// A connection to the active gateway begins with the handshake of stateapi/peer, whose key is the gateway's proof, and with a
// siteRequest in that package's framing. What follows depends on the request.

package gateway

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/border"
	"github.com/gust-stream/gust/federation/remotereplica"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/federation/stream"
	"github.com/gust-stream/gust/internal/sys/backoff"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/internal/telemetry/failurelog"
	"github.com/gust-stream/gust/stateapi/peer"
)

// These bound the growing pause between two attempts to hand over what is left on a standby's disk.
const (
	minHandOverPause = 250 * time.Millisecond
	maxHandOverPause = 30 * time.Second
)

// standBy returns when the active gateway's term has ended or ctx has, or with true when that gateway's process is gone.
func (c *candidate) standBy(ctx context.Context, active sitestore.ActiveGateway) (gone bool) {
	c.Log.Info("this gateway is a standby", zap.String("active", active.Host))
	c.setRole(roleStandby)
	c.standing.Store(true)
	defer c.standing.Store(false)
	var parts sync.WaitGroup
	defer parts.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	parts.Go(func() {
		defer stop()
		_ = c.store.WatchTerms(ctx, func() { // the next campaign reports whatever ends this
			if lasts, err := c.store.TermLasts(ctx, active.Term); err != nil || !lasts {
				stop()
			}
		})
	})
	parts.Go(func() { c.keepFollowing(ctx, active) })
	return c.watch(ctx, active)
}

// watch keeps a connection to the active gateway until ctx ends. It returns true if the port refuses a connection after it has
// accepted one. A port that has never accepted one may be behind a firewall.
func (c *candidate) watch(ctx context.Context, active sitestore.ActiveGateway) (gone bool) {
	faults := failurelog.New(c.Log, "cannot reach the active gateway, so a fail-over will wait for its session to expire", "reached the active gateway")
	for try, reached := 0, false; ; try++ {
		conn, err := dialSite(ctx, c.store, c.cfg.StateTLS, active, siteRequest{Do: doWatch, From: c.self})
		if reached && errors.Is(err, syscall.ECONNREFUSED) {
			return true
		}
		if faults.Report(err); err == nil {
			try, reached = 0, true
			ping(conn)
			_ = conn.Close() // it has failed
		}
		if clock.Wait(ctx, backoff.Delay(firstRetry, confirmInterval, try)) != nil {
			return false
		}
	}
}

// ping sends a byte at intervals, until the connection ends.
func ping(conn net.Conn) {
	for b := make([]byte, 1); conn.SetReadDeadline(time.Now().Add(sitestore.ReportInterval)) == nil; {
		if _, err := conn.Read(b); !errors.Is(err, os.ErrDeadlineExceeded) {
			return
		}
		if _, err := conn.Write(b); err != nil {
			return
		}
	}
}

// siteConn is a connection that also ends with the context of its dial.
type siteConn struct {
	net.Conn
	stop func() bool
}

func (c siteConn) Close() error {
	c.stop()
	return c.Conn.Close()
}

// dialSite connects to the active gateway, and returns when that has accepted a request.
func dialSite(ctx context.Context, store *sitestore.Store, tls *peer.TLS, active sitestore.ActiveGateway, r siteRequest) (net.Conn, error) {
	raw, err := (&net.Dialer{Timeout: sites.Patience}).DialContext(ctx, "tcp", net.JoinHostPort(active.Host, strconv.Itoa(active.Port)))
	if err != nil {
		return nil, fmt.Errorf("connect to the active gateway: %w", err)
	}
	socket := siteConn{raw, context.AfterFunc(ctx, func() { _ = raw.Close() })}
	conn, err := greet(ctx, store, tls, socket, true)
	if err == nil {
		err = peer.WriteFrame(conn, r)
	}
	if err == nil {
		_, err = readAnswer(conn)
	}
	if err = errors.Join(err, socket.SetDeadline(time.Time{})); err != nil {
		_ = socket.Close() // the first error is the one to report
		// The cause is only text, so that a refusal by ZooKeeper is not taken for one by the gateway.
		return nil, fmt.Errorf("call the active gateway on %s: %s", active.Host, err.Error())
	}
	return conn, nil
}

// greet runs the handshake, and returns the connection to use from then on, which still has a deadline.
func greet(ctx context.Context, store *sitestore.Store, tls *peer.TLS, conn net.Conn, dialed bool) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, sites.Patience)
	defer cancel()
	proof, err := store.GatewayProof(ctx)
	if err := errors.Join(err, conn.SetDeadline(time.Now().Add(sites.Patience))); err != nil {
		return nil, err
	}
	return tls.Greet(conn, proof, dialed)
}

func readAnswer(conn net.Conn) (siteAnswer, error) {
	answer, _, err := peer.ReadFrame[siteAnswer](conn, nil)
	if err == nil && answer.Error != "" {
		err = fmt.Errorf("%.500s", answer.Error)
	}
	return answer, err
}

// keepHandingOver hands over the data on this disk, until none is left or ctx ends.
func (c *candidate) keepHandingOver(ctx context.Context, active sitestore.ActiveGateway, store *remotereplica.Store) {
	faults := failurelog.New(c.Log, "cannot hand this gateway's data over to the active gateway; keeping it and retrying", "handed over this gateway's data")
	dial := func(do, topology string) func() (net.Conn, error) {
		return func() (net.Conn, error) {
			return dialSite(ctx, c.store, c.cfg.StateTLS, active, siteRequest{Do: do, From: c.self, Topology: topology})
		}
	}
	for try := 0; clock.Wait(ctx, backoff.Delay(minHandOverPause, maxHandOverPause, try)) == nil; try++ {
		var err error
		entries, listErr := os.ReadDir(c.cfg.Dir)
		for _, e := range entries {
			if holdsBuffers(e) {
				err = errors.Join(err, c.handOverTuples(ctx, e.Name(), dial(doTaken, ""), dial(doTuples, e.Name())))
			}
		}
		err = errors.Join(err, c.reportBuffers(ctx, active, err))
		streams, streamsErr := stream.HandOver(c.cfg.Streams.Dir, c.Log, dial(doStream, ""))
		replicas := 1 // The store is still opening, or has failed and reported that.
		var replicasErr error
		if store.Serving() {
			replicas, replicasErr = store.Offer(ctx, active.Disk, dial(doReplicas, ""))
		}
		if err = errors.Join(listErr, err, streamsErr, replicasErr); ctx.Err() != nil {
			return
		}
		if faults.Report(err); err == nil && streams+replicas == 0 {
			return
		}
	}
}

// handOverTuples hands over the buffers of one topology. It calls dial only if they hold tuples that the active gateway lacks.
func (c *candidate) handOverTuples(ctx context.Context, id string, dialTaken, dial func() (net.Conn, error)) error {
	if discarded, err := c.cfg.discardIfEnded(ctx, c.store, id, c.Log); discarded || err != nil {
		return err
	}
	taken, err := askTaken(dialTaken)
	if err != nil {
		return err
	}
	taken = border.Mirrors(c.cfg.Dir, c.Log).Redundant(taken)
	if err := border.SkipTaken(ctx, filepath.Join(c.cfg.Dir, id), taken, c.Log); err != nil {
		return err
	}
	var conn net.Conn
	defer func() {
		if conn != nil {
			_ = conn.Close() // everything that matters has been answered
		}
	}()
	return border.HandOver(ctx, filepath.Join(c.cfg.Dir, id), c.Log, func(batches [][]byte) (err error) {
		if conn == nil {
			if conn, err = dial(); err != nil {
				return err
			}
		}
		if err := conn.SetDeadline(time.Now().Add(chunkTimeout)); err != nil {
			return err
		}
		out := bufio.NewWriter(conn)
		for i, batch := range batches {
			if err := peer.WriteFrame(out, batchHeader{Last: i == len(batches)-1}, batch); err != nil {
				return err
			}
		}
		if err := out.Flush(); err != nil {
			return err
		}
		_, err = readAnswer(conn)
		return err
	})
}
