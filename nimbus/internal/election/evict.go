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
// It also evicts a candidate whose machine has stopped answering (silence.go).
//
// Either counts only for the very IP address that has accepted a connection since both Nimbuses entered the election. A firewall
// that rejects connections, or a name that leads to the wrong machine, would otherwise make two healthy Nimbuses evict each other forever.
func (el *Elector) probe(ctx context.Context, c cluster.Candidate) {
	addr, reached := el.probedAddr(c), false
	var answered time.Time
	for tries := 0; ; tries++ {
		if reached && el.isLost(ctx, addr, answered) {
			el.Log.Warn("the machine of another nimbus does not answer; removing it from the election", zap.String("nimbus", c.Addr()))
			el.lost.Store(c)
			if el.evictSoon(ctx, c) {
				return
			}
		}
		conn, err := dial(ctx, addr, confirmTimeout)
		switch {
		case ctx.Err() != nil && err != nil:
			return
		case err == nil:
			if !reached {
				el.Log.Info("watching the port of another nimbus", zap.String("nimbus", c.Addr()))
			}
			addr, reached = conn.RemoteAddr().String(), true
			began := time.Now()
			end := awaitEnd(ctx, conn)
			answered = lastAnswer(end, time.Now())
			if time.Since(began) > retryPause {
				tries = 0
			}
		case reached && errors.Is(err, syscall.ECONNREFUSED):
			answered = time.Now()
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

// evictSoon reports whether it has evicted a candidate before the evidence against it has become old.
func (el *Elector) evictSoon(ctx context.Context, c cluster.Candidate) bool {
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	return el.Store.Evict(ctx, c) == nil
}

// awaitEnd waits until a connection or ctx ends, and returns the connection's error.
func awaitEnd(ctx context.Context, conn net.Conn) error {
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	_, err := conn.Read(make([]byte, 1)) // Nimbus sends nothing unasked, so any result is the end
	_ = conn.Close()
	return err
}
