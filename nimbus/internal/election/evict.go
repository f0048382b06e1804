// SPDX-License-Identifier: Apache-2.0

// Removing a dead Nimbus from the election before its session expires.

package election

import (
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/sys/backoff"
	"github.com/gust-stream/gust/internal/sys/clock"
)

const (
	// probeTimeout bounds one attempt to connect.
	probeTimeout = 5 * time.Second
	// firstProbePause is the pause after a connection has ended. It doubles, up to retryPause, while attempts fail or end at once.
	firstProbePause = 10 * time.Millisecond
)

// probes runs one probe for each candidate that is watched. Only the goroutine of Run uses it.
type probes struct {
	cancels map[cluster.Candidate]context.CancelFunc
	running sync.WaitGroup
}

// watch starts and stops probes so that exactly those of the candidates are watched that can be evicted.
func (el *Elector) watch(ctx context.Context, others []cluster.Candidate) {
	maps.DeleteFunc(el.probes.cancels, func(c cluster.Candidate, cancel context.CancelFunc) bool {
		gone := !slices.Contains(others, c)
		if gone {
			cancel()
		}
		return gone
	})
	for _, c := range others {
		if el.probes.cancels[c] != nil || !c.Fenced() || c.Addr() == el.Self().Addr() {
			continue
		}
		probing, cancel := context.WithCancel(ctx)
		el.probes.cancels[c] = cancel
		el.probes.running.Go(func() { el.probe(probing, c) })
	}
}

// probe holds an idle connection to a candidate, which ends when that process does, and evicts the candidate if the next is refused.
//
// A refusal counts only from the very IP address that has accepted a connection since the candidate entered the election. A firewall
// that rejects connections, or a name that leads to the wrong machine, would otherwise make two healthy Nimbuses evict each other forever.
func (el *Elector) probe(ctx context.Context, c cluster.Candidate) {
	addr, reached := el.probedAddr(c), false
	for tries := 0; ; tries++ {
		conn, err := (&net.Dialer{Timeout: probeTimeout}).DialContext(ctx, "tcp", addr)
		switch {
		case ctx.Err() != nil && err != nil:
			return
		case err == nil:
			if !reached {
				el.Log.Info("watching the port of another nimbus", zap.String("nimbus", c.Addr()))
			}
			addr, reached = conn.RemoteAddr().String(), true
			if awaitEnd(ctx, conn) > retryPause {
				tries = 0
			}
		case reached && errors.Is(err, syscall.ECONNREFUSED):
			el.Log.Warn("another nimbus refuses connections; removing it from the election", zap.String("nimbus", c.Addr()))
			if err := el.Store.Evict(ctx, c); err == nil || ctx.Err() != nil {
				return
			}
		case !reached && tries == 0:
			el.Log.Warn("cannot connect to another nimbus; its failure will be noticed only when its ZooKeeper session expires",
				zap.String("nimbus", c.Addr()), zap.Error(err))
		}
		if clock.Wait(ctx, backoff.Delay(firstProbePause, retryPause, tries)) != nil {
			return
		}
	}
}

// probedAddr returns the address of a port that the candidate has open. Only the ids of Nimbuses that can be evicted get here, and
// those end with the TLS port.
func (el *Elector) probedAddr(c cluster.Candidate) string {
	host, _, err := net.SplitHostPort(c.Addr())
	if tlsPort := c.ID[strings.LastIndexByte(c.ID, ':')+1:]; el.ProbeTLS && err == nil && tlsPort != "0" {
		return net.JoinHostPort(host, tlsPort)
	}
	return c.Addr()
}

// awaitEnd waits until the other side closes a connection or ctx ends, and returns how long that took.
func awaitEnd(ctx context.Context, conn net.Conn) time.Duration {
	began := time.Now()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	_, _ = conn.Read(make([]byte, 1)) // Nimbus sends nothing unasked, so any result is the end
	_ = conn.Close()
	return time.Since(began)
}
